// Reads the claims of a JWT (RFC 7519), for operators, people and workloads.
// Invariant: an unverified email address is never a value.

import { isJsonObject, type Json, type JsonObject } from './json.ts';

/** Those of a token, and of any UserInfo response. Providers differ in what they put where. */
export type Claims = readonly JsonObject[];

/** Standard claims that many providers let people edit. */
export const EDITABLE_CLAIMS: readonly string[] = [
  'name',
  'given_name',
  'family_name',
  'nickname',
  'preferred_username',
];

/** The values of a claim as text. Some providers send group IDs as numbers. */
export function valuesOf(claims: Claims, claim: string): readonly string[] {
  const sources = claim === 'email' ? claims.filter(hasVerifiedEmail) : claims;
  const values = rawValuesOf(sources, claim);
  const texts = values.map((value) => (Number.isSafeInteger(value) ? String(value) : value));
  return [...new Set(texts)].filter((each): each is string => typeof each === 'string' && !!each);
}

/** What was sent for a claim, of any type and whether verified or not. */
export function rawValuesOf(claims: Claims, claim: string): readonly Json[] {
  return claims.flatMap((source) => lookUp(source, claim)).flat();
}

/** Whether a claim was sent with any value, usable or not. */
export function hasClaim(claims: Claims, claim: string): boolean {
  return rawValuesOf(claims, claim).some((value) => value !== null && value !== '');
}

/** Why a claim has no value, although the issuer has one for it; otherwise undefined. */
export function whyIgnored(claims: Claims, claim: string): string | undefined {
  // A distributed claim (OpenID Connect Core §5.6.2), which Entra ID sends above 200 groups.
  if (!hasClaim(claims, claim) && hasClaim(claims, `_claim_names.${claim}`))
    return `there is only a link for "${claim}", as happens with too many groups`;
  if (claim !== 'email' || !hasClaim(claims, claim)) return undefined;
  if (hasClaim(claims.filter(hasVerifiedEmail), claim)) return undefined;
  return `"email_verified" is ${hasClaim(claims, 'email_verified') ? 'not true' : 'missing'}`;
}

/** A dot separates the levels of a path, but can also be part of a name, such as a URL or a client ID. */
function lookUp(parent: Json, path: string): readonly Json[] {
  if (!isJsonObject(parent)) return [];
  if (Object.hasOwn(parent, path)) return [parent[path]!];
  return Object.entries(parent).flatMap(([name, value]) => {
    return path.startsWith(`${name}.`) ? lookUp(value, path.slice(name.length + 1)) : [];
  });
}

/** Some providers send the flag as a string. */
function hasVerifiedEmail({ email_verified: flag }: JsonObject): boolean {
  return flag === true || flag === 'true';
}
