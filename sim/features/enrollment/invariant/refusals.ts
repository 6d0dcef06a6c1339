// Judges the refusals of one process. A device does not retry after a 401 or a 403, so each needs a
// reason that no reachable peer could take away. Wrong passwords must be throttled, but not early.
// A rate limit must have been reached by this requester, its names or its address.

import type { WebResponse } from '../../../../core/lib/web.ts';
import { bodyOf } from '../../../check/response-body.ts';
import type { Syncs } from '../../../check/syncs.ts';
import type { NodeView, WorldView } from '../../../world/world.ts';
import { unansweredLink } from '../../acme/invariant/history.ts';
import type { Denial } from '../model.ts';
import { type Enroll, isRightPassword } from '../requests.ts';

const WRONG_PASSWORDS = 10;
const LOCKOUT_MS = 60_000;

/** A request that has no response yet. */
export interface Open {
  readonly command: Enroll;
  /** The step in which it arrived. */
  readonly arrived: number;
  readonly arrivedMonoMs: number;
  /** The node already knew of a revocation or a deactivation then. */
  readonly wasWithdrawn: boolean;
  /** The policies in force since then. */
  readonly policies: NodeView['policy'][];
  signer?: 'signed' | 'refused';
}

/** Describes what is wrong with a response other than 200, if anything. */
export function wrongRefusal(
  { command, arrived, signer }: Open,
  response: WebResponse,
  denials: readonly Denial[],
  mayBeOverLimit: () => boolean,
  syncs: Syncs,
  world: WorldView,
): string | undefined {
  const { status } = response;
  const { error, problem, retryAfter } = bodyOf(response);
  const refusal = `refuses a ${command.credential.type} with ${status} "${error}"`;
  const has = (kind: Denial['kind']): boolean => denials.some((each) => each.kind === kind);
  if (status === 503) return undefined;
  if (problem === 'rateLimited' && (status !== 429 || !retryAfter))
    return `${refusal}, without a time to retry`;
  if (problem === 'rateLimited') return mayBeOverLimit() ? undefined : `${refusal} below the limit`;
  const mayBeGuess = command.credential.type === 'password' && (has('invalid') || has('absent'));
  if (status === 429) return mayBeGuess ? undefined : refusal;
  if (has('invalid')) return status === 401 ? undefined : refusal;
  const isDenied = has('forbidden') || signer === 'refused';
  if ((status === 400 || status === 403) && isDenied) return undefined;
  if (!has('absent')) return refusal;
  const link = unansweredLink(syncs, arrived, true, world);
  return link && `${refusal}, but ${link.peer} has not fully answered a sync request since then`;
}

/** By address: how many passwords were refused, and the times of the 401s since a right one. */
export class Guesses {
  readonly #failures = new Map<string | undefined, number>();
  readonly #streaks = new Map<string | undefined, readonly number[]>();

  /** A right password may reset the count of its address in any step before its response. */
  seeOpen({ credential, client }: Enroll, world: WorldView): void {
    if (this.#streaks.has(client) && isRightPassword(world, credential))
      this.#streaks.delete(client);
  }

  /** Counts a refusal. Describes what is wrong with its throttling, if anything. */
  count({ credential, client }: Enroll, response: WebResponse, monoMs: number): string | undefined {
    if (credential.type !== 'password' || bodyOf(response)['problem'] === 'rateLimited') return;
    const failures = this.#failures.get(client) ?? 0;
    if (response.status === 429)
      return failures < WRONG_PASSWORDS ? `throttles ${client} after ${failures}` : undefined;
    this.#failures.set(client, failures + 1);
    if (response.status !== 401) return undefined;
    const recent = (this.#streaks.get(client) ?? []).filter((atMs) => atMs > monoMs - LOCKOUT_MS);
    this.#streaks.set(client, [...recent, monoMs]);
    return recent.length < WRONG_PASSWORDS ? undefined : `does not throttle ${client}`;
  }
}
