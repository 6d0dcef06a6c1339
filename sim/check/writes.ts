// The frame of a checker that judges each write in the step that makes it, before it is durable.

import { keyText, type Record, type RecordKey } from '../../core/crdt/record.ts';
import type { DiskView } from '../world/observation.ts';
import type { WorldView } from '../world/world.ts';
import { type Checker, type Finding, type Observed, perProcess } from './checker.ts';

/** The records that one transaction stores. */
export interface Write {
  readonly records: readonly Record[];
  /** They result from a peer's delta. */
  readonly isMerge: boolean;
}

/** The records as a process sees them, including writes that are not durable yet. */
export type Held = (key: RecordKey) => Record | undefined;

export interface WriteJudge {
  /** Sees each step before its writes. */
  step?(step: Observed<'step'>, held: Held): void;
  /** `held` still returns the versions that the write replaces. */
  write(write: Write, held: Held, step: Observed<'step'>): Finding | undefined;
}

const MERGED = 'records merged from a peer';

/** `start` creates the judge of one process. */
export function perWrite(
  start: (node: number, world: WorldView) => WriteJudge,
): Pick<Checker, 'watches' | 'observe'> {
  return perProcess(
    ({ node, disk }, world) => ({ judge: start(node, world), ...overlayOn(disk) }),
    ({ judge, written, held }, step) => {
      judge.step?.(step, held);
      const { effects } = step;
      let finding: Finding | undefined;
      for (let at = 0; at < effects.length; at++) {
        const effect = effects[at]!;
        if (effect.kind !== 'persist') continue;
        const { records, forget } = effect;
        if (records.length > 0) {
          const found = judge.write({ records, isMerge: isMergeAt(effects, at) }, held, step);
          finding ??= found;
        }
        for (const record of records) written.set(keyText(record), record);
        for (const key of forget) written.set(keyText(key), null);
      }
      return finding;
    },
  );
}

/** `written` takes each version that a process emits, and null for a removal. */
export function overlayOn(disk: DiskView): { written: Map<string, Record | null>; held: Held } {
  const written = new Map<string, Record | null>();
  const held: Held = (key) => {
    const record = written.get(keyText(key));
    return record === undefined ? disk.get(key.kind, key.id) : (record ?? undefined);
  };
  return { written, held };
}

/** The marks of a transaction follow its `persist` effect. */
function isMergeAt(effects: Observed<'step'>['effects'], persistAt: number): boolean {
  for (let at = persistAt + 1; at < effects.length; at++) {
    const effect = effects[at]!;
    if (effect.kind === 'persist') break;
    if (effect.kind === 'mark' && effect.name === MERGED) return true;
  }
  return false;
}
