// Relying parties, who ask any node for the status of a certificate or for a public file. For OCSP,
// they send what the server's responder sends to the core. invariant/ocsp.ts checks the answers.

import { registerMember } from '../../../core/crdt/fields.ts';
import { stream } from '../../lib/prng.ts';
import type { Planner } from '../../plan/plan.ts';
import { poll } from '../acme/operations.ts';
import type { Operation } from '../operator.ts';
import { planActs } from '../operators/plan.ts';

const GAP = stream('lookup.gap');
const FLOW = stream('lookup.flow');
const UNKNOWN_SERIAL = 'ab'.repeat(16);
const FILES = [
  ...['crl.pem', 'issuer.cer', 'root.cer', 'root.crl', 'roots'].map((name) => `/ca/${name}`),
  '/ca/unknown/issuer.cer',
  ...['default', 'profile/short', 'short'].map((scope) => `/acme/${scope}/directory`),
];

export const planLookups: Planner = planActs(
  ({ lookupsPerHour }) => lookupsPerHour,
  GAP,
  (draws, { nodes }, count) => {
    const sequence = draws.sequence(FLOW, count);
    const node = sequence.below(nodes);
    const pick = sequence.below(1000);
    if (sequence.below(4) === 0) return { node, operation: 'fetch', with: { pick } };
    return { node, operation: 'ocsp', with: { of: sequence.below(nodes), pick } };
  },
);

/** An odd `pick` selects a revoked certificate. If there is none, the serial number is made up. */
export const requestStatus: Operation = (operator, { node, with: { of = 0, pick = 0 } }) => {
  const { disk } = operator.world.nodes[Number(of)]!;
  const state = Number(pick) % 2 === 1 ? 'revoked' : 'valid';
  const found = disk.select({ kind: 'certificate', state, limit: Infinity });
  const certificate = found[Math.floor(Number(pick) / 2) % found.length];
  const ca = (certificate && registerMember(certificate, 'made', 'ca')) ?? 'default';
  poll(operator, operator.member(node), `/ca/${ca}/status/${certificate?.id ?? UNKNOWN_SERIAL}`);
};

export const fetchFile: Operation = (operator, { node, with: { pick = 0 } }) => {
  poll(operator, operator.member(node), FILES[Number(pick) % FILES.length]!);
};
