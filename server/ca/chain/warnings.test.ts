// Each flaw in a chain gives its one warning, from the first moment or value at which it applies.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  authorityKeyIdentifier,
  basicConstraintsLeaf,
  keyUsage,
} from '../../../io/pki/x509/extensions.ts';
import { certificates, certify, day, NOW_MS, type Terms } from '../testing/pki.ts';
import { chainErrors, matchesAuthorityKeyId, newChainWarnings } from './warnings.ts';

const root = certify('Root', { notAfterMs: day(100), pathLength: 1 });
const issuing = certify('CA', { by: root });

test('a chain is warned about only beyond its limits', () => {
  const under = (terms: Terms) => [certify('CA', { by: root, ...terms }), root];
  for (const [chain, expected] of [
    [under({ notBeforeMs: NOW_MS }), /^$/],
    [under({ notBeforeMs: NOW_MS + 1000 }), /^.*not valid until.*$/],
    [under({ notAfterMs: NOW_MS }), /^.*expired at.*$/],
    [under({ notAfterMs: day(100) + 1000 }), /^.*Root.*before the intermediate$/],
    [under({ by: { ...root, keyId: issuing.keyId } }), /^.*does not match.*$/],
    [[certify('Below', { by: issuing }), issuing, root], /^.*allows 1 .* but has 2.*$/],
  ] as const) {
    const warnings = newChainWarnings(certificates(...chain), NOW_MS);
    assert.match(warnings.map(({ message }) => message).join('\n'), expected);
  }
});

test('only a certificate from before version 3 may sign without basicConstraints', () => {
  const errors = (version: number, ...extensions: Uint8Array[]) =>
    chainErrors([{ ...certify('Root', { extensions }).certificate, version }], NOW_MS).length;
  const usage = keyUsage(['keyCertSign']);
  assert.equal([errors(1, usage), errors(3, usage), errors(1, basicConstraintsLeaf())], [0, 1, 1]);
});

test('an absent key identifier matches any issuer', () => {
  const bare = certify('Bare', { extensions: [keyUsage(['keyCertSign'])] }).certificate;
  const named = certify('CA', { extensions: [authorityKeyIdentifier(issuing.keyId)] }).certificate;
  assert.ok(matchesAuthorityKeyId(bare, root.certificate));
  assert.ok(matchesAuthorityKeyId(named, bare));
  assert.not.ok(matchesAuthorityKeyId(named, root.certificate));
});

test.run();
