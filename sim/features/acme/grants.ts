// The EAB keys with grants, in runs with `grants`. The safety phase has one period for each key: an
// operator creates the key at its start and revokes it halfway through the next period, while clients
// keep registering with the newest one.
// Invariant: the key ID determines the grants, so sim/features/acme/invariant/grants.ts need not trust the records.

import { SECOND } from '../../lib/clock.ts';
import { stream } from '../../lib/prng.ts';
import type { Options } from '../../plan/options.ts';
import type { OperatorDecision, Planner } from '../../plan/plan.ts';

const NODE = stream('grant.node');
/** Every key grants exactly this name. */
export const GRANTED_NAME = 'granted.test';
const BROAD = ['*.example', '192.0.2.0/29', GRANTED_NAME];
const NARROW = [
  'shared-1.example',
  'c0-0.example',
  'c1-1.example',
  '*.c1.example',
  '2001:db8::/32',
  GRANTED_NAME,
];

/** Names just inside and just outside an exact grant and a wildcard grant. */
export const BORDER_NAMES: readonly string[] = ['c0-0.example', 'c1.example'].flatMap((name) => {
  return ['', '*.', 'www.', 'a.b.', 'not'].map((prefix) => prefix + name);
});

/** The grants of each key. */
export const GRANTS: ReadonlyMap<string, readonly string[]> = new Map(
  [BROAD, NARROW, NARROW, BROAD].map((grants, index) => [`made-grant-${index}`, grants]),
);
const KIDS = [...GRANTS.keys()];

export const planGrants: Planner = (draws, options) => {
  if (options.grants === 0) return [];
  const act = (operation: string, pick: number, halves: number): OperatorDecision => {
    const atUs = SECOND + Math.floor((periodUs(options) * halves) / 2);
    const node = draws.below(options.nodes, NODE, pick, halves);
    return { kind: 'operator', atUs, node, operation, with: { pick } };
  };
  return KIDS.flatMap((_, pick) => [
    act('create-eab', pick, 2 * pick),
    act('revoke-eab', pick, 2 * pick + 3),
  ])
    .filter(({ atUs }) => atUs < options.safetySecs * SECOND)
    .sort((a, b) => a.atUs - b.atUs);
};

/** The key that an operator's `pick` stands for; undefined if that is not a key with grants. */
export function pickedGrantKey({ grants }: Options, pick: number): string | undefined {
  return grants === 0 ? undefined : KIDS[pick];
}

/** The key that clients register with at this time. */
export function currentGrantKey(options: Options, nowUs: number): string {
  return KIDS[currentGrantPick(options, nowUs)]!;
}

/** The `pick` that stands for that key. */
export function currentGrantPick(options: Options, nowUs: number): number {
  return Math.min(Math.floor(nowUs / periodUs(options)), KIDS.length - 1);
}

function periodUs({ safetySecs }: Options): number {
  return (safetySecs * SECOND) / KIDS.length;
}
