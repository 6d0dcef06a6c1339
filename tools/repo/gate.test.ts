// Keeps the issuance gate (core/features/acme/issuance/gate.ts) the only way to the signer.
// If one of these tests fails because you added a way to issue certificates, route it through the
// gate before you extend the list.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SHIPPED } from './testing/sources.ts';

/** The files of the product that match; the simulator has its own signer. */
function filesWith(pattern: RegExp): readonly string[] {
  const product = SHIPPED.filter(({ path }) => /^(?:core|io|server)\//.test(path));
  return product.flatMap(({ path, text }) => (pattern.test(text) ? [path] : [])).sort();
}

test('one file emits the issue effect, and it asks the gate', () => {
  assert.equal(filesWith(/(?<!readonly )kind: 'issue'/), ['core/features/acme/issuance/issue.ts']);
  assert.equal(filesWith(/(?<![.\w]|function )gate\(/), [
    'core/features/acme/issuance/issue.ts',
    // These two only predict, and sign nothing.
    'core/features/enrollment/closed-rule.ts',
    'core/features/enrollment/next-renewal.ts',
    'server/features/own-tls/own-certificate.ts',
  ]);
});

test('only the host passes orders to the signer', () => {
  assert.equal(filesWith(/\.issue\((?:request|\{)/), [
    'core/features/acme/effects.ts',
    'server/driver.ts',
    'server/features/ca/issuers.ts',
    'server/serve/engine.ts',
  ]);
});

test('outside the CA, a file that signs a certificate asks the gate', () => {
  const signers = filesWith(/\b(?:signCertificate|issueLeaf|issueOwn)(?:Async)?\(/);
  const outside = signers.filter((path) => !/^(?:server\/ca|io\/pki)\//.test(path));
  assert.equal(outside, filesWith(/^ +requireApproval\(/m));
});

test.run();
