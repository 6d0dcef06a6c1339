// With the option `signerFailPpm`, each node's CA key is in a token of its own. The token has
// outages of a few seconds, and now and then takes long enough for a lease to expire.
// Invariant: tokens are healthy once the safety phase has ended.

import { LOG_CA } from '../../../core/features/issuance-log/contract.ts';
import { MS, SECOND } from '../../lib/clock.ts';
import { stream } from '../../lib/prng.ts';
import type { Environment } from '../../world/environment.ts';

const OUTAGE = stream('signer.outage');
const STALL = stream('signer.stall');
const DELAY = stream('signer.delay');

/** A token is up or down for whole periods. */
const PERIOD_US = 4 * SECOND;
const MEAN_US = 20 * MS;
const STALL_PPM = 100_000;
/** The product's timeout for a token. */
const TIMEOUT_US = 10 * SECOND;

export function isTokenDown({ options, draws, queue, phase }: Environment, index: number): boolean {
  if (phase !== 'safety') return false;
  const period = Math.floor(queue.nowUs / PERIOD_US);
  return draws.chance(options.signerFailPpm, OUTAGE, index, period);
}

/** How a signature that is requested now turns out; undefined if the key is in memory. */
export function signingOutcome(
  env: Environment,
  index: number,
  ca: string,
): { readonly afterUs: number; readonly fails: boolean } | undefined {
  const { options, draws, phase } = env;
  const { nowUs } = env.queue;
  // The issuance log has a key file only.
  if (options.signerFailPpm === 0 || ca === LOG_CA) return undefined;
  const afterUs = draws.exponential(MEAN_US, DELAY, index, nowUs);
  if (phase !== 'safety') return { afterUs, fails: false };
  const fails = isTokenDown(env, index);
  if (!draws.chance(STALL_PPM, STALL, index, nowUs)) return { afterUs, fails };
  return { afterUs: fails ? TIMEOUT_US : draws.below(TIMEOUT_US, DELAY, index, nowUs), fails };
}
