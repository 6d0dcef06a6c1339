// The core's internal limits as options of a run, after FoundationDB's BUGGIFY. In production most
// of them are far too large for a short run to reach, so the code that handles them would never run.
// sim/world/limits.ts applies them.
//
// Left out are limits that are part of an API or a stored format, such as the identifiers in an order
// or the lag of the vote file; the relay and sync timeouts, which must fit each other; and bounds
// that only a misbehaving peer reaches. Sweep times have no variants, because focus.ts sets both.

import { ACME_LIMITS } from '../../core/features/acme/limits.ts';
import { AUDIT_LIMITS } from '../../core/features/audit/limits.ts';
import { LOG_LIMITS } from '../../core/features/issuance-log/limits.ts';
import { LIMITS } from '../../core/lib/limits.ts';
import { SHUTDOWN_LIMITS } from '../../core/shutdown.ts';
import type { OptionSpec } from './option-spec.ts';

export const LIMIT_TABLES = [LIMITS, AUDIT_LIMITS, LOG_LIMITS, ACME_LIMITS, SHUTDOWN_LIMITS];
const DEFAULTS = { ...LIMITS, ...AUDIT_LIMITS, ...LOG_LIMITS, ...ACME_LIMITS, ...SHUTDOWN_LIMITS };

/** The values that a seed may pick in place of each limit. */
const VARIANTS = {
  cachePerRecent: [1, 1000],
  bulkRecords: [1, 4],
  fewRecords: [1],
  writtenFilterBits: [256],
  loadsApart: [1],
  rereads: [1, 2],
  selectionPage: [2, 7],
  jobPauseMs: [1, 1000],
  waitCheckMs: [50],
  removedMembers: [1],
  barrierMs: [400, 3000],
  barrierPauseMs: [1, 300],
  recentlyGoneMs: [5000],
  adoptAfterMs: [1000],
  orphanRounds: [1, 2],
  peerRequests: [3],

  pushDelayMs: [1, 500],
  pushPaceMs: [20, 2000],
  pushBurst: [1],
  firstBackOffMs: [50, 2000],
  backOffIntervals: [1, 4],
  liveTurns: [1],

  deltaOrigins: [1, 3],
  rowsPerOrigin: [2],
  urgentLookahead: [1],
  keyScanRows: [1, 3],
  keyScanWaits: [1, 4],
  scrubOrigins: [1, 2],

  wholeVectorEntries: [1],
  rebaseEntries: [1, 2],
  diffEntries: [2],
  // A paginated sync names three vectors, and both peers may be in one. With less room, each request
  // evicts the bases of the response that its sender is waiting for, and the two never sync.
  baseVectors: [6],
  overlayFromEntries: [2],
  overlayEntries: [1, 3],

  watchedLeases: [2],
  takeoversPerTick: [1],
  sweepIntervalMs: [],
  sweepCautionMs: [],

  indexPage: [1, 3],
  reusableAuthorizations: [2, 8],
  reusableFilterBits: [64],
  auditPageLength: [300],
  auditBacklogLines: [1],
  coverageMs: [200],
  redemptionRecords: [1, 3],
  redemptionBytes: [1000],
  nonceLifetimeMs: [60_000],
  longPollMs: [300, 2000],
  finalizeWaitMs: [300, 2000],

  logBacklog: [16],
  logNoteMs: [1000],
  logWalkMs: [60_000],
  loggedOrders: [2],
  provenOrders: [1],
  logBatchEntries: [1, 3],
  logBatchLength: [4000],
  logPauseMs: [1, 1000],
  logRetryMs: [200, 5000],
  logSignPauseMs: [100, 5000],
  leftAtOnce: [1],
} as const satisfies { readonly [name in keyof typeof DEFAULTS]?: readonly number[] };

export type LimitName = keyof typeof VARIANTS;

export const LIMIT_NAMES = Object.keys(VARIANTS) as readonly LimitName[];

export const LIMIT_OPTIONS = Object.fromEntries(
  LIMIT_NAMES.map((name): [LimitName, OptionSpec] => {
    const variants: readonly number[] = VARIANTS[name];
    const value = DEFAULTS[name];
    const spec = {
      default: value,
      min: variants.length === 0 ? 1000 : Math.min(value, ...variants),
      max: Math.max(value, ...variants),
      ...(variants.length > 0 && { variants }),
      about: `Internal limit. Default: ${value}.`,
    };
    return [name, spec];
  }),
) as { readonly [name in LimitName]: OptionSpec };
