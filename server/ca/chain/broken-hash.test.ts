// Only its algorithm decides whether the signature on a CA certificate is refused as broken.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { OpensslPki } from '../../../tools/rig/openssl-pki.ts';
import { parseCertificates } from '../files/read.ts';
import { refuseBroken } from './chain.ts';

const pki = new OpensslPki(tempDir());
const PSS = ['-sigopt', 'rsa_padding_mode:pss'];

function check(rootKey: string, name: string, ...options: readonly string[]): void {
  const request = ['req', '-x509', '-nodes', '-subj'];
  pki.run(...request, '/CN=Root', '-newkey', rootKey, '-keyout', 'root.key', '-out', 'root.pem');
  const keys = ['-key', 'root.key', '-CA', 'root.pem', '-CAkey', 'root.key'];
  const pem = pki.run(...request, `/CN=${name}`, ...keys, ...options);
  refuseBroken(parseCertificates(pem)[0]!, 'cert.pem');
}

test('a subject that looks like the name of a broken hash is accepted', () => {
  assert.not.throws(() => check('ed448', 'Plant MD1'));
  assert.not.throws(() => check('rsa:1024', 'After SHA-1', '-sha224', ...PSS));
});

test('a broken hash is refused, and the error has the whole subject', () => {
  assert.throws(() => check('rsa:1024', 'East; West', '-md5'), /West" is signed with MD5/);
  assert.throws(() => check('rsa:1024', 'Plant', '-sha1', ...PSS), /is signed with SHA-1/);
});

test.run();
