// The TXT record of dns-persist-01: while it is there, a domain lets one account of this CA speak for
// it. What clients are told, what a validator looks for, and for how long its finding counts.
// The revisions of draft-ietf-acme-dns-persist contradict each other. Every § of dns-persist here, in
// the probe and in tests is of the editors' text of 23 November 2026, the first with `accountdigest`.
// Up to -01 clients named the account by its URL in `accounturi`, as most still do. Both are read: no
// record can mean one thing by the one and another by the other. The hashed URIs of -02 and -03 are
// not, for they begin with a prefix that a CA had to announce, and this one never did.
// Invariant: a record speaks for more than its own name only where it says so, and to no account but
// the one it names. Never here: DNS, what records look like (io/validate/dns-persist-01.ts).

import type { Transaction } from '../contract/akamu.ts';
import { readDnsName } from '../contract/identifier.ts';
import { issuingCa, type Policy } from '../contract/policy.ts';
import type { ValidationResult, WantedRecord } from '../contract/validation.ts';
import { LATTICES, valueOf } from '../crdt/lattice.ts';
import type { Draft } from '../crdt/record.ts';
import type { Json, JsonObject } from '../lib/json.ts';
import { formatTime } from '../lib/time.ts';
import {
  type AuthorizationSpec,
  accountKey,
  accountStatus,
  authorizationSpec,
  orderSpec,
  registerMember,
} from '../object/records.ts';
import { optionalString } from '../web/member.ts';
import { problem } from '../web/problem.ts';
import { accountUrl } from './account-url.ts';
import { ancestorOf } from './subdomain.ts';

/** §3.1: clients refuse more. */
const MAX_ISSUERS = 10;
/** RFC 1035 §2.3.4, without `_validation-persist.` before it. */
const MAX_DOMAIN = 253 - '_validation-persist.'.length;

/** §3.2: the names that stand for this CA in such records. */
export function issuerDomainNames(policy: Policy): readonly string[] {
  return issuerNames(issuingCa(policy).caaIdentities, [policy.baseUrl, ...policy.formerBaseUrls]);
}

/** Those of CAA, as §3.2 wants it where there are any; else the hosts of the CA's own URLs. */
export function issuerNames(
  caaIdentities: readonly string[],
  baseUrls: readonly string[],
): readonly string[] {
  const hosts = baseUrls.map((url) => /^https?:\/\/([^/:]+)/.exec(url)?.[1] ?? '');
  const names = caaIdentities.length > 0 ? caaIdentities : hosts;
  // RFC 8659 §4.2: none has an underscore.
  const readings = names.filter((name) => !name.includes('_')).map(readDnsName);
  const domains = readings.flatMap((reading) => (reading.ok ? [reading.value.value] : []));
  return [...new Set(domains)].slice(0, MAX_ISSUERS);
}

/** What the challenge has beyond the members that all have: `issuer-domain-names` up to -01. */
export function recordMembers(policy: Policy, { account }: AuthorizationSpec): JsonObject {
  const names = issuerDomainNames(policy);
  return {
    issuerDomainNames: names,
    'issuer-domain-names': names,
    accounturi: accountUrl(policy, account),
  };
}

/**
 * §6.1: the domain above the name at which the client says its record is; undefined: at the name.
 * Who may order names below a domain without a challenge is who may prove them by its record.
 */
export function chosenDomain(
  policy: Policy,
  authorization: Draft,
  payload: JsonObject,
): string | undefined {
  const { identifier } = authorizationSpec(authorization);
  const text = optionalString(payload, 'ancestorDomain');
  const domain = ancestorOf(policy, payload, identifier);
  if (text !== undefined && domain === undefined) {
    const detail =
      "this CA does not accept a parent domain's record for its subdomains; " +
      `${placeOf(identifier.value)}`;
    throw problem('unauthorized', detail);
  }
  if (text !== domain) throw problem('malformed', `"ancestorDomain" must be "${domain}"`);
  if ((domain ?? identifier.value).length > MAX_DOMAIN) {
    const detail = 'the name is too long to have its own TXT record; send "ancestorDomain"';
    throw problem('malformed', detail);
  }
  return domain;
}

/** §4: what was chosen first stays. */
export function requireSameDomain(authorization: Draft, domain: string | undefined): void {
  if (aboveOf(authorization) === domain) return;
  throw problem(
    'malformed',
    'this challenge was already answered with a different "ancestorDomain"',
  );
}

export function wantedRecord(policy: Policy, authorization: Draft, account: Draft): WantedRecord {
  const { identifier, wildcard, subdomains } = authorizationSpec(authorization);
  const above = aboveOf(authorization);
  return {
    domain: above ?? identifier.value,
    issuers: issuerDomainNames(policy),
    thumbprints: [accountKey(account).thumbprint, ...formerKeys(account)],
    isWide: wildcard || subdomains === true || above !== undefined,
  };
}

/** §4.2: records that were made with a key go on counting when the account has another one. */
export function keysWith(account: Draft, thumbprint: string): Json {
  return LATTICES.set.join(formerKeys(account), [thumbprint]);
}

/** What a finding is worth now: nothing for an account that was given up, or once it is over. */
export function judged(
  tx: Transaction,
  authorization: Draft,
  result: ValidationResult,
): ValidationResult {
  if (!result.ok) return result;
  const account = tx.get('account', authorizationSpec(authorization).account);
  if (account === undefined || accountStatus(tx, account) !== 'valid') {
    return { ok: false, problem: 'unauthorized', detail: 'the account is no longer valid' };
  }
  const { untilMs } = result;
  if (untilMs === undefined || tx.now.wallMs < untilMs) return result;
  // Both times, for one of the clocks may be wrong. A new record may be on its way.
  const times = `persistUntil is ${formatTime(untilMs)} and the server time is ${formatTime(tx.now.wallMs)}`;
  const detail = `the TXT record has expired: ${times}`;
  return { ok: false, problem: 'persistExpired', detail, mayPass: true };
}

/** §4.1: no certificate is issued by a record that has ended, nor by an order that renews itself. */
export function requireLasting(order: Draft, authorizations: readonly (Draft | undefined)[]): void {
  const endMs = orderSpec(order).autoRenewal?.endMs;
  const short = authorizations.find((authorization) => {
    const untilMs = authorization && registerMember(authorization, 'validated', 'untilMs');
    return endMs !== undefined && typeof untilMs === 'number' && untilMs < endMs;
  });
  if (short === undefined) return;
  const { value } = authorizationSpec(short).identifier;
  const detail = `the TXT record for "${value}" expires before this order's auto-renewal ends`;
  throw problem('unauthorized', detail);
}

function aboveOf({ fields }: Draft): string | undefined {
  return valueOf(fields['above']) as string | undefined;
}

function formerKeys({ fields }: Draft): readonly string[] {
  return (fields['keys'] as readonly string[] | undefined) ?? [];
}

function placeOf(name: string): string {
  return `publish the record at _validation-persist.${name}`;
}
