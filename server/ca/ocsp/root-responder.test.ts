// Which certificates a root's OCSP responder knows, and when it can sign.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseCertificate } from '../../../io/pki/x509/certificate.ts';
import { extKeyUsage } from '../../../io/pki/x509/extensions.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { buildCa } from '../ca.ts';
import { keyHash } from '../history/derive.ts';
import { subordinatesUnder } from '../history/subordinates.ts';
import {
  type CaInMemory,
  CONFIG,
  caOf,
  certificates,
  certify,
  crlFile,
  NOW_MS,
  pemOf,
} from '../testing/pki.ts';
import { onlineRootKey, openRootAuthority } from './root-responder.ts';

const root = certify('Root');
const issuing = certify('CA', { by: root });
const keyFile = join(tempDir(), 'root-key.pem');
const open = (ca: Pick<CaInMemory, 'history' | 'secret' | 'later'>) =>
  openRootAuthority(buildCa(CONFIG, ca.history, ca), keyFile, CONFIG);

test('only a root that has signed an intermediate itself has a responder', () => {
  const below = certify('Below', { by: issuing });
  for (const chain of [[issuing], [root], [below, issuing, root]])
    assert.is(open(caOf(...chain)), undefined);
});

test('it knows the intermediates, its own subordinate CAs, and what the root has revoked', () => {
  const [mesh, lost] = [certify('Mesh', { by: root }), certify('Lost', { by: root })];
  const foreign = certify('Foreign', { by: issuing });
  const records = (
    [
      [mesh, root],
      [foreign, issuing],
      [certify('Forged'), root],
      [lost, lost],
    ] as const
  ).map(([ca, by]) => {
    const { serial, notAfterMs } = ca.certificate;
    const keys = { parent: keyHash(by.certificate), key: keyHash(ca.certificate) };
    return { ...keys, serial, notAfterMs, subject: serial, pem: pemOf(ca), atMs: 0 };
  });
  const subordinates = subordinatesUnder(certificates(root, issuing), records, []);
  const ca = caOf(issuing, root).with(crlFile(root, lost));
  const { standings } = open({ ...ca, history: { ...ca.history, subordinates } })!;
  const serials = certificates(issuing, mesh, lost).map(({ serial }) => serial);
  assert.equal([...standings.keys()], serials);
  const statuses = [...standings.values()].map(({ status }) => status);
  assert.equal(statuses, ['good', 'good', { atMs: NOW_MS, reason: 1 }]);
});

test('an unusable root key is read again only after a minute', async () => {
  const { responderAt } = open(caOf(issuing, root))!;
  const { now } = performance;
  try {
    performance.now = () => 0;
    for (const content of ['damaged', issuing.key.toPem()]) {
      writeFileSync(keyFile, content);
      assert.is(onlineRootKey(keyFile, CONFIG, root.certificate), undefined);
    }
    assert.is(await responderAt(NOW_MS), undefined);
    writeFileSync(keyFile, root.key.toPem());
    performance.now = () => 59_999;
    assert.is(await responderAt(NOW_MS), undefined);
    performance.now = () => 60_000;
    const { certificate } = (await responderAt(NOW_MS))!;
    assert.ok(Buffer.from(root.certificate.subject).equals(parseCertificate(certificate!).issuer));
  } finally {
    performance.now = now;
  }
});

test('a root that cannot delegate does not sign responses itself', async () => {
  const limited = certify('Root', { key: root.key, more: [extKeyUsage(['serverAuth'])] });
  writeFileSync(keyFile, root.key.toPem());
  assert.is(await open(caOf(issuing, limited))!.responderAt(NOW_MS), undefined);
});

test.run();
