// Files that were replaced by those of a new key, and the certificates that a revocation covers.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { REVOCATION_REASONS } from '../../../core/lib/x509.ts';
import { NO_HISTORY } from '../testing/open-ca.ts';
import {
  assertOutcomes,
  type CaInMemory,
  CONFIG,
  caOf,
  certificates,
  certify,
  NOW_MS,
  SECRET,
} from '../testing/pki.ts';
import type { CaHistory } from './ca-history.ts';
import { copyOf, withHistory } from './replaced-key.ts';
import { serialsToRevoke } from './revoked-key.ts';

const root = certify('Root');
const [old, next] = [certify('CA', { by: root }), certify('CA 2', { by: root })];
const first = copyOf(old, SECRET);
const open = ({ files }: CaInMemory, inputs: Partial<CaHistory> = {}) =>
  withHistory(files, CONFIG, { ...NO_HISTORY, secret: SECRET, first, ...inputs }, NOW_MS);

test('the new key becomes a successor, and is shared only until the cluster has it', () => {
  const { files, successors, replacement } = open(caOf(next, root));
  assert.equal([files.issuer.keyId, successors[0]!.files.issuer.keyId], [old.keyId, next.keyId]);
  const again = open(caOf(next, root), { later: [{ ...replacement!.next!, atMs: 1 }] });
  assert.equal([again.successors.length, again.replacement!.next], [1, undefined]);
  assert.is(open(caOf(old, root)).replacement, undefined);
});

test('a replacement needs the same parent and the first key, which a preview cannot use', () => {
  const other = certify('Other');
  assertOutcomes([
    [() => open(caOf(certify('CA', { by: other }), other)), /same parent/],
    [() => open(caOf(next, root), { first: { pem: first.pem } }), /previous key is in a token/],
  ]);
  const { key } = open(caOf(next, root), { secret: undefined }).files.issuer;
  assert.throws(() => key.sign(new Uint8Array(1)), /preview cannot sign/);
});

test("all of a key's certificates are revoked together, unless one is only superseded", () => {
  const known = certificates(old, certify('CA', { by: root, key: old.key }), next);
  const [own, sibling] = known.map(({ serial }) => serial);
  assert.equal(serialsToRevoke(own!, REVOCATION_REASONS.keyCompromise, known), [own, sibling]);
  assert.equal(serialsToRevoke(own!, REVOCATION_REASONS.superseded, known), [own]);
  assert.equal(serialsToRevoke('01', REVOCATION_REASONS.keyCompromise, known), ['01']);
});

test.run();
