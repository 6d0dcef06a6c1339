// [tls.client_auth] on real connections: which client certificates are accepted.

import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { get, type Server } from 'node:https';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../../core/lib/time.ts';
import type { DottedOid } from '../../../../core/lib/x509.ts';
import { drain, listen } from '../../../../io/http/listen.ts';
import { fromPem, toPem } from '../../../../io/pki/pem.ts';
import { parseCertificate } from '../../../../io/pki/x509/certificate.ts';
import { generateCaKey } from '../../../../io/pki/x509/keys.ts';
import { makeCsr } from '../../../../io/pki/x509/make-csr.ts';
import { OID } from '../../../../io/pki/x509/oids.ts';
import { textLog } from '../../../../io/testing/logs.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import type { OpenedCa } from '../../../ca/ca.ts';
import { openCa } from '../../../ca/testing/open-ca.ts';
import { createServer } from '../../../http/server.ts';
import type { TlsIdentity } from '../../../http/tls.ts';
import { ListenerTls } from '../../../http/tls.ts';
import { readConfig } from '../../../testing/config.ts';
import { issueToOperator } from '../../own-tls/operator-certificate.ts';
import { identitySource } from '../../own-tls/server-identity.ts';
import { admitClients, clientTrust } from './client-certificates.ts';

allowWarnings('client certificate rejected');

const directory = tempDir();
const NOW_MS = Date.now();
const [own, others] = [caNamed('own'), caNamed('others')];
const ofOwn = issueToOperator('client', own, NOW_MS);
const ofOthers = issueToOperator('client', others, NOW_MS);

function caNamed(name: string): OpenedCa {
  // Each has a root in its folder.
  const folder = join(directory, name);
  const files = { keyFile: join(folder, 'key.pem'), certFile: join(folder, 'cert.pem') };
  const periods = { validityDays: 90, caValidityYears: 10 };
  const ca = {
    id: 'default',
    keyType: 'ec:P-256',
    commonName: name,
    ...files,
    ...periods,
  } as const;
  return openCa(ca, {
    nowMs: NOW_MS - 7 * DAY_MS,
    random: (length) => new Uint8Array(randomBytes(length)),
  });
}

/** A certificate for one purpose and one day, as a profile may specify. */
function certificateFor(purpose: DottedOid, notBeforeMs = NOW_MS): TlsIdentity {
  const names = [{ type: 'dns', value: 'a.test' }] as const;
  const key = generateCaKey('ec:P-256', (length) => new Uint8Array(randomBytes(length)));
  const result = own.issueOwn({
    ...{ ca: 'default', order: 'o', identifiers: names, notBeforeMs },
    csr: Buffer.from(makeCsr({ key, names })).toString('base64url'),
    terms: {
      ...{ ca: 'default', validityMs: 86_400_000, keyUsages: ['digitalSignature'] },
      ...{ purposes: [purpose], subject: {}, hasCommonName: false, isRevocable: true },
    },
  });
  if (!result.ok) throw new Error(result.detail);
  const der = Buffer.from(result.certificate.der, 'base64');
  return { cert: toPem('CERTIFICATE', der) + own.chainPem, key: key.toPem() };
}

type Try = (identity?: TlsIdentity) => Promise<number | 'refused'>;

async function withListener(
  keys: string,
  run: (attempt: Try, tls: ListenerTls, lines: readonly string[]) => Promise<void>,
  ours: OpenedCa = own,
  revokedBy = async (_serial: string): Promise<string[]> => [],
): Promise<void> {
  const text = `base_url = "https://localhost"\n[tls.client_auth]\n${keys}`;
  const read = readConfig(text, 'test');
  assert.ok(read.ok, JSON.stringify(read));
  const lines: string[] = [];
  const log = textLog((line) => lines.push(line));
  const trust = clientTrust(read.config, () => [ours]);
  const tls = new ListenerTls(
    read.config,
    identitySource(read.config, () => own),
    log,
    trust,
  );
  const server = createServer((_, reply) => void reply.end('hello'), log, tls.options);
  admitClients(server, read.config, () => [ours], revokedBy, log);
  tls.keep(server as Server);
  const port = Number((await listen(server, '127.0.0.1:0', 'listen_addr')).split(':')[1]);
  const attempt: Try = (identity) => {
    const { cert, key } = identity ?? {};
    const options = {
      port,
      host: '127.0.0.1',
      servername: 'localhost',
      ca: own.rootPem,
      cert,
      key,
    };
    return new Promise((resolve) => {
      get({ ...options, agent: false }, (reply) => resolve(reply.resume().statusCode!)).on(
        'error',
        () => resolve('refused'),
      );
    });
  };
  try {
    await run(attempt, tls, lines);
  } finally {
    tls.close();
    await drain(server, 1_000);
  }
}

test('if client certificates are optional, none is needed but an untrusted one is rejected', () => {
  return withListener('', async (attempt, _, lines) => {
    assert.equal([await attempt(), await attempt(ofOwn)], [200, 200]);
    assert.is(await attempt(ofOthers), 'refused');
    assert.match(
      lines.join(''),
      /WARN tls: client certificate rejected from="?127\.0\.0\.1"? reason=/,
    );
  });
});

test('if client certificates are required, a client without one is rejected', () => {
  return withListener('required = true', async (attempt, _, lines) => {
    assert.equal([await attempt(), await attempt(ofOwn)], ['refused', 200]);
    assert.is(await attempt(certificateFor(OID.serverAuth)), 'refused');
    assert.match(lines.join(''), /reason="?INVALID_PURPOSE/);
    assert.match(
      lines.join(''),
      /the client sent no certificate, but \[tls\.client_auth\] requires one/,
    );
  });
});

test('another CA under our root is not trusted, but both keys of a re-keyed CA are', async () => {
  const sibling = { ...own, issuer: others.issuer };
  await withListener('', async (attempt) => assert.is(await attempt(ofOwn), 'refused'), sibling);
  const rekeyed = { ...own, successors: [{ ...others, sinceMs: NOW_MS }] };
  const both = async (attempt: Try): Promise<void> => {
    assert.equal([await attempt(ofOwn), await attempt(ofOthers)], [200, 200]);
  };
  await withListener('', both, rekeyed);
});

test('if our CA is a root, the other CAs that it has signed are not trusted', () => {
  const certificate = parseCertificate(fromPem(own.rootPem!)[0]!.der);
  const root = { ...own, issuer: { ...own.issuer, certificate } };
  const refused = async (attempt: Try, _: ListenerTls, lines: readonly string[]): Promise<void> => {
    assert.is(await attempt({ ...ofOwn, cert: ofOwn.cert + own.chainPem }), 'refused');
    assert.match(lines.join(''), 'from a subordinate CA');
  };
  return withListener('', refused, root);
});

test('CAs from files are trusted, including after the files change', () => {
  allowWarnings('cannot read the client CA certificates');
  const file = join(directory, 'clients.pem');
  writeFileSync(file, others.rootPem!);
  return withListener(`ca_files = ["${file}"]`, async (attempt, tls, lines) => {
    assert.equal([await attempt(ofOthers), await attempt(ofOwn)], [200, 'refused']);
    writeFileSync(file, own.rootPem!);
    tls.refresh();
    assert.equal([await attempt(ofOthers), await attempt(ofOwn)], ['refused', 200]);
    writeFileSync(file, 'nothing');
    tls.refresh();
    assert.is(await attempt(ofOwn), 200, 'what was read last stays in force');
    assert.match(lines.join(''), /cannot read the client CA certificates/);
  });
});

test('a revoked intermediate admits no client, even if its root is in ca_files', async () => {
  const file = join(directory, 'own-root.pem');
  writeFileSync(file, own.rootPem!);
  const { certificate } = own.issuer;
  const revocation = { serial: certificate.serial, atMs: NOW_MS, reason: 2, certificate };
  const refused = async (attempt: Try, _: ListenerTls, lines: readonly string[]): Promise<void> => {
    assert.is(await attempt(ofOwn), 'refused');
    assert.match(lines.join(''), `revoked CA certificate ${certificate.serial}`);
  };
  const listed = `required = true\nca_files = ["${file}"]`;
  for (const keys of ['required = true', listed])
    await withListener(keys, refused, { ...own, revocation });
  const sibling = {
    ...own,
    issuer: others.issuer,
    rootRevoked: [revocation],
  };
  await withListener(listed, refused, sibling);
});

test('a client certificate is rejected if it was revoked, or if that cannot be checked', () => {
  const { serial } = parseCertificate(fromPem(ofOwn.cert)[0]!.der);
  const revoked = ['another', serial];
  const revokedBy = async (given: string): Promise<string[]> => {
    // The request arrives meanwhile.
    await setTimeout(20);
    if (revoked.length === 0) throw new Error('no database');
    return revoked.shift() === given ? [own.id] : [];
  };
  const run = async (attempt: Try): Promise<void> => {
    for (const expected of [200, 'refused', 'refused']) assert.is(await attempt(ofOwn), expected);
  };
  return withListener('required = true', run, own, revokedBy);
});

test('an optional certificate that was revoked or has expired counts as none', async () => {
  const { certificate } = own.issuer;
  const revocation = { serial: certificate.serial, atMs: NOW_MS, reason: 2, certificate };
  const expired = certificateFor(OID.clientAuth, NOW_MS - 3 * DAY_MS);
  const gets = (identity: TlsIdentity, expected: number | string) => async (attempt: Try) =>
    assert.is(await attempt(identity), expected);
  for (const [keys, expected] of [
    ['required = false', 200],
    ['required = true', 'refused'],
  ] as const) {
    await withListener(keys, gets(ofOwn, expected), own, async () => [own.id]);
    await withListener(keys, gets(ofOwn, expected), { ...own, revocation });
    await withListener(keys, gets(expired, expected));
  }
});

test.run();
