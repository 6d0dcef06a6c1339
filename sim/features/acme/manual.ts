// Operators who issue certificates manually, and revoke some. Their requests include denied names,
// restricted profiles, and keys that come back after they were reported as compromised.
// Invariant: it draws only from its own streams, and plans nothing unless `manualPerHour` is set.
// Sending is in operator.ts; sim/features/acme/invariant/manual-issuance.ts checks the outcome.

import type { Identifier } from '../../../core/lib/names/identifier.ts';
import type { Command } from '../../../core/modules.ts';
import { stream } from '../../lib/prng.ts';
import type { Planner } from '../../plan/plan.ts';
import type { WorldView } from '../../world/world.ts';
import { planActs } from '../operators/plan.ts';
import type { SimCrypto, SimKey } from './crypto.ts';
import { KEYED } from './profiles.ts';

export type ManualCommand = Extract<Command, { readonly kind: 'issue-manually' }>;

const GAP = stream('manual.gap');
const FLOW = stream('manual.flow');
export const MAX_PICKS = 1000;
const KEYS = 11;
/** keyCompromise and superseded. */
const REASONS = [1, 4];
/** The lengths of these lists have no common factor, so that `pick` mixes them. */
const PROFILES = [undefined, undefined, undefined, 'short', KEYED, 'closed', 'unknown'];
const DAYS = [undefined, undefined, undefined, 1, 1000];
const EXTRAS: readonly (readonly Identifier[])[] = [
  [],
  [{ type: 'ip', value: '192.0.2.7' }],
  [{ type: 'dns', value: '*.lab.example' }],
  // The name policy may deny these.
  ...[0, 1, 2, 3, 4].map((at) => [{ type: 'dns', value: `shared-${at}.example` } as const]),
];

export const planManual: Planner = planActs(
  ({ manualPerHour }) => manualPerHour,
  GAP,
  (draws, { nodes }, count) => {
    const sequence = draws.sequence(FLOW, count);
    const node = sequence.below(nodes);
    const pick = sequence.below(MAX_PICKS);
    if (sequence.below(6) > 0) return { node, operation: 'issue-manually', with: { pick } };
    const what = { of: sequence.below(nodes), pick, reason: sequence.pick(REASONS) };
    return { node, operation: 'revoke', with: what };
  },
);

export function manualCommandOf({ crypto }: WorldView, pick: number): ManualCommand {
  const key = crypto.newKey(`appliance-${pick % KEYS}`, pick % KEYS < 3 ? 'rsa:2048' : undefined);
  return {
    ...commandForKey(crypto, key),
    identifiers: [{ type: 'dns', value: 'appliance.example' }, ...EXTRAS[pick % EXTRAS.length]!],
    profile: PROFILES[pick % PROFILES.length],
    days: DAYS[pick % DAYS.length],
  };
}

/** The members of a command that depend only on the key. */
export function commandForKey(crypto: SimCrypto, key: SimKey) {
  const { spkiHash, thumbprint, keyType } = key;
  return {
    kind: 'issue-manually',
    // The operator replaces the name that the appliance wrote.
    csr: crypto.encodeCsr([{ type: 'dns', value: 'factory-default.example' }], key),
    key: { spkiHash, thumbprint, keyType },
  } as const;
}
