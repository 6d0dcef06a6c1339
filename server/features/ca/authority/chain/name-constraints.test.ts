// .ci/verifiers checks how OpenSSL, GnuTLS and Java enforce these constraints.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sequence } from '../../../../../io/pki/der.ts';
import { readExtensions } from '../../../../../io/pki/x509/extension-reader.ts';
import { constraintsIn } from './limits.ts';
import { nameConstraints, versionOpenInGnutls, withoutPlaceholders } from './name-constraints.ts';

const V4 = '10.0.0.0/8';
const V6 = 'fd00::/8';

function encoded(...permitted: readonly string[]) {
  const extensions = readExtensions(sequence(...nameConstraints(permitted)), 'the CA');
  return constraintsIn({ extensions })[0]!.names;
}

test('a network of one IP version also constrains the other version', () => {
  assert.equal(encoded(V4).permitted.ip, [V4, '::/128']);
  assert.equal(encoded(V6).permitted.ip, [V6, '255.255.255.255/32']);
  assert.equal(withoutPlaceholders(encoded(V4, V6)).permitted.ip, [V4, V6]);
  assert.equal(withoutPlaceholders(encoded('a.test')), encoded('a.test'));
});

test('an IP version stays open in GnuTLS only under a parent without its placeholder', () => {
  const imported = { permitted: { ip: [V4, V6] }, excluded: {} };
  assert.is(versionOpenInGnutls([V4], [imported]), 'IPv6');
  assert.is(versionOpenInGnutls([V6], [imported]), 'IPv4');
  assert.is(versionOpenInGnutls([V4, V6], [imported]), undefined);
  assert.is(versionOpenInGnutls(['a.test'], [imported]), undefined);
  const closed = { ...imported, excluded: { ip: ['::/0'] } };
  for (const parents of [[], [encoded(V4)], [encoded(V4, V6)], [closed]]) {
    assert.is(versionOpenInGnutls([V4], parents), undefined);
  }
});

test.run();
