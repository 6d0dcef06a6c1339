// Editing the `id` of a CA loses nothing.

import { X509Certificate } from 'node:crypto';
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { WebResponse } from '../../../core/lib/web.ts';
import { parseCrl } from '../../../io/pki/x509/crl-reader.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { until } from '../../../tools/rig/until.ts';
import { fileId } from '../../ca/history/derive.ts';
import { copyOf } from '../../ca/history/replaced-key.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { AcmeClient } from '../../testing/acme-client.ts';
import type { Member } from '../../testing/member.ts';
import { withMembers } from '../../testing/members.ts';
import { forecast } from './forecast.ts';
import { issuerStandings } from './issuers.ts';
import { sharedCopy } from './key-copies.ts';
import { loadForStart } from './loader.ts';
import { keyCopyEntry } from './stored-format.ts';
import { withHost } from './testing/host.ts';

const PROD = 'id = "prod"';

/** Issues a certificate, and returns its serial number and a function that revokes it. */
async function issue(node: Member) {
  const client = new AcmeClient();
  await client.register(node);
  const { raw, serialNumber } = new X509Certificate(
    (await client.certificate([node], 'a.example.com')).pem,
  );
  const revoke = async (at: Member): Promise<void> => {
    const payload = { certificate: raw.toString('base64url') };
    assert.is((await client.post(at, 'https://acme.test/acme/revoke-cert', payload)).status, 200);
  };
  return { serial: serialNumber.toLowerCase(), revoke };
}

/** The serial numbers on a CRL; undefined if the node does not serve it. */
async function crl({ engine }: Member, id: string): Promise<readonly string[] | undefined> {
  const request = { method: 'GET', target: `/ca/${id}/crl`, contentType: '', body: '' };
  const response = await new Promise<WebResponse | undefined>((done) =>
    engine.answer(request, done),
  );
  if (response?.status !== 200) return undefined;
  return parseCrl(response.body as Uint8Array).revoked.map(({ serial }) => serial);
}

test('revocations stay on the CRL and in searches through several edits, also back to the first ID', () =>
  withHost(async (host) => {
    const revoked: string[] = [];
    const ids = ['main', 'prod', 'default', 'main'];
    for (const [index, id] of ids.entries()) {
      host.settings = `id = "${id}"`;
      const node = await host.start();
      const { serial, revoke } = await issue(node);
      await revoke(node);
      revoked.push(serial);
      for (const each of ids.slice(0, index + 1))
        assert.equal(await crl(node, each), revoked.toSorted());
      const listed = await host.run(`cert list --ca ${id} --json`);
      for (const each of revoked) assert.match(listed, each);
      await host.stop();
    }
  }));

test('another key under a new ID is another CA', () =>
  withHost(async (host) => {
    await host.startOnce();
    host.replaceFiles();
    host.settings = PROD;
    const { formerIds, successors } = await host.startOnce();
    assert.equal([formerIds, successors], [[], []]);
  }));

test('two CAs with one key each list all its revocations', () =>
  withHost(async (host) => {
    allowWarnings('ca-misconfigured', 'two CAs have the same name');
    await host.startOnce();
    cpSync(host.path('ca'), host.path('twin'), { recursive: true });
    host.settings = `is_default = true\n[[ca]]\nid = "twin"
key_file = "${host.path('twin/key.pem')}"\ncert_file = "${host.path('twin/cert.pem')}"`;
    const node = await host.start();
    const { serial, revoke } = await issue(node);
    assert.equal(await crl(node, 'twin'), []);
    await revoke(node);
    assert.equal(await crl(node, 'twin'), [serial]);
  }));

test('later keys follow, with their CRLs and withdrawals, and the commands can renew them', () =>
  withHost(async (host) => {
    allowWarnings('base_url points', 'change withdrawn');
    const ca = (id: string) => host.node.authorities.get(id)!;
    await host.start();
    assert.match(await host.run('ca renew --new-key --delay 0'), /^0 /);
    const { id: kept } = ca('main').successors[0]!;
    const { serial, revoke } = await issue(host.node);
    assert.match(await host.run('ca renew --new-key --delay 0'), /^0 /);
    const withdrawn = ca('main').history!.successors[1]!;
    const { command } = host.node.engine.operator() as OperatorSide;
    await command({ kind: 'withdraw-from-ca', type: 'key', id: `main/${withdrawn.key}` });
    await host.stop();

    host.settings = `${PROD}\nca_validity_years = 11`;
    assert.match(await host.run('config check'), /^0 /);
    const node = await host.start();
    const renamed = kept.replace('main', 'prod');
    assert.equal(
      ca('prod').successors.map(({ id }) => id),
      [renamed],
    );
    await revoke(node);
    for (const id of [kept, renamed]) assert.equal(await crl(node, id), [serial]);
    const untrusted = issuerStandings(node.authorities).filter((each) => each.untrusted.length > 0);
    assert.equal(
      untrusted.map(({ id }) => id),
      [`prod.${withdrawn.tag}`, `main.${withdrawn.tag}`],
    );

    const before = ca('prod').successors[0]!.expiresMs;
    assert.match(await host.run('ca renew'), /^0 /);
    assert.equal(
      ca('prod').successors.map(({ id, expiresMs }) => [id, expiresMs > before]),
      [[renamed, true]],
    );
    assert.equal(
      node.caWatch.source.records.issuers.map((each) => each.ca),
      ['main', 'main'],
    );
  }));

test('a CA whose files were replaced keeps its first key', () =>
  withHost(async (host) => {
    const first = await host.startOnce();
    host.replaceFiles();
    await host.startOnce();
    host.settings = PROD;
    for (let starts = 0; starts < 2; starts++) {
      const { issuer, formerIds, successors } = await host.startOnce();
      assert.equal([issuer.keyId, formerIds, successors.length], [first.issuer.keyId, ['main'], 1]);
    }
  }));

test('a replaced first key is kept under forbid_key_replication, also by a node that joins later', () =>
  withHost(async (host) => {
    allowWarnings('base_url points');
    const first = await host.startOnce();
    host.replaceFiles();
    await host.startOnce();
    host.settings = `${PROD}\n[server]\nforbid_key_replication = true`;
    assert.match(await host.run('config check'), /^0 /);
    await host.startOnce();
    const { caWatch } = await host.start();
    const { config } = host;
    const onDisk = new Map([['prod', host.node.authorities.get('prod')!.history!.loaded]]);
    const { issuer } = onDisk.get('prod')!;
    // A new node takes the key in its files for the first one, until it has synced.
    const metadata = new Map([keyCopyEntry('prod', copyOf(issuer, caWatch.source.secret))]);
    const joined = loadForStart(
      config,
      config.ca.at(-1)!,
      onDisk,
      { ...caWatch.source, metadata },
      Date.now(),
    );
    assert.equal(
      [joined.issuer.keyId, joined.formerIds, joined.successors.length],
      [first.issuer.keyId, ['main'], 1],
    );
  }));

test('withdrawing the copy of the first key under the former ID needs confirmation', () =>
  withHost(async (host) => {
    await host.startOnce();
    host.replaceFiles();
    await host.startOnce();
    host.settings = `${PROD}\n[server]\nforbid_key_replication = true`;
    const { authorities, caWatch } = await host.start();
    const { ca, pem } = sharedCopy('main', caWatch.source.files)!;
    const change = { files: [], revocations: [], withdrawals: [fileId(ca, pem)] };
    const { certified } = forecast(host.config, authorities, caWatch.source, change, Date.now());
    assert.equal(certified, change.withdrawals);
  }));

test('a backup needs the next key that was added under the former ID', () =>
  withHost(async (host) => {
    const file = host.path('next.pem');
    writeFileSync(host.path('passphrase'), 'correct horse battery', { mode: 0o600 });
    const backUp = (name: string) =>
      host.run(`backup ${host.path(name)} --ca-files ${host.path('passphrase')}`);
    host.settings = `next_key_files = ["${file}"]`;
    await host.start();
    assert.match(await host.run('ca renew --new-key --delay 0'), /^0 /);
    await host.node.caWatch.refresh();
    await host.stop();
    host.settings += `\n${PROD}`;
    await host.startOnce();
    assert.match(await backUp('complete'), /^0 /);
    rmSync(file);
    assert.match(await backUp('incomplete'), /^1 .*lacks the current key of CA prod/);
  }));

test('a key that was replaced under the former ID is not moved to a token', () =>
  withHost(async (host) => {
    await host.start();
    assert.match(await host.run('ca renew --new-key --delay 0'), /^0 /);
    await host.stop();
    host.settings = PROD;
    host.keyFile = `pkcs11:object=issuing?module-path=${host.path('none.so')}`;
    const moved = await host.run(`ca token --import ${host.path('ca/key.pem')}`);
    assert.match(moved, /^1 .*outside the token/);
  }));

test('a node that still has the old ID, and one that joins later, learn both IDs', () =>
  withMembers(async (start) => {
    allowWarnings('shared settings differ between nodes');
    const a = await start('a', { gossip: { peers: [], discovery: true } });
    const gossip = { peers: [a.url], discovery: true };
    const before = await start('b', { gossip });
    const old = await issue(a);
    await old.revoke(a);
    await before.close();
    const b = await start('b', { gossip, port: before.port, settings: PROD });
    const fresh = await issue(b);
    await fresh.revoke(b);
    const c = await start('c', { gossip, settings: PROD });
    for (const node of [a, b, c]) {
      const listsBoth = async (): Promise<boolean> => {
        await node.caWatch.refresh();
        return (await crl(node, 'main'))?.length === 2 && (await crl(node, 'prod'))?.length === 2;
      };
      await until(listsBoth, () => node.lines.join('\n'));
    }
  }));

test.run();
