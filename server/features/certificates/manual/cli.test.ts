// Where the key of `cert create` goes, and where it must not.

import { createPrivateKey, X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { knownDer } from '../../../../io/pki/der-kind.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import { parseCertificate } from '../../../../io/pki/x509/certificate.ts';
import { useCheapPassphrases } from '../../../../io/testing/cheap-passphrases.ts';
import { ApiClient, Coverage } from '../../../api/testing/api-client.ts';
import { runCommand } from '../../../cli/testing/command.ts';
import { withMembers } from '../../../testing/members.ts';

useCheapPassphrases(test);

test('a created key goes to private files only, and no file is overwritten by accident', () =>
  withMembers(async (start, _, directory) => {
    const node = await start('a');
    const anonymous = new ApiClient(node.url, new Coverage());
    const first = node.first.open(Date.now());
    const { token } = await anonymous.ok('POST', '/admin/session', { first });
    const api = anonymous.as(token);
    const env = { AKAMU_SERVER: node.url, AKAMU_TOKEN: token };
    const out = join(directory, 'out');
    mkdirSync(out);
    const create = (file: string, ...args: readonly string[]) => {
      const options = ['--key-type', 'ec:P-256', '-o', join(out, file), ...args];
      return runCommand(['cert', 'create', 'nas.example.com', '192.0.2.8', ...options], { env });
    };
    assert.is((await create('nas.crt')).code, 0);
    const keyPem = readFileSync(join(out, 'nas.key'), 'utf8');
    const certificate = new X509Certificate(readFileSync(join(out, 'nas.crt')));
    assert.ok(certificate.checkPrivateKey(createPrivateKey(keyPem)));
    assert.is(statSync(join(out, 'nas.key')).mode & 0o077, 0);

    assert.match((await create('nas.pem')).err, /nas\.key: already exists/);
    assert.match((await create('none/nas.crt')).err, /directory is missing/);
    assert.match((await create('x.crt', 'not a name')).err, /not a valid DNS name/);
    assert.match((await create('x.crt', 'https://nas/')).err, /without a scheme, port or path/);
    assert.match((await create('x.der')).err, /x\.der: the output is PEM/);
    assert.match((await create('x.p12', '--format', 'pem')).err, /x\.p12: the output is PEM/);
    assert.is((await create('x.crt', '--format', 'jks')).code, 2);
    assert.not.ok(existsSync(join(out, 'x.key')));
    assert.is((await api.ok('GET', '/admin/certs'))['items'].length, 1);

    assert.match((await create('nas.pfx')).out, /^[\w-]{29}\n$/);
    assert.is(knownDer(readFileSync(join(out, 'nas.pfx')))?.kind, 'PKCS#12');
    assert.is((await create('nas.crt', '--force')).code, 0);
    assert.is.not(readFileSync(join(out, 'nas.key'), 'utf8'), keyPem);

    // The API generates the key on the node, which must not keep it in any form.
    const body = { names: ['ups.example.com'], keyType: 'ec:P-256' };
    const generated: string = (await api.ok('POST', '/admin/certs/create', body))['keyPem'];
    const files = readdirSync(directory, { withFileTypes: true }).filter((one) => one.isFile());
    const stored = files.map(({ name }) => readFileSync(join(directory, name), 'latin1'));
    const kept = [...stored, ...node.lines].join('\n');
    assert.ok(kept.includes('ups.example.com'));
    const secret = createPrivateKey(generated).export({ format: 'jwk' }).d!;
    const raw = Buffer.from(secret, 'base64url').toString('latin1');
    for (const form of [secret, raw, generated.split('\n')[1]!, token])
      assert.not.ok(kept.includes(form));
  }));

test('a file names its certificate whichever signature it has, but not with other contents', () =>
  withMembers(async (start, _, directory) => {
    const node = await start('a');
    const first = node.first.open(Date.now());
    const api = new ApiClient(node.url, new Coverage());
    const { token } = await api.ok('POST', '/admin/session', { first });
    const env = { AKAMU_SERVER: node.url, AKAMU_TOKEN: token };
    const file = join(directory, 'nas.crt');
    const options = ['--key-type', 'ec:P-256', '-o', file];
    await runCommand(['cert', 'create', 'nas.example.com', ...options], { env });
    const issued = parseCertificate(new X509Certificate(readFileSync(file)).raw);
    const alter = (part: Uint8Array) => {
      const der = Buffer.from(issued.der);
      der[der.indexOf(part) + part.length - 1]! ^= 1;
      writeFileSync(file, toPem('CERTIFICATE', der));
    };
    for (const part of [issued.issuer, issued.subject, issued.spki]) {
      alter(part);
      assert.match((await runCommand(['cert', 'show', file], { env })).err, /not a certificate/);
    }
    alter(issued.signature);
    assert.match((await runCommand(['cert', 'show', file], { env })).out, issued.serial);
    assert.is((await runCommand(['cert', 'renew', file, '--force'], { env })).code, 0);
    alter(issued.signature);
    assert.is((await runCommand(['revoke', file], { env })).code, 0);
  }));

test.run();
