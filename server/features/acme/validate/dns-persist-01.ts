// The dns-persist-01 challenge: a persistent TXT record names the CA and the account that are
// authorized for a domain.
// core/features/acme/authorizations/persistent-record.ts says which draft this follows.
// Invariant: a single record must meet every requirement. Malformed records and those of other CAs
// are ignored. Never here: whether the record has expired, which the core's clock decides.

import { createHash } from 'node:crypto';
import type {
  ValidationRequest,
  WantedRecord,
} from '../../../../core/features/acme/contract/validation.ts';
import type { Resolver } from '../../../../io/dns/resolver.ts';
import type { Attempt } from './attempt.ts';
import { failed, ProbeFailure, quoted, refused, txtLookupFailed } from './failure.ts';
import { findInvisibleCharacter } from './invisible-characters.ts';
import { type IssueValue, isSameAccount, parameterValues, parseIssueValue } from './issue-value.ts';

/** §4.1: a record that repeats one of these parameters is invalid. */
const RECOGNIZED = ['accountdigest', 'policy', 'persistUntil'] as const;
const LAST_SECOND = 2n ** 63n - 1n;

/** The record's expiry for this account, or the reason why it does not apply. */
type Judgement = { readonly untilMs: number } | string;

/** Resolves with the latest expiry among the matching records; rejects with a ProbeFailure. */
export async function probeDnsPersist01(
  { resolver }: { readonly resolver: Resolver },
  attempt: Attempt,
  request: ValidationRequest,
): Promise<{ readonly untilMs?: number }> {
  const { identifier, record } = request;
  if (identifier.type !== 'dns' || record === undefined) {
    throw refused('rejectedIdentifier', 'dns-persist-01 cannot validate an IP address');
  }
  const owner = `_validation-persist.${record.domain}`;
  attempt.begin('dns', `looking up TXT for ${owner}`);
  const wanted = exampleOf(request, record);
  const lookup = resolver.texts(owner).catch(txtLookupFailed);
  const texts = await lookup.catch((error: unknown) => {
    // If there is no record yet, the error tells the client what to publish.
    throw error instanceof ProbeFailure
      ? error.reworded(`${error.message}; expected ${wanted}`)
      : error;
  });
  const digests = digestsOf(request, record);
  const judgements = texts.map((text) => judge(text, request, record, digests));
  const ends = judgements.flatMap((one) => (typeof one === 'string' ? [] : [one.untilMs]));
  if (ends.length > 0) {
    const untilMs = Math.max(...ends);
    return untilMs === Infinity ? {} : { untilMs };
  }
  const reasons = [...new Set(judgements)].slice(0, 3).join('; ');
  throw failed('unauthorized', `TXT ${owner}: expected ${wanted}, but ${reasons}`);
}

function judge(
  text: string,
  request: ValidationRequest,
  { issuers, isWide }: WantedRecord,
  digests: ReadonlySet<string>,
): Judgement {
  const value = parseIssueValue(text);
  if (value === undefined) {
    const invisible = findInvisibleCharacter(Buffer.from(text, 'latin1'));
    return `${quoted(text)} is malformed${invisible === undefined ? '' : `: it has ${invisible}`}`;
  }
  // §4.1: compared exactly, so the record must be in lower case.
  if (!issuers.includes(value.issuer)) return `${quoted(value.issuer)} is a different CA`;
  const twice = RECOGNIZED.find((tag) => parameterValues(value, tag).length > 1);
  if (twice !== undefined) return `the record has ${twice} twice`;
  if (!isOfAccount(value, request, digests)) return 'the record is for a different account';
  const [policy] = parameterValues(value, 'policy');
  if (isWide && policy?.toLowerCase() !== 'wildcard')
    return 'the record is missing policy=wildcard';
  const [until] = parameterValues(value, 'persistUntil');
  if (until === undefined) return { untilMs: Infinity };
  if (!/^[0-9]+$/.test(until) || BigInt(until) > LAST_SECOND) {
    return 'persistUntil is not a Unix timestamp in seconds';
  }
  return { untilMs: Number(until) * 1000 };
}

/** Matches by `accountdigest`. A record without one must name the account URL exactly once. */
function isOfAccount(
  value: IssueValue,
  { accountUrl }: ValidationRequest,
  digests: ReadonlySet<string>,
): boolean {
  const [digest] = parameterValues(value, 'accountdigest');
  if (digest !== undefined) return digests.has(digest);
  const [url, ...others] = parameterValues(value, 'accounturi');
  return url !== undefined && others.length === 0 && isSameAccount(url, accountUrl);
}

/** §4.2: every valid `accountdigest`, for each current or former account key and URL. */
function digestsOf(
  { accountUrl, formerAccountUrls = [] }: ValidationRequest,
  { domain, thumbprints }: WantedRecord,
): ReadonlySet<string> {
  const urls = [accountUrl, ...formerAccountUrls];
  return new Set(
    thumbprints.flatMap((thumbprint) => {
      return urls.flatMap((url) => [domain, '*'].map((name) => digestOf(name, thumbprint, url)));
    }),
  );
}

/** §4.1, item 3: with `*` as the domain, the record is valid wherever it is published. */
export function digestOf(domain: string, thumbprint: string, accountUrl: string): string {
  const hash = createHash('sha256').update(Uint8Array.of(domain.length));
  return `sha-256/${hash.update(domain + thumbprint + accountUrl).digest('base64url')}`;
}

/** Uses single quotes, because acme.sh truncates an error at the first double quote. */
function exampleOf({ accountUrl }: ValidationRequest, { issuers, isWide }: WantedRecord): string {
  const policy = isWide ? '; policy=wildcard' : '';
  return `'${issuers[0]}; accounturi=${accountUrl}${policy}'`;
}
