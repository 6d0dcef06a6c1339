// The issuance gate: decides whether a certificate may be signed. Every path to the signer asks it, with
// the policy in force at that moment: orders in issue.ts, the CA's own certificates in server/node.
// Invariant: a pure function of its arguments, and a check that cannot be made denies.
// Never here: loading records, proof of control, DNS. CAA is looked up after the gate (caa.ts).

import type { Draft } from '../../../crdt/record.ts';
import type { Explained } from '../../../lib/explanation.ts';
import { isDevice } from '../../../lib/names/device.ts';
import {
  type Identifier,
  type IdentifierReading,
  readIdentifier,
  unsupported,
} from '../../../lib/names/identifier.ts';
import { mappedIpv4 } from '../../../lib/names/ip-address.ts';
import { chainConstraintError } from '../../../lib/names/name-constraints.ts';
import { hostOf, NAME_TYPES } from '../../../lib/names/name-types.ts';
import { type CertificateTerms, type IssueError, issueError } from '../../ca/issuance.ts';
import { type CaPolicy, caById } from '../../ca/policy.ts';
import { isGrantInForce } from '../accounts/grant.ts';
import { refusalOfDevice } from '../authorizations/attestation.ts';
import { refusalOfAddress } from '../authorizations/mail-reply.ts';
import { COMPROMISED } from '../certificates/compromise.ts';
import { heldDetail } from '../held.ts';
import { aLabelError } from '../orders/a-label.ts';
import { caForProfile, issuerDenial, profileDenial } from '../orders/profile.ts';
import { imposedProfile, ruleViolation } from '../orders/rules.ts';
import { type Policy, profileNamed } from '../policy.ts';
import { workloadOf } from '../records/enrolled.ts';
import type { AccountStatus } from '../records/records.ts';
import {
  type Applicant,
  combinationError,
  identityError,
  isForIdentities,
  patternError,
} from './identities.ts';
import { keptSubjectError } from './kept-subject.ts';

export interface Denial extends IssueError {
  /** For an operator. */
  readonly fix?: string;
  /** What a held journal entry withdraws, if that is the only obstacle. The order must not fail. */
  readonly held?: string;
}

/** The public key to be certified. */
export interface SubjectKey {
  readonly spkiHash: string;
  readonly keyType: string;
  readonly isCompromised: boolean;
}

/** For an account or an operator. Undefined stands for a record that is missing or unreadable. */
export interface OrderApplication {
  readonly for: 'order' | 'manual';
  readonly policy: Policy;
  readonly ca: string;
  readonly identifiers: readonly Identifier[];
  readonly account:
    | {
        readonly record: Draft;
        readonly status: AccountStatus;
        readonly eabKey?: Draft | undefined;
      }
    | undefined;
  /** The EAB key whose grants replaced a challenge for some of the names. */
  readonly grantedBy?: string | undefined;
  readonly profile: string | undefined;
  /** As the profile was when the order was created. */
  readonly terms: CertificateTerms | undefined;
  readonly key: SubjectKey | undefined;
  /** If a renewal keeps its subject: the further names in that subject. */
  readonly subjectNames?: readonly Identifier[] | undefined;
  /** Why the operator who vouches for it, by hand or with a grant, may not (ca-powers.ts). */
  readonly powerError?: string | undefined;
  /** Which of these a held journal entry withdraws, such as "this account". */
  readonly held?: string | undefined;
}

/**
 * A TLS certificate for this server, or the first operator's client certificate. Neither has an account
 * or a profile, and the key is generated on the spot. Name constraints do not apply either: the server
 * needs a certificate to start, even one that clients will reject.
 */
export interface OwnApplication {
  readonly for: 'server' | 'operator';
  readonly ca: Pick<CaPolicy, 'id' | 'validUntilMs' | 'isRevoked'>;
  readonly identifiers: readonly Identifier[];
}

/** Why the certificate must not be signed; undefined if it may be. */
export function gate(
  application: OrderApplication | OwnApplication,
  nowMs: number,
): Denial | undefined {
  if ('policy' in application) return orderDenial(application, nowMs);
  return caDenial(application.ca, nowMs) ?? ownDenial(application);
}

/**
 * Parses an identifier and checks that this account may get it from this CA. New orders and
 * pre-authorizations call this too, so that clients fail before they answer a challenge.
 */
export function readCertifiable(
  policy: Policy,
  ca: CaPolicy,
  account: Draft,
  input: unknown,
): IdentifierReading {
  const reading = readIdentifier(input);
  const device = reading.ok && isDevice(reading.value) ? reading.value : undefined;
  const isAddress = (input as { readonly type?: unknown } | undefined)?.type === 'email';
  const unwanted = isAddress
    ? refusalOfAddress(policy, reading)
    : device && refusalOfDevice(policy, account, device);
  if (unwanted !== undefined) return unwanted;
  if (!reading.ok) return reading;
  const name = reading.value;
  const reason = aliasError(name) ?? caError(ca, name) ?? ruleViolation(policy, account, name);
  return reason === undefined ? reading : { ok: false, problem: 'rejectedIdentifier', reason };
}

function orderDenial(application: OrderApplication, nowMs: number): Denial | undefined {
  const { policy, identifiers, account, profile, grantedBy } = application;
  const ca = caById(policy, application.ca);
  if (ca === undefined) {
    const detail = `this order's CA "${application.ca}" is not loaded on this node; create a new order`;
    return { problem: 'serverInternal', detail };
  }
  if (account === undefined) {
    const detail = "this order's account was not found on this node; create a new order";
    return { problem: 'serverInternal', detail };
  }
  if (account.status !== 'valid') {
    return { problem: 'unauthorized', detail: `the account is ${account.status}` };
  }
  if (grantedBy !== undefined && !isGrantInForce(grantedBy, account.record, account.eabKey)) {
    const detail =
      "the EAB key that granted this order's names is no longer active for this account; " +
      'create a new order';
    return { problem: 'unauthorized', detail };
  }
  if (identifiers.length === 0) return rejected('the order has no identifiers');
  // No challenge proves any of a workload's names, so each must match a pattern.
  const hasIdentities =
    workloadOf(account.record) !== undefined ||
    (application.for === 'manual' && isForIdentities(identifiers, profileNamed(policy, profile)));
  const applicant = { policy, ca, account: account.record, profile };
  // Without the email challenge, only a profile's pattern admits an address.
  const address = policy.mail ? undefined : identifiers.find(({ type }) => type === 'email');
  if (application.for === 'manual' && address && !hasIdentities) {
    const detail = `the profile "${profile}" is for S/MIME, which is not enabled`;
    const fix = 'configure [email_challenge], or add a "cn:" pattern to allowed_identifiers';
    return { problem: 'invalidProfile', ...(patternError(applicant, address) ?? { detail, fix }) };
  }
  const denial = (hasIdentities ? identityDenial : nameDenial)(applicant, identifiers);
  if (denial !== undefined) return denial;
  const imposed = imposedProfile(policy, account.record, account.eabKey, profile);
  if (imposed !== undefined && imposed !== profile) {
    const detail = `this account must use the profile "${imposed}"; create a new order`;
    return { problem: 'invalidProfile', detail };
  }
  const unchecked = hasIdentities ? [] : identifiers;
  const unfit =
    profile === undefined ? undefined : profileDenial(policy, profile, account.record, unchecked);
  const detail = unfit ?? issuerDenial(policy, ca, profile);
  if (detail !== undefined) return { problem: 'invalidProfile', detail };
  const { powerError } = application;
  if (powerError !== undefined) return { problem: 'unauthorized', detail: powerError };
  const badKey = keyError(application);
  if (badKey !== undefined) return issueError('badCSR', badKey);
  return (
    subjectDenial(applicant, application) ?? caDenial(ca, nowMs) ?? heldDenial(application.held)
  );
}

function subjectDenial(
  applicant: Applicant,
  { subjectNames }: OrderApplication,
): Denial | undefined {
  const error = subjectNames && keptSubjectError(applicant, subjectNames);
  if (error === undefined) return undefined;
  const fix = 'choose a profile without subject.keep_on_renewal';
  return { ...rejected(`the subject cannot be kept: ${error}`), fix };
}

function nameDenial(
  { policy, ca, account, profile }: Applicant,
  names: readonly Identifier[],
): Denial | undefined {
  const issuer = profile === undefined ? ca : caForProfile(ca);
  for (const name of names) {
    const error = identifierError(name, readCertifiable(policy, issuer, account, name));
    if (error !== undefined) return rejected(error);
  }
  return undefined;
}

function identityDenial(applicant: Applicant, names: readonly Identifier[]): Denial | undefined {
  for (const name of names) {
    const invalid = identifierError(name, NAME_TYPES[name.type].read(name.value));
    if (invalid !== undefined) return rejected(invalid);
    const unfit = patternError(applicant, name);
    if (unfit !== undefined) return { problem: 'invalidProfile', ...unfit };
    const error = aliasError(name) ?? identityError(applicant, name);
    if (error !== undefined) return rejected(error);
  }
  const error = combinationError(names);
  return error === undefined ? undefined : rejected(error);
}

/** A server certificate names hosts, and an operator's certificate names nothing. */
function ownDenial({ for: holder, identifiers }: OwnApplication): Denial | undefined {
  if (holder === 'operator') {
    return identifiers.length === 0
      ? undefined
      : rejected('an operator certificate must not have SANs');
  }
  if (identifiers.length === 0) return rejected('a server certificate requires a hostname');
  for (const name of identifiers) {
    const isHost = name.type === 'dns' || name.type === 'ip';
    const error = identifierError(name, isHost ? readIdentifier(name) : unsupported(name.type));
    if (error !== undefined) return rejected(error);
  }
  return undefined;
}

/** The signer copies an identifier verbatim, so it must be the exact spelling that was checked. */
function identifierError(name: Identifier, reading: IdentifierReading): string | undefined {
  if (!reading.ok) return reading.reason;
  const { value } = reading.value;
  return value === name.value ? undefined : `"${name.value}" must be written as "${value}"`;
}

/** Rejects a second spelling of another name, which would get past the rules for that name. */
function aliasError(name: Identifier): string | undefined {
  const host = hostOf(name);
  if (host?.type === 'ip') {
    const ipv4 = mappedIpv4(host.value);
    return ipv4 && `"${name.value}" is an IPv4-mapped address; order "${ipv4}" instead`;
  }
  const labels = host?.value.split('.') ?? [];
  return labels.map(aLabelError).find((reason) => reason !== undefined);
}

function caError(ca: CaPolicy, name: Identifier): string | undefined {
  if (name.type === 'email') {
    if (!ca.isForMail) return 'the CA certificate does not allow issuing S/MIME certificates';
  } else if (!ca.isForServers) {
    return 'the CA certificate does not allow issuing TLS server certificates';
  }
  return chainConstraintError(ca.nameConstraints, name);
}

function keyError({ policy, profile, terms, key }: OrderApplication): Explained | undefined {
  if (key === undefined) return { problem: 'the CSR cannot be parsed', fix: 'create a new order' };
  const current = profileNamed(policy, profile)?.terms;
  const wanted = [terms?.keyTypes, current?.keyTypes].find((types) => {
    return types !== undefined && !types.includes(key.keyType);
  });
  if (wanted !== undefined) {
    return (
      `the key is ${key.keyType}, ` +
      `but the profile "${profile}" requires one of ${wanted.join(', ')}`
    );
  }
  if (key.isCompromised) return COMPROMISED;
  const isOurs = policy.cas.some(({ keyHashes }) => keyHashes.includes(key.spkiHash));
  return isOurs
    ? { problem: "the CSR must not use one of the CA's keys", fix: 'generate a new key' }
    : undefined;
}

/** Why this CA can sign nothing at all. New orders call this too, so that clients fail early. */
export function caDenial(
  { id, validUntilMs, isRevoked, isHeld }: OwnApplication['ca'] & Pick<CaPolicy, 'isHeld'>,
  nowMs: number,
): Denial | undefined {
  if (isRevoked) {
    return issueError('serverInternal', {
      problem: `the certificate of CA "${id}" was revoked`,
      fix: "create a new order once the CA's operator has replaced it",
    });
  }
  if (nowMs < validUntilMs) return isHeld ? heldDenial(`the key of CA "${id}"`) : undefined;
  return issueError('serverInternal', {
    problem: `the certificate of CA "${id}" has expired`,
    fix: "ask the CA's operator to renew it",
  });
}

function heldDenial(held: string | undefined): Denial | undefined {
  if (held === undefined) return undefined;
  return { problem: 'serverInternal', detail: heldDetail(held), held };
}

function rejected(detail: string): Denial {
  return { problem: 'rejectedIdentifier', detail };
}
