// Operators who import on any node: the certificates and CRLs of an earlier CA in any order, and
// what another node has, as after a restore. They also add the evidence for those certificates.
// Invariant: it draws only from its own streams, and plans nothing unless `importsPerHour` is set.

import { CERTIFICATE } from '../../../core/features/acme/records/kinds.ts';
import { certificateSpec, MANUAL } from '../../../core/features/acme/records/records.ts';
import type { CrlFacts } from '../../../core/features/revocation/evidence.ts';
import type { ImportItem } from '../../../core/features/revocation/import.ts';
import { assert } from '../../../core/lib/assert.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import { EPOCH_MS } from '../../lib/clock.ts';
import { stream } from '../../lib/prng.ts';
import type { Planner } from '../../plan/plan.ts';
import type { DiskView } from '../../world/observation.ts';
import type { SimCrypto } from '../acme/crypto.ts';
import type { Operation } from '../operator.ts';
import { planActs } from '../operators/plan.ts';

const GAP = stream('import.gap');
const FLOW = stream('import.flow');
const EVIDENCE_GAP = stream('evidence.gap');
const EVIDENCE_FLOW = stream('evidence.flow');
/** So few that imports overlap. */
const OLD_CERTIFICATES = 11;
const ITEMS = 3;
const HOUR_MS = 3_600_000;
/** From the start of the run. A run of days prunes those that expire after an hour. */
const EXPIRIES_MS = [-DAY_MS, HOUR_MS, 60 * DAY_MS, HOUR_MS, 60 * DAY_MS];
const REASONS = [4, 1, 0];

export const planImports: Planner = planActs(
  ({ importsPerHour }) => importsPerHour,
  GAP,
  (draws, { nodes }, count) => {
    const sequence = draws.sequence(FLOW, count);
    const node = sequence.below(nodes);
    return {
      node,
      operation: 'import',
      with: { of: sequence.below(nodes), pick: sequence.below(1000) },
    };
  },
);

export const planEvidence: Planner = planActs(
  ({ importsPerHour }) => importsPerHour / 3,
  EVIDENCE_GAP,
  (draws, { nodes }, count) => {
    const sequence = draws.sequence(EVIDENCE_FLOW, count);
    const node = sequence.below(nodes);
    return { node, operation: 'add-evidence', with: { pick: sequence.below(1000) } };
  },
);

/** Vouches for an old certificate if `pick` is odd. Otherwise it adds one of a few old CRLs. */
export const runEvidence: Operation = (operator, { node, with: what }) => {
  const pick = Number(what['pick'] ?? 0);
  const command =
    pick % 2 === 1
      ? ({ kind: 'vouch', serial: oldCertificate(operator.world.crypto, pick).serial } as const)
      : ({ kind: 'add-crl-evidence', ca: 'default', crl: oldCrl(pick % 3) } as const);
  operator.commandAny(node, command, false);
};

function oldCrl(daysAgo: number): CrlFacts {
  const thisUpdateMs = EPOCH_MS - daysAgo * DAY_MS;
  return { thisUpdateMs, number: '1', scope: {}, namesDelta: daysAgo > 0, holds: [], releases: [] };
}

/** By `pick % 4`: old certificates, an old CRL, an old archive, or an export from node `of`. */
export const runImport: Operation = (operator, { node, with: what }) => {
  const { crypto, nodes } = operator.world;
  const pick = Number(what['pick'] ?? 0);
  const items =
    pick % 4 === 3
      ? exportFrom(nodes[Number(what['of'] ?? 0)]!.disk, pick)
      : Array.from({ length: ITEMS }, (_, offset) => oldItem(crypto, pick, offset));
  const source = pick % 4 === 1 ? { source: 'index.txt' } : {};
  operator.commandAny(node, { kind: 'import', items, dryRun: pick % 7 === 6, ...source }, false);
};

function oldItem(crypto: SimCrypto, pick: number, offset: number): ImportItem {
  const item = oldCertificate(crypto, pick + offset);
  const isRevoked = ((pick + offset) % OLD_CERTIFICATES) % 2 === 0;
  const revocation = oldRevocation(pick);
  if (pick % 4 === 1 && isRevoked) return { ca: item.ca, serial: item.serial, revocation };
  return pick % 4 === 2 && isRevoked ? { ...item, revocation } : item;
}

export function oldRevocation(pick: number) {
  return { atMs: EPOCH_MS - 2 * DAY_MS, reason: REASONS[pick % REASONS.length]! };
}

export function oldCertificate(crypto: SimCrypto, pick: number) {
  const index = pick % OLD_CERTIFICATES;
  const name = `imported-${index}`;
  const identifiers = [{ type: 'dns', value: `${name}.example` }] as const;
  const issued = crypto.issue({
    ca: 'default',
    order: name,
    identifiers,
    csr: crypto.encodeCsr(identifiers, crypto.newKey(name)),
    notBeforeMs: EPOCH_MS - 9 * DAY_MS,
    notAfterMs: EPOCH_MS + EXPIRIES_MS[index % EXPIRIES_MS.length]!,
  });
  assert(issued.ok, 'the earlier CA must issue every certificate to import');
  const { serial, ...leaf } = issued.certificate;
  return { ca: 'default', serial, certificate: { ...leaf, identifiers } };
}

/** Revocations, with the certificate if it is a manual one: no client will ask to download that. */
function exportFrom(disk: DiskView, pick: number): readonly ImportItem[] {
  const revoked = disk.select({ kind: 'certificate', state: 'revoked', limit: Infinity });
  const start = pick % Math.max(1, revoked.length);
  return revoked.slice(start, start + ITEMS).map((record) => {
    const { ca, account, der, identifiers, notBeforeMs, notAfterMs, spkiHash } =
      certificateSpec(record);
    const certificate = { der, identifiers, notBeforeMs, notAfterMs, spkiHash };
    const revocation = CERTIFICATE.read(record, 'revocation')!;
    return { ca, serial: record.id, revocation, ...(account === MANUAL && { certificate }) };
  });
}
