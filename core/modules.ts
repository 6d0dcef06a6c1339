// The modules that Akamu consists of, and the types that follow from them.
// Jobs that start at the same event start in the order of this list.

import type { Akamu } from './contract/akamu.ts';
import type { FeatureInput } from './contract/input.ts';
import { acme } from './features/acme/module.ts';
import { auditLog } from './features/audit/module.ts';
import { ca } from './features/ca/module.ts';
import { cluster } from './features/cluster/module.ts';
import { issuanceLog } from './features/issuance-log/module.ts';
import { notifications } from './features/notifications/module.ts';
import { operators } from './features/operators/module.ts';
import { revocation } from './features/revocation/module.ts';
import type { RuntimeInput } from './runtime/contract.ts';
import type { CommandOf, CommandValue } from './runtime/module.ts';
import { Registry } from './runtime/registry.ts';
import type { Result } from './runtime/result.ts';
import { shutdown } from './shutdown.ts';

const MODULES = [
  auditLog,
  operators,
  acme,
  revocation,
  ca,
  notifications,
  issuanceLog,
  cluster,
  shutdown,
] as const;

export const REGISTRY = new Registry<Akamu>(MODULES);
export const SCHEMA = REGISTRY.schema;

export type Command = CommandOf<(typeof MODULES)[number]>;
/** The value that a command returns when it succeeds. */
export type ValueOf<K extends Command['kind']> = CommandValue<(typeof MODULES)[number], K>;
export type ResultOf<C extends Command> = Result<ValueOf<C['kind']>>;

/** Everything that can happen to a node. */
export type Input = RuntimeInput<Akamu, Command> | FeatureInput;
