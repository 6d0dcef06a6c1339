// Checks Certification Authority Authorization: RFC 8659, with the parameters of RFC 8657, and RFC
// 9495 for email addresses.
// Invariant: fails closed. A failed lookup, an unknown critical property or a value that does not
// parse forbids issuance.

import type { CaaQuestion } from '../../../../core/features/acme/contract/validation.ts';
import { hostOf, NAME_TYPES } from '../../../../core/lib/names/name-types.ts';
import type { Resolver } from '../../../../io/dns/resolver.ts';
import type { CaaProperty } from '../../../../io/dns/response.ts';
import type { Attempt } from './attempt.ts';
import { lookupFailed, quoted, refused } from './failure.ts';
import { isSameAccount, parameterValues, parseIssueValue } from './issue-value.ts';
import type { ValidationLimits } from './limits.ts';

/** Tags that may be marked critical: those we enforce, and those that restrict nothing. */
const KNOWN_TAGS: ReadonlySet<string> = new Set([
  'issue',
  'issuewild',
  'iodef',
  'issuemail',
  'issuevmc',
  'contactemail',
  'contactphone',
]);

/** Resolves if CAA permits issuance; rejects with problem `caa` or `dns`. */
export async function checkCaa(
  { resolver, limits }: { readonly resolver: Resolver; readonly limits: ValidationLimits },
  attempt: Attempt,
  question: CaaQuestion,
): Promise<void> {
  const { identifier, caaIdentities } = question;
  const domain = NAME_TYPES[identifier.type].caa && hostOf(identifier)?.value;
  if (caaIdentities.length === 0 || domain === undefined) return;
  attempt.begin('dns', `looking up CAA for ${domain}`);
  const found = await relevantSet(resolver, domain, limits.caaLookups);
  if (found === undefined) return;
  const reason = caaRefusal(found.properties, question);
  if (reason !== undefined)
    throw refused('caa', `the CAA record at ${found.name} prevents issuance: ${reason}`);
}

/** Why this record set forbids issuing (RFC 8659 §4), or undefined when it does not. */
export function caaRefusal(
  properties: readonly CaaProperty[],
  question: CaaQuestion,
): string | undefined {
  const unknown = properties.find(({ critical, tag }) => critical && !KNOWN_TAGS.has(tag));
  if (unknown !== undefined) return `unknown critical property ${quoted(unknown.tag)}`;
  const wild = properties.filter(({ tag }) => tag === 'issuewild');
  // Properties for hosts do not apply to email addresses, and vice versa.
  const usual = NAME_TYPES[question.identifier.type].caa;
  const plain = properties.filter(({ tag }) => tag === usual);
  // RFC 8659 §4.3: issuewild applies only to wildcards, for which it overrides issue.
  const relevant = question.wildcard && wild.length > 0 ? wild : plain;
  if (relevant.length === 0) return undefined;
  const refusals = relevant.map(({ value }) => valueRefusal(value, question));
  if (refusals.includes(undefined)) return undefined;
  const tag = relevant === wild ? 'issuewild, which overrides issue for wildcards' : usual;
  return `${[...new Set(refusals)].slice(0, 4).join('; ')} (tag ${tag})`;
}

/** RFC 8659 §3: the first record set on the way from the name towards the root. */
async function relevantSet(
  resolver: Resolver,
  name: string,
  atOnce: number,
): Promise<{ name: string; properties: readonly CaaProperty[] } | undefined> {
  const labels = name.split('.');
  const climb = labels.map((_, index) => labels.slice(index).join('.'));
  for (let start = 0; start < climb.length; start += atOnce) {
    const step = climb.slice(start, start + atOnce);
    const sets = await Promise.allSettled(
      step.map((ancestor) => resolver.caa(ancestor).catch(lookupFailed)),
    );
    for (const [index, set] of sets.entries()) {
      if (set.status === 'rejected') throw set.reason;
      if (set.value.length > 0) return { name: step[index]!, properties: set.value };
    }
  }
  return undefined;
}

function valueRefusal(text: string, question: Omit<CaaQuestion, 'identifier'>): string | undefined {
  const value = parseIssueValue(text);
  if (value === undefined) return `malformed value ${quoted(text)}`;
  const issuer = value.issuer.toLowerCase();
  if (issuer === '') return 'no CA may issue';
  if (!question.caaIdentities.some((identity) => identity.toLowerCase() === issuer)) {
    return `only ${quoted(issuer)} may issue`;
  }
  // RFC 8657 §3, §4: a repeated parameter can never be satisfied.
  const accounts = parameterValues(value, 'accounturi');
  if (accounts.length > 1 || accounts.some((url) => !isSameAccount(url, question.accountUrl))) {
    return `only account ${quoted(accounts.join(' and '))} may issue`;
  }
  const methods = parameterValues(value, 'validationmethods');
  if (
    methods.length > 1 ||
    methods.some((list) => !question.type || !list.split(',').includes(question.type))
  ) {
    return `only validation methods ${quoted(methods.join(' and '))} may be used`;
  }
  return undefined;
}
