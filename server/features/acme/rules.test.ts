import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { defaultTerms } from '../../../core/features/acme/orders/profile.ts';
import { boundClient, createKey, KID } from '../../../core/features/acme/testing/eab-key.ts';
import type { Client } from '../../../core/testing/client.ts';
import { combinations, subsets } from '../../../core/testing/combinations.ts';
import { accepted } from '../../../core/testing/expect.ts';
import { POLICY, Rig } from '../../../core/testing/rig.ts';
import { configWith, parseConfig } from '../../config/testing/settings.ts';
import { readConfig } from '../../testing/config.ts';
import { buildRules } from './rules.ts';

function rules(text: string) {
  return buildRules(parseConfig(text));
}

test('without settings there are no rules, and nothing is counted', () => {
  assert.is(rules(''), undefined);
  assert.is(rules('[policy]\nallowed_names = []\n'), undefined);
});

test('a name rule covers subdomains, and a network rule covers addresses', () => {
  const text =
    '[policy]\nallowed_names = ["a.example", "*.b.example"]\ndenied_names = ["10.0.0.0/8"]\n';
  const { permitted, excluded } = rules(text)!;
  assert.equal(permitted, { dns: ['a.example', '.b.example'], ip: [] });
  assert.equal(excluded, { ip: ['10.0.0.0/8'] });
});

test('rate limits and overrides are read from the config', () => {
  const text = `[policy]
orders_per_account = 1
orders_per_name = 2
orders_per_address = 3
accounts_per_address = 4
[policy.bindings.fleet]
orders_per_account = 5
[policy.accounts.abc]
denied_names = ["x.example"]
`;
  assert.equal(rules(text), {
    excluded: {},
    ordersPerHour: 1,
    nameOrdersPerHour: 2,
    clientOrdersPerHour: 3,
    clientAccountsPerHour: 4,
    bindings: new Map([['fleet', { excluded: {}, ordersPerHour: 5 }]]),
    accounts: new Map([['abc', { excluded: { dns: ['x.example'] } }]]),
  });
});

test('an entry that is neither a name nor a network is rejected', () => {
  for (const name of ['Example.com', 'a b', '10.0.0.1/8', '*.*.a', '10.0.0', '']) {
    assert.not(readConfig(`[policy]\nallowed_names = [${JSON.stringify(name)}]\n`, 'f').ok, name);
  }
});

/** In order of precedence. */
const LEVELS = ['account', 'key', 'everyone'] as const;
type Level = (typeof LEVELS)[number];

const PROFILES = [...LEVELS, 'created'];
const PROVIDER = {
  type: 'builtin',
  profiles: Object.fromEntries(PROFILES.map((name) => [name, { description: name }])),
};

/** An account of an EAB key, with a setting at some levels. The others get an empty section. */
function clientWith(
  key: string,
  values: readonly (readonly [Level, unknown])[],
  keyProfile?: string,
): Client {
  const open = { allowedIdentifiers: [], allowedBindings: [], allowedAccounts: [] };
  const profile = { description: '', terms: defaultTerms(POLICY.cas[0]), ...open };
  const rig = new Rig({ policy: { profiles: new Map(PROFILES.map((name) => [name, profile])) } });
  accepted(createKey(rig, keyProfile === undefined ? {} : { profile: keyProfile }));
  const client = boundClient(rig);
  const [account, ofKey, everyone] = LEVELS.map((level) => {
    return Object.fromEntries(
      values.flatMap(([at, value]) => (at === level ? [[key, value]] : [])),
    );
  });
  const accounts = { [client.kid!.split('/').at(-1)!]: account };
  const policy = { ...everyone, bindings: { [KID]: ofKey }, accounts };
  const rules = buildRules(configWith({ policy, 'profiles.providers.local': PROVIDER }))!;
  rig.configure({ rules });
  return client;
}

/** Calls `check` with the levels that list a name, and the levels whose name can be ordered. */
function forEachNameList(
  key: string,
  check: (listed: readonly Level[], allowed: readonly Level[], what: string) => void,
): void {
  const lists = LEVELS.map((level) =>
    [[`${level}.test`], []].map((list) => [level, list] as const),
  );
  for (const values of combinations(lists)) {
    const client = clientWith(key, values);
    check(
      values.flatMap(([level, list]) => (list.length > 0 ? [level] : [])),
      LEVELS.filter((level) => client.order([`${level}.test`]).status === 201),
      JSON.stringify(values),
    );
  }
}

test('only the most specific allowed_names applies, and an empty one lifts no other', () => {
  forEachNameList('allowed_names', ([first], allowed, what) => {
    assert.equal(allowed, first === undefined ? LEVELS : [first], what);
  });
});

test('every denied_names applies', () => {
  forEachNameList('denied_names', (listed, allowed, what) => {
    const others = LEVELS.filter((level) => !listed.includes(level));
    assert.equal(allowed, others, what);
  });
});

test('the most specific orders_per_account applies, whether it is higher or lower', () => {
  const tries = 4;
  for (const values of subsets([
    ['account', 2],
    ['key', 3],
    ['everyone', 1],
  ] as const)) {
    const client = clientWith('orders_per_account', values);
    const statuses = Array.from({ length: tries }, () => client.order(['a.test']).status);
    const placed = statuses.filter((status) => status === 201).length;
    assert.is(placed, values[0]?.[1] ?? tries, JSON.stringify(values));
  }
});

test("an imposed profile is the account's, the key's, the one it was created with, or everyone's", () => {
  for (const sources of subsets(['account', 'key', 'created', 'everyone'] as const)) {
    const values = sources.flatMap((each) => (each === 'created' ? [] : [[each, each] as const]));
    const client = clientWith(
      'profile',
      values,
      sources.find((each) => each === 'created'),
    );
    assert.is(accepted(client.order(['a.test']), 201).body['profile'], sources[0], `${sources}`);
  }
});

test('any one setting of [policy] is enough for there to be rules', () => {
  const settings = {
    allowed_names: ['a.test'],
    denied_names: ['a.test'],
    profile: 'key',
    orders_per_account: 1,
    orders_per_name: 1,
    orders_per_address: 1,
    accounts_per_address: 1,
    bindings: { a: { orders_per_account: 1 } },
    accounts: { a: { orders_per_account: 1 } },
  };
  for (const [key, value] of Object.entries(settings)) {
    const config = configWith({ policy: { [key]: value }, 'profiles.providers.local': PROVIDER });
    assert.ok(buildRules(config), `${key} must reach the core`);
  }
});

test.run();
