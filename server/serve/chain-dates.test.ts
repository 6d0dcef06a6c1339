// Both sides of the end date of each certificate that a node serves: its CAs' and its own.

import * as assert from 'uvu/assert';
import { CA_PATHS } from '../../core/features/ca/paths.ts';
import { PROPAGATION_MS } from '../../core/features/ca/rollover.ts';
import { DAY_MS } from '../../core/lib/time.ts';
import { type Certificate, parseCertificate } from '../../io/pki/x509/certificate.ts';
import { isSignedBy } from '../../io/pki/x509/signed-by.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import type { FileNode } from '../features/cluster/testing/file-node.ts';
import { akamu, certificatesIn, send } from '../features/enrollment/testing/device.ts';
import { issueToOperator } from '../features/own-tls/operator-certificate.ts';
import { MINUTE_MS, START_MS, setClock } from '../testing/clock.ts';
import { fixSuite } from '../testing/fixes.ts';
import {
  advance,
  certificatesInPem,
  certify,
  download,
  handshakes,
  LATER_MS,
  order,
  pemOf,
  startWith,
  UNVERIFIED,
} from './testing/dated-ca.ts';

allowWarnings(
  'expired at',
  'is missing keyUsage',
  'the server certificate expires soon',
  'the server certificate has expired',
);

const test = fixSuite();
const END_MS = START_MS + 10 * DAY_MS;
const ROOT = certify('root', 'root');
const ISSUING = certify('issuing', 'root');
const ROOT_KEY = ['--root-key', 'data/ca/root-key.pem'];

/** Returns a function that names the channels that now serve a certificate. */
async function channelsOf(node: FileNode): Promise<(certificate: Certificate) => string> {
  const bodies = new Map<string, Buffer | string>();
  for (const [name, path] of Object.entries(CA_PATHS))
    bodies.set(name, (await download(node, path.replace('*', 'default'))).body);
  const { chain } = await order(node);
  for (const suffix of ['', '/alternate', '/full'])
    bodies.set(`cert${suffix}`, await chain(suffix));
  bodies.set('cacerts', certificatesIn(await send(node, 'cacerts', UNVERIFIED)).join(''));
  for (const [name, sent] of await handshakes(node)) bodies.set(`tls/${name}`, pemOf(...sent));
  return (certificate) => {
    const forms = [pemOf(certificate), Buffer.from(certificate.der)];
    const found = [...bodies].filter(([, body]) =>
      forms.some((form) => Buffer.from(body).includes(form)),
    );
    return found.map(([name]) => name).join(' ');
  };
}

for (const [first, crossMs, oldRootMs] of [
  ['cross-certificate', END_MS, LATER_MS],
  ['old root', LATER_MS, END_MS],
] as const) {
  test(`an alternate chain is offered until its ${first} expires, and caps nothing`, async () => {
    const [cross, oldRoot] = [certify('root', 'old', crossMs), certify('old', 'old', oldRootMs)];
    const node = await startWith(pemOf(ISSUING, ROOT, cross, oldRoot));
    for (const atMs of [END_MS - 1, END_MS]) {
      await advance(node, atMs);
      for (const when of ['while running', 'after a restart']) {
        const channels = await channelsOf(node);
        const offered = ['parent-of cert/alternate cacerts tls/est', 'roots cacerts'];
        assert.equal([cross, oldRoot].map(channels), atMs < END_MS ? offered : ['', ''], when);
        assert.match(channels(ROOT), /^(parent-of )?root roots .*cert\/full cacerts/);
        assert.ok((await order(node)).leaf.notAfterMs > END_MS + DAY_MS);
        if (when === 'while running') await node.restart();
      }
    }
  });
}

test('a cross-signed default chain caps nothing, and the other takes over at its end', async () => {
  const cross = certify('root', 'old', END_MS);
  const node = await startWith(pemOf(ISSUING, cross, certify('old', 'old'), ROOT));
  setClock(END_MS - 2000);
  await node.restart();
  assert.match((await channelsOf(node))(cross), 'chain cert cert/full cacerts tls/acme');
  assert.ok((await order(node)).leaf.notAfterMs > END_MS + DAY_MS);
  await advance(node, END_MS);
  const channels = await channelsOf(node);
  assert.is(channels(cross), '');
  assert.match(channels(ROOT), /root roots .*cert\/full cacerts/);
  await node.restart();
  assert.is((await channelsOf(node))(cross), '');
});

for (const name of ['issuing', 'root']) {
  test(`a start prefers the ${name} certificate that is valid, and then the one that lasts`, async () => {
    const short = certify(name, 'root', END_MS);
    const middle = certify(name, 'root', END_MS + DAY_MS);
    const future = certify(name, 'root', LATER_MS, END_MS);
    const node = await startWith(pemOf(short, future, middle, name === 'root' ? ISSUING : ROOT));
    for (const [atMs, wanted] of [
      [END_MS - 1, middle],
      [END_MS, future],
    ] as const) {
      setClock(atMs);
      await node.restart();
      const { body } = await download(node, name === 'root' ? 'ca/root.cer' : 'ca/issuer.cer');
      assert.ok(
        body.equals(wanted.der),
        `the preferred certificate must be served at ${atMs - END_MS} ms`,
      );
    }
  });
}

for (const expiring of ['issuing', 'middle', 'root']) {
  test(`no certificate outlasts the ${expiring} certificate, and issuance ends with it`, async () => {
    const path = [
      ['issuing', 'middle'],
      ['middle', 'root'],
      ['root', 'root'],
    ] as const;
    const chain = path.map(([name, by]) =>
      certify(name, by, name === expiring ? END_MS : LATER_MS),
    );
    const node = await startWith(pemOf(...chain));
    const { newOrder } = await order(node);
    await advance(node, END_MS - 1000);
    const operator = issueToOperator('jane', node.server.issuer(), Date.now()).cert;
    const own = [...(await handshakes(node)).values(), certificatesInPem(operator)];
    for (const [leaf] of [[(await order(node)).leaf], ...own]) assert.is(leaf!.notAfterMs, END_MS);
    assert.is(certificatesIn(await send(node, 'cacerts', UNVERIFIED)).length, 3);
    await advance(node, END_MS);
    assert.match(await newOrder(), /expired/);
    const reply = await send(node, 'cacerts', UNVERIFIED);
    const left = reply.status === 404 ? '' : certificatesIn(reply).join('');
    assert.is(left, expiring === 'root' ? '' : pemOf(chain[2]!), 'cacerts must drop a dead chain');
    const restart = await node.restart().then(() => 'started', String);
    assert.match(restart, expiring === 'issuing' ? 'the certificate expired' : 'started');
  });
}

async function replaceKey(node: FileNode): Promise<Certificate> {
  await akamu(node, 'ca', 'renew', '--new-key', ...ROOT_KEY, '--yes');
  await node.server.caWatch.refresh();
  return node.server.defaultCa.successors[0]!.issuer.certificate;
}

test('an earlier intermediate and its CRL stay in the bundles until it expires', async () => {
  const old = certify('issuing', 'root', END_MS);
  const node = await startWith(pemOf(old, ROOT));
  const next = await replaceKey(node);
  const crlCount = async () => `${(await download(node, 'ca/crl.pem')).body}`.split('BEGIN').length;
  await advance(node, END_MS - 1);
  assert.is((await channelsOf(node))(old), 'issuer issuer-of cacerts');
  const before = await crlCount();
  await advance(node, END_MS);
  const channels = await channelsOf(node);
  assert.not.match(channels(old), 'cacerts');
  assert.is(
    channels(next),
    'chain cert cert/alternate cert/full cacerts tls/acme tls/est tls/admin',
  );
  assert.is(await crlCount(), before - 1);
});

test('after a move to a new root, the chain to the old one is offered until that expires', async () => {
  allowWarnings('the certificate', 'ca: the certificate of', 'clients that do not trust');
  const old = certify('root', 'root', END_MS);
  const node = await startWith(pemOf(certify('issuing', 'root', END_MS), old));
  await akamu(node, 'ca', 'new-root', ...ROOT_KEY, '--new-root-key', 'next-key.pem', '--yes');
  await advance(node, START_MS + PROPAGATION_MS);
  await akamu(node, 'ca', 'switch-root', '--yes');
  await advance(node, END_MS - 1);
  const { chain } = await order(node);
  const cross = certificatesInPem(await chain('/alternate')).at(-1)!;
  assert.ok(isSignedBy(cross, old) && cross.notAfterMs === END_MS);
  assert.is((await channelsOf(node))(cross), 'cert/alternate cacerts tls/est');
  await advance(node, END_MS);
  assert.is((await channelsOf(node))(cross), '');
});

test('a renewal replaces the certificates that would expire first', async () => {
  const old = [certify('issuing', 'root', END_MS), certify('root', 'root', END_MS)];
  const node = await startWith(pemOf(...old));
  await akamu(node, 'ca', 'renew', '--renew-root', ...ROOT_KEY, '--yes');
  for (const atMs of [END_MS - 1, END_MS]) {
    await advance(node, atMs);
    assert.equal(old.map(await channelsOf(node)), ['', '']);
  }
});

for (const [event, endMs, switchMs] of [
  ['it has had time to replicate', LATER_MS, START_MS + PROPAGATION_MS],
  ['the old one expires', START_MS + MINUTE_MS, START_MS + MINUTE_MS],
] as const) {
  test(`a new intermediate takes over as soon as ${event}`, async () => {
    const old = certify('issuing', 'root', endMs);
    const node = await startWith(pemOf(old, ROOT));
    const next = await replaceKey(node);
    for (const [atMs, issuer] of [
      [switchMs - 1000, old],
      [switchMs, next],
    ] as const) {
      await advance(node, atMs);
      assert.ok(isSignedBy((await order(node)).leaf, issuer));
      assert.ok(isSignedBy((await handshakes(node)).get('acme')![0]!, issuer));
    }
  });
}

for (const settings of ['', 'validity_days = 3']) {
  test(`a node renews its own certificates after two thirds of their life ${settings}`, async () => {
    const node = await startWith(pemOf(ISSUING, ROOT), settings);
    const leavesAt = async (atMs: number) => {
      await advance(node, atMs);
      const leaves = [...(await handshakes(node)).values()].map(([leaf]) => leaf!);
      const { secureContext } = await node.server.tlsFor('syslog')();
      leaves.push(parseCertificate(secureContext!.context.getCertificate()));
      for (const leaf of leaves) assert.ok(leaf.notBeforeMs <= atMs && atMs < leaf.notAfterMs);
      return leaves;
    };
    let leaves = await leavesAt(START_MS);
    for (const _ of ['first', 'second']) {
      const { notBeforeMs, notAfterMs } = leaves[0]!;
      const dueMs = notBeforeMs + ((notAfterMs - notBeforeMs) * 2) / 3;
      // Without its timer, a listener checks only if the clock has moved by over two minutes.
      const [before, after] = [await leavesAt(dueMs - 3 * MINUTE_MS), await leavesAt(dueMs)];
      for (const [index, { serial }] of leaves.entries()) {
        assert.is(before[index]!.serial, serial, 'a certificate must be kept until it is due');
        assert.is.not(after[index]!.serial, serial, 'a certificate must be renewed when it is due');
      }
      leaves = after;
    }
    await leavesAt(leaves[0]!.notAfterMs);
  });
}

test.run();
