// Both sides of the end date of each CRL and OCSP response that a node serves, and of its signer.

import { hash, verify, X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../core/lib/time.ts';
import { nullValue, octetString, sequence, TAG, unsignedInteger } from '../../io/pki/der.ts';
import { readBitString, readDer, readTime } from '../../io/pki/der-reader.ts';
import { toPem } from '../../io/pki/pem.ts';
import { type Certificate, parseCertificate } from '../../io/pki/x509/certificate.ts';
import { buildCrl } from '../../io/pki/x509/crl.ts';
import { parseCrl } from '../../io/pki/x509/crl-reader.ts';
import { readMembers } from '../../io/pki/x509/csr-parts.ts';
import { makeIssuer } from '../../io/pki/x509/issuer.ts';
import { signCsr } from '../../io/pki/x509/make-csr.ts';
import { encodeName } from '../../io/pki/x509/name.ts';
import { encodedOid } from '../../io/pki/x509/oids.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import type { FileNode } from '../features/cluster/testing/file-node.ts';
import { akamu } from '../features/enrollment/testing/device.ts';
import { START_MS, setClock } from '../testing/clock.ts';
import { fixSuite } from '../testing/fixes.ts';
import {
  advance,
  certificatesInPem,
  certify,
  download,
  keyOf,
  order,
  pemOf,
  startWith,
} from './testing/dated-ca.ts';

allowWarnings('is missing keyUsage', 'the server certificate has expired');

const test = fixSuite();
const WEEK_MS = 7 * DAY_MS;
/** No response would end here by itself. */
const END_MS = START_MS + 10 * DAY_MS + 7000;
const ROOT = certify('root', 'root');
const ISSUING = certify('issuing', 'root');

/** Requests a status, and checks that the response, its signer and cached copies are valid now. */
async function ocsp(node: FileNode, { serial, issuer }: Certificate, by: 'issuing' | 'root') {
  const hashes = [issuer, keyOf(by).publicKey.bits].map((each) =>
    octetString(hash('sha1', each, 'buffer')),
  );
  const id = sequence(
    sequence(encodedOid('sha1'), nullValue()),
    ...hashes,
    unsignedInteger(Buffer.from(serial, 'hex')),
  );
  const request = Buffer.from(sequence(sequence(sequence(sequence(id))))).toString('base64');
  const { body, headers } = await download(node, `ca/ocsp/${encodeURIComponent(request)}`);
  const [status, content] = readMembers(readDer(body, TAG.sequence, 'response'));
  if (content === undefined) return assert.is(status!.content[0], 6, 'it must be `unauthorized`');
  const basic = readMembers(readMembers(content)[0]!)[1]!.content;
  const [data, , signature, certificates] = readMembers(readDer(basic, TAG.sequence, 'response'));
  const [, state, from, until] = readMembers(readMembers(readMembers(data!)[2]!)[0]!);
  const endMs = readTime(readMembers(until!)[0]!, 'nextUpdate');
  const signer = parseCertificate(readMembers(readMembers(certificates!)[0]!)[0]!.bytes);
  const { publicKey } = new X509Certificate(signer.der);
  assert.ok(verify('sha256', data!.bytes, publicKey, readBitString(signature!, 'signature')));
  const beginMs = readTime(from!, 'thisUpdate');
  assert.ok(beginMs <= Date.now() && Date.now() < endMs, 'a response must be current');
  assert.ok(
    signer.notBeforeMs <= beginMs && endMs <= signer.notAfterMs,
    'its signer must cover it',
  );
  assert.ok(signer.notAfterMs <= Date.now() + 2 * WEEK_MS, 'its signer must be short-lived');
  const cachedMs = 1000 * Number(/max-age=(\d+)/.exec(headers.get('cache-control')!)![1]);
  assert.ok(Date.now() + cachedMs <= endMs, 'a cache must not keep a response past its end');
  return { endMs, signerEndMs: signer.notAfterMs, isRevoked: (state!.tag & 0x1f) === 1 };
}

async function crl(node: FileNode, path = 'ca/crl') {
  return parseCrl((await download(node, path)).body);
}

for (const days of [1, 5, 30]) {
  test(`responses for ${days} days and their signers are replaced before they end`, async () => {
    const settings = `validity_days = 365\ncrl_next_update_secs = ${days * 86_400}`;
    const node = await startWith(pemOf(ISSUING, ROOT), settings);
    const { leaf } = await order(node);
    const lifetimeMs = Math.min(days * DAY_MS, WEEK_MS);
    const check = async (atMs: number) => {
      setClock(atMs);
      const { thisUpdateMs, nextUpdateMs } = await crl(node);
      const leftDays = (nextUpdateMs - atMs + 1000) / DAY_MS;
      assert.ok(
        thisUpdateMs <= atMs && leftDays >= days / 2 && nextUpdateMs <= atMs + days * DAY_MS,
      );
      const both = [(await ocsp(node, leaf, 'issuing'))!, (await ocsp(node, ISSUING, 'root'))!];
      for (const { endMs } of both)
        assert.ok(endMs >= atMs + lifetimeMs / 2 && endMs <= atMs + lifetimeMs);
      return { ...both[0]!, crlEndMs: nextUpdateMs };
    };
    let last = await check(START_MS);
    const dates = ['endMs', 'crlEndMs', 'signerEndMs', 'endMs', 'endMs', 'signerEndMs'] as const;
    for (const date of dates) {
      const endMs = last[date];
      await check(endMs - 1);
      last = await check(endMs);
    }
  });
}

test('a certificate has a status until it expires, and stays on the CRL for two more days', async () => {
  const node = await startWith(pemOf(ISSUING, ROOT), 'validity_days = 3');
  setClock(START_MS + 7000);
  const [{ leaf: good }, { leaf: revoked }] = [await order(node), await order(node)];
  await akamu(node, 'revoke', revoked.serial);
  const endMs = good.notAfterMs;
  setClock(endMs - 1);
  for (const leaf of [good, revoked]) {
    const response = (await ocsp(node, leaf, 'issuing'))!;
    assert.equal([response.endMs, response.isRevoked], [endMs, leaf === revoked]);
  }
  setClock(endMs);
  for (const leaf of [good, revoked]) assert.is(await ocsp(node, leaf, 'issuing'), undefined);
  setClock(endMs + 2 * DAY_MS - 1);
  assert.is((await crl(node)).revoked[0]?.serial, revoked.serial);
});

for (const expiring of ['issuing', 'root'] as const) {
  test(`no status outlasts the ${expiring} certificate`, async () => {
    const issuing = expiring === 'issuing' ? certify('issuing', 'root', END_MS) : ISSUING;
    const root = expiring === 'root' ? certify('root', 'root', END_MS) : ROOT;
    const node = await startWith(pemOf(issuing, root));
    const { leaf } = await order(node);
    await advance(node, END_MS - 1);
    const responses = {
      issuing: await ocsp(node, leaf, 'issuing'),
      root: await ocsp(node, issuing, 'root'),
    };
    assert.equal([responses.issuing?.endMs, responses.root?.endMs], [END_MS, END_MS]);
    assert.is(responses[expiring]?.signerEndMs, END_MS);
    if (expiring === 'issuing') assert.is((await crl(node)).nextUpdateMs, END_MS);
    await advance(node, END_MS);
    assert.is(await ocsp(node, leaf, 'issuing'), undefined);
    assert.is(await ocsp(node, issuing, 'root'), undefined);
    assert.ok(
      (await crl(node)).nextUpdateMs > END_MS,
      'an expired CA must still have a current CRL',
    );
  });
}

test('a subordinate CA has a status until it expires', async () => {
  allowWarnings('it names no CRL');
  const node = await startWith(pemOf(ISSUING, ROOT));
  setClock(START_MS + 7000);
  const csr = signCsr(keyOf('mesh'), encodeName({ commonName: 'mesh' }), []);
  writeFileSync('mesh.csr', toPem('CERTIFICATE REQUEST', csr));
  const options = '--days 3 --name-constraints mesh.test --root-key data/ca/root-key.pem';
  await akamu(node, ...`ca sign mesh.csr ${options} --out mesh.pem --yes`.split(' '));
  const [mesh] = certificatesInPem(readFileSync('mesh.pem', 'utf8'));
  await advance(node, mesh!.notAfterMs - 1);
  assert.is((await ocsp(node, mesh!, 'root'))?.endMs, mesh!.notAfterMs);
  await advance(node, mesh!.notAfterMs);
  assert.is(await ocsp(node, mesh!, 'root'), undefined);
});

test("of a root's CRLs, a current one is served, and else the latest that has expired", async () => {
  const issuer = makeIssuer(keyOf('root'), ROOT.der);
  const day = (count: number) => START_MS + count * DAY_MS;
  // The first day, the last day and the number of entries. A node prefers the CRL with more.
  const lists = [
    [-9, 0, 3],
    [-2, 2, 2],
    [-1, 6, 1],
    [4, 8, 1],
  ] as const;
  const pems = lists.map(([from, until, length], number) => {
    const revoked = ['0a', '0b', '0c']
      .slice(0, length)
      .map((serial) => ({ serial, atMs: day(-9), reason: 1 }));
    const dates = { thisUpdateMs: day(from), nextUpdateMs: day(until) };
    return toPem('X509 CRL', buildCrl({ issuer, number: number + 1, revoked, ...dates }));
  });
  const node = await startWith(pemOf(ISSUING, ROOT) + pems.join(''));
  const served: number[] = [];
  for (const atMs of [2, 4, 8].flatMap((count) => [day(count) - 1, day(count)])) {
    await advance(node, atMs);
    const { der, number } = await crl(node, 'ca/root.crl');
    assert.match(`${(await download(node, 'ca/crl.pem')).body}`, toPem('X509 CRL', der));
    served.push(Number(number));
  }
  assert.equal(served, [2, 3, 3, 4, 4, 4]);
});

test.run();
