// What a node starts with after its CA files have changed: the cluster secret, the previous
// intermediate, and a revocation.

import { randomBytes } from 'node:crypto';
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { activeIssuer } from '../../../core/features/ca/rollover.ts';
import { REVOCATION_REASONS } from '../../../core/lib/x509.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { createLog } from '../../../io/log.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { openStore } from '../../node/store.ts';
import { ServerNode } from '../../serve/node.ts';
import { readConfig } from '../../testing/config.ts';
import type { LaterFile } from '../ca/authority/files/create.ts';
import { renewalFiles, rootListFile } from '../ca/authority/testing/ceremony.ts';
import { openCa } from '../ca/authority/testing/open-ca.ts';
import { plainConfig } from '../ca/plain-config.ts';
import { readStoredCas } from '../ca/stored.ts';
import { identitySource } from '../own-tls/server-identity.ts';

const directory = tempDir();

/** A node's folder. `ca` holds the files of its CA. */
class Host {
  readonly path: (file: string) => string;
  readonly lines: string[] = [];
  cas = [['default', 'ca']];
  server = '';
  /** More settings of the last CA. */
  ca = '';

  constructor(name: string) {
    this.path = (file) => join(directory, name, file);
  }

  /** Starts the node, and stops it after `use`. The first of `cas` is the default. */
  async run<T>(use: (node: ServerNode) => T | Promise<T>): Promise<T> {
    const cas = this.cas.map(([id, folder], at) => {
      return `[[ca]]\nid = "${id}"\nis_default = ${at === 0}
key_file = "${this.path(`${folder}/key.pem`)}"\ncert_file = "${this.path(`${folder}/cert.pem`)}"`;
    });
    const text = `[database]\nurl = "sqlite://${this.path('akamu.db')}"
[server]\n${this.server}\n[gossip]\n${cas.join('\n')}\n${this.ca}`;
    const read = readConfig(text, 'test');
    assert.ok(read.ok);
    const write = (line: string): unknown => this.lines.push(line);
    const log = createLog({
      level: 'info',
      format: 'text',
      timestamps: false,
      now: Date.now,
      write,
    });
    const store = await openStore(SCHEMA, read.config.database, { mustExist: false });
    const loaded = { ...read, file: undefined, text: '' };
    const options = { loaded, readConfig: () => loaded, store, log };
    let node: ServerNode | undefined;
    try {
      node = await ServerNode.open(options);
      await node.start();
      await node.shareCopies();
      return await use(node);
    } finally {
      await node?.close();
      await store.close().catch(() => {});
    }
  }

  fingerprint(): Promise<string> {
    return this.run((node) => node.secret.current.fingerprint);
  }

  async refuses(pattern: RegExp): Promise<void> {
    assert.match(await this.fingerprint().catch((error: Error) => error.message), pattern);
  }

  copy(other: Host, ...files: readonly string[]): void {
    for (const file of files) cpSync(other.path(`ca/${file}.pem`), this.path(`ca/${file}.pem`));
  }

  remove(...files: readonly string[]): void {
    for (const file of files) rmSync(this.path(file));
  }
}

function caContext(later: readonly LaterFile[] = []) {
  return { nowMs: Date.now(), random: randomBytes, later };
}

function settingsOf({ config }: ServerNode) {
  return plainConfig(config, config.ca[0]!);
}

async function publish({ engine }: ServerNode, files: readonly LaterFile[]): Promise<void> {
  const view = engine.operator();
  assert.ok(view !== 'stopped');
  for (const file of files) await view.command({ kind: 'add-ca-file', ca: 'default', ...file });
}

/** Overwrites the CA's files with a new intermediate under the same root. */
async function replaceFiles(host: Host): Promise<void> {
  const settings = await host.run(settingsOf);
  host.remove('ca/key.pem', 'ca/cert.pem');
  openCa(settings, caContext());
}

function keyIdsOf({ policy }: ServerNode): Record<string, string> {
  return Object.fromEntries(policy.cas.map(({ id, keyId }) => [id, keyId]));
}

test('another default CA keeps the secret, even if it could not be saved', async () => {
  for (const isSaved of [true, false]) {
    const host = new Host(`default-${isSaved}`);
    if (!isSaved) host.server = `cluster_secret_file = "${host.path('akamu.db/secret.pem')}"`;
    const before = await host.fingerprint();
    assert.is(/cannot save the cluster secret/.test(host.lines.join()), !isSaved);
    host.cas.unshift(['next', 'next']);
    assert.is(await host.fingerprint(), before);
  }
});

test('a secret that cannot be saved is a failure until a retry succeeds', async () => {
  const host = new Host('unsaved');
  await host.fingerprint();
  writeFileSync(host.path('obstacle'), '');
  host.server = `cluster_secret_file = "${host.path('obstacle/secret.pem')}"`;
  await host.run(async ({ secret }) => {
    assert.is(secret.failures.length, 1);
    host.remove('obstacle');
    await secret.task.run('stopped');
    assert.equal(secret.failures, []);
  });
});

test('replaced files keep the secret and the first key, even on a node that is added later', async () => {
  const host = new Host('replaced');
  const [secret, before] = [await host.fingerprint(), await host.run(keyIdsOf)];
  await replaceFiles(host);
  const after = await host.run((node) => {
    assert.is(node.secret.current.fingerprint, secret);
    assert.match(activeIssuer(node.defaultCa, Date.now() + 130_000).id, /^default\.[0-9a-f]{8}$/);
    return keyIdsOf(node);
  });
  assert.is(after['default'], before['default']);
  assert.is(Object.keys(after).length, 2);
  const { files } = await host.run((node) => readStoredCas(node.store));
  assert.is(files.length, 2, 'a restart shares nothing new');
  const added = new Host('added');
  added.copy(host, 'key', 'cert', 'cluster-secret');
  added.server = `cluster_secret_file = "${added.path('writable.pem')}"`;
  await added.run((node) => publish(node, files));
  added.remove('ca/cluster-secret.pem');
  assert.equal(await added.run(keyIdsOf), after);
});

test('replaced files are refused if keys must not be replicated', async () => {
  const host = new Host('forbidden');
  host.server = 'forbid_key_replication = true';
  await replaceFiles(host);
  await host.refuses(/forbid_key_replication is set.*next_key_files/);
});

test("replaced files are refused if another CA's plain key would open the new one", async () => {
  const host = new Host('weaker');
  host.cas.push(['prod', 'prod']);
  const settings = await host.run(({ config }) => plainConfig(config, config.ca[1]!));
  const keyPasswordFile = host.path('password');
  writeFileSync(keyPasswordFile, 'a password of this CA');
  host.ca = `key_password_file = "${keyPasswordFile}"`;
  host.remove('prod/key.pem', 'prod/cert.pem');
  openCa({ ...settings, keyPasswordFile }, caContext());
  await host.refuses(/has a new key, and .* unencrypted key of CA default/);
});

test('files that are replaced during an upgrade get a warning', async () => {
  const host = new Host('upgraded');
  const settings = await host.run(async (node) => {
    const meta = new Map(['ca-key/default', 'cluster-secret'].map((name) => [name, null]));
    await node.store.commit({ records: [], forget: [], meta });
    return settingsOf(node);
  });
  host.remove('ca/key.pem', 'ca/cert.pem', 'ca/cluster-secret.pem');
  openCa(settings, caContext());
  await host.refuses(/encrypted with a different cluster secret/);
  assert.match(host.lines.join(), 'WARN ca: the CA has a new key');
});

test('without the secret, replaced files are refused with a remedy', async () => {
  const host = new Host('lost');
  await replaceFiles(host);
  host.remove('ca/cluster-secret.pem');
  await host.refuses(/cluster secret is missing; put the previous files back/);
});

test("a database refuses another secret, and a deleted CA's secret is not reused", async () => {
  const [first, second] = [new Host('first'), new Host('second')];
  const secret = await first.fingerprint();
  assert.is.not(await second.fingerprint(), secret);
  second.copy(first, 'key', 'cert', 'root');
  second.remove('akamu.db');
  assert.is(await second.fingerprint(), secret);
  assert.match(second.lines.join(), 'belonged to a different CA');

  const file = first.path('ca/cluster-secret.pem');
  await first.run(async (node) => {
    node.secret.save(node.secret.current.rotate(randomBytes(32)));
    await node.secret.remember(node.store, node.log);
  });
  const rotated = readFileSync(file, 'utf8');
  first.copy(second, 'cluster-secret');
  await first.refuses(/was used with a cluster secret that is not in .*cluster-secret.pem/);
  writeFileSync(file, rotated.slice(0, 99));
  await first.refuses(/is damaged/);
  writeFileSync(file, Buffer.from(`\uFEFF${rotated.replaceAll('\n', '\r\n')}`, 'utf16le'));
  assert.is(await first.run((node) => node.secret.current.generation), 1);
  assert.not(existsSync(`${file}.new`));
});

test('a revoked key signs nothing and is not certified again, whatever becomes of its file', async () => {
  const host = new Host('revoked');
  const revoking = (node: ServerNode, reason: number): LaterFile => {
    const { serial } = node.defaultCa.issuer.certificate;
    return rootListFile(settingsOf(node), caContext(), [{ serial, atMs: Date.now(), reason }]);
  };
  const renewed = await host.run(async (node) => {
    const settings = settingsOf(node);
    const renewal = renewalFiles(settings, { ...caContext(), nowMs: Date.now() + 5000 });
    const revocationAfter = (reason: number) => {
      return openCa(settings, caContext([...renewal, revoking(node, reason)])).revocation;
    };
    assert.is(revocationAfter(REVOCATION_REASONS.superseded), undefined);
    assert.ok(revocationAfter(REVOCATION_REASONS.keyCompromise));
    const list = revoking(node, REVOCATION_REASONS.keyCompromise);
    assert.throws(() => renewalFiles(settings, caContext([list])), /cannot be certified again/);
    await publish(node, [list]);
    return renewal[0]!.pem;
  });
  await host.run(async (node) => {
    await node.health.refreshUrgent();
    const issued: unknown[] = [];
    const source = identitySource(node.config, () => node.issuer(), issued.push.bind(issued));
    assert.ok(source(Date.now()), 'the listener still starts');
    assert.equal(issued, []);
  });
  assert.match(host.lines.join(), /ERROR health: .* was revoked code="ca-revoked"/);
  writeFileSync(host.path('ca/cert.pem'), renewed);
  assert.is(await host.run((node) => node.policy.cas[0].isRevoked), true);
});

test.run();
