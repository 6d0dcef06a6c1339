// Checks that durable data is never lost. After each start a disk holds at least what it held
// before, and at the end every node holds at least what remains on any disk.
// Detects: lost, torn or reordered commits; records that vanish or regress, on one node or all.
// Misses: responses ahead of the disk (durable-before-visible.ts).
// Allows: losing data that existed only on a replaced disk; sweeping expired records; setting
// aside a malformed record that a damaged disk came with.

import { keyText, type Record } from '../../core/crdt/record.ts';
import type { Checker, Finding } from '../check/checker.ts';
import { mayBeSwept, regressedField } from '../check/content.ts';
import { explainRecord, recordText } from '../check/explanation.ts';
import type { DiskView, Observation, ObservationKind } from '../world/observation.ts';
import type { WorldView } from '../world/world.ts';

const INVARIANT = 'nothing acknowledged is lost';
const WATCHES: readonly ObservationKind[] = ['durable', 'start', 'disk'];
/** When many records are lost, only the first few are reported. */
const MAX_FINDINGS = 3;

export function durability(): Checker {
  const rows: Map<string, Record>[] = [];
  const rowsOf = (node: number): Map<string, Record> => (rows[node] ??= new Map());
  return {
    name: 'durability',
    watches: WATCHES,
    observe: (observation, world) => observe(observation, world, rows, rowsOf),
    atEnd: (world) => lostAtEnd(world, rows),
  };
}

function observe(
  observation: Observation,
  world: WorldView,
  rows: Map<string, Record>[],
  rowsOf: (node: number) => Map<string, Record>,
): Finding | undefined {
  switch (observation.kind) {
    case 'durable': {
      const own = rowsOf(observation.node);
      let finding: Finding | undefined;
      for (const { records, forget } of observation.changes) {
        for (const record of records) own.set(keyText(record), record);
        for (const key of forget) {
          const early = goneEarly(world, observation.node, own.get(keyText(key)));
          if (early !== undefined) finding ??= early;
          own.delete(keyText(key));
        }
      }
      return finding;
    }
    case 'disk':
      rows[observation.node] = contentOf(observation.disk, world);
      return undefined;
    case 'start': {
      const { node, disk } = observation;
      for (const record of rowsOf(node).values()) {
        world.judged();
        const finding = lossOf(world, node, record, disk);
        if (finding !== undefined) return finding;
      }
      return undefined;
    }
    default:
      return undefined;
  }
}

/** Reports a record removed before its retention ended in true time (deletable kinds aside). */
function goneEarly(
  world: WorldView,
  node: number,
  record: Record | undefined,
): Finding | undefined {
  if (record === undefined || world.schema.isDeletable(record.kind)) return undefined;
  if (mayBeSwept(record, world)) return undefined;
  const end = `n${node} removes ${recordText(record)} before its retention has ended`;
  return { invariant: INVARIANT, nodes: [node], ...explainRecord(world, record, end) };
}

function contentOf(disk: DiskView, { schema }: WorldView): Map<string, Record> {
  const content = new Map<string, Record>();
  for (const record of disk.records()) {
    const { kind, id, fields } = record;
    if (schema.malformed(kind, id, fields) === undefined) content.set(keyText(record), record);
  }
  return content;
}

function lossOf(
  world: WorldView,
  node: number,
  record: Record,
  disk: DiskView,
): Finding | undefined {
  const now = disk.get(record.kind, record.id);
  if (now === record) return undefined;
  const field = now && regressedField(world.schema, record.kind, record.fields, now.fields);
  if (now !== undefined && field === undefined) return undefined;
  const end = now === undefined ? 'it is gone' : `its ${field} is lower: ${recordText(now)}`;
  const had = `n${node} had ${recordText(record)}`;
  return { invariant: INVARIANT, nodes: [node], ...explainRecord(world, record, `${had}; ${end}`) };
}

/** Compares every live node with every record known to be on some disk. */
function lostAtEnd(world: WorldView, rows: readonly Map<string, Record>[]): readonly Finding[] {
  const findings: Finding[] = [];
  for (const [origin, own] of rows.entries()) {
    const isBound = world.cluster.some(({ index }) => index === origin);
    if (own === undefined || !isBound) continue;
    for (const record of own.values()) {
      world.judged();
      for (const { index, isUp, disk } of world.cluster) {
        if (!isUp || disk.get(record.kind, record.id) === record) continue;
        // A node that swept earlier than others is not behind.
        if (index !== origin && mayBeSwept(record, world)) continue;
        // Nor is one that dropped a deleted record without receiving its tombstone.
        if (
          index !== origin &&
          world.schema.isTombstone(record) &&
          !disk.get(record.kind, record.id)
        )
          continue;
        const finding = lossOf(world, index, record, disk);
        if (finding !== undefined) findings.push(finding);
        if (findings.length >= MAX_FINDINGS) return findings;
      }
    }
  }
  return findings;
}
