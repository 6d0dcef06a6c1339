import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { POLICY, Rig } from '../../testing/rig.ts';
import { defaultTerms } from '../acme/orders/profile.ts';
import { KID } from '../acme/testing/eab-key.ts';
import type { CaPolicy } from '../ca/policy.ts';
import type { Profile } from '../ca/profile.ts';
import {
  enrolled,
  grant,
  holding,
  PASSWORD,
  password,
  refuses,
  specOf,
  type Wanted,
} from './testing/device.ts';

const [CA] = POLICY.cas;
const LAB: CaPolicy = { ...CA, id: 'lab', issuesWithoutProfile: true };
const LOG: CaPolicy = { ...CA, id: 'log', chainPem: '' };

function profile(ca: CaPolicy, more: Partial<Profile> = {}): Profile {
  const open = { allowedIdentifiers: [], allowedBindings: [], allowedAccounts: [] };
  return { description: '', terms: defaultTerms(ca), ...open, ...more };
}

const PROFILES = new Map([
  ['router', profile(CA)],
  ['switch', profile(CA)],
  ['bench', profile(LAB)],
  ['vip', profile(CA, { allowedBindings: ['vip'] })],
  ['core', profile(CA, { allowedIdentifiers: ['dns:^core\\.net\\.test$'] })],
  ['rsa', profile(CA, { terms: { ...defaultTerms(CA), keyTypes: ['rsa:2048'] } })],
  ['mtc', profile(LOG)],
]);

function rigWithLabels(): Rig {
  return grant(new Rig({ policy: { cas: [CA, LAB, LOG], profiles: PROFILES } }));
}

function issuerOf(rig: Rig, wanted: Wanted, credential = password()): string {
  const { ca, profile = 'none' } = specOf(rig, enrolled(rig, credential, wanted));
  return `${ca} ${profile}`;
}

test('a label chooses a profile or a CA', () => {
  const rig = rigWithLabels();
  const chosen = [{}, { label: 'router' }, { label: 'lab' }, { label: 'bench' }].map((each) =>
    issuerOf(rig, each),
  );
  assert.equal(chosen, ['default none', 'default router', 'lab none', 'lab bench']);
  refuses(rig, 403, /no longer offered/, password(), { label: 'unknown' });
  refuses(rig, 403, /Merkle Tree/, password(), { label: 'mtc' });
});

test("a profile's restrictions apply", () => {
  const rig = grant(rigWithLabels(), { kid: 'vip' });
  refuses(rig, 403, /not allowed to use the profile/, password(), { label: 'vip' });
  enrolled(rig, password(PASSWORD, 'vip'), { label: 'vip' });
  refuses(rig, 403, /does not allow r1\.net\.test/, password(), { label: 'core' });
  enrolled(rig, password(), { label: 'core', names: ['core.net.test'] });
  refuses(rig, 400, /requires one of rsa:2048/, password(), { label: 'rsa' });
  enrolled(rig, password(), { label: 'rsa', keyType: 'rsa:2048' });
});

test("no label escapes the EAB key's profile", () => {
  const rig = grant(rigWithLabels(), { kid: 'bound', profile: 'router' });
  const bound = password(PASSWORD, 'bound');
  for (const label of ['switch', 'lab'])
    refuses(rig, 403, /must use the profile "router"/, bound, { label });
  for (const wanted of [{}, { label: 'router' }, { label: 'default' }]) {
    assert.is(issuerOf(rig, wanted, bound), 'default router');
  }
});

test('a renewal keeps its profile and its CA, under any label that agrees', () => {
  const rig = rigWithLabels();
  const cases = [
    ['default', 'default none', ['default']],
    ['router', 'default router', ['router', 'default']],
    ['lab', 'lab none', ['lab']],
    ['bench', 'lab bench', ['bench', 'lab']],
  ] as const;
  for (const [first, issuer, agreeing] of cases) {
    const old = holding(enrolled(rig, password(), { label: first }));
    assert.is(issuerOf(rig, {}, old), issuer);
    for (const label of ['default', 'router', 'switch', 'lab', 'bench']) {
      if (agreeing.some((each) => each === label)) assert.is(issuerOf(rig, { label }, old), issuer);
      else refuses(rig, 403, /a renewal must keep/, old, { label });
    }
  }
});

test("a renewal comes from its CA's new key", () => {
  const rig = rigWithLabels();
  const old = holding(enrolled(rig));
  rig.configure({
    cas: [
      { ...CA, id: 'default.2', successorOf: 'default' },
      { ...CA, isRevoked: true },
    ],
  });
  assert.is(issuerOf(rig, { label: 'default' }, old), 'default.2 none');
});

test('a node that has not loaded the key of a certificate still renews it', () => {
  const rig = rigWithLabels();
  rig.configure({ cas: [{ ...CA, id: 'default.2', successorOf: 'default' }, CA] });
  const old = holding(enrolled(rig));
  rig.configure({});
  assert.is(issuerOf(rig, {}, old), 'default none');
});

test('a change to the config file ends a renewal rather than change it', () => {
  const rig = rigWithLabels();
  const [router, lab] = ['router', 'lab'].map((label) =>
    holding(enrolled(rig, password(), { label })),
  );
  const bindings = new Map([[KID, { excluded: {}, profile: 'bench' }]]);
  const changes = [
    [router, { profiles: new Map() }],
    [router, { profiles: new Map([['router', profile(LAB)]]) }],
    [router, { rules: { excluded: {}, bindings, accounts: new Map() } }],
    [lab, { rules: { excluded: {}, bindings, accounts: new Map() } }],
    [lab, { cas: [CA, { ...LAB, issuesWithoutProfile: false }] }],
    [lab, { cas: [CA] }],
  ] as const;
  for (const [old, change] of changes) {
    rig.configure(change);
    refuses(rig, 403, /no longer offers/, old);
    rig.configure({});
    enrolled(rig, old);
  }
  rig.configure(changes[1][1]);
  refuses(rig, 403, /because that profile no longer has ca = "default"/, router);
});

test.run();
