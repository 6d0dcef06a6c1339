// Which CAs a file names, and which peers TLS then accepts, on real connections in both directions.

import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { connect, createServer, type TLSSocket } from 'node:tls';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  certified,
  type Holder,
  root,
} from '../../server/features/acme/validate/testing/device.ts';
import { tempDir } from '../testing/temp-dir.ts';
import { toPem } from './pem.ts';
import { readTlsTrust, readTrustAnchors } from './trust-anchors.ts';

const directory = tempDir();

const company = root({ name: 'Company' });
const staff = certified(company, { name: 'Staff', pathLength: 1 });
const guests = certified(company, { name: 'Guests', pathLength: 0 });
const OF_STAFF = [certified(staff), staff, company] as const;
const OF_GUESTS = [certified(guests), guests, company] as const;

const pemOf = (chain: readonly Holder[]): string => {
  return chain.map(({ der }) => toPem('CERTIFICATE', der)).join('');
};

function fileOf(...certificates: readonly Holder[]): string {
  const file = join(directory, 'ca.pem');
  writeFileSync(file, pemOf(certificates));
  return file;
}

function anchorsIn(...certificates: readonly Holder[]): readonly string[] {
  return readTrustAnchors(fileOf(...certificates)).map(({ subject }) => subject.slice(3));
}

/** Whether a server and a client that trust the file accept this chain. They must agree. */
async function accepts(file: string, chain: readonly [Holder, ...Holder[]]): Promise<boolean> {
  const key = chain[0].privateKey.export({ type: 'pkcs8', format: 'pem' });
  const options = { ca: readTlsTrust(file), cert: pemOf(chain), key, rejectUnauthorized: false };
  const server = createServer({ ...options, requestCert: true }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const checkServerIdentity = (): undefined => undefined;
  const client = connect({ ...options, host: '127.0.0.1', port, checkServerIdentity });
  const both = [once(server, 'secureConnection'), once(client, 'secureConnect')];
  const [accepted] = (await Promise.all(both))[0] as [TLSSocket];
  client.destroy();
  accepted.destroy();
  server.close();
  assert.is(accepted.authorized, client.authorized);
  return client.authorized;
}

test('an intermediate is trusted without its root, and its sibling is not', async () => {
  assert.ok(await accepts(fileOf(staff), OF_STAFF));
  assert.ok(await accepts(fileOf(staff), [OF_STAFF[0]]));
  assert.not.ok(await accepts(fileOf(staff), OF_GUESTS));
});

test("a chain's anchor is its lowest CA, in any order", async () => {
  assert.ok(await accepts(fileOf(staff, company), OF_STAFF));
  assert.not.ok(await accepts(fileOf(company, staff), OF_GUESTS));
  const team = certified(staff, { name: 'Team', pathLength: 0 });
  assert.equal(anchorsIn(company, team, staff, guests), ['Team', 'Guests']);
});

test('a root alone covers all of its intermediates', async () => {
  assert.ok(await accepts(fileOf(company), OF_GUESTS));
});

test('an expired intermediate is not trusted, and does not fall back to its root', async () => {
  const old = certified(company, { name: 'Old', pathLength: 0, notAfterMs: Date.UTC(2020, 0) });
  assert.not.ok(await accepts(fileOf(old, company), [certified(old), old]));
  assert.not.ok(await accepts(fileOf(old, company), OF_GUESTS));
});

test('renewed roots, cross-signed roots and leaves do not displace their issuers', () => {
  const next = root({ name: 'Next' });
  const crossSigned = certified(company, { name: 'Next', keys: next, pathLength: 5 });
  assert.equal(anchorsIn(company, next, crossSigned), ['Company', 'Next', 'Next']);
  assert.is(anchorsIn(company, root({ name: 'Company', keys: company })).length, 2);
  assert.equal(anchorsIn(OF_STAFF[0], staff), ['Device', 'Staff']);
});

test('two CAs that cross-sign each other are both anchors', () => {
  const partner = root({ name: 'Partner' });
  const ours = certified(partner, { name: 'Company', keys: company, pathLength: 5 });
  const theirs = certified(company, { name: 'Partner', keys: partner, pathLength: 5 });
  assert.equal(anchorsIn(ours, theirs), ['Company', 'Partner']);
});

test('a malformed certificate is reported with its file', () => {
  const file = fileOf(staff, { ...staff, der: staff.der.subarray(0, 90) });
  assert.throws(() => readTrustAnchors(file), /ca\.pem.*malformed certificate/);
});

test.run();
