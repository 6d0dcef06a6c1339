// The runbook for a stolen node (docs/topics/security.md), step by step, on three real servers.

import { createHmac, X509Certificate } from 'node:crypto';
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { registerValue } from '../../../../core/crdt/lattice.ts';
import { readCaFile } from '../../../../core/features/ca/files.ts';
import { fromBase64Url } from '../../../../core/lib/bytes.ts';
import { SCHEMA } from '../../../../core/modules.ts';
import { skipIf } from '../../../../core/testing/skip.ts';
import type { ClusterSecret } from '../../../../io/peer/identity/cluster-secret.ts';
import { readNodeKeys } from '../../../../io/peer/identity/node-keys.ts';
import { unsealAny } from '../../../../io/pki/crypto/sealing.ts';
import { parseCrl } from '../../../../io/pki/x509/crl-reader.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { createNode } from '../../../../tools/load/akamu.ts';
import { CsrPool } from '../../../../tools/load/csr-pool.ts';
import { issueAt } from '../../../../tools/load/load.ts';
import { AcmeClient } from '../../../../tools/rig/acme-client.ts';
import type { AkamuProcess } from '../../../../tools/rig/akamu-process.ts';
import { NO_OPENSSL } from '../../../../tools/rig/requirements.ts';
import { openTestbed } from '../../../../tools/rig/testbed.ts';
import { until } from '../../../../tools/rig/until.ts';
import { readSecretFile } from '../../../ca/files/cluster-secret-file.ts';
import { readChainRecords } from '../../../ca/history/chain-record.ts';
import { unsealKey } from '../../../ca/history/sealed-key.ts';
import { path, succeeds } from '../../../ca/testing/openssl.ts';
import { type CommandRun, runCommand } from '../../../cli/testing/command.ts';
import { openStore } from '../../../node/store.ts';
import { databaseConfig } from '../../../testing/config.ts';
import type { Change } from '../schemas.ts';

const test = skipIf(suite(), NO_OPENSSL);

const testbed = await openTestbed();
const nodes: AkamuProcess[] = [];
const pool = new CsrPool('runbook');
const rootKey = ['--root-key', join(testbed.directory, 'safe', 'root-key.pem')];

test.after(async () => {
  await Promise.all(nodes.map((node) => node.kill()));
  testbed.close();
});

async function create(name: string, sameCa?: AkamuProcess): Promise<AkamuProcess> {
  const options = { gossip: { interval_secs: 1 }, caFrom: sameCa?.caDirectory };
  const node = await createNode(testbed, name, options);
  nodes.push(node);
  return node;
}

function attempt(node: AkamuProcess, ...args: readonly string[]): Promise<CommandRun> {
  return runCommand([...args, '--config', join(node.directory, 'akamu.toml')]);
}

async function akamu(node: AkamuProcess, ...args: readonly string[]) {
  const { code, out, err } = await attempt(node, ...args, '--json');
  assert.is(code, 0, err);
  return JSON.parse(out);
}

function secretOf({ caDirectory }: AkamuProcess): ClusterSecret {
  return readSecretFile(join(caDirectory, 'cluster-secret.pem'))!.secret;
}

/** The issuer of a new certificate, or the reason why there is none. */
function issuerAt(node: AkamuProcess): Promise<string> {
  return issueAt(testbed, node, pool.take()).then((pem) => new X509Certificate(pem).issuer, String);
}

function eventually(node: AkamuProcess, holds: () => boolean | Promise<boolean>): Promise<void> {
  return until(holds, () => `${holds}\n${node.logTail()}`);
}

/** Writes NAME.crt and NAME.key. */
function selfSign(name: string): void {
  succeeds(
    ...'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 4000'.split(' '),
    ...['-subj', `/CN=${name}`, '-addext', 'keyUsage=digitalSignature,keyCertSign,cRLSign'],
    ...['-keyout', path(`${name}.key`), '-out', path(`${name}.crt`)],
  );
}

/** The HTTP status of an admin request with the client certificate NAME.crt. */
function loginStatus({ adminUrl }: AkamuProcess, name: string): Promise<number | undefined> {
  const [cert, key] = ['crt', 'key'].map((suffix) => readFileSync(path(`${name}.${suffix}`)));
  const options = { cert, key, agent: false, rejectUnauthorized: false };
  return new Promise((resolve, reject) => {
    const url = `${adminUrl.replace('http:', 'https:')}/admin/session`;
    get(url, options, (response) => resolve(response.resume().statusCode)).on('error', reject);
  });
}

async function importUnderForeignRoot(node: AkamuProcess): Promise<void> {
  selfSign('foreign');
  writeFileSync(path('csr'), (await attempt(node, 'ca', 'csr', '--new-key')).out);
  succeeds(
    ...['x509', '-req', '-in', path('csr'), '-copy_extensions', 'copy', '-days', '3700'],
    ...['-CA', path('foreign.crt'), '-CAkey', path('foreign.key'), '-out', path('next.crt')],
  );
  const options = ['--chain', path('foreign.crt'), '--new-root', '--delay', '2592000'];
  await akamu(node, 'ca', 'import', path('next.crt'), ...options);
}

async function offersForeignRoot({ origin }: AkamuProcess): Promise<boolean> {
  const roots = await (await fetch(`${origin}/ca/roots`)).text();
  return roots.includes(readFileSync(path('foreign.crt'), 'utf8'));
}

async function register(node: AkamuProcess, { kid, secret }: Record<'kid' | 'secret', string>) {
  const client = new AcmeClient(node.directoryUrl, {
    solver: { present: ({ challenges }) => challenges[0]! },
  });
  const { newAccount: url } = await client.session.directory();
  const [header, payload] = [{ alg: 'HS256', kid, url }, client.key.jwk].map((part) => {
    return Buffer.from(JSON.stringify(part)).toString('base64url');
  });
  const mac = createHmac('sha256', Buffer.from(secret, 'base64url'));
  const signature = mac.update(`${header}.${payload}`).digest('base64url');
  await client.register({ externalAccountBinding: { protected: header, payload, signature } });
  return client;
}

/** The types of the listed changes, without nodes: any member may have recorded those. */
async function changeTypes(node: AkamuProcess, ...filters: readonly string[]): Promise<string> {
  const items: Change[] = (await akamu(node, 'cluster', 'changes', ...filters)).items;
  return [...new Set(items.map(({ type }) => type))]
    .filter((type) => type !== 'node')
    .sort()
    .join(' ');
}

test('after the runbook, the files of a stolen node admit no node and open nothing new', async () => {
  allowWarnings(
    '--yes removes no nodes',
    'a node that was stolen before',
    'a stolen node can forge times',
    'cannot undo operator jane',
    'clients that do not trust',
    'this breaks the chain',
    'withdrawing ca-chain CA default',
  );
  const a = await create('a');
  await a.start();
  cpSync(join(a.caDirectory, 'root-key.pem'), rootKey[1]!);
  rmSync(join(a.caDirectory, 'root-key.pem'));
  const [b, stolen] = [await create('b', a), await create('stolen', a)];
  await b.setPeers([a]).start();
  await stolen.setPeers([a, b]).start();
  await akamu(a, 'operator', 'create', 'jane', '--role', 'administrator');
  await akamu(a, 'eab', 'create', '--kid', 'before');
  const oldIssuer = await issuerAt(b);
  assert.match(oldIssuer, 'CN=');
  const { node: id } = await akamu(stolen, 'node', 'identity');
  const { serial } = (await akamu(a, 'ca', 'show')).chain[0];
  await akamu(a, 'ca', 'renew', ...rootKey);
  await akamu(a, 'cert', 'create', 'ci.example.com', '--out', path('ci.crt'));
  await akamu(a, 'operator', 'create', 'ci', '--role', 'auditor', '--certificate', path('ci.crt'));
  await akamu(a, 'operator', 'create', 'bob', '--role', 'auditor');

  // The thief runs ordinary commands while the node is still a member.
  const since = ['--since', new Date().toISOString()];
  selfSign('thief');
  await akamu(stolen, 'operator', 'token', 'jane', '--certificate', path('thief.crt'));
  const tokens = [
    await akamu(stolen, 'operator', 'token', 'jane'),
    await akamu(stolen, 'operator', 'create', 'backup', '--role', 'administrator'),
  ];
  await akamu(stolen, 'operator', 'role', 'bob', '--role', 'administrator');
  const policy = ['--shared', '--grant', '*.example.com'];
  const eabKey = await akamu(stolen, 'eab', 'create', '--kid', 'web', ...policy);
  const account = await register(a, eabKey);
  (await register(a, eabKey)).close();
  await akamu(stolen, 'cert', 'create', 'web.example.com', '--out', path('web.crt'));
  await akamu(stolen, 'recall', 'start', '--name', 'web.example.com', '--revoke-in', '7', '--yes');
  const order = () =>
    account
      .newOrder({ identifiers: [{ type: 'dns', value: 'a.example.com' }] })
      .then(({ body }) => body, String);
  await importUnderForeignRoot(stolen);
  for (const node of [a, b]) await eventually(node, () => offersForeignRoot(node));
  assert.match(await order(), '"ready"');
  assert.is(await loginStatus(a, 'thief'), 200);
  await stolen.stop();
  const oldSecret = secretOf(stolen);

  // Remove the node, and rotate the secret.
  const early = await attempt(a, 'cluster', 'rekey', '--yes');
  const { names } = JSON.parse((await attempt(a, 'cluster', 'status', '--json')).out);
  assert.match(early.err.replace(/\s+/g, ' '), `akamu node remove ${names[id]}`);
  assert.is((await attempt(a, 'node', 'remove', id)).code, 0);
  assert.is((await attempt(a, 'cluster', 'rekey')).code, 1, 'it asks first');
  const { generation, members } = await akamu(a, 'cluster', 'rekey', '--yes');
  assert.equal([generation, members.length], [1, 2]);
  assert.is(secretOf(b).fingerprint, secretOf(a).fingerprint);

  // Undo the thief's changes.
  const all = 'account ca-chain ca-file ca-key certificate eab-key operator recall role token';
  assert.equal([await changeTypes(a, ...since), await changeTypes(a, `--node=${id}`)], [all, all]);
  const undo = ['cluster', 'changes', '--undo'];
  assert.match((await attempt(a, ...undo, '--yes')).err, 'add --since or --node');
  const byName = await attempt(a, ...undo, '--node', 'stolen', '--yes');
  assert.is(byName.code, 1);
  assert.match(byName.err, /needs an ID|no node has the name/);
  const questions: string[] = [];
  const declined = await runCommand([...undo, '-c', a.configFile], {
    isTerminal: true,
    prompt: async (question) => {
      questions.push(question);
      return 'no';
    },
  });
  assert.is(questions.filter((text) => text.startsWith('node ')).length, 1, 'b, but not a itself');
  const aboutAccounts = questions.filter((text) => text.includes('account'));
  assert.is(aboutAccounts.length, 1);
  assert.match(aboutAccounts[0]!, /^eab-key web.*its\s2\saccounts/s);
  assert.not.match(declined.out, /.{81}/);
  assert.match(declined.out, / node\s.* root\s+\S*foreign.* eab-key\s+before/s);
  assert.match(declined.err, 'undid 0 changes');
  const undone = await attempt(a, ...undo, `--node=${id}`, '--yes');
  assert.is(undone.code, 0, undone.err);
  assert.match(undone.out, 'new token for jane: akamu_');
  assert.is(await changeTypes(a, `--node=${id}`), '');
  assert.is(await changeTypes(a), 'ca-chain certificate eab-key operator token');
  assert.equal([await loginStatus(a, 'thief'), await loginStatus(a, 'ci')], [401, 200]);
  for (const { token } of tokens) {
    const headers = { Authorization: `Bearer ${token}` };
    assert.is((await fetch(`${a.adminUrl}/admin/session`, { headers })).status, 401);
  }
  assert.match(await order(), 'deactivated');
  account.close();
  await eventually(b, async () => !(await offersForeignRoot(b)));
  const prompt = async (question: string) => (/^operator jane/.test(question) ? 'yes' : 'no');
  const failed = await runCommand([...undo, '-c', a.configFile], { prompt });
  assert.is(failed.code, 1);
  assert.match(failed.err, /no active administrator.*still in force/s);

  // A host with the old secret cannot seal the next key, and has lost its access to the admin API.
  const outdated = join(stolen.directory, 'outdated.toml');
  const text = readFileSync(join(a.directory, 'akamu.toml'), 'utf8');
  writeFileSync(outdated, text.replaceAll(a.caDirectory, stolen.caDirectory));
  const refused = await runCommand(['operator', 'list', '--config', outdated]);
  assert.match(refused.err, 'authentication required');
  const { token } = await akamu(a, 'operator', 'create', 'remote', '--role', 'administrator');
  const renewal = ['ca', 'renew', '--new-key', ...rootKey];
  const remote = await runCommand([...renewal, '--config', outdated], {
    env: { AKAMU_TOKEN: token },
  });
  assert.match(remote.err, 'does not have the current cluster secret');

  // Replace the intermediate, and revoke the old one. The new key takes over at once.
  await akamu(a, ...renewal);
  const { revoked } = await akamu(a, 'ca', 'root-list', '--revoke', serial, ...rootKey);
  assert.is(revoked.length, 2, 'the renewed certificate for the same key too');
  assert.is(await loginStatus(a, 'ci'), 401, 'a pinned certificate falls with its intermediate');
  await eventually(
    b,
    async () => !revoked.includes((await akamu(b, 'ca', 'show')).chain[0].serial),
  );
  const newIssuer = await issuerAt(b);
  assert.ok(newIssuer.includes('CN=') && newIssuer !== oldIssuer, newIssuer);
  const rootCrl = await (await fetch(`${b.origin}/ca/root.crl`)).arrayBuffer();
  assert.is(parseCrl(new Uint8Array(rootCrl)).revoked.length, 2);
  assert.is((await fetch(`${b.origin}/ca/default/crl`)).status, 200);

  // Replace the EAB keys.
  await akamu(b, 'eab', 'create', '--kid', 'after');

  // The node returns as it was, and learns that it was removed.
  await stolen.startListening();
  await eventually(stolen, () => stolen.logTail().includes('was removed from the cluster'));
  assert.not(await stolen.isReady());
  await stolen.stop();

  // The host returns with an empty database.
  for (const suffix of ['', '-wal', '-shm']) rmSync(stolen.databaseFile + suffix, { force: true });
  await stolen.startListening();
  await eventually(stolen, () => stolen.logTail().includes('has an outdated cluster secret'));
  assert.not(await stolen.isReady());
  await stolen.stop();

  // A new node needs only the current files, and the others restart with theirs.
  const rebuilt = await create('rebuilt', a);
  await b.stop();
  await b.setPeers([a]).start();
  await rebuilt.setPeers([a]).start();
  await eventually(rebuilt, async () => (await issuerAt(rebuilt)) === newIssuer);
  assert.not(await offersForeignRoot(rebuilt));
  const status = await attempt(a, 'cluster', 'status', '--json');
  assert.is(JSON.parse(status.out).members.length, 2, 'b and the new node');

  // Even with a copy of another node's database, the old secret opens nothing new.
  await b.stop();
  const database = databaseConfig(`sqlite://${b.databaseFile}`);
  const store = await openStore(SCHEMA, database, { mustExist: true });
  const [meta, files, keys] = [
    await store.meta(),
    (await store.select({ kind: 'ca-file', limit: 99 })).map(readCaFile),
    await store.select({ kind: 'eab', limit: 99 }),
  ];
  await store.close();
  const opensKey = (secret: ClusterSecret) => {
    const { certificates, key } = readChainRecords(files).toSorted((x, y) => y.atMs - x.atMs)[0]!;
    return unsealKey(secret, certificates[0], key!) !== undefined;
  };
  const eabKeysOf = (secret: ClusterSecret): readonly string[] => {
    const opened = keys.filter(({ id: kid, fields }) => {
      const sealed = fromBase64Url(String(registerValue(fields['secret'])))!;
      return unsealAny(secret.keys('records'), `eab/${kid}`, sealed) !== undefined;
    });
    return opened.map(({ id: kid }) => kid);
  };
  assert.equal([opensKey(oldSecret), opensKey(secretOf(b))], [false, true]);
  assert.equal(
    [eabKeysOf(oldSecret), eabKeysOf(secretOf(b))],
    [
      ['before', 'web'],
      ['after', 'before', 'web'],
    ],
  );
  assert.throws(() => readNodeKeys(meta, oldSecret.key('membership')), /different cluster secret/);
});

test('keys from before a rotation are listed, and a revocation does not hand over to one', async () => {
  allowWarnings('a node that was stolen before');
  const node = await create('pending');
  await node.start();
  const shown = async (): Promise<string> => (await attempt(node, 'ca', 'show')).out;
  const named = (text: string) => [...text.matchAll(/root-list --revoke (\w+)/g)].map((m) => m[1]);
  const revoke = (serial: string) => attempt(node, 'ca', 'root-list', '--revoke', serial);
  await akamu(node, 'ca', 'renew', '--new-key', '--delay', '86400');
  await eventually(node, async () => (await shown()).includes('Next key'));
  const { chain, otherKeys } = await akamu(node, 'ca', 'show');
  const [current, pending] = [chain[0].serial, otherKeys[0].certificate.serial];
  assert.equal(named(await shown()), []);

  const { err } = await attempt(node, 'cluster', 'rekey', '--yes');
  for (const text of [err, await shown()]) {
    assert.equal(named(text), [pending, current]);
    assert.match(text, 'akamu ca renew --new-key');
  }
  const refused = await revoke(current);
  assert.equal([refused.code, named(refused.err)], [1, [pending]]);

  await akamu(node, 'ca', 'renew', '--new-key');
  await eventually(node, async () => !(await shown()).includes('akamu ca renew --new-key'));
  const revoked = await revoke(current);
  assert.equal([revoked.code, named(revoked.err)], [0, [pending]]);
  await revoke(pending);
  await eventually(node, async () => named(await shown()).length === 0);
  assert.is((await shown()).match(/^Previous key .*: revoked$/gm)?.length, 2);
});

test.run();
