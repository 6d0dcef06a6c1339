// A mutant is a seeded defect: a small, named change to one part of a node's build, which proves
// that the simulator finds it. The helpers here wrap the node's `step`, disk and primitives;
// the core has no branch for any mutant.
// Invariant: a mutant's state lasts for one run, so two runs of one seed are identical. The mutants
// themselves are in sim/mutants and in the folders of the features.

import type { Draft, StoredRecord } from '../../core/crdt/record.ts';
import { isJsonObject, type Json } from '../../core/lib/json.ts';
import type { Now } from '../../core/lib/time.ts';
import type { WebResponse } from '../../core/lib/web.ts';
import { Transaction } from '../../core/runtime/transaction.ts';
import type { Options } from '../plan/options.ts';
import type { Decision, WorkloadName } from '../plan/plan.ts';
import type { Disk } from '../world/disk.ts';
import type { Environment } from '../world/environment.ts';
import type { Build, Machine } from '../world/machine.ts';
import type { Changes } from '../world/observation.ts';
import type { Command, Cryptography, Effect, Input } from '../world/types.ts';
import type { Invariant } from './invariants.ts';

export interface Mutant {
  /** The mistake in the code, as a verb phrase: "accepts a nonce twice". */
  readonly name: string;
  /** The details of the mistake, or its effect. */
  readonly what: string;
  /** The invariant that it must violate. */
  readonly violates: Invariant;
  /** Recovery is one invariant with a rule in several checkers. This one must never settle. */
  readonly unsettles?: string;
  /** It must be caught within this many consecutive seeds, from any starting seed. */
  readonly seeds: number;
  /** Overrides of `WORLD` that make the defect likely to show. */
  readonly options?: Partial<Options>;
  /** Decisions to add to those of each seed, for a defect that needs exact faults. */
  readonly script?: readonly Decision[];
  readonly build?: Mutation;
  readonly workload?: WorkloadName;
  /** Methods of the core that are replaced for the duration of a defective run. */
  readonly patches?: readonly Patch[];
}

/** Replaces a method, and returns a function that restores it. */
export type Patch = () => () => void;

export type Mutation = (base: Build) => Build;
export type Step = (now: Now, input: Input) => readonly Effect[];
type Primitives = Cryptography['primitives'];
export type Members = { readonly [member: string]: Json };

/** Where a process runs. */
export interface ProcessContext {
  readonly machine: Machine;
  readonly env: Environment;
}

export const UNCHANGED: Mutation = (build) => build;

/** The rule that a mutant proves. No other mutant has the same one. */
export function ruleOf({ violates, unsettles }: Mutant): string {
  return unsettles === undefined ? violates : `${violates} (${unsettles})`;
}

/** Replaces a method on a class's prototype; `make` receives the original. */
export function patch<C, K extends keyof C>(
  of: { readonly prototype: C },
  method: K,
  make: (real: C[K]) => C[K],
): Patch {
  return () => {
    const { prototype } = of;
    const real = prototype[method];
    prototype[method] = make(real);
    return () => {
      prototype[method] = real;
    };
  };
}

/** Wraps each node's `step`; `make` is called at every start. */
export function onStep(make: (step: Step, context: ProcessContext) => Step): Mutation {
  return (base) => ({
    ...base,
    createNode: (machine, env) => {
      const node = base.createNode(machine, env);
      node.step = make(node.step.bind(node), { machine, env });
      return node;
    },
  });
}

/** Replaces each effect of a node by others; `make` is called at every start. */
export function onEffect(
  make: (context: ProcessContext) => (effect: Effect, input: Input, now: Now) => readonly Effect[],
): Mutation {
  return onStep((step, context) => {
    const edit = make(context);
    return (now, input) => step(now, input).flatMap((effect) => edit(effect, input, now));
  });
}

/** Replaces records on their way to the disk; undefined leaves one out. */
export function onRecord(
  edit: (record: StoredRecord, input: Input, context: ProcessContext) => StoredRecord | undefined,
): Mutation {
  return onEffect((context) => (effect, input) => {
    if (effect.kind !== 'persist') return [effect];
    const records = effect.records.flatMap((record) => edit(record, input, context) ?? []);
    return [{ ...effect, records }];
  });
}

/** Leaves metadata with this prefix out of commits. */
export function withoutMetadata(
  prefix: string,
  isAffected: (input: Input) => boolean = () => true,
): Mutation {
  return onEffect(() => (effect, input) => {
    if (effect.kind !== 'persist' || !isAffected(input)) return [effect];
    const kept = [...effect.metadata].filter(([name]) => !name.startsWith(prefix));
    return [{ ...effect, metadata: new Map(kept) }];
  });
}

/** Replaces responses to clients. */
export function onAnswer(edit: (response: WebResponse) => WebResponse): Mutation {
  return onEffect(() => (effect) => {
    if (effect.kind !== 'respond') return [effect];
    return [{ ...effect, response: edit(effect.response) }];
  });
}

/** Replaces deltas before they are sent. */
export function onDeltaSent(edit: (page: Members, context: ProcessContext) => Members): Mutation {
  return onEffect((context) => (effect) => {
    if (effect.kind === 'send-sync' && effect.push !== null) {
      return [{ ...effect, push: edit(effect.push as Members, context) }];
    }
    if (effect.kind !== 'reply' || !isPage(effect.page)) return [effect];
    return [{ ...effect, page: edit(effect.page as Members, context) }];
  });
}

/** Whether a reply is a delta, rather than a refusal or a request to resend a vector. */
function isPage(reply: Json): boolean {
  return asObject(reply)?.['records'] !== undefined;
}

/** Replaces inputs; undefined drops one. */
export function onInput(
  edit: (input: Input, context: ProcessContext, now: Now) => Input | undefined,
): Mutation {
  return onStep((step, context) => (now, input) => {
    const edited = edit(input, context, now);
    return edited === undefined ? [] : step(now, edited);
  });
}

/** Edits the commands of one kind. */
export function onCommand<
  K extends Command['kind'],
  C extends Extract<Command, { readonly kind: K }>,
>(kind: K, edit: (command: C) => Partial<Extract<Command, { readonly kind: K }>>): Mutation {
  return onInput((input) => {
    if (input.kind !== 'command' || input.command.kind !== kind) return input;
    return { ...input, command: { ...input.command, ...edit(input.command as C) } };
  });
}

/** Replaces deltas as they are received. */
export function onDeltaReceived(
  edit: (page: Members, context: ProcessContext, now: Now) => Members,
): Mutation {
  return onInput((input, context, now) => {
    if (input.kind === 'sync-request' && input.push !== null) {
      return { ...input, push: edit(input.push as Members, context, now) };
    }
    if (input.kind !== 'sync-response' || !isPage(input.page)) return input;
    return { ...input, page: edit(input.page as Members, context, now) };
  });
}

/** Intercepts every commit on every disk. */
export function onCommit(
  commit: (apply: (changes: Changes) => void, changes: Changes, context: ProcessContext) => void,
): Mutation {
  return (base) => {
    const known = new Set<Disk>();
    return {
      ...base,
      createNode: (machine, env) => {
        const { disk } = machine;
        if (!known.has(disk)) {
          known.add(disk);
          const apply = disk.apply.bind(disk);
          disk.apply = (changes) => commit(apply, changes, { machine, env });
        }
        return base.createNode(machine, env);
      },
    };
  };
}

/** Replaces cryptographic primitives. */
export function onPrimitives(
  change: (real: Primitives, machine: Machine) => Partial<Primitives>,
): Mutation {
  return (base) => ({
    ...base,
    createNode: (machine, env) => {
      const { crypto } = env;
      const primitives = { ...crypto.primitives, ...change(crypto.primitives, machine) };
      return base.createNode(
        machine,
        Object.create(env, { crypto: { value: { ...crypto, primitives } } }),
      );
    },
  });
}

/** The delta that an input carries: a sync response, or the push of a sync request. */
export function incomingDelta(input: Input): Members | undefined {
  if (input.kind === 'sync-response') return input.page as Members;
  if (input.kind !== 'sync-request' || input.push === null) return undefined;
  return input.push as Members;
}

/** Edits each record of a delta; undefined leaves one out. */
export function editRecords(
  page: Members,
  edit: (record: StoredRecord) => StoredRecord | undefined,
): Members {
  const records = (page['records'] as readonly Json[]).flatMap((entry): readonly Json[] => {
    const [kind, id, origin, seq, fields] = entry as [string, string, string, number, Members];
    const record = edit({ kind, id, dot: { origin, seq }, fields });
    if (record === undefined) return [];
    return [[record.kind, record.id, record.dot.origin, record.dot.seq, record.fields]];
  });
  return { ...page, records };
}

/** The members of `value`, when it is an object. */
export function asObject(value: Json | undefined): Members | undefined {
  return isJsonObject(value) ? (value as Members) : undefined;
}

/** True once in every `count` calls. */
export function everyNth(count: number): () => boolean {
  let calls = 0;
  return () => ++calls % count === 0;
}

/** Edits the fields of one record kind as handlers read them. */
export function reading(kind: string, edit: (fields: Draft['fields']) => Draft['fields']): Patch {
  return patch(Transaction, 'get', (real) => {
    return function get(this: Transaction, of, id) {
      const found = real.call(this, of, id);
      return found === undefined || of !== kind ? found : { ...found, fields: edit(found.fields) };
    };
  });
}
