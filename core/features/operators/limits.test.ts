// Operators who may act on some CAs only.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type Last, last, registerValue } from '../../crdt/lattice.ts';
import type { Json } from '../../lib/json.ts';
import { isWithin } from '../../lib/role.ts';
import { administer, Client, type Reply, read } from '../../testing/client.ts';
import { Rig } from '../../testing/rig.ts';
import type { OperatorProof } from './contract.ts';

const TOKEN = 'token'.padEnd(43, 'x');
const CERTIFICATE = 'certificate'.padEnd(43, 'x');
const [ID, NAME] = ['id-of-ci', 'ci'];

function rigWith(cas: readonly string[]): Rig {
  const rig = new Rig();
  const proofs = { credential: TOKEN, certificate: CERTIFICATE };
  const identity = { operator: ID, name: NAME, role: 'ca_ra', cas } as const;
  assert.is(administer(rig, { kind: 'create-operator', ...identity, ...proofs }).status, 200);
  return rig;
}

const PROOFS: readonly OperatorProof[] = [
  { kind: 'token', operator: ID, credential: TOKEN },
  { kind: 'certificate', certificate: CERTIFICATE, serial: 'ab' },
];

/** The operator's limits, which must be the same for every kind of credential. */
function limitsOf(rig: Rig): unknown {
  const found = PROOFS.map((proof) => {
    const { status, body } = administer(rig, { kind: 'identify', proof });
    assert.is(status, 200, proof.kind);
    return body['cas'] as unknown;
  });
  assert.equal(found[0], found[1]);
  return found[0];
}

test("setting and clearing a limit leaves the operator's credentials valid", () => {
  const rig = rigWith([]);
  assert.is(limitsOf(rig), null);
  for (const [cas, expected] of [
    [
      ['lab', 'internal', 'lab'],
      ['internal', 'lab'],
    ],
    [['lab'], ['lab']],
    [[], null],
  ] as const) {
    assert.is(administer(rig, { kind: 'change-operator', operator: NAME, cas }).status, 200);
    assert.equal(limitsOf(rig), expected);
  }
});

test('a role change keeps the limit, and a role that spans all CAs is rejected', () => {
  const rig = rigWith(['lab']);
  administer(rig, { kind: 'change-operator', operator: NAME, role: 'auditor' });
  assert.equal(limitsOf(rig), ['lab']);
  for (const role of ['ca_operations', 'administrator'] as const) {
    assert.is(administer(rig, { kind: 'change-operator', operator: NAME, role }).status, 400);
  }
  assert.equal(limitsOf(rig), ['lab']);
});

test('a format 6 node reads the limit, and what it writes is understood', () => {
  const rig = rigWith(['lab']);
  const record = rig.record('operator', ID);
  assert.is(registerValue(record.fields['role']), 'ca_ra lab');
  const write = (field: string, value: Json): Json => {
    return last(record.fields[field], (record.fields[field] as Last).at, value);
  };
  const fields = {
    ...record.fields,
    role: write('role', 'auditor internal'),
    credential: write('credential', { hash: `limited-${TOKEN}` }),
  };
  const upgraded = new Rig({ database: new Map([[`operator/${ID}`, { ...record, fields }]]) });
  assert.equal(limitsOf(upgraded), ['internal']);
  const { body } = administer(upgraded, { kind: 'change-operator', operator: ID, role: 'ca_ra' });
  assert.equal([body['role'], body['cas']], ['ca_ra', ['internal']]);
  assert.is(registerValue(upgraded.record('operator', ID).fields['role']), 'ca_ra internal');
});

test('a role that this version does not know allows nothing', () => {
  const record = rigWith([]).record('operator', ID);
  const role = record.fields['role'] as Last;
  const fields = { ...record.fields, role: last(role, role.at, 'magician') };
  const rig = new Rig({ database: new Map([[`operator/${ID}`, { ...record, fields }]]) });
  for (const proof of PROOFS) assert.is(administer(rig, { kind: 'identify', proof }).status, 403);
});

test('a re-keyed CA still counts as the same CA', () => {
  assert.equal(
    ['lab', 'lab.k3x', 'laboratory', 'internal'].map((ca) => isWithin(['lab'], ca)),
    [true, true, false, false],
  );
  assert.ok(isWithin(undefined, 'lab'));
});

test('a limited operator can revoke certificates of their own CAs, and cannot see others', () => {
  const rig = new Rig();
  const client = new Client(rig);
  client.register();
  client.certificate(['a.test']);
  const [{ id: serial } = { id: '' }] = rig.select({ kind: 'certificate', limit: 1 });
  const revoke = (...cas: string[]): Reply => {
    return read(rig.administer({ kind: 'revoke', serial, cas })!);
  };
  assert.equal([revoke('lab').status, revoke().status], [404, 404]);
  const { ca } = registerValue(rig.database.get(`certificate/${serial}`)!.fields['made']) as {
    ca: string;
  };
  assert.is(revoke('lab', ca).body['status'], 'revoked');
});

test.run();
