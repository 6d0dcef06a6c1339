// The certificate of the listener while the server runs, on real sockets and files.

import { createPrivateKey, randomBytes, X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:https';
import { join } from 'node:path';
import { connect, type SecureVersion } from 'node:tls';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../core/lib/time.ts';
import { drain, listen } from '../../../io/http/listen.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import type { CaKeyType } from '../../../io/pki/x509/keys.ts';
import { SILENT_LOG, textLog } from '../../../io/testing/logs.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import type { CertificateAuthority } from '../../ca/ca.ts';
import { openCa } from '../../ca/testing/open-ca.ts';
import type { Config } from '../../config/config.ts';
import { parseConfig } from '../../config/testing/settings.ts';
import { HTTP_LIMITS } from '../../http/server.ts';
import { ListenerTls, type TlsIdentity } from '../../http/tls.ts';
import { AdminTls } from './admin-tls.ts';
import { issueToServer } from './own-certificate.ts';
import { identitySource } from './server-identity.ts';

const directory = tempDir();
const [certFile, keyFile] = [join(directory, 'cert.pem'), join(directory, 'key.pem')];
const NOW_MS = Date.now();
const authority = authorityOf('ec:P-256');

function authorityOf(keyType: CaKeyType): CertificateAuthority {
  const folder = join(directory, keyType);
  const files = { keyFile: join(folder, 'key.pem'), certFile: join(folder, 'cert.pem') };
  const periods = { validityDays: 90, caValidityYears: 10 };
  return openCa(
    { id: 'default', keyType, commonName: 'Test CA', ...files, ...periods },
    { nowMs: NOW_MS - 400 * DAY_MS, random: (length) => new Uint8Array(randomBytes(length)) },
  );
}

function identity(days = 0, baseUrl = 'https://localhost'): TlsIdentity {
  return issueToServer([baseUrl], authority, 30, NOW_MS + days * DAY_MS);
}

function configOf(tls: string): Config {
  return parseConfig(`base_url = "https://localhost"\n[tls]\n${tls}`);
}

const WITH_FILES = configOf(`cert_file = "${certFile}"\nkey_file = "${keyFile}"\n`);

function put({ cert, key }: TlsIdentity): void {
  writeFileSync(certFile, cert);
  writeFileSync(keyFile, key);
}

/** The certificate maintained for `config`, and the lines logged. */
function kept(config: Config): { readonly tls: ListenerTls; readonly lines: string[] } {
  const lines: string[] = [];
  const log = textLog((line) => lines.push(line.trimEnd()));
  return {
    tls: new ListenerTls(
      config,
      identitySource(config, () => authority),
      log,
    ),
    lines,
  };
}

async function withServer(tls: ListenerTls, run: (port: number) => Promise<void>): Promise<void> {
  const server: Server = createServer(tls.options);
  const address = await listen(server, '127.0.0.1:0', 'listen_addr');
  tls.keep(server);
  try {
    await run(Number(address.split(':')[1]));
  } finally {
    tls.close();
    await drain(server, 1_000);
  }
}

/** The serial number that a client with this TLS version sees, or the handshake error. */
function shown(port: number, maxVersion: SecureVersion = 'TLSv1.3'): Promise<string> {
  return new Promise((resolve) => {
    const options = { port, host: '127.0.0.1', rejectUnauthorized: false, maxVersion };
    const socket = connect(options, () => {
      resolve(socket.getPeerCertificate().serialNumber);
      socket.destroy();
    });
    socket.on('error', ({ code }: NodeJS.ErrnoException) => resolve(code ?? 'failed'));
  });
}

const serialOf = ({ cert }: TlsIdentity): string => new X509Certificate(cert).serialNumber;

test('invalid certificate and key files are rejected by name', () => {
  const refusal = (cert: string, key: string): string => {
    put({ cert, key });
    try {
      kept(WITH_FILES);
    } catch (error) {
      assert.instance(error, OperatorError);
      return (error as Error).message;
    }
    return 'taken';
  };
  const { cert, key } = identity();
  assert.match(refusal('nothing', key), `${certFile}: contains no certificate; use PEM`);
  const protection = { cipher: 'aes-256-cbc', passphrase: 'secret' } as const;
  const locked = createPrivateKey(key).export({ type: 'pkcs8', format: 'pem', ...protection });
  const decrypting = `decrypt it with: openssl pkey -in ${keyFile} -out`;
  assert.match(
    refusal(cert, String(locked)),
    `${keyFile}: has an encrypted private key; ${decrypting}`,
  );
  const other = refusal(cert, identity().key);
  assert.match(other, `[tls] cert_file ${certFile} and key_file ${keyFile} cannot be used (`);
  assert.match(other, /; use a certificate and its matching key$/);
});

test('a listener reads its key and certificates from one file, in any order', () => {
  const { cert, key } = identity();
  const [own, ...issuer] = cert.split(/(?=-----BEGIN)/);
  writeFileSync(certFile, [key, ...issuer, own].join(''));
  const { tls } = kept(configOf(`cert_file = "${certFile}"\nkey_file = "${certFile}"\n`));
  assert.is(serialOf({ cert: String(tls.options.cert), key }), serialOf({ cert, key }));
});

test('a certificate from an ML-DSA CA is served', async () => {
  const config = configOf('');
  const source = identitySource(config, () => authorityOf('ml-dsa-44'));
  const tls = new ListenerTls(config, source, SILENT_LOG);
  await withServer(tls, async (port) => {
    assert.is(await shown(port), new X509Certificate(String(tls.options.cert)).serialNumber);
  });
});

test('renewed files are served, and a half-finished renewal is ignored until it is complete', async () => {
  allowWarnings('cannot renew the server certificate');
  const [first, second] = [identity(-1), identity()];
  put(first);
  const { tls, lines } = kept(WITH_FILES);
  await withServer(tls, async (port) => {
    writeFileSync(certFile, second.cert);
    for (let times = 0; times < 2; times++) tls.refresh();
    assert.is(await shown(port), serialOf(first));
    assert.is(lines.length, 1, 'it is said once');
    assert.match(lines[0]!, /ERROR tls: cannot renew the server certificate .* cannot be used/);
    assert.match(tls.failures[0]!.reason, 'cannot be used');
    put(second);
    tls.refresh();
    assert.equal(tls.failures, []);
    assert.is(await shown(port), serialOf(second));
    assert.match(lines[1]!, /INFO tls: renewed the server certificate/);
  });
});

test('[tls] protocols still applies after a renewal', async () => {
  put(identity(-1));
  const config = { ...WITH_FILES, tls: { ...WITH_FILES.tls, protocols: ['TLSv1.3'] as const } };
  const { tls } = kept(config);
  await withServer(tls, async (port) => {
    const before = await shown(port, 'TLSv1.2');
    put(identity());
    tls.refresh();
    assert.match(before, /ALERT|PROTOCOL|VERSION/);
    assert.is(await shown(port, 'TLSv1.2'), before);
  });
});

test('a certificate that clients will reject is reported at startup, with its file', () => {
  allowWarnings(
    'the server certificate does not match',
    'the server certificate has expired',
    'the server certificate is not valid yet',
  );
  put(identity(-60, 'https://other.test'));
  const { tls, lines } = kept(WITH_FILES);
  assert.is(lines.length, 2);
  assert.match(lines[0]!, 'WARN tls: the server certificate does not match the host in base_url');
  assert.match(lines[0]!, `file="${certFile}" host="localhost" names="DNS:other.test"`);
  assert.match(lines[1]!, 'WARN tls: the server certificate has expired');
  tls.refresh();
  assert.is(lines.length, 2, 'and not every minute');
  put(identity(3));
  assert.match(kept(WITH_FILES).lines.join(), 'the server certificate is not valid yet');
});

test('our own certificate is renewed in time, and after the clock is corrected', () => {
  const source = identitySource(configOf(''), () => authority);
  const validAt = (days: number): boolean => {
    const nowMs = NOW_MS + days * DAY_MS;
    const next = source(nowMs);
    if (next === undefined) return false;
    const { validFrom, validTo } = new X509Certificate(next.cert);
    assert.ok(Date.parse(validFrom) <= nowMs && nowMs < Date.parse(validTo));
    return true;
  };
  const created = [300, 301, 319, 321, 0, 0.5, 100].map(validAt);
  assert.equal(created, [true, false, false, true, true, false, true]);
});

test('only a revoked or recalled certificate of ours is replaced', async () => {
  const withdrawn = new Set<string>();
  const config = configOf('');
  const source = identitySource(config, () => authority);
  const tls = new ListenerTls(config, source, SILENT_LOG, undefined, async (serial) => {
    return withdrawn.has(serial);
  });
  await withServer(tls, async (port) => {
    const first = await shown(port);
    await tls.look();
    assert.is(await shown(port), first);
    withdrawn.add(first.toLowerCase());
    await tls.look();
    const second = await shown(port);
    assert.is.not(second, first);
    await tls.look();
    assert.is(await shown(port), second);
  });
});

test('the admin listener closes a silent connection as quickly as the other listeners', () => {
  const own = { config: configOf(''), hosts: ['localhost'], log: SILENT_LOG };
  const tls = new AdminTls({ ...own, issuing: () => authority, issued: () => {} });
  const server = tls.server()!;
  // Node.js exposes the timeout nowhere else, and waiting for it would be slow.
  const symbol = Object.getOwnPropertySymbols(server).find(
    ({ description }) => description === 'handshake-timeout',
  );
  assert.is(Reflect.get(server, symbol!), HTTP_LIMITS.handshakeMs);
  tls.close();
});

test("the admin listener's certificate has the console's host, also after a reload", () => {
  let consoleHost: string | undefined;
  const names: string[] = [];
  const tls = new AdminTls({
    ...{ config: configOf(''), hosts: ['localhost'], log: SILENT_LOG, issuing: () => authority },
    consoleHost: () => consoleHost,
    issued: (own) => void names.push(JSON.stringify(own)),
  });
  tls.server();
  consoleHost = 'console.example.com';
  assert.is(tls.server(), tls.server());
  tls.close();
  assert.equal(
    names.map((each) => each.includes('console.example.com')),
    [false, true],
  );
});

test('the first client after a correction of the clock gets a new certificate', async () => {
  const { tls } = kept(configOf(''));
  tls.refresh(NOW_MS + 365 * DAY_MS);
  await withServer(tls, async (port) => {
    const serial = await shown(port);
    const { serialNumber, validFrom } = new X509Certificate(tls.certificate);
    assert.is(serial, serialNumber);
    assert.ok(Date.parse(validFrom) < Date.now());
  });
});

test('a node whose clock is wrong keeps its certificate', () => {
  let isClockWrong = true;
  const source = identitySource(
    configOf(''),
    () => authority,
    undefined,
    () => isClockWrong,
  );
  assert.ok(source(NOW_MS), 'it needs one to start');
  assert.is(source(NOW_MS + 25 * DAY_MS), undefined);
  isClockWrong = false;
  assert.ok(source(NOW_MS + 25 * DAY_MS));
});

test.run();
