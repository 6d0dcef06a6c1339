// The names that a renewal takes from the old certificate.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { identifierKey } from '../../../core/lib/names/identifier.ts';
import { extKeyUsage, subjectAltName } from '../../../io/pki/x509/extensions.ts';
import { encodeName } from '../../../io/pki/x509/name.ts';
import { certify } from '../testing/pki.ts';
import { renewedNames } from './renewed-names.ts';

const HOST = [{ type: 'dns', value: 'a.test' }] as const;
const MAIL = [{ type: 'email', value: 'me@a.test' }] as const;
const [SERVER, CLIENT] = [['serverAuth'], ['clientAuth']] as const;
const ANY_CN = ['cn:.*'];

const CASES = [
  // Imported, common name, SANs, purposes, patterns, and the names of the renewal.
  [true, undefined, HOST, SERVER, [], 'dns:a.test'],
  [false, 'Web', HOST, SERVER, [], 'dns:a.test'],
  [false, 'Web', HOST, SERVER, ANY_CN, 'cn:Web dns:a.test'],
  [false, 'A.test', HOST, SERVER, [], 'cn:A.test dns:a.test'],
  [false, 'b.test', [], SERVER, [], 'cn:b.test'],
  [true, 'Web', HOST, SERVER, [], 'dns:a.test'],
  [true, 'Web', HOST, [], [], 'dns:a.test'],
  [true, 'Web', HOST, SERVER, ANY_CN, 'cn:Web dns:a.test'],
  [true, 'Web', HOST, [...SERVER, ...CLIENT], [], 'cn:Web dns:a.test'],
  [true, 'Jane', MAIL, [], [], 'cn:Jane email:me@a.test'],
  [true, 'b.test', [], CLIENT, [], 'cn:b.test'],
  [true, 'b.test', [], [], [], 'dns:b.test'],
  [true, 'b.test', [], [], ANY_CN, 'cn:b.test'],
  [true, 'b.test', [], [], [...ANY_CN, 'dns:.*'], 'dns:b.test'],
  [true, 'nas', [], SERVER, [], 'dns:nas'],
  [true, 'nas', [], [], [], 'cn:nas'],
] as const;

test('every SAN is kept, and the common name unless it only describes or names a server', () => {
  for (const row of CASES) {
    const [isImported, commonName, identifiers, purposes, patterns, expected] = row;
    const more = [
      ...(identifiers.length > 0 ? [subjectAltName(identifiers, 'not critical')] : []),
      ...(purposes.length > 0 ? [extKeyUsage(purposes)] : []),
    ];
    const old = { ...certify('Leaf', { more }).certificate, subject: encodeName({ commonName }) };
    const names = renewedNames(old, { isImported, identifiers }, patterns);
    assert.is(
      names.map(({ name }) => identifierKey(name)).join(' '),
      expected,
      JSON.stringify(row),
    );
  }
});

test.run();
