// dns-persist-01: a persistent TXT record that authorizes one account of this CA for a domain. This
// file covers what clients are told, what the validator looks for, and how long a result is valid.
// DNS lookups and the record syntax are in server/features/acme/validate/dns-persist-01.ts.
// The revisions of draft-ietf-acme-dns-persist contradict each other. Sections cited here, in the
// validator and in tests are from the editors' copy of 23 November 2026, the first with
// `accountdigest`. Up to -01, and in most clients, `accounturi` holds the account URL. Both forms
// are accepted, since no record is ambiguous between them. The hashed URIs of -02 and -03 are not:
// they need a prefix that the CA announces, and this CA never did.
// Invariant: a record covers other names only if it says so, and only for the account it names.

import { registerMember } from '../../../crdt/fields.ts';
import { boundedUnion } from '../../../crdt/lattice.ts';
import type { Draft } from '../../../crdt/record.ts';
import type { JsonObject } from '../../../lib/json.ts';
import { readDnsName } from '../../../lib/names/identifier.ts';
import { formatTime } from '../../../lib/time.ts';
import { issuingCa } from '../../ca/policy.ts';
import { accountUrl } from '../accounts/account-url.ts';
import type { Transaction } from '../app.ts';
import type { ValidationResult, WantedRecord } from '../contract/validation.ts';
import { ACME_LIMITS } from '../limits.ts';
import type { Policy } from '../policy.ts';
import { ACCOUNT, AUTHORIZATION } from '../records/kinds.ts';
import {
  type AuthorizationSpec,
  accountKey,
  accountStatus,
  authorizationSpec,
  orderSpec,
} from '../records/records.ts';
import { optionalString } from '../web/payload-members.ts';
import { malformed, problem } from '../web/problem.ts';
import { ancestorOf } from './subdomain.ts';

/** §3.1: clients reject longer lists. */
const MAX_ISSUERS = 10;
/** The limit of RFC 1035 §2.3.4, less the `_validation-persist.` prefix. */
const MAX_DOMAIN = 253 - '_validation-persist.'.length;

/** §3.2: the names that identify this CA in a record. */
export function issuerDomainNames(policy: Policy): readonly string[] {
  return issuerNames(issuingCa(policy).caaIdentities, [policy.baseUrl, ...policy.formerBaseUrls]);
}

/** The CAA identities if there are any (§3.2), otherwise the hosts of the CA's own URLs. */
export function issuerNames(
  caaIdentities: readonly string[],
  baseUrls: readonly string[],
): readonly string[] {
  const hosts = baseUrls.map((url) => /^https?:\/\/([^/:]+)/.exec(url)?.[1] ?? '');
  const names = caaIdentities.length > 0 ? caaIdentities : hosts;
  // RFC 8659 §4.2 does not allow underscores.
  const readings = names.filter((name) => !name.includes('_')).map(readDnsName);
  const domains = readings.flatMap((reading) => (reading.ok ? [reading.value.value] : []));
  return [...new Set(domains)].slice(0, MAX_ISSUERS);
}

/** The challenge's extra members. `issuer-domain-names` is the spelling up to -01. */
export function recordMembers(policy: Policy, { account }: AuthorizationSpec): JsonObject {
  const names = issuerDomainNames(policy);
  return {
    issuerDomainNames: names,
    'issuer-domain-names': names,
    accounturi: accountUrl(policy, account),
  };
}

/**
 * §6.1: the parent domain at which the client says its record is; undefined if it is at the name
 * itself. A parent domain is accepted only if subdomain authorizations are enabled.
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
      `publish the record at _validation-persist.${identifier.value}`;
    throw problem('unauthorized', detail);
  }
  if (text !== domain) throw malformed(`"ancestorDomain" must be "${domain}"`);
  if ((domain ?? identifier.value).length > MAX_DOMAIN) {
    const detail = 'the name is too long to have its own TXT record; send "ancestorDomain"';
    throw malformed(detail);
  }
  return domain;
}

/** §4: the first choice is final. */
export function requireSameDomain(authorization: Draft, domain: string | undefined): void {
  if (recordedAncestor(authorization) === domain) return;
  throw malformed('this challenge was already answered with a different "ancestorDomain"');
}

export function wantedRecord(policy: Policy, authorization: Draft, account: Draft): WantedRecord {
  const { identifier, wildcard, subdomains } = authorizationSpec(authorization);
  const ancestor = recordedAncestor(authorization);
  return {
    domain: ancestor ?? identifier.value,
    issuers: issuerDomainNames(policy),
    thumbprints: [accountKey(account).thumbprint, ...formerKeys(account)],
    isWide: wildcard || subdomains === true || ancestor !== undefined,
  };
}

/**
 * §4.2: records made for an earlier account key stay valid after a key change. At the limit the key
 * still changes, because it may be compromised, but it is not added.
 */
export function keysWith(tx: Transaction, account: Draft, thumbprint: string): readonly string[] {
  const keys = formerKeys(account);
  if (keys.length < ACME_LIMITS.formerKeys || keys.includes(thumbprint)) {
    return boundedUnion(keys, [thumbprint]);
  }
  tx.log('warn', 'acme', 'an account has too many earlier keys to remember another', {
    account: account.id,
    fix: 'update the dns-persist-01 records that name the replaced key, or use accounturi in them',
  });
  return keys;
}

/** Rejects a successful result if the account is no longer valid or the record has expired. */
export function recheckResult(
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
  // Report both times, since either clock may be wrong. Retry: a new record may be propagating.
  const times = `persistUntil is ${formatTime(untilMs)} and the server time is ${formatTime(tx.now.wallMs)}`;
  const detail = `the TXT record has expired: ${times}`;
  return { ok: false, problem: 'persistExpired', detail, mayPass: true };
}

/** §4.1: an expired record authorizes nothing, so it must outlast a STAR order. */
export function requireRecordOutlastsOrder(
  order: Draft,
  authorizations: readonly (Draft | undefined)[],
): void {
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

function recordedAncestor({ fields }: Draft): string | undefined {
  return AUTHORIZATION.read({ fields }, 'above');
}

function formerKeys({ fields }: Draft): readonly string[] {
  return ACCOUNT.read({ fields }, 'keys') ?? [];
}
