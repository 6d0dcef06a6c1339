// Judges the claims of a JWT (RFC 7519) by its profile's rule, and derives its names.
// Invariant: a refusal names the claim or the check. Only `explainRefusal`, which is for operators,
// gives the configured value. Never here: the signature, which the host has verified.

import { rawValuesOf, valuesOf, whyIgnored } from '../../lib/claims.ts';
import type { Json, JsonObject } from '../../lib/json.ts';
import { type Identifier, identifierKey, sortIdentifiers } from '../../lib/names/identifier.ts';
import type { Transaction } from '../acme/app.ts';
import type { Workload } from '../acme/records/enrolled.ts';
import { Problem, problem } from '../acme/web/problem.ts';
import { matchesPattern } from '../ca/name-patterns.ts';
import { NO_TENANT, NO_TOKENS, type TokenCredential, type TokenRule } from './contract.ts';
import { ENROLLMENT_LIMITS } from './limits.ts';
import { fillTemplate } from './name-template.ts';

/** A token that its profile's rule admits. */
export interface AcceptedToken {
  readonly workload: Workload;
  readonly claims: JsonObject;
  readonly rule: TokenRule;
}

class ClaimProblem extends Problem {
  /** The expected value and the token's. */
  readonly values: string;

  constructor(
    status: 401 | 403,
    claims: JsonObject,
    claim: string,
    reason: string,
    expected: readonly string[] = [],
  ) {
    const sent = rawValuesOf([claims], claim);
    const state = sent.length > 0 ? reason : 'is missing';
    const cause = whyIgnored([claims], claim);
    const detail = `the token's claim "${claim}" ${state}${cause ? `; ${cause}` : ''}`;
    super('unauthorized', detail, { status });
    const wanted = listed(expected, 'or');
    this.values = `${wanted && `expected ${wanted}, `}got ${listed(sent, 'and') || 'none'}`;
  }
}

/** Throws a Problem: 401 if the token is invalid, and 403 if the rule does not admit its subject. */
export function acceptToken(
  { policy, now }: Pick<Transaction, 'policy'> & { readonly now: { readonly wallMs: number } },
  profile: string | undefined,
  { type, claims }: TokenCredential,
): AcceptedToken {
  const rule = profile === undefined ? undefined : policy.tokens?.get(profile);
  // Keycloak, for one, can put a client's ID into the audience of other applications' tokens.
  if (profile === undefined || rule?.credential !== type)
    throw problem('unauthorized', NO_TOKENS, { status: 401 });
  const subject = validSubject(rule, claims, now.wallMs / 1000);
  if (rule.missingClaim !== undefined) {
    const fix = `its operator must require the claim "${rule.missingClaim}"`;
    throw problem(
      'unauthorized',
      `[tokens.${profile}] refuses every token, because ${NO_TENANT}; ${fix}`,
    );
  }
  for (const [claim, required] of rule.claims) {
    const flags = rawValuesOf([claims], claim).filter((value) => typeof value === 'boolean');
    const sent = [...valuesOf([claims], claim), ...flags.map(String)];
    if (sent.some((value) => required.includes(value))) continue;
    const must = claim === 'email' ? 'must be verified, and have' : 'must have';
    const reason = `${must} ${required.length > 1 ? 'a' : 'the'} configured value`;
    throw new ClaimProblem(403, claims, claim, reason, required);
  }
  return { workload: { profile, issuer: rule.issuer, subject }, claims, rule };
}

/** Every template's name, sorted. `requested` are the CSR's SANs. Throws a Problem. */
export function namesFor(
  { policy }: Pick<Transaction, 'policy'>,
  { workload: { profile }, claims, rule }: AcceptedToken,
  requested: readonly Identifier[],
): readonly Identifier[] {
  const denied = (detail: string) => problem('unauthorized', detail);
  const patterns = policy.profiles?.get(profile)?.allowedIdentifiers ?? [];
  const names = rule.names.map((template) => {
    const name = fillTemplate(template, claims, rule.credential === 'login');
    if (!name.ok && name.claim) throw new ClaimProblem(403, claims, name.claim, name.reason);
    if (!name.ok) throw denied(`the token's claims give an invalid name: ${name.reason}`);
    if (matchesPattern(patterns, name.value)) return name.value;
    throw denied(`the profile's allowed_identifiers do not allow "${name.value.value}"`);
  });
  const other = requested.find((name) => !names.map(identifierKey).includes(identifierKey(name)));
  if (other === undefined) return sortIdentifiers(names);
  throw denied(`the token does not give the name "${other.value}"; send a CSR without SANs`);
}

/** Describes any refusal of a token for operators. */
export function explainRefusal(error: Problem, { sub }: JsonObject): string {
  const values = error instanceof ClaimProblem ? ` (${error.values})` : '';
  return `${error.message}${values}${typeof sub === 'string' ? `; subject: ${sub}` : ''}`;
}

/** A person can be in hundreds of groups, which would push the subject out of an audit entry. */
function listed(values: readonly Json[], conjunction: string): string {
  const [first, ...others] = values.map((value) => JSON.stringify(value));
  const rest = others.join().length > 40 ? [`${others.length} more`] : others;
  return [first, ...rest].join(` ${conjunction} `);
}

/** Checks the registered claims (§4.1), and returns `sub`. */
function validSubject(rule: TokenRule, claims: JsonObject, nowSecs: number): string {
  const { iss, aud, exp, nbf = 0, sub } = claims;
  const tolerance = ENROLLMENT_LIMITS.clockToleranceSecs;
  const maxLength = ENROLLMENT_LIMITS.subjectCharacters;
  const invalid = (claim: string, reason: string, ...expected: readonly string[]) =>
    new ClaimProblem(401, claims, claim, reason, expected);
  if (iss !== rule.issuer) throw invalid('iss', 'must be the configured issuer', rule.issuer);
  if (![aud].flat().includes(rule.audience)) {
    throw invalid('aud', 'must have the configured audience', rule.audience);
  }
  if (typeof exp !== 'number' || !Number.isFinite(exp)) throw invalid('exp', 'must be a time');
  if (exp <= nowSecs - tolerance) throw invalid('exp', 'shows that it has expired; get a new one');
  if (typeof nbf !== 'number') throw invalid('nbf', 'must be a time');
  if (nbf > nowSecs + tolerance) {
    throw invalid('nbf', 'shows that it is not valid yet; check the clocks');
  }
  const isText = typeof sub === 'string' && /^[^\p{Cc}\p{Cs}]+$/u.test(sub);
  if (isText && sub.length <= maxLength) return sub;
  throw invalid('sub', `must be text of 1 to ${maxLength} printable characters`);
}
