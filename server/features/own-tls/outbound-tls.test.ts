// A real server that calls a webhook, a mail server and syslog, whose certificates are from its own
// CA. `akamu notify test` reports the outcome.

import { randomBytes, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo, Server } from 'node:net';
import { join } from 'node:path';
import { createServer as createTlsServer, type TLSSocket } from 'node:tls';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Log } from '../../../io/log.ts';
import { PeerClient } from '../../../io/peer/https-client.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { ENTRY_POINT } from '../../../tools/rig/akamu-process.ts';
import { freeStablePort } from '../../../tools/rig/ports.ts';
import { ServerProcess } from '../../../tools/rig/server-process.ts';
import { until } from '../../../tools/rig/until.ts';
import type { OpenedCa } from '../../ca/ca.ts';
import { openCa } from '../../ca/testing/open-ca.ts';
import { runCommand } from '../../cli/testing/command.ts';
import type { Config } from '../../config/config.ts';
import { parseConfig } from '../../config/testing/settings.ts';
import type { TlsIdentity } from '../../http/tls.ts';
import { MailServer } from '../acme/validate/testing/mail-server.ts';
import { verifyCopy } from '../audit/testing/copy.ts';
import { type OutboundOptions, OutboundTls, type Revocations } from './outbound-tls.ts';
import { issueToServer } from './own-certificate.ts';

const directory = tempDir();
const file = join(directory, 'akamu.toml');
const closers: (() => unknown)[] = [];
let ca: OpenedCa;
let identity: TlsIdentity;
let hookUrl = '';
/** The last request to the webhook. */
let hooked = '';

function caSection(name: string): string {
  const folder = join(directory, name);
  return `[[ca]]\nkey_file = "${folder}/key.pem"\ncert_file = "${folder}/cert.pem"\n`;
}

function configOf(text: string): Config {
  return parseConfig(`base_url = "https://ca.test"\n${text}`);
}

function open(name: string): OpenedCa {
  const random = (length: number): Uint8Array => new Uint8Array(randomBytes(length));
  const config = configOf(caSection(name)).ca[0] as Parameters<typeof openCa>[0];
  return openCa(config, { nowMs: Date.now(), random });
}

async function portOf(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  closers.push(() => server.close());
  return (server.address() as AddressInfo).port;
}

/** The SNI name, and the name and serial number of a trusted client certificate. */
function handshakeOf(socket: TLSSocket): string {
  const { subjectaltname, serialNumber } = socket.getPeerCertificate();
  const client = socket.authorized ? `${subjectaltname} ${serialNumber}` : 'anonymous';
  return `${(socket as { servername?: string }).servername} ${client}`;
}

/** Posts to the webhook as peers and cosigners do. Resolves to the handshake or the error. */
function call(outbound: OutboundTls, to: 'peers' | 'cosigners' = 'peers'): Promise<string> {
  const client = new PeerClient(outbound.to(to));
  const request = {
    path: '/',
    headers: {},
    body: new Uint8Array(),
    timeoutMs: 60_000,
    maxBytes: 99,
  };
  return client
    .post({ url: hookUrl, ...request })
    .then(
      () => hooked,
      ({ message }: Error) => message,
    )
    .finally(() => client.close());
}

function outboundOf(settings: string, changes: Partial<OutboundOptions> = {}): OutboundTls {
  return new OutboundTls({
    config: configOf(`[outbound]\n${settings}`),
    authorities: new Map([['default', ca]]),
    issuing: () => ca,
    issued: () => {},
    isRevoked: async () => false,
    revocations: revokedBy(),
    log: { error: () => {} } as unknown as Log,
    ...changes,
  });
}

/** These issuers have revoked the webhook's certificate. */
function revokedBy(...issuers: readonly string[]): Revocations {
  const serial = new X509Certificate(identity.cert).serialNumber.toLowerCase();
  return {
    load: async () => {},
    refresh: () => {},
    issuersOf: (each) => (each === serial ? issuers : []),
  };
}

test.before(async () => {
  ca = open('own');
  identity = issueToServer(['https://localhost'], ca, 30, Date.now());
  const options = { ...identity, ca: ca.rootPem!, requestCert: true, rejectUnauthorized: false };
  const hook = createServer(options, ({ url, headers, socket }, reply) => {
    hooked = `${handshakeOf(socket as TLSSocket)} ${url} ${headers.authorization}`;
    reply.writeHead(url === '/secret-path' ? 404 : 200, { Connection: 'close' }).end(url);
  });
  hookUrl = `https://localhost:${await portOf(hook)}`;
});
test.after(async () => {
  for (const close of closers.reverse()) await close();
});

test("the node's own CAs are trusted, also without their root, and another CA is not", async () => {
  const trusting = (each: OpenedCa) =>
    outboundOf('', { authorities: new Map([['default', each]]) });
  assert.match(await call(trusting(ca)), /^localhost anonymous /);
  assert.match(await call(trusting({ ...ca, rootPem: undefined })), /^localhost anonymous /);
  assert.match(await call(trusting(open('other'))), /certificate.*; add the server's CA/);
});

test('a server under a revoked intermediate is rejected, unless it is a peer', async () => {
  const { certificate } = ca.issuer;
  const revocation = { serial: certificate.serial, atMs: 0, reason: 2, certificate };
  const authorities = new Map([['default', ca]]);
  const outbound = outboundOf('', { authorities });
  assert.match(await call(outbound, 'cosigners'), /^localhost /);
  authorities.set('default', { ...ca, rootRevoked: [revocation] });
  assert.match(await call(outbound, 'cosigners'), 'revoked CA certificate');
  authorities.set('default', { ...ca, revocation });
  assert.match(await call(outbound, 'cosigners'), 'revoked CA certificate');
  outbound.reload();
  assert.match(await call(outbound, 'cosigners'), 'its CA was revoked');
  assert.match(await call(outbound, 'peers'), /^localhost /);
});

test('a revoked server is rejected, unless it is a peer', async () => {
  const outbound = outboundOf('', { revocations: revokedBy('default') });
  assert.match(await call(outbound, 'cosigners'), /certificate \w+ was revoked/);
  assert.match(await call(outbound, 'peers'), /^localhost /);
});

test("another CA's revocation of the same serial number does not count", async () => {
  const authorities = new Map([['default', ca]]);
  const outbound = outboundOf('', { authorities, revocations: revokedBy('other') });
  assert.match(await call(outbound, 'cosigners'), 'was revoked', 'it may be a former ID');
  authorities.set('other', { ...open('other'), id: 'other' });
  assert.match(await call(outbound, 'cosigners'), /^localhost /);
});

test('its own client certificate is issued once, and replaced when it is revoked', async () => {
  let [issued, isRevoked] = [0, false];
  const outbound = outboundOf('client_cert_for = ["peers"]', {
    issued: () => issued++,
    isRevoked: async () => isRevoked,
  });
  assert.is(issued, 0);
  const first = await call(outbound);
  assert.match(first, /^localhost DNS:ca\.test /);
  isRevoked = true;
  assert.is(await call(outbound), first);
  isRevoked = false;
  assert.is.not(await call(outbound), first);
  assert.is(issued, 2);
});

test('certificate files are reread, and the last good ones outlast a broken update', async () => {
  const pem = join(directory, 'client.pem');
  const save = (name: string): void => {
    const { cert, key } = issueToServer([`https://${name}`], ca, 30, Date.now());
    writeFileSync(pem, cert + key);
  };
  const settings = `cert_file = "${pem}"\nkey_file = "${pem}"`;
  save('one.test');
  const outbound = outboundOf(settings);
  assert.match(await call(outbound), 'DNS:one.test');
  save('two.test');
  assert.match(await call(outbound), 'DNS:two.test');
  writeFileSync(pem, '');
  assert.match(await call(outbound), 'DNS:two.test');
  assert.throws(() => outboundOf(settings), /client\.pem/);
});

test('a server uses the policy for syslog and both channels, and notify test reports', async () => {
  allowWarnings('base_url points');
  let syslogged = '';
  const received: string[] = [];
  const syslog = createTlsServer({ ...identity, ca: ca.rootPem!, requestCert: true }, (socket) => {
    syslogged = handshakeOf(socket);
    socket.on('error', () => {}).on('data', (chunk: Buffer) => received.push(String(chunk)));
  });
  const mail = new MailServer(identity);
  closers.push(() => mail.close());
  const smtpUrl = await mail.listen();
  const admin = `127.0.0.1:${await freeStablePort()}`;
  const base = `listen_addr = "127.0.0.1:0"\nbase_url = "https://ca.test"\n${caSection('own')}
[database]\nurl = "sqlite://${directory}/akamu.db"\n[admin]\nlisten_addr = "${admin}"
[server]\naudit_syslog = "tls://localhost:${await portOf(syslog)}"\n[notices]\n`;
  writeFileSync(file, base);
  const logFile = join(directory, 'log');
  const server = await ServerProcess.start({
    ...{ name: 'akamu', command: process.execPath, args: [ENTRY_POINT, 'serve', '-c', file] },
    ...{ cwd: directory, logFile, readyUrl: `http://${admin}/readyz` },
  });
  closers.push(() => server.stop());
  await until(
    () => syslogged !== '',
    () => readFileSync(logFile, 'utf8'),
  );
  assert.match(syslogged, /^localhost DNS:ca\.test /);

  const tested = async (notices: string): Promise<string> => {
    writeFileSync(file, base + notices);
    assert.is((await runCommand(['-c', file, 'reload'])).code, 0);
    const { code, out, err } = await runCommand(['-c', file, 'notify', 'test']);
    return `${code} ${out}${err}`.replace(/\s+/g, ' ');
  };
  const byMail = (url: string) =>
    `smtp_url = "${url}"\nmail_from = "a@ca.test"\nmail_to = ["b@ca.test"]`;

  const login = hookUrl.replace('//', '//ca:p%40ss@');
  const good = await tested(`webhook_url = "${login}/x?y=1"\n${byMail(smtpUrl)}`);
  assert.match(
    good,
    /^0 webhook https:\/\/localhost:\d+ \(generic\) sent: HTTP 200 mail b@ca\.test .* sent: 250/,
  );
  assert.is(hooked, `localhost anonymous /x?y=1 Basic ${btoa('ca:p@ss')}`);
  assert.match(good, / syslog tls:\/\/localhost:\d+ sent: /);
  await until(
    () => received.some((frame) => frame.includes('Test notification')),
    () => received.join('\n'),
  );
  const stored = /\{"message":.*?"\}/.exec(received.join(''))![0];
  assert.is(verifyCopy(stored).skipped, 1, 'audit verify skips it');
  assert.match(mail.mails[0]!.text, 'Subject: Akamu ca.test: Test notification');

  syslog.close();
  const wrong = byMail(smtpUrl.replace('//', '//ca:hunter2@'));
  const bad = await tested(
    `webhook_url = "${hookUrl}/secret-path"\nwebhook_token = "t0k"\n${wrong}`,
  );
  assert.match(bad, /^1 .*FAILED: .*HTTP 404; check webhook_url .*FAILED: .*rejected the login/);
  assert.match(bad, / syslog \S+ FAILED: /);
  assert.not.match(bad, /secret-path|t0k|hunter2/);
  assert.match(hooked, / Bearer t0k$/);
  const down = await tested(`webhook_url = "http://127.0.0.1:${await freeStablePort()}"`);
  assert.match(down, /connection refused; check webhook_url/);

  const out = join(directory, 'hook.crt');
  const created = await runCommand(['-c', file, 'cert', 'create', '127.0.0.1', '--out', out]);
  assert.is(created.code, 0, created.err);
  const [cert, key] = [readFileSync(out), readFileSync(join(directory, 'hook.key'))];
  const port = await portOf(createServer({ cert, key }, (_, reply) => reply.end()));
  const issued = `webhook_url = "https://127.0.0.1:${port}"`;
  assert.match(await tested(issued), 'sent: HTTP 200');
  await runCommand(['-c', file, 'revoke', new X509Certificate(cert).serialNumber]);
  assert.match(await tested(issued), /FAILED: .*certificate \w+ was revoked/);
});

test("without the revocations, only another CA's certificate passes their check", async () => {
  const revocations = { ...revokedBy(), issuersOf: () => undefined };
  const check = async (changes: Partial<OutboundOptions>) => {
    const tls = await outboundOf('', { revocations, ...changes }).to('cosigners')();
    const leaf = new X509Certificate(identity.cert).toLegacyObject();
    return tls.checkServerIdentity!(new URL(hookUrl).hostname, leaf);
  };
  assert.match(String(await check({})), 'cannot check the certificate for revocation');
  assert.is(await check({ authorities: new Map() }), undefined);
});

test.run();
