import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { NameConstraints } from '../../lib/names/name-constraints.ts';
import { POLICY, PRIMITIVES } from '../../testing/rig.ts';
import type { OrderRules, Rules } from '../acme/contract/rules.ts';
import { serverTerms } from '../acme/orders/profile.ts';
import { workloadAccountId } from '../acme/records/enrolled.ts';
import { orderRules } from '../acme/testing/rules.ts';
import { closedRuleReason } from './closed-rule.ts';
import { readTemplate } from './name-template.ts';

interface Section {
  readonly patterns?: readonly string[];
  readonly claims?: Readonly<Record<string, readonly string[]>>;
  readonly rules?: Partial<OrderRules>;
  readonly constraints?: Partial<NameConstraints>;
  readonly allowedAccounts?: readonly string[];
}

const [CA] = POLICY.cas;
const RECORDS = { now: { wallMs: 0 }, primitives: PRIMITIVES, get: () => undefined, need() {} };
const MAIL = 'email:{email:user}@a.test';
const HOST = 'dns:{job}.a.test';
const URI = 'uri:spiffe://a.test/{repo}/{job}';

/** `open`, or why the section refuses every token. */
function verdict(text: string, section: Section): string {
  const { patterns = ['dns:.*', 'email:.*', 'uri:.*'], allowedAccounts = [] } = section;
  const allowed = { allowedIdentifiers: patterns, allowedAccounts, allowedBindings: [] };
  const profile = { description: '', terms: serverTerms(CA), ...allowed };
  const nameConstraints = [{ permitted: {}, excluded: {}, ...section.constraints }];
  const rules = { ...orderRules({}), ...section.rules };
  const policy = { ...POLICY, cas: [{ ...CA, nameConstraints }], rules } as const;
  const template = readTemplate(text);
  assert.ok(template.ok, text);
  const claims = new Map(Object.entries(section.claims ?? {}));
  const rule = { credential: 'login', issuer: 'i', audience: 'a', claims } as const;
  const names = [template.value];
  const choice = { name: 'p', profile };
  return closedRuleReason({ ...RECORDS, policy }, choice, { ...rule, names }) ?? 'open';
}

function permitting(...dns: string[]): Rules {
  return { permitted: { dns }, excluded: {} };
}

test('a rule is closed if no value of its claims matches a pattern', () => {
  for (const [template, pattern] of [
    [MAIL, String.raw`email:.+@b\.test`],
    [MAIL, String.raw`email:.+@mail\.a\.test`],
    [MAIL, String.raw`email:[a-z]+@A\.test`],
    [HOST, String.raw`dns:.+\.b\.test`],
    [MAIL, 'email:^.+@b.test$'],
    [MAIL, String.raw`email:.+@(a|b)\.org`],
    [URI, String.raw`uri:spiffe://b\.test/.+`],
    ['dns:www.a.test', 'dns:(?!www).*'],
  ] as const) {
    assert.match(verdict(template, { patterns: [pattern] }), 'allowed_identifiers', pattern);
  }
});

test('a narrow pattern closes no rule that some value gets through', () => {
  for (const [template, pattern] of [
    [MAIL, String.raw`email:(jane|joe)@a\.test`],
    [MAIL, String.raw`email:^[a-z]{2,20}\.[a-z]+?@(?:a|b)\.test$`],
    [MAIL, String.raw`email:o'brien\+\d{3}@a\.test`],
    [MAIL, String.raw`email:(?!.*7)(?<letter>\p{L})\k<letter>\x40a\.test`],
    [MAIL, String.raw`email:x(.+)@b\.test|(j)@a\.tests?`],
    [HOST, String.raw`dns:([a-f]|[0-9]){64}\.a\.test`],
    [HOST, String.raw`dns:web-[\]\d]\.a\.test`],
    [URI, String.raw`uri:spiffe://a\.test/team/build`],
    ['uri:spiffe://a.test/{repo:path}', String.raw`uri:spiffe://a\.test/ci/team/.+`],
  ] as const) {
    assert.is(verdict(template, { patterns: ['dns:other', pattern] }), 'open', pattern);
  }
});

test('a pattern with many alternatives is judged without backtracking', () => {
  const patterns = [String.raw`dns:([a-f]|[0-9]){60}\.b\.test`];
  assert.match(verdict(HOST, { patterns }), 'allowed_identifiers');
});

test('a required claim limits the names', () => {
  const patterns = [String.raw`uri:spiffe://a\.test/team/.+`];
  assert.match(verdict(URI, { patterns, claims: { repo: ['other'] } }), '/other/*');
  assert.is(verdict(URI, { patterns, claims: { repo: ['other', 'team'] } }), 'open');
  assert.match(verdict(MAIL, { claims: { email: ['j@b.test'] } }), 'at the configured domain');
  assert.match(verdict(HOST, { claims: { job: ['Shop'] } }), 'lower-case');
});

test('the name policy and name constraints close a rule only if they leave no name', () => {
  const sub = ['jane'];
  const id = workloadAccountId(PRIMITIVES, { profile: 'p', issuer: 'i', subject: 'jane' });
  const own = (rules: Rules, account = id) => ({ accounts: new Map([[account, rules]]) });
  const closed: readonly (readonly [string, Section])[] = [
    [MAIL, { rules: { excluded: { dns: ['a.test'] } } }],
    [HOST, { rules: { excluded: { dns: ['.a.test'] } } }],
    [HOST, { rules: permitting('.internal.a.test', 'b.test') }],
    [HOST, { rules: { ...permitting('web.a.test'), excluded: { dns: ['web.a.test'] } } }],
    [HOST, { rules: permitting('web.a.test'), patterns: ['dns:db.*'] }],
    [HOST, { rules: { ...permitting('b.test'), ...own(permitting('a.test'), 'manual') } }],
    [MAIL, { claims: { sub }, rules: own(permitting('b.test')) }],
    [MAIL, { claims: { sub }, rules: own({ excluded: {}, profile: 'other' }) }],
    [MAIL, { constraints: { permitted: { email: ['.a.test'] } } }],
    [URI, { constraints: { excluded: { uri: ['a.test'] } } }],
  ];
  const open: typeof closed = [
    [MAIL, { rules: { ...permitting('b.test'), profile: 'other' }, allowedAccounts: ['other'] }],
    [HOST, { rules: { excluded: { dns: ['x.a.test'] } } }],
    [HOST, { rules: permitting('web.a.test') }],
    ['dns:{job}.{stage}.a.test', { rules: permitting('.prod.a.test') }],
    [HOST, { rules: { ...permitting('b.test'), ...own(permitting('web.a.test')) } }],
    [MAIL, { rules: own(permitting('b.test')) }],
    [MAIL, { claims: { sub: [...sub, 'joe'] }, rules: own(permitting('b.test')) }],
    [MAIL, { constraints: { permitted: { email: ['jane.doe@A.test'] } } }],
  ];
  for (const [at, each] of closed.entries())
    assert.is.not(verdict(...each), 'open', `closed ${at}`);
  for (const [at, each] of open.entries()) assert.is(verdict(...each), 'open', `open ${at}`);
});

test.run();
