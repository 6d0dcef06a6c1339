// .ci/stages/verifiers checks how OpenSSL, GnuTLS and Java enforce these constraints.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { encode, explicit, sequence } from '../../../io/pki/der.ts';
import { readExtensions } from '../../../io/pki/x509/extension-reader.ts';
import { extension } from '../../../io/pki/x509/extensions.ts';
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

test('a domain covers its own mailboxes and those below, and URIs only on request', () => {
  const { email, uri } = encoded('a.test', '*.b.test').permitted;
  assert.equal([email, uri], [['a.test', '.a.test', '.b.test'], undefined]);
  assert.equal(encoded('a.test').excluded.ip, ['0.0.0.0/0', '::/0']);
});

test("another tool's constraints are read in lower case, and strictly if they are odd", () => {
  const read = (tag: number, content: Uint8Array) => {
    const base = sequence(encode(tag, content));
    const value = sequence(explicit(0, base), explicit(1, base));
    const extensions = readExtensions(
      sequence(extension('nameConstraints', 'critical', value)),
      'the CA',
    );
    return constraintsIn({ extensions })[0]!.names;
  };
  assert.equal(read(0x81, Buffer.from('A.test')).permitted.email, ['a.test']);
  assert.equal(read(0x81, Buffer.from('Me@a.test')).permitted.email, ['Me@a.test']);
  for (const network of [
    Uint8Array.of(10, 0, 0, 0, 255, 0, 255, 0),
    Uint8Array.of(10, 0, 255, 0),
  ]) {
    const { permitted, excluded } = read(0x87, network);
    assert.equal([permitted.ip, excluded.ip], [[], ['0.0.0.0/0', '::/0']]);
  }
});

test.run();
