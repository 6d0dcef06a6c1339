// Typed accessors for the ACME records, and the status derived from them. The stored status is
// monotonic. A status that depends on the clock (expired) or on other records (ready) is computed
// on every read.
// Invariant: reading changes nothing.

import { registerMember, registerObject, storedStatus } from '../../../crdt/fields.ts';
import { isTimestamp, timestampMs } from '../../../crdt/hlc.ts';
import type { Patch, Value } from '../../../crdt/kind.ts';
import { boundedUnion } from '../../../crdt/lattice.ts';
import type { Draft, RecordKey } from '../../../crdt/record.ts';
import { toBase64Url } from '../../../lib/bytes.ts';
import { LIMITS } from '../../../lib/limits.ts';
import { identifierKey } from '../../../lib/names/identifier.ts';
import type { Primitives } from '../../../lib/primitives.ts';
import { readSender, type Sender } from '../../../lib/sender.ts';
import { IMPORTED, isImported } from '../../ca/imported.ts';
import { type IssuerStanding, type Standing, standingOf } from '../../ca/standing.ts';
import type { Transaction } from '../app.ts';
import { CHALLENGE_TYPES, type ChallengeType, type OfferedType } from '../contract/validation.ts';
import { ACCOUNT, AUTHORIZATION, CERTIFICATE, ORDER } from './kinds.ts';
import { type WholeNames, wholeNames } from './whole-names.ts';

export type AccountKey = Value<typeof ACCOUNT, 'key'>;
export type OrderSpec = Value<typeof ORDER, 'made'>;
export type AuthorizationSpec = Value<typeof AUTHORIZATION, 'made'>;
export type CertificateSpec = Value<typeof CERTIFICATE, 'made'>;

export { MANUAL } from './server-account.ts';

/** What computing a status needs: a transaction, or records read directly from a database. */
export interface RecordSource extends Pick<Transaction, 'get' | 'need'> {
  readonly now: Pick<Transaction['now'], 'wallMs'>;
  readonly primitives: Pick<Primitives, 'sha256'>;
}

export type AccountStatus = 'valid' | 'deactivated' | 'revoked';
export type OrderStatus = 'pending' | 'ready' | 'processing' | 'valid' | 'invalid';
export type AuthorizationStatus =
  'pending' | 'valid' | 'invalid' | 'deactivated' | 'expired' | 'revoked';
export type ChallengeStatus = 'pending' | 'processing' | 'valid' | 'invalid';

export function accountKey(account: Draft): AccountKey {
  return ACCOUNT.read(account, 'key');
}

export function orderSpec(order: Draft): OrderSpec {
  return ORDER.read(order, 'made');
}

/** The id of an order's issuing CA. */
export function caOf({ ca, issuer, terms }: Pick<OrderSpec, 'ca' | 'issuer' | 'terms'>): string {
  return terms?.ca ?? issuer ?? ca;
}

export function authorizationSpec(authorization: Draft): AuthorizationSpec {
  return AUTHORIZATION.read(authorization, 'made');
}

export function certificateSpec(certificate: Draft): CertificateSpec {
  return CERTIFICATE.read(certificate, 'made')!;
}

export function certificateStanding(
  record: Draft,
  issuers: readonly IssuerStanding[],
  nowMs: number,
): Standing {
  const { ca, notAfterMs } = certificateSpec(record);
  const isRevoked = CERTIFICATE.read(record, 'status') === 'revoked';
  return standingOf({ ca, notAfterMs, isRevoked, issuedMs: issuedMsOf(record) }, issuers, nowMs);
}

/** When a certificate was stored, which is after its notBefore. For an imported one, its notBefore. */
export function issuedMsOf(record: Draft): number {
  const at = CERTIFICATE.stored(record, 'made')?.at;
  return isTimestamp(at) && !isImported(record)
    ? timestampMs(at)
    : certificateSpec(record).notBeforeMs;
}

/**
 * An issued certificate, if it has replicated to this node. Before that, its record may already
 * exist and name only the order that replaced it.
 */
export function issuedCertificate(tx: Transaction, serial: string): Draft | undefined {
  const found = tx.get('certificate', serial);
  return found && CERTIFICATE.read(found, 'made') ? found : undefined;
}

/** RFC 8555 §7.1.6: a pending or valid authorization expires. */
export function authorizationStatus(authorization: Draft, nowMs: number): AuthorizationStatus {
  const stored = AUTHORIZATION.read(authorization, 'status');
  const canExpire = stored === 'pending' || stored === 'valid';
  return canExpire && authorizationEndMs(authorization) <= nowMs ? 'expired' : stored;
}

/** An authorization's expiry, or that of its dns-persist-01 record if that is earlier. */
export function authorizationEndMs(authorization: Draft): number {
  const { expiresMs } = authorizationSpec(authorization);
  const untilMs = registerMember(authorization, 'validated', 'untilMs');
  return typeof untilMs === 'number' ? Math.min(untilMs, expiresMs) : expiresMs;
}

export function challengeStatus(authorization: Draft, type: OfferedType): ChallengeStatus {
  if (AUTHORIZATION.read(authorization, 'failed')?.includes(type)) return 'invalid';
  return (storedStatus(authorization, type) || 'pending') as ChallengeStatus;
}

/** The fields that make a challenge and its authorization invalid, in a way all releases merge. */
export function challengeFailure(
  authorization: Draft,
  type: OfferedType,
): Patch<typeof AUTHORIZATION> {
  if (!AUTHORIZATION.fields[type].retired?.includes('invalid')) {
    return { [type]: 'invalid', status: 'invalid' };
  }
  const failed = AUTHORIZATION.read(authorization, 'failed') ?? [];
  return { failed: boundedUnion(failed, [type]), status: 'invalid' };
}

/** The challenge that is being validated, if any. */
export function activeChallenge(authorization: Draft): ChallengeType | undefined {
  if (AUTHORIZATION.read(authorization, 'status') !== 'pending') return undefined;
  return CHALLENGE_TYPES.find((type) => challengeStatus(authorization, type) === 'processing');
}

/** Whether the email of an email-reply-00 challenge has yet to be sent. */
export function isMailing(authorization: Draft): boolean {
  return (
    AUTHORIZATION.read(authorization, 'status') === 'pending' &&
    AUTHORIZATION.read(authorization, 'mail') === 'processing'
  );
}

/** RFC 8555 §7.1.6, computed: `ready` once all authorizations are valid, `invalid` if one failed. */
export function orderStatus(tx: RecordSource, order: Draft): OrderStatus {
  const stored = ORDER.read(order, 'status');
  if (stored === 'valid' || stored === 'invalid' || stored === 'processing') return stored;
  if (orderSpec(order).expiresMs <= tx.now.wallMs) return 'invalid';
  const statuses = authorizationStatuses(tx, order);
  // Each identifier has its entry; with fewer, "all are valid" would prove nothing.
  if (statuses.length < Math.max(1, orderSpec(order).identifiers.length)) return 'invalid';
  if (statuses.every((status) => status === 'valid')) return 'ready';
  return statuses.every((status) => status === 'valid' || status === 'pending')
    ? 'pending'
    : 'invalid';
}

/**
 * The current status of an order's authorizations. A missing one has not replicated yet or, if the
 * order is old enough, has expired and been removed.
 */
export function authorizationStatuses(
  tx: RecordSource,
  order: Draft,
): readonly AuthorizationStatus[] {
  const { authorizations, createdMs } = orderSpec(order);
  const { wallMs } = tx.now;
  const missing = createdMs + LIMITS.expiredRetentionMs <= wallMs ? 'expired' : 'pending';
  return loadAuthorizations(tx, authorizations).map((authorization) => {
    return authorization === undefined ? missing : authorizationStatus(authorization, wallMs);
  });
}

/** Loads authorizations in one batch; undefined for each that is missing. */
export function loadAuthorizations(
  tx: RecordSource,
  ids: readonly string[],
): readonly (Draft | undefined)[] {
  tx.need(ids.map((id) => ({ kind: 'authorization', id })));
  return ids.map((id) => tx.get('authorization', id));
}

/**
 * What an authorization covers: `dns:example.com`, `dns:*.example.com`, `ip:…`, or
 * `dns:.example.com` for a domain with its subdomains.
 */
export function nameKey(authorization: Draft): string {
  const { identifier, wildcard, subdomains } = authorizationSpec(authorization);
  const before = subdomains ? '.' : wildcard ? '*.' : '';
  return identifierKey({ type: identifier.type, value: before + identifier.value });
}

/** The maximum length of a record id. */
const MAX_ID = 200;

/** The effective status: an account is revoked if another account used its EAB key first. */
export function accountStatus(tx: RecordSource, account: Draft): AccountStatus {
  const stored = ACCOUNT.read(account, 'status');
  return stored !== 'revoked' && hasLostKey(tx, account) ? 'revoked' : stored;
}

/** Whether another account used this account's EAB key first. */
function hasLostKey(tx: RecordSource, account: Draft): boolean {
  if (registerMember(account, 'eab', 'isShared') === true) return false;
  const record = eabRecordOf(tx, account);
  const user = record && registerMember(record, 'used', 'account');
  return user !== undefined && user !== account.id;
}

/** An account's EAB key; undefined if it has none, or if the key has not replicated yet. */
export function eabRecordOf(tx: RecordSource, account: Draft): Draft | undefined {
  const key = eabKeyOf(tx.primitives, account);
  return key && tx.get(key.kind, key.id);
}

/** Where the record of an account's EAB key is, if it has one. */
export function eabKeyOf(
  primitives: RecordSource['primitives'],
  account: Draft,
): RecordKey | undefined {
  const kid = registerMember(account, 'eab', 'kid');
  if (typeof kid !== 'string') return undefined;
  return { kind: 'eab', id: externalKeyId(primitives, kid) };
}

/** An EAB key's record id: the key ID, or its hash if it is too long or not printable ASCII. */
export function externalKeyId(primitives: RecordSource['primitives'], kid: string): string {
  if (kid.length <= MAX_ID && /^[\x21-\x7e]+$/.test(kid)) return kid;
  return `sha256=${toBase64Url(primitives.sha256(kid))}`;
}

/** Who requested an account, an order or a certificate. Released nodes accept any JSON here. */
export function storedSender({ fields }: Pick<Draft, 'fields'>): Sender | undefined {
  return readSender(registerObject(fields['made'])['sender']);
}

export function wholeNamesOf(certificate: Draft): WholeNames {
  const { identifiers, der, account, operator } = certificateSpec(certificate);
  const listed = identifiers.map(({ value }) => value);
  // The subject of any other certificate only repeats a SAN.
  const hasSubject = account === IMPORTED || operator !== undefined;
  return hasSubject ? wholeNames(listed, der) : { own: listed, shared: [] };
}
