// A CA whose token stores nothing for Akamu, so that the cluster secret seeds its serial numbers.

import { randomBytes } from 'node:crypto';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../../../core/modules.ts';
import { skip } from '../../../core/testing/skip.ts';
import { writeSecretFile } from '../../../server/ca/files/cluster-secret-file.ts';
import { renewalFiles } from '../../../server/ca/testing/ceremony.ts';
import { openCa } from '../../../server/ca/testing/open-ca.ts';
import { runCommand } from '../../../server/cli/testing/command.ts';
import { configAt, createCas, enter, put } from '../../../server/cli/testing/node-directory.ts';
import { openAuthorities } from '../../../server/features/ca/authorities.ts';
import { serialFingerprints } from '../../../server/features/ca/issuers.ts';
import { plainConfig } from '../../../server/features/ca/plain-config.ts';
import { openSecret } from '../../../server/features/cluster/node-secret.ts';
import { emptyStartError } from '../../../server/features/journal/empty-start.ts';
import { openStore } from '../../../server/node/store.ts';
import { freeStablePort } from '../../../tools/rig/ports.ts';
import { until } from '../../../tools/rig/until.ts';
import { ClusterSecret } from '../../peer/identity/cluster-secret.ts';
import { textLog } from '../../testing/logs.ts';
import { tempDir } from '../../testing/temp-dir.ts';
import { allowWarnings } from '../../testing/warnings.ts';
import { isInMemory } from '../x509/keys.ts';
import { NO_SIGN_ONLY, SoftToken } from './testing/softhsm.ts';
import { generateTokenKey, hasStableSeed, openTokenKey, tokenAt } from './token-key.ts';

const SECRET = 'data/ca/cluster-secret.pem';
const failure = (promise: Promise<unknown>): Promise<string> =>
  promise.then(() => 'succeeded', String);

/** Starts a node with an empty database, as far as its CAs and its secret. */
async function start() {
  const config = configAt();
  const log = textLog(console.error, 'error');
  const store = await openStore(
    SCHEMA,
    { ...config.database, url: 'sqlite::memory:' },
    { mustExist: false },
  );
  try {
    const { authorities } = await openAuthorities(config, store, log);
    const secret = await openSecret(config, store, authorities, log);
    const metadata = await store.meta();
    await secret.remember(store, log);
    return { secret, serials: serialFingerprints(authorities), metadata };
  } finally {
    await store.close();
  }
}

if (NO_SIGN_ONLY === undefined) suite();
else skip(test, 'keys in a token that only signs', NO_SIGN_ONLY);

function suite(): void {
  const home = process.cwd();
  const directory = tempDir();
  const token = new SoftToken(directory);
  const configure = (keyFile: string, more = ''): void => {
    const admin = `[admin]\nlisten_addr = "unix:${directory}/none.sock"`;
    put({ 'akamu.toml': `${admin}\n[[ca]]\nkey_file = "${keyFile}"\n${more}` });
  };

  /** Creates a CA with the token's key, but no cluster secret yet. */
  const createCa = async (): Promise<void> => {
    configure(token.signOnlyUri('issuing'));
    assert.is((await runCommand(['ca', 'token', '--new-ca'])).code, 0);
  };

  test.before(() => token.generate('issuing', '01'));
  test.before.each(() => enter(tempDir()));

  test('a key that other tools generated starts a CA only on request', async () => {
    configure(token.signOnlyUri('issuing'));
    assert.match((await runCommand(['ca', 'create'])).err, 'akamu ca token --new-ca');
    assert.is((await runCommand(['ca', 'token', '--new-ca'])).code, 0);
    assert.match((await runCommand(['ca', 'token', '--new-ca'])).err, 'already has');
  });

  test("a node does not start without saving its secret, or with another CA's", async () => {
    await createCa();
    configure(token.signOnlyUri('issuing'), '[server]\ncluster_secret_file = "akamu.toml/secret"');
    assert.match(await failure(start()), 'cannot save the new cluster secret');
    configure(token.signOnlyUri('issuing'));
    writeSecretFile(SECRET, { secret: ClusterSecret.of(randomBytes(32)), caKeyIds: [] });
    assert.match(await failure(start()), 'the cluster secret of a different CA');
  });

  test('a generated secret blocks a start on an empty database, but not on its own', async () => {
    await createCa();
    // The database as it is if the start fails right after generating the secret.
    const { metadata } = await start();
    assert.is(await emptyStartError(configAt(), metadata), undefined);
    assert.match(String(await emptyStartError(configAt(), new Map())), 'has run before');
  });

  test('a node of an existing cluster generates neither a secret nor a CA', async () => {
    allowWarnings('the node will not start if its token', 'no server is listening');
    await createCa();
    const advertised = `advertise_url = "http://127.0.0.1:${await freeStablePort()}"`;
    const gossip = `[gossip]\nexisting_cluster = true\n${advertised}`;
    configure(token.signOnlyUri('issuing'), gossip);
    assert.match(await failure(start()), 'does not generate a cluster secret');
    assert.match((await runCommand(['config', 'check'])).err, `${SECRET} is missing`);
    configure(token.signOnlyUri('issuing'), `cert_file = "lost/cert.pem"\n${gossip}`);
    assert.match(await failure(start()), 'cert.pem is missing');
    assert.match(
      (await runCommand(['ca', 'token', '--new-ca'])).err,
      'existing_cluster = true shows',
    );
  });

  test('serial numbers stay the same on another node, and after a rekey', async () => {
    await createCa();
    const { secret, serials } = await start();
    secret.save(secret.current.rotate(randomBytes(32)));
    // Another spelling reopens the key, as another process would.
    configure(token.signOnlyUri('issuing;id=%01'));
    assert.equal((await start()).serials, serials);
    rmSync(SECRET);
    assert.not.equal((await start()).serials, serials);
  });

  test('`config check` warns until a password encrypts the secret', async () => {
    allowWarnings('password is readable by other users', 'the cluster secret');
    const check = async () => JSON.stringify(await runCommand(['config', 'check']));
    // The database of `start` is in memory too.
    const database = '[database]\nurl = "sqlite::memory:"';
    await createCa();
    configure(token.signOnlyUri('issuing'), database);
    await start();
    assert.match(await check(), 'is not encrypted');
    put({ password: 'a password of this node' });
    configure(token.signOnlyUri('issuing'), `key_password_file = "password"\n${database}`);
    await start();
    assert.match(readFileSync(SECRET, 'utf8'), 'BEGIN ENCRYPTED');
    assert.not.match(await check(), 'is not encrypted');
  });

  test('a key moves from a file only if its serial numbers stay the same', async () => {
    const [file, uri] = ['data/ca/key.pem', token.signOnlyUri('moved')];
    const move = () => runCommand(['ca', 'token', '--import', file]);
    configure(file);
    createCas();
    const { serials } = await start();
    token.put('moved', file);
    configure(uri);
    assert.is((await move()).code, 0);
    assert.equal((await start()).serials, serials);
    rmSync(SECRET);
    assert.match((await move()).err, `needs ${SECRET}`);
    writeSecretFile(SECRET, { secret: ClusterSecret.of(randomBytes(32)), caKeyIds: [] });
    const port = await freeStablePort();
    put({
      'akamu.toml': `[admin]\nlisten_addr = "127.0.0.1:${port}"\n[gossip]\n[[ca]]\nkey_file = "${uri}"`,
    });
    assert.match((await move()).err, 'different serial numbers');
  });

  test('a next key gives the same serial numbers from a file and from the token', () => {
    configure('data/ca/key.pem');
    const ca = plainConfig(configAt(), configAt().ca[0]!);
    const caContext = { nowMs: Date.now(), random: randomBytes };
    openCa(ca, caContext);
    const files = renewalFiles(ca, caContext, true);
    const { key } = openCa(ca, { ...caContext, later: files }).successors[0]!.issuer;
    assert.ok(isInMemory(key));
    put({ 'next.pem': key.toPem() });
    token.put('next', 'next.pem');
    const later = files.map(({ pem, atMs }) => ({ pem, atMs }));
    const [inFile, inToken] = [key, openTokenKey(token.signOnlyUri('next'))!].map((each) => {
      return openCa(ca, { ...caContext, later, nextKeys: [each] }).successors[0]!.serialFingerprint;
    });
    assert.is(inToken, inFile);
  });

  test('a failing token is not taken for one that only signs', () => {
    process.env['TEST_MODULE_FAULT'] = 'device';
    // With another selector, this process does not know yet that the token only signs.
    const key = openTokenKey(token.signOnlyUri('issuing;model=SoftHSM%20v2'))!;
    assert.throws(() => hasStableSeed(key), /CKR_DEVICE_ERROR/);
  });

  test('only one secret is offered, and every session but that one is closed', async () => {
    const file = join(directory, 'sessions');
    const events = (): string => readFileSync(file, 'utf8').trim();
    const connect = (object: string) =>
      tokenAt(token.signOnlyUri(`${object};manufacturer=SoftHSM%20project`));
    token.generate('second', '02');
    process.env['TEST_MODULE_LOG'] = file;
    assert.is(connect('issuing').keepSecret('first', 'AAAA'), null);
    assert.is(connect('second').storesSecrets(), false);
    assert.is(events(), 'login');
    assert.is(connect('second').keepSecret('second', 'AAAA'), null);
    assert.is(events(), 'login login close');
    rmSync(file);
    assert.match(await failure(connect('absent').call('ping')), 'no longer in the token');
    await until(async () => events() === 'login close', events);
  });

  test('a message that is too long fails alone, unless the token refuses all messages', async () => {
    token.generate('edwards', 'ed', 'EC:edwards25519');
    const key = openTokenKey(token.signOnlyUri('edwards'))!;
    const long = Buffer.alloc(3_000);
    const refusal =
      "SignatureRefused: the CA's token refused to sign 3000 bytes (C_Sign: CKR_DATA_LEN_RANGE)";
    const results = [long, Buffer.alloc(100), long].map(key.signAsync).map(failure);
    assert.equal(await Promise.all(results), [refusal, 'succeeded', refusal]);
    assert.is(key.lastError(), undefined);

    process.env['TEST_MODULE_FAULT'] = 'sign';
    assert.throws(
      () => key.sign(long),
      (error: Error) => error.name === 'SignerUnavailable',
    );
  });

  test('a new key that the token has renamed is deleted again', () => {
    process.env['TEST_MODULE_FAULT'] = 'label';
    assert.throws(
      () => generateTokenKey(token.signOnlyUri('truncated'), 'ec:P-256'),
      /did not keep the label/,
    );
    assert.not.match(token.tool('--list-objects'), 'truncate');
  });

  test("errors include the module's output, but not the PIN", async () => {
    const uri = token.signOnlyUri('absent');
    assert.throws(
      () => generateTokenKey(uri, 'ec:P-256'),
      /cannot generate it .*own tools.*printed: create keys in the cloud console \| login with \[redacted\]$/,
    );
    assert.match(
      await failure(tokenAt(uri).call('sign', 'ec:P-256', '')),
      /no longer in the token.*printed: login with \[redacted\]$/,
    );
  });

  test.after.each(() => {
    delete process.env['TEST_MODULE_FAULT'];
    delete process.env['TEST_MODULE_LOG'];
  });

  test.after(() => process.chdir(home));
}

test.run();
