// Predicts whether a rule for tokens or logins refuses everyone, whatever claims the issuer sends.
// Invariant: every refusal comes from the functions that judge a real request, and a rule that could
// admit someone is never reported.

import { first } from '../../crdt/lattice.ts';
import type { Draft } from '../../crdt/record.ts';
import type { JsonObject } from '../../lib/json.ts';
import type { Identifier } from '../../lib/names/identifier.ts';
import { NAME_TYPES } from '../../lib/names/name-types.ts';
import { gate } from '../acme/issuance/gate.ts';
import type { Choice } from '../acme/orders/profile.ts';
import { workloadAccountId } from '../acme/records/enrolled.ts';
import { ACCOUNT } from '../acme/records/kinds.ts';
import { MANUAL } from '../acme/records/records.ts';
import { matchesPattern, mayMatchPattern } from '../ca/name-patterns.ts';
import { caById } from '../ca/policy.ts';
import type { TokenRule } from './contract.ts';
import type { PolicySource } from './label.ts';
import { fillTemplate, type NameTemplate } from './name-template.ts';

/** Stands for any value of a claim. It fits every template. */
const ANY = 'q7z';
/** Beyond this many combinations of required values, a claim counts as having any value. */
const MAX_COMBINATIONS = 256;

/** Why no token can get a certificate; undefined if one might. */
export function closedRuleReason(
  source: PolicySource,
  choice: Choice,
  rule: TokenRule,
): string | undefined {
  const isPerson = rule.credential === 'login';
  const reasonFor = (account: Draft, template: NameTemplate) =>
    ifAllRefused(claimsFor(template, rule), (claims) => {
      const name = fillTemplate(template, claims, isPerson);
      if (!name.ok) return name.claim && `the claim "${name.claim}" ${name.reason}`;
      return nameRefusal(source, choice, account, name.value);
    });
  const reason = ifAllRefused(accountsFor(source, choice.name, rule), (account) =>
    rule.names.map((template) => reasonFor(account, template)).find(Boolean),
  );
  return reason?.replaceAll(ANY, '*');
}

/** The first case's refusal, unless some case has none. */
function ifAllRefused<T>(cases: readonly T[], refusalOf: (each: T) => string | undefined) {
  return cases.every(refusalOf) ? refusalOf(cases[0]!) : undefined;
}

/** Unless the rule lists its subjects, any account with its own policy could be a subject's. */
function accountsFor(
  source: PolicySource,
  profile: string,
  { issuer, claims }: TokenRule,
): readonly Draft[] {
  const workload = { profile, issuer, subject: ANY };
  const listed = claims
    .get('sub')
    ?.map((subject) => workloadAccountId(source.primitives, { ...workload, subject }));
  const others = [...(source.policy.rules?.accounts.keys() ?? [])].filter((id) => id !== MANUAL);
  const fields = { made: first('', { workload }) };
  return (listed ?? [ANY, ...others]).map((id) => ({ kind: ACCOUNT.name, id, fields }));
}

/** Each combination of the values that the rule allows for the template's claims. */
function claimsFor(
  { literals, placeholders }: NameTemplate,
  rule: TokenRule,
): readonly JsonObject[] {
  let all: readonly JsonObject[] = [{ email_verified: true }];
  for (const { claim, modifier } of placeholders) {
    const required = rule.claims.get(claim);
    const any = modifier === 'user' ? literals.at(-1)!.replace(/^[^@]*/, ANY) : ANY;
    const values = required && all.length * required.length <= MAX_COMBINATIONS ? required : [any];
    all = all.flatMap((claims) => values.map((value) => ({ ...claims, [claim]: value })));
  }
  return all;
}

function nameRefusal(
  { policy, now }: PolicySource,
  { name: profile, profile: offered }: Choice,
  record: Draft,
  { type, value }: Identifier,
): string | undefined {
  const { terms, allowedIdentifiers } = offered;
  const { rules } = policy;
  // An allow list may permit only some values of a claim, so each of its entries is tried too.
  const lists = [
    rules,
    rules?.accounts.get(record.id),
    ...caById(policy, terms.ca)!.nameConstraints,
  ];
  const bases = lists.flatMap((list) => list?.permitted?.[type] ?? []);
  const shape = value.split(ANY).map(RegExp.escape).join('.+');
  const names = [value, ...bases.map((base) => withEnding(value, base))].flatMap((text) => {
    const name = NAME_TYPES[type].read(text);
    return name.ok && matchesPattern([`${type}:${shape}`], name.value) ? name.value : [];
  });
  // The gate would take `ANY` literally, so it must not judge the patterns.
  const profiles = new Map([[profile, { ...offered, allowedIdentifiers: [`${type}:.*`] }]]);
  const key = { spkiHash: ANY, keyType: terms.keyTypes?.[0] ?? ANY, isCompromised: false };
  const account = { record, status: 'valid' } as const;
  const order = { policy: { ...policy, profiles }, ca: terms.ca, account, profile, terms, key };
  return ifAllRefused(names, (name) => {
    if (!mayMatchPattern(allowedIdentifiers, name, ANY)) {
      return `the profile's allowed_identifiers do not allow "${name.value}"`;
    }
    const denial = gate({ for: 'order', ...order, identifiers: [name] }, now.wallMs);
    // A CA that cannot sign at all has findings of its own.
    return denial?.problem === 'serverInternal' ? undefined : denial?.detail;
  });
}

/** Replaces the last labels of a name with those of `base`. */
function withEnding(name: string, base: string): string {
  const ending = base.split('.').filter(Boolean);
  return [...name.split('.').slice(0, -ending.length), ...ending].join('.');
}
