import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Reply } from '../../testing/client.ts';
import { POLICY, Rig } from '../../testing/rig.ts';
import { defaultTerms } from '../acme/orders/profile.ts';
import type { Policy } from '../acme/policy.ts';
import { command, enrolled, grant, holding, password, refuses, specOf } from './testing/device.ts';

const [CA] = POLICY.cas;
const ONLY_DOMAIN = { permitted: { dns: ['net.test'] }, excluded: {} };
const CONSTRAINED: Partial<Policy> = { cas: [{ ...CA, nameConstraints: [ONLY_DOMAIN] }] };
const NO_SECTIONS = { excluded: {}, bindings: new Map(), accounts: new Map() };
const BOTH = { grants: ['*.net.test', 'foc1', 'sw1'] };
const SWITCH = { names: ['foc1', 'sw1.net.test'], commonName: 'foc1' };

function namesIn(rig: Rig, reply: Reply): string {
  return specOf(rig, reply)
    .identifiers.map(({ value }) => value)
    .join(' ');
}

test('a short common name is left out if the device cannot have it, and the device renews', () => {
  const profile = {
    description: '',
    terms: defaultTerms(CA),
    allowedIdentifiers: ['dns:.+\\.net\\.test'],
    allowedBindings: [],
    allowedAccounts: [],
  };
  const rigs = [
    grant(new Rig()),
    grant(new Rig({ policy: CONSTRAINED })),
    grant(new Rig({ policy: CONSTRAINED }), BOTH),
    grant(new Rig({ policy: { rules: { ...NO_SECTIONS, ...ONLY_DOMAIN } } }), BOTH),
    grant(new Rig({ policy: { profiles: new Map([['p', profile]]) } }), { ...BOTH, profile: 'p' }),
  ];
  for (const rig of rigs) {
    const first = enrolled(rig, password(), SWITCH);
    assert.is(namesIn(rig, first), 'sw1.net.test');
    assert.is(namesIn(rig, enrolled(rig, holding(first), SWITCH)), 'sw1.net.test');
  }
});

test('no other name is left out, and neither is the only one', () => {
  const rig = grant(new Rig({ policy: CONSTRAINED }), { grants: ['*.net.test', 'sw1'] });
  const cases = [
    [/does not grant "foc1"/, { names: ['foc1'], commonName: 'foc1' }],
    [/does not grant "foc1"/, { names: SWITCH.names }],
    [/constraints do not allow "sw1"/, { ...SWITCH, names: [...SWITCH.names, 'sw1'] }],
    [/does not grant "a.test"/, { names: ['a.test', 'sw1.net.test'], commonName: 'a.test' }],
  ] as const;
  for (const [error, wanted] of cases) refuses(rig, 403, error, password(), wanted);
});

test('a device that has a short name keeps it, and a renewal adds none', () => {
  const rig = grant(new Rig(), BOTH);
  const first = enrolled(rig, password(), SWITCH);
  assert.is(namesIn(rig, enrolled(rig, holding(first), SWITCH)), 'foc1 sw1.net.test');
  const plain = holding(enrolled(rig, password(), { names: ['sw1.net.test'] }));
  assert.is(namesIn(rig, enrolled(rig, plain, SWITCH)), 'sw1.net.test');
  refuses(rig, 403, /same names/, plain, { names: SWITCH.names });
  refuses(rig, 403, /same names/, holding(first), { names: ['sw1.net.test'] });
});

test('after its CA gets name constraints, a device goes on renewing with the same CSR', () => {
  const rig = grant(new Rig(), BOTH);
  const wanted = { ...SWITCH, names: [...SWITCH.names, 'sw1'] };
  let reply = enrolled(rig, password(), wanted);
  rig.configure(CONSTRAINED);
  for (let turn = 0; turn < 2; turn++) {
    reply = enrolled(rig, holding(reply), wanted);
    assert.is(namesIn(rig, reply), 'sw1.net.test');
  }
});

test('a name that is left out does not undo a deactivation', () => {
  for (const before of [SWITCH, { names: ['sw1.net.test'] }]) {
    const rig = grant(new Rig(), BOTH);
    const { account } = specOf(rig, enrolled(rig, password(), before));
    command(rig, { kind: 'deactivate', account });
    rig.configure(CONSTRAINED);
    refuses(rig, 403, /is deactivated/, password(), SWITCH);
  }
});

test("nor does it escape the name policy of the device's account", () => {
  const rig = grant(new Rig(), BOTH);
  const { account } = specOf(rig, enrolled(rig, password(), SWITCH));
  const accounts = new Map([[account, { permitted: { dns: [] }, excluded: {} }]]);
  rig.configure({ rules: { ...NO_SECTIONS, accounts } });
  refuses(rig, 403, /name policy does not allow this account/, password(), SWITCH);
});

test.run();
