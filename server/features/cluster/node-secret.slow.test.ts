// What a node starts with after its CA files have changed: the cluster secret, the previous
// intermediate, and a revocation.

import { writeFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { activeIssuer } from '../../../core/features/ca/rollover.ts';
import { REVOCATION_REASONS } from '../../../core/lib/x509.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import type { LaterFile } from '../../ca/files/ca-files.ts';
import { renewalFiles, rootListFile } from '../../ca/testing/ceremony.ts';
import { openCa } from '../../ca/testing/open-ca.ts';
import type { ServerNode } from '../../serve/node.ts';
import { readStoredCas } from '../ca/stored.ts';
import { identitySource } from '../own-tls/server-identity.ts';
import { caContext, replaceFiles, SecretHost, settingsOf } from './testing/secret-host.ts';

async function publish({ engine }: ServerNode, files: readonly LaterFile[]): Promise<void> {
  const view = engine.operator();
  assert.ok(view !== 'stopped');
  for (const file of files) await view.command({ kind: 'add-ca-file', ca: 'default', ...file });
}

function keyIdsOf({ policy }: ServerNode): Record<string, string> {
  return Object.fromEntries(policy.cas.map(({ id, keyId }) => [id, keyId]));
}

test('another default CA keeps the secret, even if it could not be saved', async () => {
  allowWarnings(
    'cannot read its journal',
    'cannot save the cluster secret',
    'two CAs have the same name',
  );
  for (const isSaved of [true, false]) {
    const host = new SecretHost(`default-${isSaved}`);
    if (!isSaved) host.server = `cluster_secret_file = "${host.path('akamu.db/secret.pem')}"`;
    const before = await host.fingerprint();
    assert.is(/cannot save the cluster secret/.test(host.lines.join()), !isSaved);
    host.cas.unshift(['next', 'next']);
    assert.is(await host.fingerprint(), before);
  }
});

test('a secret that cannot be saved is a failure until a retry succeeds', async () => {
  allowWarnings('cannot read its journal', 'cannot save the cluster secret');
  const host = new SecretHost('unsaved');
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
  const host = new SecretHost('replaced');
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
  const added = new SecretHost('added');
  added.copy(host, 'key', 'cert', 'cluster-secret');
  added.server = `cluster_secret_file = "${added.path('writable.pem')}"`;
  await added.run((node) => publish(node, files));
  added.remove('ca/cluster-secret.pem');
  assert.equal(await added.run(keyIdsOf), after);
});

test('files that are replaced during an upgrade get a warning', async () => {
  allowWarnings('the CA has a new key');
  const host = new SecretHost('upgraded');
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

test('a revoked key signs nothing and is not certified again, whatever becomes of its file', async () => {
  allowWarnings('clients will reject', 'ca-revoked');
  const host = new SecretHost('revoked');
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
