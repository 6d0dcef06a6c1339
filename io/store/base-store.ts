// What all stores share: the schema, the statistics, and the single reads, which are special cases
// of `read`.

import type { Selection } from '../../core/crdt/columns.ts';
import type { RecordKey, StoredRecord } from '../../core/crdt/record.ts';
import type { Schema } from '../../core/crdt/schema.ts';
import { assert } from '../../core/lib/assert.ts';
import { isJsonObject } from '../../core/lib/json.ts';
import type { Loaded } from '../../core/runtime/contract.ts';
import {
  type FoundRow,
  type FoundRows,
  MAX_FIELDS_BYTES,
  requireLimit,
  rowToRecord,
} from './row.ts';
import type { Query, StoreStats } from './store.ts';

const EMPTY: Query = { keys: [], selections: [], ranges: [] };
/** No field can have this name, so such a record is never sent to a peer. */
const CORRUPT = { '!corrupt': true };

export abstract class BaseStore {
  protected readonly schema: Schema;
  protected readonly totals = { commits: 0, recordsWritten: 0, reads: 0, recordsRead: 0 };

  constructor(schema: Schema) {
    // In the worst case, a control character, JSON expands one byte to six.
    assert(
      6 * schema.maxFieldsSize <= MAX_FIELDS_BYTES,
      'every valid record must fit in a database row',
    );
    this.schema = schema;
  }

  /** Runs a query on one snapshot, and counts the statements that it took to load the keys. */
  protected abstract readRows(query: Query): Promise<FoundRows>;

  async read(query: Query): Promise<Loaded> {
    for (const { limit } of [...query.selections, ...query.ranges]) requireLimit(limit);
    const { rows, selections, ranges } = await this.readRows(query);
    const parse = (row: FoundRow): StoredRecord => {
      this.totals.recordsRead++;
      return rowToRecord(...row);
    };
    // The scrub reads every row by range, so one corrupt row would otherwise stop the node.
    const parseOrMark = (row: FoundRow): StoredRecord => {
      try {
        const record = parse(row);
        if (isJsonObject(record.fields)) return record;
      } catch {
        // It is marked below.
      }
      const [kind, id, origin, seq] = row;
      return { kind, id, fields: CORRUPT, dot: { origin, seq } };
    };
    this.totals.reads += selections.length + ranges.length;
    return {
      records: rows.map((row) => row && parse(row)),
      selections: selections.map((page) => page.map(parse)),
      ranges: ranges.map((page) => page.map(parseOrMark)),
    };
  }

  async load(keys: readonly RecordKey[]): Promise<(StoredRecord | undefined)[]> {
    return [...(await this.read({ ...EMPTY, keys })).records];
  }

  async select(selection: Selection): Promise<StoredRecord[]> {
    return (await this.read({ ...EMPTY, selections: [selection] })).selections.flat();
  }

  async after(origin: string, afterSeq: number, limit: number): Promise<StoredRecord[]> {
    return (await this.read({ ...EMPTY, ranges: [{ origin, afterSeq, limit }] })).ranges.flat();
  }

  stats(): StoreStats {
    return { ...this.totals };
  }

  protected countCommit(records: number): void {
    this.totals.commits++;
    this.totals.recordsWritten += records;
  }
}
