// The EST operations over TLS, on one node. The core's tests have the rules for credentials and names.

import { generateKeyPairSync, randomBytes, sign } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { Agent } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { connect } from 'node:tls';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Identifier } from '../../../core/lib/names/identifier.ts';
import { skipIf } from '../../../core/testing/skip.ts';
import {
  characterString,
  nullValue,
  objectIdentifier,
  sequence,
  setOf,
  TAG,
} from '../../../io/pki/der.ts';
import { toPem } from '../../../io/pki/pem.ts';
import { basicConstraintsCa, subjectAltName } from '../../../io/pki/x509/extensions.ts';
import { generateCaKey } from '../../../io/pki/x509/keys.ts';
import { makeCsr, signCsr } from '../../../io/pki/x509/make-csr.ts';
import { encodeName } from '../../../io/pki/x509/name.ts';
import { encodedOid } from '../../../io/pki/x509/oids.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { NO_LOOPBACK_RANGE } from '../../../tools/rig/requirements.ts';
import { runCommand } from '../../cli/testing/command.ts';
import { FileNode } from '../cluster/testing/file-node.ts';
import { placeholderIdentity } from '../own-tls/own-certificate.ts';
import {
  akamu,
  certificatesIn,
  connectionTo,
  createKey,
  Device,
  type EabKey,
  json,
  type Reply,
  send,
  withEst,
} from './testing/device.ts';

allowWarnings('debug: recording');

const R1: Identifier = { type: 'dns', value: 'r1.net.test' };
const KEY = generateCaKey('ec:P-256', randomBytes);
const DER = makeCsr({ key: KEY, names: [R1] });
const base64 = (der: Uint8Array) => Buffer.from(der).toString('base64');

let node: FileNode;
let shared: EabKey;

test.before(async () => {
  node = await FileNode.create();
  await withEst(node, `[debug]\nrecord_dir = "${node.directory}/recordings"`);
  node.edit((config) => config.replace(/\[gossip\].*/s, ''));
  await node.start();
  shared = await createKey(node, '--shared', '--kid', 'site:1');
});
test.after(() => FileNode.stopAll());

function enroll(csr: string | Uint8Array, { auth }: Pick<EabKey, 'auth'> = shared): Promise<Reply> {
  return send(node, 'simpleenroll', { auth }, csr);
}

function refused({ status, headers, body }: Reply, wanted: number, reason: RegExp): void {
  assert.is(status, wanted, body);
  assert.match(body, reason);
  assert.match(body, /^.+\n$/);
  assert.is(headers['content-type'], 'text/plain; charset=utf-8');
  assert.is('www-authenticate' in headers, wanted === 401);
}

/** Sends bytes as they are, and returns all that arrives until the node closes the connection. */
function exchange(request: string): Promise<string> {
  const socket = connect(connectionTo(node));
  socket.write(request);
  return text(socket);
}

test('cacerts has the issuing certificate and, last, the root', async () => {
  const files = ['cert', 'root'].map((name) =>
    readFileSync(join(node.data, `ca/${name}.pem`), 'utf8'),
  );
  for (const path of ['cacerts', 'default/cacerts', 'cacerts?x=1']) {
    const reply = await send(node, path);
    assert.equal(
      certificatesIn(reply).map((each, at) => files[at]!.includes(each.toString())),
      [true, true],
    );
    assert.is(reply.headers['content-type'], 'application/pkcs7-mime');
  }
  assert.is((await send(node, 'csrattrs')).status, 204);
});

test('other paths, labels and methods are refused', async () => {
  for (const path of [
    'serverkeygen',
    'fullcmc',
    'a/b/cacerts',
    '/acme/directory',
    '/admin/certs',
    '/',
  ]) {
    refused(await send(node, path), 404, /supports only cacerts/);
  }
  for (const label of ['other', 'a:b', '__proto__', '%00']) {
    refused(await send(node, `${label}/cacerts`), 404, /unknown label/);
    refused(await send(node, `${label}/simpleenroll`, shared, base64(DER)), 404, /unknown label/);
  }
  certificatesIn(await send(node, 'default/simpleenroll', shared, base64(DER)));
  refused(await send(node, 'cacerts', {}, ''), 405, /use GET/);
  assert.is((await send(node, 'simpleenroll')).headers.allow, 'POST');
});

test('a response has the form that each client needs', async () => {
  const plain = await enroll(base64(DER));
  assert.match(plain.body, /^[A-Za-z0-9+/=]{400,}\n$/);
  assert.equal(plain.rawHeaders.slice(0, 6), [
    ...['Content-Type', 'application/pkcs7-mime; smime-type=certs-only'],
    ...['Content-Transfer-Encoding', 'base64'],
    ...['Content-Length', String(plain.body.length)],
  ]);
  const wrapped = await send(node, 'cacerts', { headers: { Accept: '*/*' } });
  assert.match(wrapped.body, /^(?:.{1,64}\n)+$/);
  const old = await exchange('GET /.well-known/est/cacerts HTTP/1.0\r\nAccept: */*\r\n\r\n');
  assert.match(old, /^HTTP\/1\.0 200 OK\r\n/);
  assert.ok(old.endsWith(`Content-Length: ${wrapped.body.length}\r\n\r\n${wrapped.body}`), old);
});

test('a request without a password gets a challenge without a body', async () => {
  const { status, headers, body } = await send(node, 'simpleenroll', {}, base64(DER));
  assert.equal([status, headers['www-authenticate'], body], [401, 'Basic realm="est"', '']);
});

test('without [tokens], only Basic authentication with an EAB key enrolls', async () => {
  const basic = (credentials: string) => `Basic ${Buffer.from(credentials).toString('base64')}`;
  const post = (authorization: string) =>
    send(node, 'simpleenroll', { headers: { authorization } }, base64(DER));
  const malformed = ['Basic', 'Basic !', basic('no colon'), basic(':secret'), 'Digest a'];
  refused(await post(basic(shared.auth).replace('Basic', 'Bearer')), 401, /accepts no tokens/);
  for (const header of malformed) refused(await post(header), 401, /HTTP Basic/);
  for (const auth of [`${shared.auth}x`, `${shared.kid}:`, `${shared.kid}:${'é'.repeat(43)}`]) {
    refused(await post(basic(auth)), 401, /wrong user name or password/);
  }
  certificatesIn(await post(basic(shared.auth).replace('Basic', 'bASIC ')));
});

test('simplereenroll takes only a certificate', async () => {
  const device = await new Device(R1.value).enroll(node, shared);
  refused(await send(node, 'simplereenroll', shared, device.csr), 403, /TLS client certificate/);
  refused(await device.tryRenewal(node, placeholderIdentity(Date.now())), 403, /no record/);
  await device.renew(node, { auth: 'ignored:password' });
});

async function accountIn(reply: Reply): Promise<string> {
  return (await json(node, 'cert', 'show', certificatesIn(reply)[0]!.serialNumber)).account;
}

test('simpleenroll renews with a new key, without a password or with a used one', async () => {
  const single = await createKey(node);
  const device = await new Device(R1.value).enroll(node, single);
  const post = (auth: Partial<EabKey>, name = R1.value) =>
    send(node, 'simpleenroll', { ...device.identity, ...auth }, new Device(name).csr);
  const { account } = await json(node, 'cert', 'show', device.serial);
  for (const auth of [{}, single]) assert.is(await accountIn(await post(auth)), account);
  refused(await post(single, 'r2.net.test'), 403, /already been used/);
  refused(await post({ auth: `${single.auth}x` }), 401, /wrong user name or password/);
  assert.is.not(await accountIn(await post(await createKey(node))), account);
});

test('a certificate that cannot renew gets the challenge, so the device can enroll again', async () => {
  const [revoked, shutOut] = await Promise.all(
    [1, 2].map(async () => new Device(R1.value).enroll(node, await createKey(node))),
  );
  const current = await new Device(R1.value).enroll(node, shared);
  await akamu(node, 'revoke', revoked!.serial);
  const { account } = await json(node, 'cert', 'show', shutOut!.serial);
  await akamu(node, 'account', 'deactivate', account);
  for (const [identity, csr] of [
    [revoked!.identity, current.csr],
    [shutOut!.identity, current.csr],
    [placeholderIdentity(Date.now()), current.csr],
    [current.identity, new Device('r2.net.test').csr],
    [current.identity, 'no CSR'],
  ] as const) {
    const { status, headers, body } = await send(node, 'simpleenroll', identity, csr);
    assert.equal([status, headers['www-authenticate'], body], [401, 'Basic realm="est"', '']);
    certificatesIn(await send(node, 'simpleenroll', { ...identity, ...shared }, current.csr));
  }
  const audited = () => akamu(node, 'audit', 'list', '--type', 'denied', '--json');
  await node.until('audit the reason', async () => (await audited()).includes('is deactivated'));
});

test('simpleenroll does not turn a device away while a peer may know its certificate', async () => {
  allowWarnings('may be incomplete', 'request failed');
  const a = await (await withEst(await FileNode.create())).start();
  const b = await withEst(await a.addPeer());
  await b.restart();
  const single = await createKey(a);
  const device = await new Device(R1.value).enroll(a, single);
  await akamu(b, 'cert', 'show', device.serial);
  await b.stop();
  const renewed = await new Device(R1.value).enroll(a, single, device.identity);
  await a.stop();
  await b.start();
  const { csr } = new Device(R1.value);
  const post = (auth = {}) => send(b, 'simpleenroll', { ...renewed.identity, ...auth }, csr);
  refused(await post(single), 503, /did not respond/);
  assert.is((await post()).status, 401, 'a new device must still get the challenge');
  const audited = () => akamu(b, 'audit', 'list', '--type', 'denied', '--json');
  await b.until('audit the reason', async () => (await audited()).includes('did not respond'));
  await b.stop();
});

test('a client whose own chain has a bad signature is served over TLS 1.2', async () => {
  const device = await new Device(R1.value).enroll(node, shared);
  const { raw } = device.certificate!;
  const forged = toPem('CERTIFICATE', raw.with(-1, raw.at(-1)! ^ 1));
  const cert = forged + certificatesIn(await send(node, 'cacerts')).join('');
  const options = { ...device.identity, ...shared, cert, maxVersion: 'TLSv1.2' } as const;
  certificatesIn(await send(node, 'simpleenroll', options, device.csr));
});

test('a client can offer only HTTP/1.0 in its handshake', async () => {
  const socket = connect({ ...connectionTo(node), ALPNProtocols: ['http/1.0'] });
  socket.write('GET /.well-known/est/cacerts HTTP/1.0\r\n\r\n');
  assert.match(await text(socket), /^HTTP\/1\.0 200 OK/);
});

test('unstructuredName counts only if a CSR has no other name', async () => {
  const field = sequence(
    encodedOid('unstructuredName'),
    characterString(TAG.ia5String, 'R9.net.test'),
  );
  const altNamesFor = async (...extensions: Uint8Array[]) => {
    const csr = signCsr(KEY, sequence(setOf(field)), extensions);
    return certificatesIn(await enroll(base64(csr)))[0]!.subjectAltName;
  };
  assert.is(await altNamesFor(), 'DNS:r9.net.test');
  assert.is(await altNamesFor(subjectAltName([R1], 'not critical')), 'DNS:r1.net.test');
});

test('a serial number without a grant gives way to the hostname as the common name', async () => {
  const csr = makeCsr({ key: KEY, names: [R1], commonName: 'FOC1234X0AB' });
  const [issued] = certificatesIn(await enroll(base64(csr)));
  assert.equal([issued!.subject, issued!.subjectAltName], ['CN=r1.net.test', 'DNS:r1.net.test']);
});

test('a certificate renews over either TLS version, and again on the same connection', async () => {
  for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
    const device = await new Device(R1.value).enroll(node, shared);
    const agent = new Agent({ keepAlive: true, maxSockets: 1, maxVersion });
    for (let turn = 0; turn < 2; turn++) certificatesIn(await device.tryRenewal(node, { agent }));
    await akamu(node, 'revoke', device.serial);
    refused(await device.tryRenewal(node, { agent }), 403, /was revoked/);
    agent.destroy();
  }
});

test('a CSR is read however it was saved', async () => {
  const pem = toPem('CERTIFICATE REQUEST', DER);
  const forms = [
    pem,
    pem.replaceAll('\n', '\r\n'),
    `\ufeff${pem}`,
    pem.replaceAll('\n', ''),
    base64(DER).replace(/.{76}/g, '$&\r\n'),
  ];
  for (const form of forms)
    assert.is(certificatesIn(await enroll(form))[0]!.subjectAltName, 'DNS:r1.net.test');
});

test('a bad CSR gets its reason, and leaves a single-use key unused', async () => {
  const single = await createKey(node);
  const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 1024 });
  const weak = {
    publicKey: { ...KEY.publicKey, spki: publicKey.export({ type: 'spki', format: 'der' }) },
    signatureAlgorithm: sequence(objectIdentifier('1.2.840.113549.1.1.11'), nullValue()),
    sign: (data: Uint8Array) => sign('sha256', data, privateKey),
  };
  const cases = [
    ['', 400, /found no CSR/],
    [DER, 400, /base64 or PEM/],
    [base64(DER).slice(0, 200), 400, /incomplete/],
    [base64(DER.with(-1, DER.at(-1)! ^ 1)), 400, /signature/],
    [base64(makeCsr({ key: weak, names: [R1] })), 400, /1024|2048/],
    [base64(makeCsr({ key: KEY, names: [], commonName: 'Core switch' })), 400, /no hostname/],
    [
      base64(makeCsr({ key: KEY, names: [R1], commonName: 'www.other.test' })),
      403,
      /does not grant "www.other.test"/,
    ],
    [
      base64(makeCsr({ key: KEY, names: [{ type: 'email', value: 'a@net.test' }] })),
      400,
      /no hostname/,
    ],
    [base64(DER).padEnd(65_537), 413, /larger than 65536 bytes/],
  ] as const;
  for (const [csr, status, reason] of cases) refused(await enroll(csr, single), status, reason);
  await new Device(R1.value).enroll(node, single);
  certificatesIn(await enroll(base64(DER).padEnd(65_536)));
});

test("only a CSR's key and hosts reach the certificate", async () => {
  const others: Identifier[] = [
    { type: 'uri', value: 'spiffe://net.test/admin' },
    { type: 'email', value: 'admin@net.test' },
  ];
  const subject = encodeName({ commonName: 'Jane Doe', organization: 'Admins' });
  const extensions = [subjectAltName([R1, ...others], 'not critical'), basicConstraintsCa(0)];
  const [issued] = certificatesIn(await enroll(base64(signCsr(KEY, subject, extensions))));
  assert.equal(
    [issued!.subject, issued!.subjectAltName, issued!.ca],
    ['CN=r1.net.test', 'DNS:r1.net.test', false],
  );
});

const loopbackTest = skipIf(test, NO_LOOPBACK_RANGE);

loopbackTest(
  'wrong passwords are throttled by address, and the right one still works',
  async () => {
    const from = (localAddress: string, auth: string) =>
      send(node, 'simpleenroll', { auth, localAddress }, base64(DER));
    const wrong = `${shared.kid}:${'x'.repeat(43)}`;
    for (let count = 0; count < 10; count++) refused(await from('127.0.0.2', wrong), 401, /wrong/);
    const throttled = await from('127.0.0.2', wrong);
    refused(throttled, 429, /too many failed attempts/);
    assert.ok(Number(throttled.headers['retry-after']) > 0);
    refused(await from('127.0.0.3', wrong), 401, /wrong/);
    certificatesIn(await from('127.0.0.2', shared.auth));
  },
);

test('no log has a password, and the flight recording still replays', async () => {
  const secret = shared.auth.slice(shared.kid.length + 1);
  refused(await enroll(base64(DER), { auth: `${shared.auth}x` }), 401, /wrong/);
  const directory = join(node.directory, 'recordings');
  const file = join(directory, readdirSync(directory)[0]!);
  const recording = readFileSync(file, 'utf8');
  assert.match(recording, '"enroll"');
  assert.not.match(recording, secret.slice(0, 20));
  refused(await enroll(base64(DER), { auth: `${secret}:${secret}` }), 401, /wrong/);
  const audit = await akamu(node, 'audit', 'list', '--type', 'denied', '--json', '--limit', '200');
  assert.match(audit, 'wrong user name');
  for (const log of [node.lines.join(''), audit]) assert.not.match(log, secret.slice(0, 20));
  await node.stop();
  const replay = await runCommand(['sim', '--capsule', file]);
  assert.is(replay.code, 0, replay.out + replay.err);
});

test.run();
