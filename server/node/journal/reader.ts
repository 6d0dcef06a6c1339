// Reads a journal file, a chunk at a time.
// Invariant: a damaged line is counted and skipped. Only a file that cannot be read is an error.

import type { Draft } from '../../../core/crdt/record.ts';
import type { Schema } from '../../../core/crdt/schema.ts';
import { EMPTY_VECTOR, entriesAhead, vectorFromJson } from '../../../core/crdt/version-vector.ts';
import { addEntry, type JournalEntries } from '../../../core/runtime/journal.ts';
import { NO_ANCESTRY } from '../../../core/runtime/journal-ancestry.ts';
import { extend, type Milestone } from '../../../core/runtime/journal-timeline.ts';
import { chunksOf } from '../../../io/files/file-calls.ts';
import { volumeOf } from '../../../io/files/volume.ts';
import {
  HEADER,
  type Header,
  isEntry,
  isHeader,
  isStamp,
  milestoneOf,
  parseLine,
  STAMP,
  type Stamp,
  verifyLine,
} from './lines.ts';

/** What a file holds, besides its entries. */
export interface Summary {
  /** The last one. */
  stamp: Stamp | undefined;
  isComplete: boolean;
  /** By origin, the last write of data that the database has had. */
  readonly written: Map<string, number>;
  readonly timeline: Milestone[];
  damagedLines: number;
  bytes: number;
  entryBytes: number;
}

/** Where to join a file's entries. Without `kinds`, those of all kinds. */
export interface Collector {
  readonly schema: Schema;
  readonly entries: JournalEntries;
  readonly kinds?: readonly string[];
}

const NEWLINE = 0x0a;
/** Far above any real line. It bounds the memory that another program's file can take. */
const MAX_LINE_BYTES = 16 * 1024 * 1024;

/** Undefined if the first line is not an intact header. */
export async function readHeader(file: string): Promise<Header | undefined> {
  for await (const [line] of linesOf(file)) {
    if (line === undefined) continue;
    const json = verifyLine(line);
    const [type, header] = json ? parseLine(json) : [];
    return type === HEADER && isHeader(header) ? { ...NO_ANCESTRY, ...header } : undefined;
  }
  return undefined;
}

/** Verifies the lines in the first `maxBytes`, and parses the entries only for a collector. */
export async function readJournal(
  file: string,
  collector?: Collector,
  maxBytes: number = Infinity,
): Promise<Summary> {
  const summary = emptySummary();
  for await (const lines of linesOf(file, maxBytes)) {
    for (const line of lines) {
      summary.bytes += line.length + 1;
      const json = verifyLine(line);
      if (json === undefined) summary.damagedLines++;
      else if (!isEntry(json)) takeStamp(summary, parseLine(json));
      else {
        summary.entryBytes += line.length + 1;
        if (collector && !takeEntry(collector, parseLine(json))) summary.damagedLines++;
      }
    }
  }
  return summary;
}

export function emptySummary(): Summary {
  return {
    stamp: undefined,
    isComplete: false,
    written: new Map(),
    timeline: [],
    damagedLines: 0,
    bytes: 0,
    entryBytes: 0,
  };
}

function takeStamp(summary: Summary, line: readonly unknown[]): void {
  const [type, stamp, written, isComplete] = line;
  if (type !== STAMP || !isStamp(stamp)) return;
  summary.stamp = stamp;
  summary.isComplete = isComplete === true;
  const added = entriesAhead(vectorFromJson(written) ?? EMPTY_VECTOR, summary.written);
  extend(summary.timeline, milestoneOf(stamp, added));
  for (const [origin, seq] of added) summary.written.set(origin, seq);
}

function takeEntry(
  { schema, entries, kinds }: Collector,
  [kind, id, fields]: readonly unknown[],
): boolean {
  if (kinds?.every((each) => each !== kind)) return true;
  if (schema.malformed(kind, id, fields) !== undefined) return false;
  addEntry(schema, entries, { kind, id, fields } as Draft);
  return true;
}

/** The lines of each chunk. A last line without its line break is torn, and is yielded as empty. */
async function* linesOf(file: string, maxBytes = Infinity): AsyncGenerator<readonly Buffer[]> {
  let rest: Buffer = Buffer.alloc(0);
  for await (const chunk of chunksOf(volumeOf(file), file, maxBytes)) {
    const bytes = rest.length > MAX_LINE_BYTES ? chunk : Buffer.concat([rest, chunk]);
    const lines: Buffer[] = [];
    let start = 0;
    for (let end = bytes.indexOf(NEWLINE); end !== -1; end = bytes.indexOf(NEWLINE, start)) {
      lines.push(bytes.subarray(start, end));
      start = end + 1;
    }
    rest = bytes.subarray(start);
    yield lines;
  }
  if (rest.length > 0) yield [rest.subarray(0, 0)];
}
