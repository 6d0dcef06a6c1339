// What the journal keeps of ACME's records: revocations, recalls, deactivations, replaced account
// keys and spent EAB keys.
// Invariant: no entry holds a certificate, a contact or an EAB secret, and no replay makes a key work.

import { registerMember, registerObject } from '../../../crdt/fields.ts';
import { type JournalRule, pickFields, type Reapplied } from '../../../crdt/journal-rule.ts';
import { type First, first, type Last } from '../../../crdt/lattice.ts';
import type { Draft, Fields } from '../../../crdt/record.ts';
import { time } from '../../../crdt/shape.ts';
import { isRevocationReason, reasonName } from '../../../lib/revocation-reason.ts';
import { DAY_MS, formatTime } from '../../../lib/time.ts';
import { REVOCATION_REASONS } from '../../../lib/x509.ts';
import { readSerialEntry, serialEntryText } from './serial-entry.ts';
import { SERVER } from './server-account.ts';

/**
 * Stands in for an account key that a restore has lost, so that the key before it stays withdrawn.
 * Its first member sorts it before every real key, so the real one wins if a peer has it.
 */
export const LOST_KEY = { '!': true, jwk: {}, thumbprint: 'lost', spkiHash: 'lost' } as const;

/** A CRL keeps an entry for two days after the expiry, or until the next CRL if that is later. */
const AFTER_EXPIRY_MS = 30 * DAY_MS;

export const ACCOUNT_RULE: JournalRule = {
  entry: ({ fields }) => {
    const kept = pickFields(fields, 'made', 'status', 'key');
    if (fields['status'] !== 'valid') return kept;
    const key = fields['key'] as Last;
    return key.version > 1 ? { ...kept, key: { ...key, value: LOST_KEY } } : undefined;
  },
  reapply: (entry) => {
    const isValid = entry.fields['status'] === 'valid';
    return [{ ...entry, noun: isValid ? 'replaced account key' : 'account deactivation' }];
  },
};

export const ORDER_RULE: JournalRule = {
  // The status keeps an unfinished version from being finalized, and yields to a valid one.
  entry: ({ fields }) =>
    'canceled' in fields
      ? { ...pickFields(fields, 'made', 'canceled'), status: 'invalid' }
      : undefined,
  reapply: unlessExpired('canceled auto-renewal'),
};

export const AUTHORIZATION_RULE: JournalRule = {
  entry: ({ fields }) =>
    fields['status'] === 'deactivated' || fields['status'] === 'revoked'
      ? pickFields(fields, 'made', 'status')
      : undefined,
  reapply: unlessExpired('deactivated authorization'),
};

export const CERTIFICATE_RULE: JournalRule = {
  entry: certificateEntry,
  reapply: (entry, stored, nowMs) => [
    ...revocationWrites(entry, stored),
    ...recallWrites(entry, stored, nowMs),
  ],
  expiresMs: notAfterMsOf,
  afterExpiryMs: AFTER_EXPIRY_MS,
  // A node replaces its own certificates at every start.
  isRoutine: (record) =>
    record.fields['status'] === 'valid' && registerMember(record, 'made', 'account') === SERVER,
};

export const REVOKED_SERIAL_RULE: JournalRule = {
  entry: ({ fields }) => fields,
  reapply: (entry) => [{ ...entry, noun: 'revocation', equivalent: revokedCertificate(entry.id) }],
  expiresMs: ({ fields }) => {
    const entries = (fields['entries'] as readonly string[]).map(readSerialEntry);
    return Math.max(...entries.map((each) => each?.notAfterMs ?? Infinity));
  },
  afterExpiryMs: AFTER_EXPIRY_MS,
};

export const COMPROMISED_KEY_RULE: JournalRule = {
  entry: ({ fields }) => fields,
  // Any report blocks the key, whatever its time.
  reapply: (entry) => [{ ...entry, noun: 'compromised key', equivalent: { ...entry, fields: {} } }],
};

export const EAB_RULE: JournalRule = {
  entry: ({ fields }) => {
    // A node's second entry says that its config file has dropped the key, or changed its secret.
    const listed = (fields['listed'] ?? []) as readonly string[];
    const isRelisted = listed.some((each) => each.split(':')[1] !== '1');
    const isSpent = fields['status'] === 'revoked' || 'used' in fields || isRelisted;
    return isSpent ? pickFields(fields, 'status', 'used', 'listed') : undefined;
  },
  reapply: (entry) => {
    const { status, used } = entry.fields;
    const state = status === 'revoked' ? 'revoked' : used === undefined ? 'changed' : 'used';
    return [{ ...entry, noun: `${state} EAB key` }];
  },
};

export const NOTICE_RULE: JournalRule = {
  entry: (record) => (isOfRecall(record) ? record.fields : undefined),
  reapply: (entry) => [entry],
  isRoutine: (record) => !isOfRecall(record),
};

function isOfRecall({ id }: Draft): boolean {
  return id.startsWith('recall/');
}

/** An expired record that the database lacks has been swept, and cannot come back. */
function unlessExpired(noun: string): JournalRule['reapply'] {
  return (entry, stored, nowMs) => {
    const isSwept = !stored && Number(registerMember(entry, 'made', 'expiresMs')) < nowMs;
    return isSwept ? [] : [{ ...entry, noun }];
  };
}

/**
 * `revoked` holds a serial entry under the revocation's timestamp. `expires` goes with a recall. `spki`
 * goes with a compromise, because the key's own record names only the first certificate to report it.
 */
function certificateEntry({ fields }: Draft): Fields | undefined {
  const revocation = fields['revocation'] as First | undefined;
  if (revocation === undefined && fields['recall'] === undefined) return undefined;
  const { ca, notAfterMs, spkiHash } = registerObject(fields['made']);
  const expiry = time(notAfterMs) ? notAfterMs : undefined;
  if (revocation === undefined) {
    return { ...pickFields(fields, 'recall'), ...(expiry !== undefined && { expires: expiry }) };
  }
  const { atMs, reason } = registerObject(revocation);
  const text = serialEntryText({
    ca: String(ca),
    atMs: Number(atMs),
    reason: isRevocationReason(reason) ? reason : REVOCATION_REASONS.unspecified,
    notAfterMs: expiry,
  });
  const key = 'compromise' in fields && typeof spkiHash === 'string' && { spki: spkiHash };
  return { ...pickFields(fields, 'compromise'), ...key, revoked: first(revocation.at, text) };
}

function revocationWrites(entry: Draft, stored: Draft | undefined): readonly Reapplied[] {
  const { kind, id, fields } = entry;
  const revoked = fields['revoked'] as First<string> | undefined;
  const serial = revoked && readSerialEntry(revoked.value);
  if (!revoked || !serial) return [];
  const { ca, atMs, reason } = serial;
  const compromise = pickFields(fields, 'compromise');
  const final = 'compromise' in fields ? REVOCATION_REASONS.keyCompromise : reason;
  const details = [...namesIn(stored), formatTime(atMs), reasonName(final)];
  const about = { id, noun: 'revocation', name: `${id} (${details.join(', ')})` };
  if (stored === undefined || registerMember(stored, 'made', 'ca') !== ca) {
    const entries = [serialEntryText({ ...serial, reason: final })];
    const isCoveredBy = (record: Draft | undefined) => hasSerialEntry(record, ca, final);
    return [{ ...about, kind: 'revoked-serial', fields: { entries, added: atMs }, isCoveredBy }];
  }
  const revocation = first(revoked.at, { atMs, reason });
  const isNewCompromise = 'compromise' in fields && !('compromise' in stored.fields);
  return [
    {
      ...about,
      kind,
      fields: { ...compromise, status: 'revoked', revocation },
      ...(!isNewCompromise && { equivalent: revokedCertificate(id) }),
    },
  ];
}

/** Any entry of the same issuer will do, except that no other reason stands in for key compromise. */
function hasSerialEntry(record: Draft | undefined, ca: string, reason: number): boolean {
  const entries = ((record?.fields['entries'] ?? []) as readonly string[]).map(readSerialEntry);
  const isCompromise = reason === REVOCATION_REASONS.keyCompromise;
  return entries.some((each) => each?.ca === ca && (!isCompromise || each.reason === reason));
}

function revokedCertificate(serial: string): Draft {
  return { kind: 'certificate', id: serial, fields: { status: 'revoked' } };
}

/** The first name of a certificate, if it is stored and has one. */
function namesIn(certificate: Draft | undefined): readonly string[] {
  const identifiers = certificate && registerMember(certificate, 'made', 'identifiers');
  return Array.isArray(identifiers)
    ? identifiers.slice(0, 1).map(({ value }) => String(value))
    : [];
}

/** The recall of a lost certificate applies again once a peer or an import supplies it. */
function recallWrites(
  entry: Draft,
  stored: Draft | undefined,
  nowMs: number,
): readonly Reapplied[] {
  const { fields } = entry;
  if (!('recall' in fields) || 'revoked' in fields) return [];
  if (stored === undefined && notAfterMsOf(entry) < nowMs) return [];
  const noun = registerMember(entry, 'recall', 'isOver') === true ? 'ended recall' : 'recall';
  return [{ ...entry, noun, fields: pickFields(fields, 'recall') }];
}

function notAfterMsOf({ fields }: Draft): number {
  const revoked = fields['revoked'] as First<string> | undefined;
  const notAfterMs = revoked ? readSerialEntry(revoked.value)?.notAfterMs : fields['expires'];
  return time(notAfterMs) ? notAfterMs : Infinity;
}
