// The frame of a checker that judges each write and response in the step that makes it.

import { keyText, type RecordKey, type StoredRecord } from '../../core/crdt/record.ts';
import type { WebResponse } from '../../core/lib/web.ts';
import type { Changes, DiskView } from '../world/observation.ts';
import type { Effect, Input } from '../world/types.ts';
import type { WorldView } from '../world/world.ts';
import { type Commit, type Finding, type Hooks, type Observed, perProcess } from './checker.ts';

/** The records that one transaction stores. */
export interface Write {
  readonly records: readonly StoredRecord[];
  /** They result from a peer's delta. */
  readonly isMerge: boolean;
}

/** The records as a process sees them, including writes that are not durable yet. */
export type Held = (key: RecordKey) => StoredRecord | undefined;

/** The first response to a request or command. */
export interface Reply {
  readonly input: Extract<Input, { kind: 'request' | 'command' }>;
  readonly response: WebResponse;
  /** The records before and after the commit that directly precedes it, if one does. */
  readonly before: Held;
  readonly after: Held;
}

export interface WriteJudge {
  /** Sees each step before its writes. */
  step?(step: Observed<'step'>, held: Held): Finding | void;
  /** Sees each effect, in order with the writes. */
  effect?(effect: Effect, held: Held): Finding | undefined;
  /** `held` still returns the versions that the write replaces. */
  write?(write: Write, held: Held, step: Observed<'step'>): Finding | undefined;
  reply?(reply: Reply, step: Observed<'step'>): Finding | undefined;
}

const MERGED = 'records merged from a peer';

/** `start` creates the judge of one process. It skips idle steps, unless its checker overrides that. */
export function perWrite(
  start: (node: number, world: WorldView, seen: Observed<'start'>) => WriteJudge,
): Hooks {
  const hooks = perProcess(
    (seen, world) => {
      return { judge: start(seen.node, world, seen), open: new Map(), ...overlayOn(seen.disk) };
    },
    ({ judge, open, store, held }, step) => {
      let finding = judge.step?.(step, held) ?? undefined;
      const { input, effects } = step;
      if (judge.reply && (input.kind === 'request' || input.kind === 'command'))
        open.set(input.request, input);
      let before = held;
      for (let at = 0; at < effects.length; at++) {
        const effect = effects[at]!;
        finding ??= judge.effect?.(effect, held);
        if (effect.kind === 'respond' && open.has(effect.request)) {
          const { request, response } = effect;
          const reply: Reply = { input: open.get(request), response, before, after: held };
          finding ??= judge.reply!(reply, step);
          open.delete(request);
          before = held;
        }
        if (effect.kind !== 'persist') continue;
        const { records, forget } = effect;
        const found = judge.write?.({ records, isMerge: isMergeAt(effects, at) }, held, step);
        finding ??= found;
        if (open.size > 0 && effects.some(({ kind }) => kind === 'respond')) {
          const old = new Map([...records, ...forget].map((key) => [keyText(key), held(key)]));
          before = (key) => (old.has(keyText(key)) ? old.get(keyText(key)) : held(key));
        }
        store(effect);
      }
      return finding;
    },
  );
  return { ...hooks, skipsIdleSteps: true };
}

/** The records that a step or a commit stores. */
export function storedBy(seen: Observed<'step'> | Commit): readonly StoredRecord[] {
  if (seen.kind !== 'step') return seen.changes.flatMap(({ records }) => records);
  const stored: StoredRecord[] = [];
  for (const effect of seen.effects) if (effect.kind === 'persist') stored.push(...effect.records);
  return stored;
}

/** A disk, and the commits that its process has emitted. */
export interface Overlay {
  readonly store: (commit: Pick<Changes, 'records' | 'forget'>) => void;
  readonly held: Held;
}

export function overlayOn(disk: DiskView): Overlay {
  /** By kind and ID; null after a removal. */
  const written = new Map<string, Map<string, StoredRecord | null>>();
  const set = ({ kind, id }: RecordKey, record: StoredRecord | null): void => {
    if (!written.has(kind)) written.set(kind, new Map());
    written.get(kind)!.set(id, record);
  };
  return {
    store: ({ records, forget }) => {
      for (const record of records) set(record, record);
      for (const key of forget) set(key, null);
    },
    held: ({ kind, id }) => {
      const record = written.get(kind)?.get(id);
      return record === undefined ? disk.get(kind, id) : (record ?? undefined);
    },
  };
}

/** The marks of a transaction follow its `persist` effect. */
export function isMergeAt(effects: Observed<'step'>['effects'], persistAt: number): boolean {
  for (let at = persistAt + 1; at < effects.length; at++) {
    const effect = effects[at]!;
    if (effect.kind === 'persist') break;
    if (effect.kind === 'mark' && effect.name === MERGED) return true;
  }
  return false;
}
