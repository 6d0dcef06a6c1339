// The tables of a set of modules, merged for dispatch.
// Invariant: each command, job, input and method has exactly one handler.

import type { RecordKey } from '../crdt/record.ts';
import { Schema } from '../crdt/schema.ts';
import { NODE } from '../gossip/members/descriptor.ts';
import { LEASE } from '../lease/leases.ts';
import { assert } from '../lib/assert.ts';
import type { Context } from './context.ts';
import type { App } from './contract.ts';
import { runtimeJobs, takeOverWork } from './jobs.ts';
import type { Command, Handler, Job, Module, RequestFailure, Work } from './module.ts';
import type { CommandErrors } from './result.ts';
import type { Transaction } from './transaction.ts';

type InputHandler<A extends App> = Handler<A, A['input']>;
type Method<A extends App> = { readonly [end in 'incoming' | 'ended']?: InputHandler<A> };

export class Registry<A extends App> {
  readonly modules: readonly Module<A>[];
  readonly errors: CommandErrors;
  readonly schema: Schema;
  readonly commands: ReadonlyMap<string, Command<A>>;
  readonly jobs: ReadonlyMap<string, Job<A>>;
  readonly work: ReadonlyMap<string, Work<A>>;
  readonly #inputs: ReadonlyMap<string, InputHandler<A>>;
  readonly #methods: ReadonlyMap<string, Method<A>>;
  readonly #leases: ReadonlyMap<string, ((tx: Transaction<A>, key: RecordKey) => void) | null>;

  constructor(modules: readonly Module<A>[], errors: CommandErrors) {
    const work = modules.flatMap(({ work = [] }) => work);
    this.modules = modules;
    this.errors = errors;
    this.schema = new Schema([NODE, LEASE, ...modules.flatMap(({ kinds = [] }) => kinds)]);
    this.commands = merged(modules.flatMap(({ commands = {} }) => Object.entries(commands)));
    const jobs = modules.flatMap(({ jobs = {} }) => Object.entries(jobs));
    this.jobs = merged([...jobs, ...runtimeJobs(this.schema, work)]);
    this.#inputs = merged(
      modules.flatMap(({ inputs }) => Object.entries(inputs ?? {}) as [string, InputHandler<A>][]),
    );
    this.#methods = merged(
      modules.flatMap(({ methods }) => Object.entries(methods ?? {}) as [string, Method<A>][]),
    );
    this.work = merged(work.map((each) => [each.kind, each]));
    this.#leases = merged(modules.flatMap(({ leases = {} }) => Object.entries(leases)));
  }

  handlerOf({ kind, method }: A['input'] & { method?: string }): InputHandler<A> | undefined {
    if (method === undefined) return this.#inputs.get(kind);
    return this.#methods.get(method)?.[kind === 'call-ended' ? 'ended' : 'incoming'];
  }

  errorResponse(node: Context<A>, input: A['input'], cause: RequestFailure): A['response'] {
    const module = this.modules.find(({ errorResponse }) => errorResponse);
    return module!.errorResponse!(node, input, cause);
  }

  /** It is this node's turn to take over an expired lease. */
  leaseExpired(tx: Transaction<A>, key: RecordKey): void {
    const work = this.work.get(key.kind);
    const name = key.id.split('/')[0]!;
    if (work !== undefined) takeOverWork(tx, work, key);
    else if (this.#leases.has(name)) this.#leases.get(name)?.(tx, key);
    else tx.node.leases!.step(tx.now.monoMs, { kind: 'removed', key });
  }
}

function merged<T>(
  entries: readonly (readonly [name: string, value: T])[],
): ReadonlyMap<string, T> {
  const table = new Map(entries);
  assert(table.size === entries.length, 'each name that a module registers must be unique');
  return table;
}
