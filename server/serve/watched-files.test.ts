// Each file that a node rereads changes while it runs, with and without the setting that overrides it.
// Invariant: a path setting, or a file beside the CA, fails the first test until it is listed here.

import { randomBytes, X509Certificate } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { parse } from 'smol-toml';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../core/lib/time.ts';
import { keyFileText } from '../../io/pki/signer/key-file.ts';
import { makeCsr } from '../../io/pki/x509/make-csr.ts';
import { useCheapPassphrases } from '../../io/testing/cheap-passphrases.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import { readSecretFile, writeSecretFile } from '../ca/files/cluster-secret-file.ts';
import { configAt } from '../cli/testing/node-directory.ts';
import { tomlOf, type Written } from '../config/testing/settings.ts';
import { LastBackup } from '../features/backup/last-backup.ts';
import type { FileNode } from '../features/cluster/testing/file-node.ts';
import { akamu, send, withEst } from '../features/enrollment/testing/device.ts';
import { Issuer, IssuerKey, PROFILE, section } from '../features/enrollment/testing/issuer.ts';
import { FILE_CA, SYSTEM_CA } from '../features/own-tls/testing/identities.ts';
import { AcmeClient } from '../testing/acme-client.ts';
import { pathsOn } from '../testing/distinct-host.ts';
import { fixSuite, singleNode, skipTime } from '../testing/fixes.ts';
import { labSection } from '../testing/installation.ts';
import { startTasks } from './testing/background.ts';
import { handshakes, keyOf, UNVERIFIED } from './testing/dated-ca.ts';

const STAGES = ['while running', 'at a reload', 'at the start'] as const;
/** What every `override` names. */
const FILE = 'custom/file';

interface Case {
  readonly read: (typeof STAGES)[number];
  readonly override: Written;
  /** For both variants. */
  readonly settings?: Written;
  /** The content of `FILE` at the start. */
  readonly initial?: () => string;
  /** What the node uses without `override`, and must ignore with it: a file, or else a description. */
  readonly standard?: string;
  /** Changes `FILE` or `standard`. The result tells whether the node has taken up that change. */
  readonly change: (node: FileNode, target: string) => Promise<() => unknown>;
  readonly warnings?: readonly RegExp[];
}

const test = fixSuite();
useCheapPassphrases(test);
const issuer = await new Issuer().start();

const CASES: Readonly<Record<string, Case>> = {
  'ca.key_file, key.pem': caFile('ca.0.key_file', 'data/ca/key.pem', 'data/lab/key.pem'),
  'ca.cert_file, cert.pem': caFile('ca.0.cert_file', 'data/ca/cert.pem', 'data/lab/cert.pem'),
  'ca.root_cert_file, root.pem': caFile('ca.1.root_cert_file', 'data/lab/root.pem', 'akamu.toml'),
  'ca.root_key_file, root-key.pem': {
    read: 'while running',
    override: { 'ca.1.root_key_file': FILE },
    standard: 'data/lab/root-key.pem',
    change: async ({ server: { health } }, file) => {
      rmSync(file, { force: true });
      const online = () => health.findings.find(({ code }) => code === 'root-key-online');
      // As `akamu status` does, because advice is otherwise checked only every ten minutes.
      return () => health.refresh().then(() => `${online()?.details}` === 'data/ca/root-key.pem');
    },
  },
  'ca.next_key_files, ca.key_password_file': {
    read: 'while running',
    override: { 'ca.1.key_password_file': FILE },
    settings: { 'ca.0.key_password_file': 'password', 'ca.1.next_key_files': ['next.pem'] },
    initial: () => `not ${save('password', 'the first password')}`,
    standard: 'password',
    change: async ({ server }, file) => {
      const password = save(file, `the next password in ${file}`);
      save('next.pem', keyFileText(keyOf(file), { password }));
      const opened = (ca: string) => server.caWatch.source.nextKeys.of(ca).length;
      return () => opened('lab') === 1 && opened('default') === 0;
    },
    warnings: [/cannot open a key/, /code="task-failing".*next\.pem/],
  },
  'server.cluster_secret_file, cluster-secret.pem': {
    read: 'at the start',
    override: { 'server.cluster_secret_file': FILE },
    standard: 'data/ca/cluster-secret.pem',
    change: async (node, file) => {
      const saved = readSecretFile(node.server.secret.file)!;
      const secret = saved.secret.rotate(randomBytes(32));
      writeSecretFile(file, { ...saved, secret });
      return () => node.server.secret.current.fingerprint === secret.fingerprint;
    },
  },
  'last-backup, last-data-backup': {
    read: 'while running',
    override: { 'server.cluster_secret_file': FILE },
    standard: 'data/ca/cluster-secret.pem',
    change: async ({ server }, secretFile) => {
      const time = save(`${dirname(secretFile)}/last-data-backup`, new Date().toISOString());
      return () => server.slots.get(LastBackup).atMs === Date.parse(time);
    },
  },
  'tls.cert_file, tls.key_file': identity('tls', async (node) => {
    const chains = await handshakes(node);
    return ['acme', 'est'].map((listener) => chains.get(listener)![0]!.der.toHex());
  }),
  'outbound.cert_file, outbound.key_file': identity('outbound', async ({ server }) => {
    const { secureContext } = await server.tlsFor('syslog')();
    return [secureContext!.context.getCertificate().toHex()];
  }),
  'tls.client_auth.ca_files': {
    read: 'while running',
    override: { 'tls.client_auth.ca_files': [FILE] },
    settings: { 'tls.client_auth.required': true },
    initial: () => SYSTEM_CA.pem,
    standard: "the CAs' keys",
    change: async (node, target) => {
      if (target === FILE) save(FILE, FILE_CA.pem);
      else await rekey(node, 'lab');
      const client = target === FILE ? FILE_CA.issue() : await issue(node, 'lab');
      const port = Number(configAt(node.file).listenAddr.split(':')[1]);
      return () => send(node, '/acme/directory', { ...client, ...UNVERIFIED, port }).catch(() => 0);
    },
    warnings: [/client certificate rejected/],
  },
  'tokens.jwks_file': {
    read: 'while running',
    override: { 'tokens.ci.jwks_file': FILE },
    settings: parse(PROFILE + section(issuer.url)),
    initial: () => JSON.stringify(issuer.jwks),
    standard: "the issuer's keys",
    change: async (node, target) => {
      const key = new IssuerKey(randomBytes(8).toString('hex'));
      if (target === FILE) save(FILE, JSON.stringify({ keys: [key.jwk] }));
      else issuer.keys = [key];
      const headers = { authorization: `Bearer ${key.sign(issuer.claims())}` };
      const csr = Buffer.from(makeCsr({ key: keyOf('ci'), names: [] })).toString('base64');
      return async () => (await send(node, 'ci/simpleenroll', { headers }, csr)).status === 200;
    },
  },
  // Every secret setting can name a file in this way.
  'server.eab_keys.file': {
    read: 'at a reload',
    override: { 'server.eab_keys.a': { file: FILE }, 'server.external_account_required': true },
    initial: () => randomBytes(32).toString('base64url'),
    change: async (node) => {
      const key = { kid: 'a', secret: save(FILE, randomBytes(32).toString('base64url')) };
      return () => new AcmeClient().register(node.server, {}, key).catch(() => false);
    },
  },
};

/** The reason why each of the others has no case. */
const EXEMPT: Readonly<Record<string, string>> = {
  'attestation.apple_roots, attestation.step_roots, attestation.tpm_roots': 'read at the start',
  'admin.bootstrap_operator_cert_file, admin.bootstrap_operator_key_file': 'used at the start',
  'mtc.signing_key.key_file': 'read at the start, or when it appears (upkeep.slow.test.ts)',
  'mtc.cosigners.cosigner_id_cert_pem': 'read together with the log key',
  'server.journal_dir, journal': 'only the node changes it; see background-jobs.test.ts',
  'server.audit_log_file, debug.record_dir': 'only written',
};

/** The node keeps the CA that it has started with, and reports that its files no longer match. */
function caFile(setting: string, standard: string, replacement: string): Case {
  const id = standard.includes('lab') ? 'lab' : 'default';
  const change: Case['change'] = async (node, file) => {
    const { publicKey } = new X509Certificate(node.server.issuer(id).chainPem);
    save(file, readFileSync(replacement, 'utf8'));
    return async () => {
      const found = node.server.health.findings.filter(({ code }) => code.startsWith('ca-files-'));
      const leaf = new X509Certificate((await issue(node, id)).cert);
      assert.ok(leaf.verify(publicKey), 'the CA must keep its key');
      return found.map(({ subject }) => subject).join() === id;
    };
  };
  return { read: 'while running', override: { [setting]: FILE }, standard, change };
}

/** Without the files of this section, the node has a certificate from the default CA's latest key. */
function identity(name: string, presented: (node: FileNode) => Promise<readonly string[]>): Case {
  const initial = () =>
    Object.values(FILE_CA.issue(['acme.test'], Date.now() + 9 * DAY_MS)).join('');
  const change: Case['change'] = async (node, target) => {
    const before = await presented(node);
    if (target === FILE) save(FILE, initial());
    else await rekey(node, 'default');
    return async () => (await presented(node)).every((der) => !before.includes(der));
  };
  const override = { [`${name}.cert_file`]: FILE, [`${name}.key_file`]: FILE };
  return { read: 'while running', override, initial, standard: "the CA's key", change };
}

function save(file: string, content: string): string {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, content, { mode: 0o600 });
  return content;
}

async function rekey(node: FileNode, ca: string): Promise<void> {
  await akamu(node, 'ca', 'renew', '--new-key', '--ca', ca, '--yes');
  // The new key takes over after two minutes.
  skipTime(121_000);
  await node.server.caWatch.refresh();
}

async function issue(node: FileNode, ca: string) {
  const files = ['--out', 'leaf.pem', '--key-out', 'leaf.pem', '--force'];
  await akamu(node, 'cert', 'create', 'a.test', '--ca', ca, '--key-type', 'ec:P-256', ...files);
  const pem = readFileSync('leaf.pem', 'utf8');
  return { cert: pem, key: pem };
}

async function createNode(): Promise<FileNode> {
  const node = await withEst(await singleNode());
  node.edit((text) => text.replace(/^(key|cert)_file.*/gm, '') + labSection(node.data));
  return node;
}

test('every path setting and every file beside the CA has a case or a reason', async () => {
  const node = await (await createNode()).start();
  save('passphrase', 'a long passphrase for a test');
  await akamu(node, 'backup', 'all.backup', '--ca-files', 'passphrase');
  await akamu(node, 'backup', 'data.backup');
  const files = readdirSync('data/ca').map((name) => name.replace(/^journal.*/, 'journal'));
  // That fixture is itself checked against the schema.
  const settings = Object.keys(pathsOn('host')).map((each) => each.replace(/\.\w*\d\b/g, ''));
  const listed = Object.keys({ ...CASES, ...EXEMPT }).flatMap((names) => names.split(', '));
  assert.equal(listed.sort(), [...new Set([...settings, ...files])].sort());
});

for (const [name, each] of Object.entries(CASES)) {
  const { read, override, settings = {}, initial, standard, change, warnings = [] } = each;
  for (const isSet of standard ? [false, true] : [true]) {
    test(`${name}: read ${read}, ${isSet ? 'with' : 'without'} the setting`, async () => {
      allowWarnings(...warnings);
      const node = await createNode();
      if (initial) save(FILE, initial());
      node.edit((text) => tomlOf(parse(text), settings, isSet ? override : {}));
      let tasks = await startTasks(node, () => node.start());
      const pass = async (stage: Case['read']): Promise<void> => {
        if (stage === 'at the start') tasks = await startTasks(node, () => node.restart());
        if (stage === 'at a reload') assert.ok(node.server.reload().ok);
        await tasks.tick();
      };
      const earlier = STAGES.slice(0, STAGES.indexOf(read));
      await pass('while running');
      if (isSet && standard) {
        const isTakenUp = await change(node, standard);
        for (const stage of [...earlier, read]) await pass(stage);
        assert.not.ok(await isTakenUp(), `the node must ignore ${standard}`);
      }
      const isTakenUp = await change(node, isSet ? FILE : standard!);
      for (const stage of earlier) {
        await pass(stage);
        assert.not.ok(await isTakenUp(), `the file must not be read ${stage}`);
      }
      await pass(read);
      await node.until('take up the change', () => tasks.tick().then(isTakenUp).then(Boolean));
    });
  }
}

test.run();
