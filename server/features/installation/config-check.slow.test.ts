// `akamu config check` predicts the start. A scratch root stands in for the host, and a stub for
// runuser. .ci/stages/pages checks a real service.

import { randomBytes } from 'node:crypto';
import {
  appendFileSync,
  chmodSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../core/lib/time.ts';
import { SCHEMA as RECORDS } from '../../../core/modules.ts';
import { textLog } from '../../../io/testing/logs.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import type { OpenedCa } from '../../ca/ca.ts';
import { firstSecret, writeSecretFile } from '../../ca/files/cluster-secret-file.ts';
import { openCa } from '../../ca/testing/open-ca.ts';
import { runCommand } from '../../cli/testing/command.ts';
import { configAt, createCas, enter, filesIn, put } from '../../cli/testing/node-directory.ts';
import { openStore } from '../../node/store.ts';
import { SCHEMA } from '../../testing/config.ts';
import { Member } from '../../testing/member.ts';
import { openAuthorities, rememberAuthorities } from '../ca/authorities.ts';
import { plainConfig } from '../ca/plain-config.ts';
import { issueToServer } from '../own-tls/own-certificate.ts';
import { checkOn } from './config-check.ts';

allowWarnings('this CA was created with');

const UNIT = readFileSync(new URL('../../../deploy/akamu.service', import.meta.url), 'utf8');
const HTTPS = 'base_url = "https://ca.example.com:8443"\nlisten_addr = "0.0.0.0:8443"\n';
const TLS = '[tls]\nenabled = true\n';
const PASSED = /^0 \S+: no errors\n$/;
const NO_CA_YET =
  /^0 \S+ warning: CA "default" does not exist here.*akamu ca create\n\S+: no errors\n$/s;
const before = process.cwd();
let root = '';

test.before.each(() => {
  root = realpathSync(tempDir());
  enter(`${root}/var/lib/akamu`, { 'akamu.toml': HTTPS + TLS });
});
test.after.each(() => process.chdir(before));

/** The exit code and the output. */
async function check(text: string, ...options: readonly string[]): Promise<string> {
  put({ 'akamu.toml': text });
  const { code, err } = await runCommand(['config', 'check', ...options]);
  return `${code} ${err}`;
}

/** The same for a service. Commands of its user fail if they match `denied`. */
async function checkService(
  settings: string,
  { denied = /^$/, dropIn = '' } = {},
): Promise<string> {
  const file = `${root}/etc/akamu/akamu.toml`;
  const unit = `${root}/etc/systemd/system/akamu.service`;
  enter(root, {
    [file]: HTTPS + TLS + settings,
    [unit]: UNIT.replace(/\/(?:etc|var\/lib)\/akamu/g, `${root}$&`),
    [`${unit}.d/override.conf`]: `[Service]\nUser=ca-user\n${dropIn}`,
  });
  const run = (...words: readonly string[]) =>
    denied.test(words.join(' ')) ? 'denied' : undefined;
  let output = '';
  const print = (text: string): void => {
    output += text;
  };
  const context = {
    print,
    stderr: print,
    schema: async () => SCHEMA,
    hostProof: async () => undefined,
  };
  const system = { root, node: '', package: '', run };
  const code = await checkOn(system, new Map([['config', file]]), context).catch(String);
  return `${code} ${output}`.replaceAll(root, '');
}

/** Opens the CAs as a start does, and returns its warnings. */
async function start(): Promise<string> {
  const config = configAt();
  createCas(config);
  const lines: string[] = [];
  const log = textLog((line) => lines.push(line), 'warn');
  const store = await openStore(RECORDS, config.database, { mustExist: false });
  try {
    const { authorities } = await openAuthorities(config, store, log);
    await rememberAuthorities(store, authorities);
  } finally {
    await store.close();
  }
  return lines.join('');
}

async function at(nowMs: number, run: () => Promise<string>): Promise<string> {
  const { now } = Date;
  Date.now = () => nowMs;
  try {
    return await run();
  } finally {
    Date.now = now;
  }
}

function createCa(nowMs: number): OpenedCa {
  const config = configAt();
  return openCa(plainConfig(config, config.ca[0]!), { nowMs, random: randomBytes });
}

test("the service's user needs every file in use, but not the root key", async () => {
  await start();
  assert.match(await checkService('', { denied: /root-key/ }), PASSED);
  for (const [denied, error] of [
    [/-r .*toml$/, 'read /etc/akamu/akamu.toml'],
    [/-r .*\/key.pem$/, 'read /var/lib/akamu/data/ca/key.pem'],
    [/-w .*\.lock$/, 'write to /var/lib/akamu/data/akamu.db.lock'],
    [/-w .*data$/, 'write to /var/lib/akamu/data\n'],
  ] as const) {
    assert.match(await checkService('', { denied }), `error: the user ca-user cannot ${error}`);
  }
  assert.match(await checkService('', { denied: /true$/ }), /cannot check the files .* use sudo/);
});

test("the unit's sandbox applies, as its drop-ins change it", async () => {
  put({ 'akamu.toml': `[ca]\nkey_password_file = "${root}/home/password"` });
  put({ [`${root}/home/password`]: 'a long enough password', [`${root}/srv/my logs/other`]: '' });
  chmodSync(`${root}/home/password`, 0o600);
  symlinkSync(`${root}/home/password`, 'link');
  createCas();
  const hidden = '[ca]\nkey_password_file = "link"';
  assert.match(await checkService(hidden), /^1 .*ProtectHome hides it/);
  assert.match(await checkService(hidden, { dropIn: 'ProtectHome=read-only' }), PASSED);
  rmSync(`${root}/var/lib/akamu/data`, { recursive: true });
  enter(`${root}/var/lib/akamu`, { 'akamu.toml': '' });
  createCas();
  const audit = `[server]\naudit_log_file = "${root}/srv/my logs/audit"`;
  const dropIn = `ReadWritePaths="-${root}/srv/my logs"`;
  assert.match(await checkService(audit, { dropIn }), PASSED);
  assert.match(
    await checkService(audit, { dropIn: `${dropIn}\nReadWritePaths=` }),
    /^1 .*read-only/,
  );
});

test('a journal that is missing or read-only is a warning, and so is a unit that needs it', async () => {
  const { issuer, keyIds } = createCa(Date.now());
  const saved = { secret: firstSecret(issuer.key), caKeyIds: [...keyIds] };
  writeSecretFile('data/ca/cluster-secret.pem', saved);
  await start();
  const directory = `${root}/mnt/journal`;
  const withUnit = (dropIn: string) =>
    checkService(`[server]\njournal_dir = "${directory}"`, { dropIn });
  assert.match(await withUnit(''), /^0 .*warning: there is no journal in \/mnt\/journal/);
  put({ [`${directory}/journal-0123456789ab.log`]: '' });
  assert.match(await withUnit(''), /^0 .*warning: .*read-only/);
  const optional = `ReadWritePaths=-${root}/mnt`;
  assert.match(await withUnit(optional), PASSED);
  for (const setting of ['ReadWritePaths', 'RequiresMountsFor'])
    assert.match(
      await withUnit(`${optional}\n${setting}=${directory}`),
      /^0 .*systemd will not start/,
    );
});

test('a password may come from a credential, if the service has one', async () => {
  allowWarnings('encrypted');
  put({ 'akamu.toml': '[ca]\nkey_password_file = "password"', password: 'a long enough password' });
  createCas();
  const settings = '[ca]\nrequire_encrypted_key = true';
  assert.match(await checkService(settings), /^1 .*is encrypted/);
  const dropIn = 'LoadCredential=akamu-key-password';
  assert.match(await checkService(settings, { dropIn }), PASSED);
  assert.match(await check(settings), /^0 .*warning: .*is encrypted/);
});

test('a missing file is an error, unless the start creates it or does not use it', async () => {
  allowWarnings('does not exist here');
  assert.match(await check('[ca]\nnext_key_files = ["later.pem"]'), NO_CA_YET);
  assert.match(await check('[ca]\nkey_password_file = "none"'), /^1 .*none: no such file/);
  assert.match(await check('[server]\naudit_log_file = "none/log"'), /^1 .*no such directory/);
  assert.equal(Object.keys(filesIn('.')), ['akamu.toml']);
});

test('the CA must be the one that the database knows', async () => {
  await start();
  rmSync('data/ca', { recursive: true });
  assert.match(await check(HTTPS + TLS), /^1 .*already knows this CA\n/);
  createCas();
  assert.match(await check(HTTPS + TLS), /^1 .*they share no key\n/);
});

test('the database must be readable, and its cluster secret present', async () => {
  await start();
  const store = await openStore(RECORDS, configAt().database, { mustExist: true });
  await store.commit({ records: [], forget: [], meta: new Map([['cluster-secret', 'rotated']]) });
  await store.close();
  assert.match(await check(HTTPS + TLS), /^1 .*a cluster secret that is not in/);
  put({ garbage: 'no database'.repeat(100) });
  assert.match(
    await check('[database]\nurl = "sqlite://garbage"'),
    /^1 .*cannot read the database/,
  );
});

test("name constraints must allow all of the server's names, also before the CA exists", async () => {
  allowWarnings('does not exist here', 'clients will reject');
  const good = `${HTTPS}${TLS}[ca]\nname_constraints = ["example.com"]`;
  const bad = `former_base_urls = ["https://old.example.org"]\n${good}`;
  for (const passed of [NO_CA_YET, PASSED]) {
    assert.match(await check(good), passed);
    assert.match(await check(bad), /^1 akamu.toml:1:.*do not allow "old.example.org"/);
    assert.match(await check(bad, '--start-only'), /^0 .*warning: clients will reject/);
    assert.match(await start(), /clients will reject .*old.example.org/);
  }
});

test('a certificate file needs every name, and its intermediate', async () => {
  allowWarnings('key is readable by other users');
  const ca = createCa(Date.now());
  const { cert, key } = issueToServer(['https://ca.example.com'], ca, 30, Date.now());
  put({ cert, key });
  const text = `${HTTPS}${TLS}cert_file = "cert"\nkey_file = "key"`;
  chmodSync('key', 0o644);
  assert.match(await check(text), /^0 .*warning: key is readable by other users/);
  chmodSync('key', 0o640);
  assert.match(await check(text), PASSED);
  const renamed = `former_base_urls = ["https://old.example.com"]\n${text}`;
  assert.match(await check(renamed), /^1 .*does not match the host in former_base_urls/);
  put({ cert: cert.replace(ca.chainPem, '') });
  assert.match(await check(text), /^1 .*is missing the intermediate/);
  const [, source] = /append the intermediate to cert from (\S+)/.exec(await check(text)) ?? [];
  appendFileSync('cert', readFileSync(source!));
  assert.match(await check(text), PASSED);
});

for (const change of [
  'renew',
  'renew --new-key --delay 0',
  'new-root --new-root-key new --delay 0',
]) {
  test(`after ca ${change}, the expired certificate in cert_file causes no warning`, async () => {
    const text = `${HTTPS}${TLS}[database]
url = "sqlite://${root}/a.db"
[ca]
id = "main"
key_file = "${root}/ca/key.pem"
cert_file = "${root}/ca/cert.pem"
common_name = "Ours"
`;
    put({ 'akamu.toml': text, module: '' });
    const { expiresMs } = createCa(Date.now() - 1_000 * DAY_MS);
    assert.match(await at(expiresMs + 1, () => check(text)), /^1 .*expired/);
    const member = await Member.start({ directory: root, name: 'a' });
    try {
      put({ 'akamu.toml': `${text}[admin]\nlisten_addr = "127.0.0.1:${member.port}"` });
      const { code, err } = await runCommand(['ca', ...change.split(' ')]);
      assert.is(code, 0, err);
    } finally {
      await member.close();
    }
    assert.is(await at(expiresMs + 1, start), '');
    const inToken = text.replace(
      `${root}/ca/key.pem`,
      `pkcs11:object=ca?module-path=${process.cwd()}/module`,
    );
    for (const each of [text, inToken])
      assert.match(await at(expiresMs + 1, () => check(each)), PASSED);
  });
}

test.run();
