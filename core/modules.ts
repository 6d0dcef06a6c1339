// The modules that Akamu consists of, and the types that follow from them.
// Jobs that start at the same event start in the order of this list.

import { COMMAND_ERRORS } from './admin/errors.ts';
import { acme } from './features/acme/module.ts';
import { auditLog } from './features/audit/module.ts';
import { ca } from './features/ca/module.ts';
import { cluster } from './features/cluster/module.ts';
import { enrollment } from './features/enrollment/module.ts';
import { issuanceLog } from './features/issuance-log/module.ts';
import { journal } from './features/journal/module.ts';
import { notifications } from './features/notifications/module.ts';
import { oidc } from './features/oidc/module.ts';
import { operators } from './features/operators/module.ts';
import { retention } from './features/retention/module.ts';
import { revocation } from './features/revocation/module.ts';
import type { WebResponse } from './lib/web.ts';
import type { RuntimeEffect, RuntimeInput } from './runtime/contract.ts';
import type { AppOf, CommandOf, CommandValue, Module } from './runtime/module.ts';
import { Registry } from './runtime/registry.ts';
import type { Result } from './runtime/result.ts';
import { shutdown } from './shutdown.ts';

const MODULES = [
  auditLog,
  operators,
  acme,
  enrollment,
  revocation,
  ca,
  notifications,
  issuanceLog,
  cluster,
  retention,
  oidc,
  journal,
  shutdown,
] as const;

export interface Akamu extends AppOf<(typeof MODULES)[number]> {
  readonly response: WebResponse;
}
export type NodeOptions = Akamu['options'];

// Each module is checked against its own part of `Akamu`, and receives only the inputs that it declares.
export const REGISTRY = new Registry(
  MODULES as unknown as readonly Module<Akamu>[],
  COMMAND_ERRORS,
);
export const SCHEMA = REGISTRY.schema;

export type Command = CommandOf<(typeof MODULES)[number]>;
export type ValueOf<K extends Command['kind']> = CommandValue<(typeof MODULES)[number], K>;
export type ResultOf<C extends Command> = Result<ValueOf<C['kind']>>;

/** Everything that can happen to a node. */
export type Input = RuntimeInput<Akamu, Command> | Akamu['input'];
/** Everything that a node can ask its host to do. */
export type Effect = RuntimeEffect<Akamu>;
export type EffectOf<K extends Effect['kind']> = Extract<Effect, { kind: K }>;
