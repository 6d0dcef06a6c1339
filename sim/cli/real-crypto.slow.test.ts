import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { fromBase64Url } from '../../core/lib/bytes.ts';
import { cheapCrypto } from '../features/acme/crypto.ts';
import { AKAMU } from '../features.ts';
import { run } from '../run.ts';
import { judge } from '../scenario/run.ts';
import { readScenario } from '../scenario/scenario.ts';
import { defaultPlan } from '../workloads.ts';
import { realCrypto } from './real-crypto.ts';

const SETUP = { ...AKAMU, realCrypto };

test('with real cryptography the invariants hold, and the trace is reproducible', () => {
  const plan = defaultPlan(5, { nodes: 3, realCrypto: 1, safetySecs: 120 });
  const { verdict, violations, marks, traceHash } = run(plan, SETUP);
  assert.is(verdict, 'pass', JSON.stringify(violations));
  assert.ok(marks['a certificate was revoked']! > 0, JSON.stringify(marks));
  assert.is(run(plan, SETUP).traceHash, traceHash);
});

test('a key has the type and hashes that a node reads from its CSR, and its signatures verify', () => {
  for (const { newKey, encodeCsr, primitives } of [cheapCrypto(), realCrypto()]) {
    const keys = [newKey('a'), newKey('b', 'rsa:2048')];
    assert.equal(
      keys.map(({ keyType }) => keyType === 'rsa:2048'),
      [false, true],
    );
    for (const key of keys) {
      const csr = encodeCsr([{ type: 'dns', value: 'a.example' }], key);
      const reading = primitives.readCsr(fromBase64Url(csr)!, []);
      assert.ok(reading.ok);
      for (const member of ['keyType', 'spkiHash', 'thumbprint'] as const)
        assert.is(reading.value[member], key[member]);
      assert.ok(primitives.verify(key.alg as 'ES256', key.jwk, 'text', key.sign('text')));
    }
  }
});

test('with real cryptography, a profile refuses a key of another type, as the model expects', () => {
  const scenario = readScenario(
    `why = "The model must see the key type that the CSR really has."
     expect = "pass"
     shows = ["400 badCSR", "c0 note certificate 1: done"]
     options = { nodes = 1, clients = 1, safetySecs = 20, rules = 1, realCrypto = 1 }
     [[decisions]]
     at = "1s"
     do = "client"
     client = 0
     operation = "certificate"
     with = { identifiers = [{ type = "dns", value = "c0.example" }], mistake = "another kind of key", profile = "keyed" }`,
    'x.toml',
  );
  assert.is(judge(scenario, SETUP).problem, undefined);
});

test.run();
