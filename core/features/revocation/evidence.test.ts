import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { isJson } from '../../crdt/canonical.ts';
import { UNKNOWN_BOUNDS } from '../../crdt/lattice.ts';
import { POLICY, Rig } from '../../testing/rig.ts';
import { type CrlFacts, IMPORT_EVIDENCE, MAX_HOLDS, MAX_POINT_NAMES } from './evidence.ts';

const [CA] = POLICY.cas;
const CRL: CrlFacts = {
  thisUpdateMs: 1,
  number: '1',
  scope: {},
  namesDelta: false,
  holds: [],
  releases: [],
};

function add(rig: Rig, crl: CrlFacts) {
  return rig.administer({ kind: 'add-crl-evidence', ca: CA.id, crl })!.status;
}

function stored(rig: Rig) {
  return rig.select({ kind: IMPORT_EVIDENCE.name, limit: 10 });
}

test('a CRL is kept once, and only from a trusted issuer', () => {
  const rig = new Rig();
  assert.equal([add(rig, CRL), add(rig, CRL)], [200, 200]);
  assert.is(stored(rig).length, 1);
  assert.is(add(new Rig({ policy: { cas: [{ ...CA, isRevoked: true }] } }), CRL), 409);
});

test('the largest evidence fits a node that does not know its kind', () => {
  const rig = new Rig();
  const number = '9'.repeat(49);
  const names = Array(MAX_POINT_NAMES).fill('n'.repeat(43));
  const holds = Array(MAX_HOLDS).fill('ff'.repeat(20));
  const largest = { ...CRL, number, baseNumber: number, scope: { names }, holds };
  assert.is(add(rig, { ...largest, holds: [...holds, '01'] }), 400);
  assert.is(add(rig, largest), 200);
  assert.ok(isJson(stored(rig)[0]!.fields['made'], UNKNOWN_BOUNDS));
});

test('only an imported certificate can be vouched for', () => {
  assert.is(new Rig().administer({ kind: 'vouch', serial: '01' })!.status, 404);
});

test.run();
