// Judges the refusals of one process. A device does not retry after a 401 or a 403, so each needs a
// reason that no reachable peer could take away. Wrong passwords must be throttled, but not early.
// Misses: a rate limit that is applied early to a device.

import type { WebResponse } from '../../../../core/lib/web.ts';
import { bodyOf } from '../../../check/response-body.ts';
import type { Syncs } from '../../../check/syncs.ts';
import type { NodeView, WorldView } from '../../../world/world.ts';
import { unansweredLink } from '../../acme/invariant/history.ts';
import { senderOf } from '../fleet.ts';
import { keyWithId } from '../keys.ts';
import type { Denial } from '../model.ts';
import { type Enroll, isRightPassword } from '../requests.ts';

export const SERVED = 'a device is refused only for a reason';

const WRONG_PASSWORDS = 10;
const LOCKOUT_MS = 60_000;

/** A request that has no response yet. */
export interface Open {
  readonly command: Enroll;
  /** The step in which it arrived. */
  readonly arrived: number;
  /** The policies in force since then. */
  readonly policies: NodeView['policy'][];
  signer?: 'signed' | 'refused';
}

interface Circumstances {
  readonly denials: readonly Denial[];
  /** Each of the policies offers the request's CA and profile. */
  readonly hasIssuer: boolean;
  readonly monoMs: number;
}

export class Refusals {
  readonly #world: WorldView;
  readonly #syncs: Syncs;
  /** By address: how many passwords were refused, and the times of the 401s since a right one. */
  readonly #failures = new Map<string | undefined, number>();
  readonly #streaks = new Map<string | undefined, readonly number[]>();

  constructor(world: WorldView, syncs: Syncs) {
    this.#world = world;
    this.#syncs = syncs;
  }

  /** A right password may reset the count of its address in any step before its response. */
  noteOpen(command: Enroll): void {
    if (this.#streaks.has(command.client) && this.#hasRightPassword(command))
      this.#streaks.delete(command.client);
  }

  /** Describes what is wrong with a response other than 200, if anything. */
  wrong(open: Open, response: WebResponse, circumstances: Circumstances): string | undefined {
    const { command, arrived, policies, signer } = open;
    const { denials, hasIssuer, monoMs } = circumstances;
    const { status } = response;
    const { error, problem } = bodyOf(response);
    const refusal = `refuses ${senderOf(command)} with ${status} "${error}"`;
    if (problem === 'rateLimited')
      return policies.at(-1)!.rules?.ordersPerHour === undefined ? refusal : undefined;
    const throttling = this.#wrongThrottling(command, status, monoMs);
    if (throttling !== undefined || status === 503) return throttling;
    const has = (kind: Denial['kind']): boolean => denials.some((each) => each.kind === kind);
    if (status === 429) return has('invalid') || has('absent') ? undefined : refusal;
    if (has('invalid')) return status === 401 ? undefined : refusal;
    const isDenied = has('forbidden') || !hasIssuer || signer === 'refused';
    if ((status === 400 || status === 403) && isDenied) return undefined;
    if (!has('absent')) return refusal;
    const link = unansweredLink(this.#syncs, arrived, true, this.#world);
    return link && `${refusal}, but ${link.peer} has not fully answered a sync request since then`;
  }

  #wrongThrottling({ credential, client }: Enroll, status: number, monoMs: number) {
    if (credential.type !== 'password') return undefined;
    const failures = this.#failures.get(client) ?? 0;
    if (status === 429)
      return failures < WRONG_PASSWORDS
        ? `throttles ${client} after ${failures} failures`
        : undefined;
    this.#failures.set(client, failures + 1);
    if (status !== 401) return undefined;
    const recent = (this.#streaks.get(client) ?? []).filter((atMs) => atMs > monoMs - LOCKOUT_MS);
    this.#streaks.set(client, [...recent, monoMs]);
    return recent.length < WRONG_PASSWORDS ? undefined : `does not throttle ${client}`;
  }

  #hasRightPassword({ credential }: Enroll): boolean {
    if (credential.type !== 'password') return false;
    return isRightPassword(this.#world, keyWithId(credential.kid)!, credential);
  }
}
