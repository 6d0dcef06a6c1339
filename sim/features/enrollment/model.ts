// The reference model for enrollment: the reasons for which a node must refuse a device, given its
// records and its policy.
// Invariant: grants come from the key's ID, and a certificate's descent from the responses of the run,
// never from the records that the core has written about them.

import { CERTIFICATE, EAB } from '../../../core/features/acme/records/kinds.ts';
import type { CertificateSpec } from '../../../core/features/acme/records/records.ts';
import { LOG_CA } from '../../../core/features/issuance-log/contract.ts';
import type { Invariant } from '../../check/invariants.ts';
import { readField } from '../../check/read-field.ts';
import { accountStatusOf } from '../acme/model/model.ts';
import { grantCovers, nameKeys } from '../acme/model/names.ts';
import type { Scene } from '../outcome.ts';
import { type DeviceKey, keyWithId } from './keys.ts';
import { type Enroll, isRightPassword } from './requests.ts';

export const WITHIN_GRANTS = 'a device gets only granted names, and a renewal changes nothing';
export const WITHDRAWN = 'no node signs for a device whose credential it knows to be withdrawn';
export const SINGLE_USE = 'a single-use key has at most one valid account';

/** What the nodes have issued to devices so far. */
export interface Enrolled {
  /** By DER. */
  readonly certificates: Map<string, Certified>;
  /** Account IDs by `identityOf`. */
  readonly accounts: Map<string, string>;
}

export interface Certified {
  readonly serial: string;
  readonly spec: CertificateSpec;
  /** The key of the password enrollment from which it descends. */
  readonly key: DeviceKey;
}

export interface Denial {
  readonly invariant: Invariant;
  readonly reason: string;
  /** The node lacks a record, which a peer may have. */
  readonly isAbsence?: true;
}

export type View = Pick<Scene, 'world' | 'before' | 'nowMs'>;

/** The reasons that depend on the credential and the names. */
export function denialsOf(command: Enroll, view: View, enrolled: Enrolled): readonly Denial[] {
  const { credential } = command;
  if (credential.type === 'password') {
    const key = keyWithId(credential.kid)!;
    if (!isRightPassword(view.world, key, credential)) return [ungranted('its password is wrong')];
    const account = enrolled.accounts.get(identityOf(command, key));
    return [...holderDenials(command, key, account, view)];
  }
  if (credential.type === 'token') return [ungranted('no profile accepts tokens')];
  const old = enrolled.certificates.get(credential.der);
  if (old === undefined) return [ungranted('its certificate descends from no enrollment')];
  return [
    ...certificateDenials(command, old, view),
    ...holderDenials(command, old.key, old.spec.account, view),
  ];
}

/** Requests with the same identity share an account. */
export function identityOf({ key, identifiers }: Enroll, { kid, isShared }: DeviceKey): string {
  return `${kid} ${isShared ? nameKeys(identifiers).join() : key.spkiHash}`;
}

/** The CA and the profile that a request must get; undefined if the policy does not offer them. */
export function issuerOf(
  { label }: Enroll,
  key: DeviceKey,
  old: CertificateSpec | undefined,
  { profiles, cas }: Scene['policy'],
): { readonly ca: string; readonly profile: string | undefined } | undefined {
  const isProfile = label !== undefined && profiles?.has(label) === true;
  const profile = old ? old.profile : (key.profile ?? (isProfile ? label : undefined));
  const offered = profiles?.get(profile ?? '');
  const ca = configuredCa(offered?.terms ?? old ?? { ca: label ?? 'default' });
  const isAsLabelled = label === undefined || label === (isProfile ? profile : ca);
  const isUsable = ca !== LOG_CA && cas.some((each) => configuredCa({ ca: each.id }) === ca);
  const isKept = old === undefined || ca === configuredCa(old);
  const isOpen = (offered?.allowedBindings.length ?? 0) === 0;
  return isAsLabelled && isUsable && isKept && isOpen ? { ca, profile } : undefined;
}

/** A CA's later keys, and its profiles, have its ID as their prefix. */
export function configuredCa({ ca }: Pick<CertificateSpec, 'ca'>): string {
  return ca.split(/[.:]/)[0]!;
}

function* certificateDenials(
  { identifiers }: Enroll,
  { serial, spec }: Certified,
  { before, nowMs }: View,
): Generator<Denial> {
  const record = before('certificate', serial);
  if (record?.fields['status'] === 'revoked' || before('revoked-serial', serial))
    yield withdrawn(`its certificate ${serial} is revoked`);
  if (before('compromised-key', spec.spkiHash)) yield withdrawn('its key is compromised');
  if (spec.notAfterMs <= nowMs) yield ungranted(`its certificate ${serial} has expired`);
  if (nameKeys(identifiers).join() !== nameKeys(spec.identifiers).join())
    yield ungranted('it changes its names');
  if (readField(CERTIFICATE, record, 'made') === undefined) yield absent('certificate');
  if (before('account', spec.account) === undefined) yield absent('account');
}

/** `account` is undefined if no node has created it yet. */
function* holderDenials(
  { identifiers, credential, key: requested }: Enroll,
  { kid, grant, isShared }: DeviceKey,
  account: string | undefined,
  { before }: View,
): Generator<Denial> {
  const key = before('eab', kid);
  const holder = before('account', account ?? '');
  const user = readField(EAB, key, 'used')?.account;
  const other = identifiers.find((name) => !grantCovers(grant, name));
  if (other !== undefined) yield ungranted(`${kid} does not grant ${other.value}`);
  if (key?.fields['status'] === 'revoked') yield withdrawn(`${kid} is revoked`);
  if (before('compromised-key', requested.spkiHash))
    yield withdrawn("its CSR's key is compromised");
  if (!isShared && user !== undefined && user !== account)
    yield { invariant: SINGLE_USE, reason: `the account ${user} has used ${kid}` };
  if (holder !== undefined && accountStatusOf({ get: before }, holder) !== 'valid')
    yield withdrawn(`its account ${account} is not valid`);
  // A journal brings back the use of a key, but not its secret.
  const needed = credential.type === 'password' ? 'secret' : 'status';
  if (key?.fields[needed] === undefined) yield absent('EAB key');
}

function ungranted(reason: string): Denial {
  return { invariant: WITHIN_GRANTS, reason };
}

function withdrawn(reason: string): Denial {
  return { invariant: WITHDRAWN, reason };
}

function absent(what: string): Denial {
  return { ...ungranted(`the node lacks its ${what}`), isAbsence: true };
}
