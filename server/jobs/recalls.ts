// Goes through the certificates that are under recall: notes which of them were replaced, and revokes those
// whose time has come (core/revocation/recall.ts). Of a recall that was ended it finishes the end, if the node
// that was asked for it has died.
// Invariant: a certificate is revoked only if its own record says so at that moment.

import { setTimeout as sleep } from 'node:timers/promises';
import { valueOf } from '../../core/crdt/lattice.ts';
import type { Record } from '../../core/crdt/record.ts';
import { recallOf } from '../../core/object/recall.ts';
import type { Reader } from '../../io/store/reader.ts';
import type { OperatorSide } from '../node/engine.ts';
import {
  type Cursor,
  endedAmong,
  isDue,
  type ReplacedByName,
  recalledAfter,
  replacedAmong,
} from '../records/recalls.ts';
import type { Task } from './singleton.ts';

/** After each page, in terms of what it took, so that clients do not feel a recall of very many. */
const PAUSES = 9;
const MIN_PAUSE_MS = 50;

export function recallTask(reader: Reader, nowMs: () => number = Date.now): Task {
  return {
    what: 'process recalled certificates',
    isWanted: async () => {
      const { records, next } = await recalledAfter(reader, undefined, nowMs());
      // A page may be full of what was recalled once.
      return records.length > 0 || next !== undefined;
    },
    run: (node) => goThrough(node, reader, nowMs),
  };
}

async function goThrough(node: OperatorSide, reader: Reader, nowMs: () => number): Promise<void> {
  let cursor: Cursor | undefined;
  const cache: ReplacedByName = new Map();
  for (;;) {
    const startedMs = performance.now();
    const page = await recalledAfter(reader, cursor, nowMs());
    const records = await withoutEnded(node, reader, page.records);
    const serials = await replacedAmong(reader, records, nowMs(), cache);
    if (serials.length > 0) await node.command({ kind: 'note-replaced', serials });
    for (const record of records) {
      if (!isDue(record, nowMs())) continue;
      const { id, reason } = recallOf(record)!;
      // An operator may have thought better of it since the page was read.
      const recall = valueOf(record.fields['recall'])!;
      await node.command({ kind: 'revoke', serial: record.id, reason, recall }, `recall ${id}`);
    }
    cursor = page.next;
    if (cursor === undefined) return;
    const pauseMs = Math.max(MIN_PAUSE_MS, PAUSES * (performance.now() - startedMs));
    await sleep(pauseMs, undefined, { ref: false });
  }
}

async function withoutEnded(
  node: OperatorSide,
  reader: Reader,
  records: readonly Record[],
): Promise<readonly Record[]> {
  const recalls = new Map(records.map((record) => [record, recallOf(record)!]));
  const ended = await endedAmong(reader, [...recalls.values()]);
  const isOver = (record: Record): boolean => ended.has(recalls.get(record)!);
  for (const recall of new Set([...ended].map(({ id }) => id))) {
    const own = records.filter((record) => isOver(record) && recalls.get(record)!.id === recall);
    const serials = own.map(({ id }) => id);
    await node.command({ kind: 'end-recall', recall, serials }, `recall ${recall}`);
  }
  return records.filter((record) => !isOver(record));
}
