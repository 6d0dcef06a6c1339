// The start, `akamu config check` and the commands see the same CA.

import { appendFileSync, copyFileSync, mkdirSync, rmSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import type { OpenedCa } from '../../ca/ca.ts';
import { rootListFile } from '../../ca/testing/ceremony.ts';
import { loadForStart } from './loader.ts';
import { type Host, withHost } from './testing/host.ts';

allowWarnings('ca-revoked');

const REVOKED = /^1 .*its issuer was revoked/;

function crlRevoking(host: Host, { issuer }: OpenedCa): string {
  const entry = { serial: issuer.certificate.serial, atMs: Date.now(), reason: 2 };
  return rootListFile(...host.ceremony(), [entry]).pem;
}

/** Puts a CA under the same root in place of the other CA. */
function addTwin(host: Host): void {
  mkdirSync(host.path('twin'));
  for (const name of ['root.pem', 'root-key.pem'])
    copyFileSync(host.path(`ca/${name}`), host.path(`twin/${name}`));
  host.settings = `is_default = true\n[[ca]]\nid = "twin"
key_file = "${host.path('twin/key.pem')}"\ncert_file = "${host.path('twin/cert.pem')}"`;
}

test("a CRL in another CA's cert_file revokes a key for config check and the commands too", () =>
  withHost(async (host) => {
    const ca = await host.startOnce();
    addTwin(host);
    await host.startOnce();
    appendFileSync(host.path('twin/cert.pem'), crlRevoking(host, ca));
    assert.match(await host.run('config check'), REVOKED);
    assert.match(await host.run('ca renew'), /^1 .*was revoked/);
    assert.ok((await host.startOnce()).revocation);
  }));

for (const isReplicated of [true, false]) {
  const state = isReplicated ? 'replicated' : 'known only to this node';
  test(`config check applies the revocation of an overwritten certificate that is ${state}`, () =>
    withHost(async (host) => {
      const ca = await host.startOnce();
      assert.match(await host.run('ca renew'), /^0 /);
      if (isReplicated) await host.startOnce();
      appendFileSync(host.path('ca/cert.pem'), crlRevoking(host, ca));
      assert.match(await host.run('config check'), REVOKED);
      assert.ok((await host.startOnce()).revocation);
    }));
}

test('config check refuses a replaced key that the start must not replicate', () =>
  withHost(async (host) => {
    host.settings = '[server]\nforbid_key_replication = true';
    await host.startOnce();
    host.replaceFiles();
    const refusal = /has a new key, and forbid_key_replication is set/;
    assert.match(await host.run('config check'), new RegExp(`^1 .*${refusal.source}`));
    assert.match(await host.startOnce().then(() => 'started', String), refusal);
  }));

test("config check finds the first key lost if the cluster secret's file is missing", () =>
  withHost(async (host) => {
    allowWarnings('base_url points');
    await host.startOnce();
    host.replaceFiles();
    assert.match(await host.run('config check'), /^0 /);
    rmSync(host.path('a/cluster-secret.pem'));
    const refusal = /has a different key than this CA had before/;
    assert.match(await host.run('config check'), refusal);
    assert.match(await host.startOnce().then(() => 'started', String), refusal);
  }));

test('a command refuses replaced files that the start refuses', () =>
  withHost(async (host) => {
    await host.startOnce();
    for (const name of ['ca/root.pem', 'ca/root-key.pem']) rmSync(host.path(name));
    host.replaceFiles();
    assert.match(await host.run('ca renew'), /^1 .*do not have the same parent/);
  }));

test('after the files were replaced, the commands renew the new key, whether or not the server runs', () =>
  withHost(async (host) => {
    const first = await host.startOnce();
    const serials = new Set([host.replaceFiles().issuer.certificate.serial]);
    const requireRenewed = async (): Promise<void> => {
      await host.node.caWatch.refresh();
      const { issuer, successors } = host.node.authorities.get('main')!;
      assert.is(issuer.certificate.serial, first.issuer.certificate.serial);
      assert.is(successors.length, 1);
      const { serial } = successors[0]!.issuer.certificate;
      assert.not(serials.has(serial));
      serials.add(serial);
    };
    await host.startOnce();
    host.settings = 'ca_validity_years = 11';
    assert.match(await host.run('ca renew'), /^0 .*saved to/);
    await host.start();
    await requireRenewed();
    host.settings = 'ca_validity_years = 12';
    assert.match(await host.run(`ca renew --output ${host.path('renewed.pem')}`), /^0 .*saved to/);
    assert.match(await host.run('ca renew'), /^0 .*all nodes will start using it/);
    await requireRenewed();
  }));

test("a record that gives one key's chain to another key does not stop the start", () =>
  withHost(async (host) => {
    await host.start();
    assert.match(await host.run('ca renew --new-key --delay 0'), /^0 /);
    const { config } = host;
    const { caWatch, authorities } = host.node;
    const { loaded, records } = authorities.get('main')!.history!;
    const [issuer] = records.issuers;
    const [chain] = records.chains;
    const firstKey = loaded.issuer.key.publicKey.spkiHash;
    const wrong = [
      { issuers: [issuer!], chains: [{ ...chain!, key: firstKey, notAfterMs: 2 ** 42 }] },
      {
        issuers: [{ ...issuer!, key: 'other' }],
        chains: [{ ...chain!, id: 'main', key: 'other' }],
      },
    ];
    for (const each of wrong) {
      const inputs = { ...caWatch.source, records: { ...each, revocations: [] } };
      const ca = loadForStart(
        config,
        config.ca.at(-1)!,
        new Map([['main', loaded]]),
        inputs,
        Date.now(),
      );
      assert.is(ca.issuer.key.publicKey.spkiHash, firstKey);
    }
  }));

test('a CA can be renewed with --yes while another one cannot be rebuilt for the plan', () =>
  withHost(async (host) => {
    allowWarnings(
      'cannot check the existing',
      'cannot reload the CA',
      'request failed with an internal error',
    );
    await host.startOnce();
    addTwin(host);
    const { authorities } = await host.start();
    const { history } = authorities.get('twin')!;
    const broken = { ...history!.loaded, issuer: authorities.get('main')!.issuer, parents: [] };
    Object.assign(history!, { loaded: broken });
    const line = 'ca renew --new-key --delay 0';
    assert.match(await host.run(line), /^1 .*cannot check the existing certificates.*pass --yes/);
    const renewed = await host.run(`${line} --yes`);
    assert.match(renewed, /^0 .*cannot check the existing certificates/);
  }));

test.run();
