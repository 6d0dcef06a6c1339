// Compares the prediction with real renewals, under random policies.

import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Client, type Reply } from '../../testing/client.ts';
import { runs } from '../../testing/property-runs.ts';
import { POLICY, PRIMITIVES, Rig } from '../../testing/rig.ts';
import { defaultTerms } from '../acme/orders/profile.ts';
import type { Policy } from '../acme/policy.ts';
import { certificateSpec, MANUAL } from '../acme/records/records.ts';
import { registerWithKey } from '../acme/testing/eab-key.ts';
import type { CaPolicy } from '../ca/policy.ts';
import { nextRenewal, refusalOf } from './next-renewal.ts';
import { enroll, grant, holding, PASSWORD, password, specOf } from './testing/device.ts';

const [CA] = POLICY.cas;
const PROFILES = ['router', 'switch'];
const KIDS = ['plain', ...PROFILES];
const NAMES = ['a.east.test', 'b.west.test', 'foc1', '10.0.0.1'];
const GRANTS = ['*.test', 'foc1', '10.0.0.0/8'];

const rarely = <T>(value: fc.Arbitrary<T>) =>
  fc.oneof({ arbitrary: fc.constant(undefined), weight: 5 }, { arbitrary: value, weight: 1 });
const subtrees = fc.record({
  dns: fc.subarray(['test', 'east.test', '.west.test', 'foc1']),
  ip: fc.subarray(['10.0.0.0/24']),
});
const rules = fc.record({
  permitted: rarely(subtrees),
  excluded: rarely(subtrees).map((excluded) => excluded ?? {}),
  profile: rarely(fc.constantFrom(...PROFILES)),
});
const ca = fc.record({
  nameConstraints: rarely(subtrees).map((permitted) =>
    permitted ? [{ permitted, excluded: {} }] : [],
  ),
  isRetired: rarely(fc.constant(true)),
});
const profile = fc.record({
  isDeleted: rarely(fc.constant(true)),
  ca: rarely(fc.constant('lab')),
  keyTypes: rarely(fc.constant(['rsa:2048'])),
  patterns: rarely(fc.constant(['dns:.+\\.east\\.test', 'ip:.+'])),
  kids: rarely(fc.subarray(KIDS, { minLength: 1 })),
});
const settings = fc.record({
  main: ca,
  lab: ca,
  hasLab: fc.nat(9).map((n) => n > 0),
  isRekeyed: fc.boolean(),
  profiles: fc.tuple(profile, profile),
  global: rules,
  sections: fc.record({ binding: rules, account: rules, manual: rules }),
});
const holder = fc.record({
  kid: fc.constantFrom('plain', ...KIDS),
  names: fc.subarray(NAMES, { minLength: 1 }),
  label: fc.constantFrom(undefined, undefined, 'lab', ...PROFILES),
  keyType: fc.constantFrom('ec:P-256', 'rsa:2048'),
});

type Settings = typeof settings extends fc.Arbitrary<infer T> ? T : never;

function policyOf(all: Settings, account = ''): Partial<Policy> {
  const { main, lab, hasLab, isRekeyed, global, sections } = all;
  const first: CaPolicy = { ...CA, nameConstraints: main.nameConstraints };
  const keys = isRekeyed ? [{ ...first, id: 'default.2', successorOf: 'default' }, CA] : [first];
  const second = { ...CA, ...lab, id: 'lab', issuesWithoutProfile: !lab.isRetired };
  const profiles = all.profiles.flatMap(({ isDeleted, ca, keyTypes, patterns, kids }, at) => {
    const terms = {
      ...defaultTerms(ca && hasLab ? second : keys[0]!),
      ...(keyTypes && { keyTypes }),
    };
    const allowed = { allowedIdentifiers: patterns ?? [], allowedBindings: kids ?? [] };
    return isDeleted
      ? []
      : [[PROFILES[at], { description: '', terms, ...allowed, allowedAccounts: [] }]];
  });
  const accounts = new Map([
    [MANUAL, sections.manual],
    [account, sections.account],
  ]);
  return {
    cas: [...keys, ...(hasLab ? [second] : [])],
    profiles: new Map(profiles as []),
    rules: { ...global, bindings: new Map([['plain', sections.binding]]), accounts },
  } as unknown as Policy;
}

/** A node without restrictions, and with a key for each profile and one for none. */
function openRig(): Rig {
  const open = {
    isDeleted: undefined,
    ca: undefined,
    keyTypes: undefined,
    patterns: undefined,
    kids: undefined,
  };
  const none = { permitted: undefined, excluded: {}, profile: undefined };
  const plain = { nameConstraints: [], isRetired: undefined };
  const policy = policyOf({
    main: plain,
    lab: plain,
    hasLab: true,
    isRekeyed: false,
    profiles: [open, open],
    global: none,
    sections: { binding: none, account: none, manual: none },
  });
  const rig = new Rig({ policy });
  for (const kid of KIDS)
    grant(rig, { kid, grants: GRANTS, profile: kid === 'plain' ? undefined : kid });
  return rig;
}

function configure(rig: Rig, change: Partial<Policy>): Policy {
  const policy = { ...rig.policy, ...change };
  rig.submit({ kind: 'configure', policy });
  return policy;
}

function predict(rig: Rig, policy: Policy, serial: string, keyType: string) {
  const get = (kind: string, id: string) =>
    rig.select({ kind, limit: 100 }).find((record) => record.id === id);
  const source = { policy, get, need: () => {}, now: rig.now, primitives: PRIMITIVES };
  return refusalOf(source, nextRenewal(source, rig.record('certificate', serial))!, () => keyType);
}

test('a device is refused exactly when the prediction says so, and never under an unchanged policy', async () => {
  const seen = new Set<string>();
  await fc.assert(
    fc.property(holder, rarely(settings), settings, ({ kid, label, ...csr }, before, after) => {
      const rig = openRig();
      const wanted = { ...csr, commonName: csr.names.at(-1)! };
      const first = configure(rig, before ? policyOf(before) : {});
      const old = enroll(rig, password(PASSWORD, kid), { ...wanted, ...(label && { label }) });
      fc.pre(old.status === 200);
      const { serial } = old.body;
      assert.is(predict(rig, first, serial, csr.keyType), undefined);
      const policy = configure(rig, policyOf(after, specOf(rig, old).account));
      const predicted = predict(rig, policy, serial, csr.keyType);
      const { status, body, text } = enroll(rig, holding(old), { ...wanted, key: 'next' });
      assert.is(status === 200, predicted === undefined, `${text}, but ${predicted?.reason}`);
      if (predicted) assert.ok(body['error'].startsWith(predicted.reason), text);
      seen.add(predicted?.problem ?? 'renews');
    }),
    runs(600),
  );
  assert.equal([...seen].sort(), ['badCSR', 'invalidProfile', 'rejectedIdentifier', 'renews']);
});

test('so is an ACME client of the main directory, unless it requests a profile and another is imposed', async () => {
  const hosts = fc.subarray(NAMES.slice(0, 3), { minLength: 1 });
  const requested = fc.constantFrom(undefined, ...PROFILES);
  const order = (client: Client, names: string[], profile: string | undefined): Reply => {
    const created = client.order(names, profile === undefined ? {} : { profile });
    if (created.status !== 201) return created;
    const { body } = created;
    if (body['status'] === 'pending') client.prove(body);
    return client.finalize(body);
  };
  await fc.assert(
    fc.property(hosts, requested, settings, (names, profile, after) => {
      const rig = openRig();
      const client = new Client(rig);
      registerWithKey(client, 'plain');
      assert.is(order(client, names, profile).status, 200);
      const [old] = rig.select({ kind: 'certificate', limit: 1 });
      assert.is(predict(rig, rig.policy, old!.id, 'ec:P-256'), undefined);
      const policy = configure(rig, policyOf(after, certificateSpec(old!).account));
      const predicted = predict(rig, policy, old!.id, 'ec:P-256');
      const { status, text } = order(client, names, profile);
      fc.pre(profile === undefined || !text.includes('must use the profile'));
      assert.is(status === 200, predicted === undefined, `${text}, but ${predicted?.reason}`);
    }),
    runs(150),
  );
});

test.run();
