// Renewing a CA with the same key or a new one, through files signed by its root.

import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { standingOf } from '../../../core/features/ca/standing.ts';
import { fromPem, toPem } from '../../../io/pki/pem.ts';
import { createSigner } from '../../../io/pki/signer/open.ts';
import { parseCertificate } from '../../../io/pki/x509/certificate.ts';
import { generateCaKey } from '../../../io/pki/x509/keys.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { buildPolicy } from '../../features/acme/policy.ts';
import { readConfig } from '../../testing/config.ts';
import type { OpenedCa } from '../ca.ts';
import { type AuthorityConfig, CaError } from '../config.ts';
import type { LaterFile } from '../files/ca-files.ts';
import { newRootFiles, renewalFiles, rootListFile, switchFiles } from '../testing/ceremony.ts';
import { openCa } from '../testing/open-ca.ts';
import { latestGeneration } from './key-history.ts';

const NOW_MS = Date.UTC(2026, 8, 1);
const YEAR_MS = 365 * 86_400_000;
const directory = tempDir();
let seed = 1;
const random = (length: number): Uint8Array => new Uint8Array(length).fill(seed++ % 251);
const at = (nowMs: number) => ({ nowMs, random });

function createConfig(name: string): AuthorityConfig & { readonly rootKeyFile: string } {
  const config = {
    ...{ id: 'default', keyFile: join(directory, name, 'key.pem') },
    ...{ certFile: join(directory, name, 'cert.pem'), commonName: 'CA', validityDays: 90 },
    ...({ keyType: 'ec:P-256', caValidityYears: 2 } as const),
    rootKeyFile: join(directory, name, 'root-key.pem'),
    successorAddresses: (id: string) => ({ crlUrl: `http://ca.test/ca/${id}/crl` }),
  };
  openCa(config, at(NOW_MS));
  return config;
}

/** The files that an operator signs at a given time. */
function signed(
  config: ReturnType<typeof createConfig>,
  atMs: number,
  hasNewKey: boolean,
  before: readonly LaterFile[] = [],
): LaterFile {
  return renewalFiles(config, { ...at(atMs), later: before }, hasNewKey)[0]!;
}

test('a certificate for the same key replaces the old one, even if that has expired', () => {
  const config = createConfig('same');
  const before = openCa(config, at(NOW_MS));
  const later = [signed(config, NOW_MS + YEAR_MS, false)];
  const after = openCa(config, { ...at(NOW_MS + 2.5 * YEAR_MS), later });
  assert.ok(after.expiresMs > before.expiresMs + 0.9 * YEAR_MS);
  assert.equal(after.issuer.keyId, before.issuer.keyId);
  assert.is(after.startsMs, before.startsMs, 'orders under way begin earlier than it was signed');
  assert.equal(after.issuer.key.seed(), before.issuer.key.seed());
  assert.throws(() => openCa(config, at(NOW_MS + 2.5 * YEAR_MS)), /the certificate expired/);
});

test('after a change of hostname, whatever our roots sign has the new one in its URLs', () => {
  const plain = createConfig('hostname');
  const on = (host: string, rootKeyFile = plain.rootKeyFile): AuthorityConfig => ({
    ...plain,
    rootKeyFile,
    rootCrlUrl: `http://${host}/ca/default/root.crl`,
    successorAddresses: (id) => ({ rootCrlUrl: `http://${host}/ca/${id}/root.crl` }),
  });
  const later: LaterFile[] = [];
  const context = () => ({ ...at(NOW_MS + (later.length + 1) * 3_600_000), later });
  /** Publishes the files, and returns the CRL URLs in the default chain. */
  const urlsAfter = (files: readonly LaterFile[]) => {
    later.push(...files);
    const { issuer, parents } = latestGeneration(openCa(plain, context()).history!);
    const chain = Buffer.concat([issuer.certificate, ...parents].map(({ der }) => der));
    return chain.toString('latin1').match(/http:[\w./]{1,60}\.crl/g)!;
  };
  for (const host of ['a', 'b']) {
    assert.equal(urlsAfter(renewalFiles(on(host), context())), [on(host).rootCrlUrl]);
  }
  assert.equal(urlsAfter(renewalFiles(plain, context())), [on('b').rootCrlUrl]);

  const rootKeyFile = join(directory, 'hostname', 'root-key-2.pem');
  const { key: rootKey, content } = createSigner(rootKeyFile, plain.keyType, {}, random);
  writeFileSync(rootKeyFile, content!, { mode: 0o600 });
  const [laterRootUrl, crossUrl] = urlsAfter(newRootFiles(on('c'), context(), rootKey));
  assert.is(crossUrl, on('c').rootCrlUrl);
  for (const [host, hasNewKey] of [
    ['d', false],
    ['e', true],
  ] as const) {
    const [url] = urlsAfter(renewalFiles(on(host, rootKeyFile), context(), hasNewKey));
    assert.is(url, laterRootUrl.replace('//c/', `//${host}/`));
  }
});

test('a CA whose later key has expired still opens, so that the key can be renewed', () => {
  const config = createConfig('expired');
  const later = [signed(config, NOW_MS, true)];
  const caContext = { ...at(NOW_MS + 3 * YEAR_MS), later };
  assert.ok(openCa(config, caContext).successors[0]!.expiresMs < caContext.nowMs);
  const renewed = openCa(config, {
    ...caContext,
    later: [...later, ...renewalFiles(config, caContext)],
  });
  assert.ok(renewed.successors[0]!.expiresMs > caContext.nowMs);
});

test('an expired cross-certificate makes certificates untrusted, once renewing them would help', () => {
  const config = createConfig('cross');
  const { rootExpiresMs } = openCa(config, at(NOW_MS));
  const movedMs = rootExpiresMs - YEAR_MS;
  const switchedMs = rootExpiresMs - YEAR_MS / 10;
  const moved = newRootFiles(config, at(movedMs));
  const switched = [...moved, ...switchFiles(config, { ...at(switchedMs), later: moved })];
  const standing = (later: readonly LaterFile[], issuedMs: number, nowMs: number) => {
    const { successors, history } = openCa(config, { ...at(switchedMs), later });
    const leaf = { ca: successors[0]!.id, issuedMs, notAfterMs: nowMs + 1, isRevoked: false };
    return standingOf(leaf, history!.issuers, nowMs);
  };
  assert.is(standing(switched, switchedMs - 1, rootExpiresMs), 'untrusted');
  assert.is(standing(switched, switchedMs - 1, rootExpiresMs - 1), 'valid');
  assert.is(standing(switched, rootExpiresMs - 1, rootExpiresMs), 'valid');
  assert.is(standing(moved, switchedMs - 1, rootExpiresMs), 'valid');
});

test('a new key creates a separate CA under the same root, and every node can open it', () => {
  const config = createConfig('new');
  const later = [signed(config, NOW_MS, true)];
  const [first, second] = [
    openCa(config, { ...at(NOW_MS), later }),
    openCa(config, { ...at(NOW_MS), later }),
  ];
  const [successor] = first.successors;
  assert.match(successor!.id, /^default\.[0-9a-f]{8}$/);
  assert.is(successor!.rootPem, first.rootPem);
  assert.not.equal(successor!.issuer.certificate.subject, first.issuer.certificate.subject);
  assert.equal(second.successors[0]!.issuer.key.seed(), successor!.issuer.key.seed());
  assert.not(later[0]!.key!.includes('PRIVATE'));
});

test('RFC 5280 §5: CRLs are scoped by issuer name, so no two keys share a name, even on the same day', () => {
  const config = createConfig('day');
  const later: LaterFile[] = [];
  for (const secs of [0, 1, 2]) later.push(signed(config, NOW_MS + secs * 1000, true, later));
  const ca = openCa(config, { ...at(NOW_MS), later });
  const subjects = [ca, ...ca.successors].map(
    ({ chainPem }) => new X509Certificate(chainPem).subject,
  );
  assert.equal(new Set(subjects).size, 4);
  assert.equal(subjects.slice(1, 3), ['CN=CA 2026-09-01', 'CN=CA 2026-09-01T00:00:01.000']);
});

test('a successor issues once it has reached all nodes, and URLs without an ID keep the first key', () => {
  const config = createConfig('successor');
  const ca = openCa(config, { ...at(NOW_MS), later: [signed(config, NOW_MS, true)] });
  const read = readConfig('', 'test');
  if (!read.ok) throw new Error('the defaults are no configuration');
  const idsAt = (nowMs: number): string[] => {
    const { cas } = buildPolicy(read.config, new Map([['default', ca]]), nowMs);
    return cas.map(
      ({ id, successorOf }) => `${id}${successorOf === undefined ? '' : ` of ${successorOf}`}`,
    );
  };
  const successor = `${ca.successors[0]!.id} of default`;
  assert.equal(idsAt(NOW_MS + 60_000), ['default', successor]);
  assert.equal(idsAt(NOW_MS + 120_000), [successor, 'default']);
});

test('a root that would expire first is renewed with the same key, and the old one keeps working', () => {
  const config = createConfig('root');
  const atMs = NOW_MS + 3.5 * YEAR_MS;
  const before = openCa(config, at(NOW_MS));
  const later = renewalFiles(config, at(atMs));
  const after = openCa(config, { ...at(atMs), later });
  assert.ok(after.rootExpiresMs > after.expiresMs && after.expiresMs > before.rootExpiresMs);
  assert.equal(after.warnings(atMs), []);
  const issuing = new X509Certificate(after.chainPem);
  for (const { rootPem } of [before, after]) {
    assert.ok(issuing.verify(new X509Certificate(rootPem!).publicKey));
    assert.ok(issuing.checkIssued(new X509Certificate(rootPem!)));
  }
  const early = openCa(config, { ...at(NOW_MS), later: renewalFiles(config, at(NOW_MS)) });
  assert.is(early.rootPem, before.rootPem, 'not while it lasts');
});

test('files that are unsigned or signed by another root are ignored', () => {
  const [own, other] = [createConfig('own'), createConfig('other')];
  const foreign = [signed(other, NOW_MS, false), signed(other, NOW_MS, true)];
  const list = rootListFile(other, at(NOW_MS + 5000));
  const later = [...foreign, list, { atMs: NOW_MS, pem: 'nothing' }];
  const plain = (ca: OpenedCa) => [ca.chainPem, ca.rootList?.number, ca.successors.length];
  assert.equal(plain(openCa(own, { ...at(NOW_MS), later })), plain(openCa(own, at(NOW_MS))));
});

test("a revoked intermediate stays on the root's CRL exactly once, whichever node signs the next", () => {
  const config = createConfig('listed');
  const entry = { serial: '0abc', atMs: NOW_MS, reason: 2 };
  const first = rootListFile(config, at(NOW_MS + 5000), [entry]);
  // A host whose server is not running does not know about the first one.
  const second = rootListFile(config, at(NOW_MS + 9000));
  const listed = (later: readonly LaterFile[]) =>
    openCa(config, { ...at(NOW_MS + 9000), later }).rootList?.revoked;
  assert.equal(listed([first, second]), [entry]);
  const third = rootListFile(config, { ...at(NOW_MS + 9500), later: [first, second] }, [entry]);
  assert.equal(listed([first, second, third]), [entry]);
});

test('a file that cannot be fully parsed does not stop a node from starting', () => {
  const config = createConfig('broken');
  const { pem } = signed(config, NOW_MS, false);
  const der = new Uint8Array(fromPem(pem)[0]!.der);
  // The first component of the issuer name claims to be longer than the whole name.
  parseCertificate(der).issuer[3] = 0x7f;
  const later = [{ atMs: NOW_MS, pem: toPem('CERTIFICATE', der) }];
  assert.is(openCa(config, { ...at(NOW_MS), later }).successors.length, 0);
});

test('without the key of the root nothing is signed, and the message helps', () => {
  const config = createConfig('safe');
  const refuses = (file: string, pattern: RegExp): void => {
    assert.throws(
      () => renewalFiles({ ...config, rootKeyFile: file }, at(NOW_MS)),
      (error: unknown) => error instanceof CaError && pattern.test(error.message),
    );
  };
  refuses(join(directory, 'none.pem'), /root key was not found at .* --root-key FILE/);
  const wrong = join(directory, 'wrong.pem');
  writeFileSync(wrong, generateCaKey('ec:P-256', random).toPem());
  refuses(wrong, /does not belong to the intermediate CA's issuer/);
  writeFileSync(wrong, readFileSync(config.certFile));
  refuses(wrong, /has a certificate, but no private key/);
  const damaged = fromPem(readFileSync(config.rootKeyFile, 'utf8'))[0]!.der;
  // This byte is in the private scalar.
  damaged[50]! ^= 1;
  writeFileSync(wrong, toPem('PRIVATE KEY', damaged));
  refuses(wrong, /this key is damaged/);
});

test.run();
