// Tests of the prepared requests, read back by the product's own parser.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { readCsr } from '../../io/pki/x509/csr.ts';
import { makeCsr } from '../rig/csr.ts';
import { CsrPool } from './csr-pool.ts';

test('a CSR with one flipped bit is rejected', () => {
  const der = Uint8Array.from(makeCsr('n1.bench.test'));
  der[der.length - 1]! ^= 1;
  assert.is(readCsr(der).ok, false);
});

test('RFC 2986 §4: a request is well-formed, signed, and names one DNS name', () => {
  const reading = readCsr(makeCsr('n1.bench.test'));
  assert.ok(reading.ok);
  assert.equal(reading.value.names, [{ type: 'dns', value: 'n1.bench.test' }]);
});

test('no name and no key is handed out twice', () => {
  const pool = new CsrPool('t');
  pool.fill(20);
  const taken = Array.from({ length: 25 }, () => pool.take());
  assert.is(new Set(taken.map(({ name }) => name)).size, 25);
  const keys = taken.map(({ csr }) => {
    const reading = readCsr(Buffer.from(csr, 'base64url'));
    return reading.ok ? reading.value.spkiHash : '';
  });
  assert.is(new Set(keys).size, 25);
});

test('the order and the CSR have the same name', () => {
  const { name, order, csr } = new CsrPool('t').take();
  assert.equal(order, { identifiers: [{ type: 'dns', value: name }] });
  const reading = readCsr(Buffer.from(csr, 'base64url'));
  assert.ok(reading.ok);
  assert.equal(reading.value.names, [{ type: 'dns', value: name }]);
});

test.run();
