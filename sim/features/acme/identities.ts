// Operators who request certificates for people and workloads, and renew manual certificates. Some
// names match no pattern or pass for a denied hostname, and some certificates are revoked.
// Invariant: it draws only from its own streams, and plans nothing unless `manualPerHour` is set.
// Sending is in operations.ts; model/identities.ts says which names are allowed.

import { certificateSpec, MANUAL } from '../../../core/features/acme/records/records.ts';
import type { Identifier } from '../../../core/lib/names/identifier.ts';
import { stream } from '../../lib/prng.ts';
import type { Planner } from '../../plan/plan.ts';
import type { WorldView } from '../../world/world.ts';
import { planActs } from '../operators/plan.ts';
import { commandForKey, MAX_PICKS, type ManualCommand } from './manual.ts';
import { KEYED, PEOPLE, WORKLOADS } from './profiles.ts';

type Row = readonly [profile: string | undefined, ...names: Identifier[]];

const GAP = stream('identities.gap');
const FLOW = stream('identities.flow');

const CAROL = commonName('Carol Doe');
const MAILBOX: Identifier = { type: 'email', value: 'carol@corp.example' };
const UPN: Identifier = { type: 'upn', value: 'carol@corp.example' };
const SPIFFE_ID: Identifier = { type: 'uri', value: 'spiffe://corp.example/web' };

/** Scenarios select these by index, so only append. */
const ROWS: readonly Row[] = [
  [PEOPLE, CAROL],
  [WORKLOADS, SPIFFE_ID],
  [PEOPLE, commonName('Zoë Müller'), MAILBOX],
  [PEOPLE, MAILBOX],
  [PEOPLE, commonName('carol')],
  [PEOPLE, commonName('laptop.example')],
  [WORKLOADS, commonName('web.example'), { type: 'dns', value: 'web.example' }, SPIFFE_ID],
  // A reload can remove the pattern for UPNs, and deny a shared name.
  [PEOPLE, UPN],
  [PEOPLE, CAROL, MAILBOX, UPN],
  [PEOPLE, commonName('Shared-0.Example.')],
  [WORKLOADS, commonName('shared-3.example')],
  // These pass for hostnames that the profile does not allow.
  [WORKLOADS, commonName('web.test')],
  [WORKLOADS, commonName('nas')],
  // No pattern matches these, or only a part of them.
  [PEOPLE, CAROL, { ...MAILBOX, value: 'carol@mail.example' }],
  [PEOPLE, { ...UPN, value: 'carol@corp.example.test' }],
  [PEOPLE, CAROL, SPIFFE_ID],
  [WORKLOADS, { ...SPIFFE_ID, value: 'spiffe://other.example/web' }],
  [undefined, CAROL],
  [undefined, SPIFFE_ID],
  ['short', UPN],
  [KEYED, commonName('web.example')],
];

export const planIdentities: Planner = planActs(
  ({ manualPerHour }) => manualPerHour,
  GAP,
  (draws, { nodes }, count) => {
    const sequence = draws.sequence(FLOW, count);
    const node = sequence.below(nodes);
    const pick = sequence.below(MAX_PICKS);
    if (sequence.below(3) > 0) return { node, operation: 'issue-identity', with: { pick } };
    const what = { of: sequence.below(nodes), pick, revokes: sequence.below(3) === 0 };
    return { node, operation: 'renew-manually', with: what };
  },
);

export function identityCommandOf({ crypto }: WorldView, pick: number): ManualCommand {
  const [profile, ...identifiers] = ROWS[pick % ROWS.length]!;
  return { ...commandForKey(crypto, crypto.newKey(`holder-${pick}`)), identifiers, profile };
}

/**
 * Renews a manual certificate on the disk of node `of`, with the profile that it has. One `pick` in
 * four prefers a revoked one. Undefined if there is none.
 */
export function renewalCommandOf({ nodes, crypto }: WorldView, of: number, pick: number) {
  const found = nodes[of]!.disk.select({ kind: 'certificate', limit: Infinity }).filter(
    (record) => 'made' in record.fields && certificateSpec(record).account === MANUAL,
  );
  const revoked = found.filter(({ fields }) => fields['status'] === 'revoked');
  const candidates = pick % 4 === 3 && revoked.length > 0 ? revoked : found;
  const old = candidates[Math.floor(pick / 4) % candidates.length];
  if (old === undefined) return undefined;
  const { identifiers } = certificateSpec(old);
  return {
    ...commandForKey(crypto, crypto.newKey(`renewal-${pick}`)),
    identifiers,
    renews: old.id,
  };
}

function commonName(value: string): Identifier {
  return { type: 'cn', value };
}
