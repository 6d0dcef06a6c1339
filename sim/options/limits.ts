// The internal limits that a seed may vary: those of the runtime, and those of each feature.

import { SHUTDOWN_LIMITS } from '../../core/shutdown.ts';
import { ACME_VARIANTS } from '../features/acme/limits.ts';
import { AUDIT_VARIANTS } from '../features/audit/limits.ts';
import { LOG_VARIANTS } from '../features/issuance-log/options.ts';
import { RETENTION_VARIANTS } from '../features/retention/options.ts';
import { type Limits, RUNTIME_LIMITS, THROTTLE_LIMITS, varyLimits } from '../plan/limits.ts';

const SHUTDOWN_VARIANTS = varyLimits(SHUTDOWN_LIMITS, { leftAtOnce: [1] });

export const FEATURE_LIMITS = [
  ACME_VARIANTS,
  AUDIT_VARIANTS,
  LOG_VARIANTS,
  RETENTION_VARIANTS,
  SHUTDOWN_VARIANTS,
  THROTTLE_LIMITS,
] as const;

type NameIn<L> = L extends { readonly options: infer Table } ? keyof Table : never;
type LimitName = NameIn<typeof RUNTIME_LIMITS | (typeof FEATURE_LIMITS)[number]>;
type LimitOptions = Limits<LimitName>['options'];

export const LIMIT_OPTIONS: LimitOptions = Object.assign(
  {},
  ...[RUNTIME_LIMITS, ...FEATURE_LIMITS].map(({ options }) => options),
);

export const LIMIT_NAMES = Object.keys(LIMIT_OPTIONS) as readonly LimitName[];

declare module '../plan/options.ts' {
  interface DeclaredOptions extends LimitOptions {}
}
