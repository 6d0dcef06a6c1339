// The team key: a shared EAB key that reloads add to a node's config file, change and remove, while
// clients register with either of its two secrets.
// Invariant: no client depends on it, so it may end up disabled.

import type { Policy } from '../../../core/features/acme/policy.ts';
import type { Json } from '../../../core/lib/json.ts';
import { SECOND } from '../../lib/clock.ts';
import { stream } from '../../lib/prng.ts';
import type { Decision, Planner } from '../../plan/plan.ts';

export const TEAM_KID = 'kid-team';
export const TEAM_SECRETS = ['none', 'first', 'second'] as const;

const CHOICE = stream('team-key');
/** Which of two nodes reloads, and with which secret. The second one is late with each change. */
const EDITS = [
  [0, 'first'],
  [0, 'second'],
  [0, 'none'],
  [0, 'second'],
  [1, 'first'],
  [1, 'second'],
  [1, 'none'],
] as const;

/** A run stops after a removal. A client registers during each reload, and twice after it. */
export const planTeamKey: Planner = (draws, options) => {
  const { reloadsPerHour, edgeCases, clients, nodes, safetySecs } = options;
  if (reloadsPerHour === 0 || edgeCases === 0 || clients === 0) return [];
  const draw = draws.sequence(CHOICE, 0);
  const first = draw.below(nodes);
  const edits = EDITS.slice(0, draw.pick([3, EDITS.length]));
  const gapUs = Math.floor((safetySecs * SECOND) / (3 * edits.length + 1));
  return edits.flatMap(([offset, teamKey], index): Decision[] => {
    const atUs = (3 * index + 1) * gapUs;
    const node = (first + offset) % nodes;
    const registrations = ['second', 'first', 'second'].map(
      (secret, step): Decision => ({
        kind: 'client',
        atUs: atUs + step * gapUs,
        client: draw.below(clients),
        operation: 'register',
        with: { teamKey: secret },
      }),
    );
    return [{ kind: 'reload', atUs, node, policy: { teamKey }, peers: 'all' }, ...registrations];
  });
};

/** Undefined for `none`. */
export function teamSecret(name: Json = 'none'): Uint8Array | undefined {
  return name === 'none' ? undefined : new Uint8Array(32).fill(name === 'first' ? 51 : 52);
}

export function withTeamKey(policy: Policy, name: Json): Policy {
  const eabKeys = new Map(policy.eabKeys);
  const sharedEabKeys = new Set(policy.sharedEabKeys);
  const secret = teamSecret(name);
  if (secret === undefined) {
    eabKeys.delete(TEAM_KID);
    sharedEabKeys.delete(TEAM_KID);
  } else {
    eabKeys.set(TEAM_KID, secret);
    sharedEabKeys.add(TEAM_KID);
  }
  return { ...policy, eabKeys, sharedEabKeys };
}
