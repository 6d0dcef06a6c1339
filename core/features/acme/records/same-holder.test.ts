import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { CAROL, DAVE, holderSpec, type IssuedSample, WEB } from '../../../testing/holder-spec.ts';
import {
  acceptedKeys,
  type HolderIdentity,
  identifyHolder,
  isSameHolder,
  offeredKeys,
  predecessorsOf,
} from './same-holder.ts';

const holder = (account: string) => (sample: IssuedSample) =>
  identifyHolder(holderSpec(account, sample));
const imported = holder('imported');
const manual = holder('manual');
const acme = holder('ann');

function isRenewedBy(old: HolderIdentity, next: HolderIdentity): boolean {
  const offered = next.names.flatMap((name) => offeredKeys(next, [name]));
  return old.names.every((name) => acceptedKeys(old, [name]).some((key) => offered.includes(key)));
}

const LONG_URI = `urn:${'x'.repeat(250)}`;
const PAIRS: readonly (readonly [
  description: string,
  isSame: boolean,
  IssuedSample,
  IssuedSample,
])[] = [
  ['another CN', false, CAROL, DAVE],
  ['another OU', false, { cn: 'client', unit: 'Sales' }, { cn: 'client', unit: 'Support' }],
  ['another OU and a dotted CN', false, { cn: 'j.doe', unit: 'A' }, { cn: 'j.doe', unit: 'B' }],
  ['another UPN', false, { cn: 'Jo', upn: 'jo1@a.test' }, { cn: 'Jo', upn: 'jo2@a.test' }],
  ['an additional UPN', false, { cn: 'Jo' }, { cn: 'Jo', upn: 'jo@a.test' }],
  ["a host with a user's name", false, { cn: 'nas' }, { cn: 'nas', dnsName: 'nas' }],
  ["a person with a host's SAN", false, WEB, { ...WEB, cn: 'dave' }],
  ['a UPN in place of an email address', false, { mailbox: 'j@a.test' }, { upn: 'j@a.test' }],
  ['different case in a URI path', false, { uri: 'spiffe://a/Web' }, { uri: 'spiffe://a/web' }],
  [
    'a difference at the end of a long URI',
    false,
    { uri: `${LONG_URI}1` },
    { uri: `${LONG_URI}2` },
  ],
  ['different case in a local part', false, { mailbox: 'J@a.test' }, { mailbox: 'j@a.test' }],
  ['ss in place of ß', false, { cn: 'Jo Weiß' }, { cn: 'Jo Weiss' }],
  [
    'another spelling of the subject',
    true,
    { cn: 'Zoë  D', unit: 'a' },
    { cn: 'zoe\u0308 d', unit: 'A' },
  ],
  ['another string type', true, { cn: 'J' }, { cn: 'J', commonNames: [[0x1e, 0, 0x4a]] }],
  ['different case in a UPN', true, { upn: 'Jo@A.test' }, { upn: 'jo@a.test' }],
  ['the same URI', true, { uri: 'spiffe://a/web' }, { uri: 'spiffe://a/web' }],
  ['another OU for a host', true, { ...WEB, unit: 'Old' }, WEB],
];

for (const [description, isSame, old, next] of PAIRS) {
  test(`${description} means ${isSame ? 'the same' : 'a different'} holder`, () => {
    for (const [before, after] of [
      [imported, imported],
      [imported, manual],
      [manual, manual],
    ] as const) {
      assert.is(isRenewedBy(before(old), after(next)), isSame);
      assert.is(isSameHolder(before(old), after(next)), isSame);
    }
  });
}

test("an ACME certificate renews an imported one for the same host, but not a person's", () => {
  const isRenewed = (old: IssuedSample) => isRenewedBy(imported(old), acme(WEB));
  assert.not(isRenewed({ ...WEB, cn: 'carol' }));
  assert.not(isRenewed({ cn: 'web.test', purposes: ['clientAuth'] }));
  assert.not(isRenewed({ cn: 'web.test', isCa: true }));
  assert.ok(isRenewed({ ...WEB, cn: 'WEB.test.', unit: 'IT', upn: 'web$@a.test' }));
  assert.ok(isRenewed({ dnsName: 'web.test' }));
  assert.ok(isRenewed({ cn: 'web.test', unit: 'IT' }));
});

test('only an imported certificate is renewed from another account, and never by the server', () => {
  assert.not(isRenewedBy(acme(WEB), holder('bob')(WEB)));
  assert.not(isRenewedBy(acme(WEB), manual(WEB)));
  assert.not(isRenewedBy(manual(WEB), acme(WEB)));
  assert.not(isRenewedBy(imported(WEB), holder('server')(WEB)));
});

test('every cell of the table in the file header holds', () => {
  const sample = { mailbox: 'desk@a.test', unit: 'Sales' };
  const cell = (old: HolderIdentity, account: string, isLegacy = false): string => {
    const renews = (change: IssuedSample, by = account) =>
      isRenewedBy(old, holder(by)({ ...sample, isLegacy, ...change }));
    assert.not(renews({ mailbox: 'other@a.test' }));
    if (!renews({})) return 'cannot';
    const needsAccount = account === 'ann' && !renews({}, 'bob');
    const needsHolder = !renews({ unit: 'Support' });
    return [needsAccount && 'account', needsHolder && 'holder'].filter(Boolean).join() || 'names';
  };
  const row = (old: HolderIdentity): string[] => [
    ...['ann', 'manual', 'imported'].map((account) => cell(old, account)),
    ...['ann', 'manual'].map((account) => cell(old, account, true)),
  ];
  for (const old of [sample, { ...sample, isLegacy: true }]) {
    assert.equal(row(acme(old)), ['account', 'cannot', 'cannot', 'account', 'cannot']);
    assert.equal(row(manual(old)), ['cannot', 'holder', 'cannot', 'cannot', 'names']);
    assert.equal(row(imported(old)), ['holder', 'holder', 'holder', 'names', 'names']);
  }
});

test('an imported CA is renewed only with its own key', () => {
  const ca = { cn: 'Lab CA', isCa: true };
  assert.not(isRenewedBy(imported(ca), imported({ ...ca, key: 'other' })));
  assert.ok(isRenewedBy(imported(ca), imported(ca)));
});

test('a successor from before 0.7 renews by name, but is not treated as the same holder', () => {
  const carol = imported({ ...WEB, cn: 'carol' });
  for (const next of [acme, manual].map((issue) => issue({ ...WEB, isLegacy: true }))) {
    assert.ok(isRenewedBy(carol, next));
    assert.not(isSameHolder(carol, next));
  }
  assert.ok(isRenewedBy(manual({ cn: 'Jo' }), manual({ cn: 'Jo', unit: 'New', isLegacy: true })));
});

test('people are the same holder if and only if their subjects and SANs are equal', async () => {
  const person = fc.record(
    {
      cn: fc.constantFrom('carol', 'Dave Doe'),
      unit: fc.constantFrom('a', 'a","b'),
      dnsName: fc.constant('localhost'),
      upn: fc.constant('j@a.test'),
      mailbox: fc.constant('j@a.test'),
    },
    { requiredKeys: ['cn'] },
  );
  const source = fc.constantFrom(imported, manual);
  const property = fc.property(source, person, source, person, (first, one, second, other) => {
    assert.ok(isSameHolder(first(one), second(one)));
    assert.is(
      isSameHolder(first(one), second(other)),
      JSON.stringify(one) === JSON.stringify(other),
    );
  });
  await fc.assert(property, { numRuns: 300 });
});

test('an additional common name means another manual holder, even if the subjects are unreadable', () => {
  const unreadable = (sample: IssuedSample) =>
    identifyHolder({ ...holderSpec('manual', sample), der: '' });
  const mailbox = 'carol@a.test';
  assert.not(isSameHolder(unreadable({ mailbox }), unreadable({ mailbox, cn: 'Zoë' })));
});

test("any JSON can be read as a peer's list of predecessors", async () => {
  const property = fc.property(fc.jsonValue(), (renews) => {
    return predecessorsOf({ ...holderSpec('manual', WEB), renews }).every(
      (each) => typeof each === 'string',
    );
  });
  await fc.assert(property);
});

test.run();
