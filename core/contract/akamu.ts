// The types that Akamu plugs into the generic runtime, and the runtime's types with them filled in.

import type { Policy } from '../features/acme/policy.ts';
import type { Primitives } from '../lib/primitives.ts';
import type { Context as RuntimeContext } from '../runtime/context.ts';
import type { Options } from '../runtime/contract.ts';
import type { Module as RuntimeModule } from '../runtime/module.ts';
import type { Transaction as RuntimeTransaction } from '../runtime/transaction.ts';
import type { FeatureEffect, WebResponse } from './effect.ts';
import type { FeatureInput } from './input.ts';

export interface NonceIdentity {
  /** 8 bytes that name this node. */
  readonly issuer: Uint8Array;
  /** 4 bytes, new at every start. */
  readonly boot: Uint8Array;
  /** The MAC key, the same on all nodes of a cluster. */
  readonly key: Uint8Array;
}

export interface NodeOptions extends Options {
  readonly policy: Policy;
  readonly primitives: Primitives;
  readonly nonces: NonceIdentity;
  readonly limits?: Options['limits'] & { readonly nonceWindow?: number };
}

export interface Akamu {
  readonly options: NodeOptions;
  readonly input: FeatureInput;
  readonly effect: FeatureEffect;
  readonly response: WebResponse;
  readonly event: string;
}

export type Context = RuntimeContext<Akamu>;
export type Transaction = RuntimeTransaction<Akamu>;
export type Module = RuntimeModule<Akamu>;
