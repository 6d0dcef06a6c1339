// The limits of pruning.

import { DAY_MS } from '../../lib/time.ts';

export const RETENTION_LIMITS = {
  /** The smallest automatic advance of the watermark. Each one is an audit entry. */
  pruneStepMs: 3_600_000,
  /** How often a node checks whether the watermark can move, or a deletion can continue. */
  pruneCheckMs: 5000,
  /** Certificates deleted in one commit. */
  prunePage: 200,
  /** How long a deletion waits for the issuance log's writer before this node writes by itself. */
  pruneLogWaitMs: 600_000,
  /** Downtime leaves the watermark behind. Beyond this, the status asks for a confirmation. */
  pruneLagMs: 7 * DAY_MS,
  /** How far a watermark may reach into a node's retention, and how close to its clock. */
  pruneMarginMs: DAY_MS,
};
