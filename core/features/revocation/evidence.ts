// The evidence that imported certificates were not revoked, for each issuer: the scope and date of
// each imported CRL, and what administrators have vouched for. coverage.ts draws the conclusions.
// Invariant: evidence is only added, and changes no certificate's status.

import { canonical } from '../../crdt/canonical.ts';
import { isTimestamp, timestampMs } from '../../crdt/hlc.ts';
import { field, kind, type Value } from '../../crdt/kind.ts';
import { first } from '../../crdt/lattice.ts';
import {
  count,
  flag,
  hash,
  list,
  matching,
  object,
  optional,
  type TypeOf,
  text,
  time,
} from '../../crdt/shape.ts';
import { toBase64Url } from '../../lib/bytes.ts';
import { formatTime } from '../../lib/time.ts';
import { done, refusal } from '../../runtime/result.ts';
import { LOCAL } from '../acme/accounts/commands.ts';
import type { Transaction } from '../acme/app.ts';
import { CERTIFICATE } from '../acme/records/kinds.ts';
import { certificateSpec, issuedCertificate } from '../acme/records/records.ts';
import { isImported } from '../ca/imported.ts';
import { caById } from '../ca/policy.ts';
import { audit } from './events.ts';

/** The most holds and distribution point names of one CRL that fit a record on every release. */
export const MAX_HOLDS = 250;
export const MAX_POINT_NAMES = 50;

/** A CRL number, in decimal. It has up to 20 bytes. */
const CRL_NUMBER = matching(/^\d{1,49}$/);
const SERIAL = matching(/^[0-9a-f]{2,40}$/);

/** What a CRL is limited to (RFC 5280 §5.2.5). An absent member sets no limit. */
const SCOPE = object({
  /** The hashes of its distribution point's names. */
  names: optional(list(hash)),
  only: optional(matching(/^(?:leaves|cas|attributes)$/)),
  /** Bit numbers of ReasonFlags. */
  reasons: optional(list(count)),
});

const CRL_FACTS = object({
  thisUpdateMs: time,
  nextUpdateMs: optional(time),
  number: CRL_NUMBER,
  scope: SCOPE,
  /** Set in a delta CRL: the oldest base CRL that it completes (§5.2.4). */
  baseNumber: optional(CRL_NUMBER),
  /** Whether it points to a delta CRL (§5.2.6). */
  namesDelta: flag,
  /** The holds that an earlier release has skipped. They are neither revoked nor known to be good. */
  holds: list(SERIAL),
  /** The holds that a delta CRL ends. */
  releases: list(SERIAL),
});

/** Losing one to a restore only brings a finding back, so it is not journaled. */
export const IMPORT_EVIDENCE = kind('import-evidence', {
  fields: {
    made: field.first(
      object({
        ca: text,
        addedMs: time,
        crl: optional(CRL_FACTS),
        /** An administrator has vouched for what this timestamp's node had imported up to it. */
        vouchedUpTo: optional(isTimestamp),
      }),
    ),
  },
  required: ['made'],
  journal: 'never',
});

export type CrlScope = TypeOf<typeof SCOPE>;
export type CrlFacts = TypeOf<typeof CRL_FACTS>;
export type Evidence = Value<typeof IMPORT_EVIDENCE, 'made'>;

/** The caller has verified the CRL's signature, and has imported all its revocations. */
export function addCrlEvidence(
  tx: Transaction,
  { ca, crl }: { readonly ca: string; readonly crl: CrlFacts },
  by: string = LOCAL,
) {
  const issuer = caById(tx.policy, ca);
  if (issuer === undefined || issuer.isRevoked) {
    return refusal('conflict', "the CRL's issuer is not trusted", {
      fix: 'check it with',
      command: 'akamu ca show',
    });
  }
  if (!fitsRecord(crl)) {
    const next = { fix: 'review the certificates instead, with', command: 'akamu cert vouch' };
    return refusal('invalid_request', 'this CRL is too large to keep as evidence', next);
  }
  const changed = store(tx, { ca, crl });
  if (changed) audit(tx, { kind: 'crl-imported', ca, signed: formatTime(crl.thisUpdateMs), by });
  return done({ changed });
}

/** Vouches for an imported certificate, and for those of its issuer that the same node imported before it. */
export function vouch(
  tx: Transaction,
  { serial }: { readonly serial: string },
  by: string = LOCAL,
) {
  const certificate = issuedCertificate(tx, serial);
  if (certificate === undefined || !isImported(certificate)) {
    const next = { fix: 'list the candidates with', command: 'akamu cert vouch --dry-run' };
    return refusal('not_found', 'no imported certificate has this serial number', next);
  }
  const { ca } = certificateSpec(certificate);
  const vouchedUpTo = CERTIFICATE.stored(certificate, 'made')!.at;
  const changed = store(tx, { ca, vouchedUpTo });
  if (changed) {
    const until = formatTime(timestampMs(vouchedUpTo));
    audit(tx, { kind: 'imports-vouched', ca, serial, until, by });
  }
  return done({ ca, changed });
}

export function fitsRecord(crl: CrlFacts): boolean {
  const { holds, releases, scope } = crl;
  const { length: names } = scope.names ?? [];
  return CRL_FACTS(crl) && holds.length + releases.length <= MAX_HOLDS && names <= MAX_POINT_NAMES;
}

/** Returns false if it was stored already. */
function store(tx: Transaction, evidence: Omit<Evidence, 'addedMs'>): boolean {
  const id = toBase64Url(tx.primitives.sha256(canonical(evidence)));
  if (tx.get(IMPORT_EVIDENCE.name, id) !== undefined) return false;
  const made = first(tx.timestamp(), { ...evidence, addedMs: tx.now.wallMs });
  tx.create(IMPORT_EVIDENCE, id, { made });
  return true;
}
