// The findings and the warnings of plans, `config check` and `reload`, on a real server.

import { X509Certificate } from 'node:crypto';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { errorMessage } from '../../../core/lib/errors.ts';
import { connectSqlite } from '../../../io/store/sql/sqlite-driver.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { AkamuProcess } from '../../../tools/rig/akamu-process.ts';
import { OpensslPki } from '../../../tools/rig/openssl-pki.ts';
import { freeStablePort } from '../../../tools/rig/ports.ts';
import { openTestbed } from '../../../tools/rig/testbed.ts';
import { runCommand } from '../../cli/testing/command.ts';
import { labSection } from '../../testing/installation.ts';
import { runOn } from '../ca/testing/command.ts';
import type { ShownFinding } from '../overview/schemas.ts';

allowWarnings('clients would reject', 'imported certificate that may have');

const testbed = await openTestbed();
/** Each test has its own. */
let node: AkamuProcess;
let pki: OpensslPki;
/** The URL of the node's plain HTTP listener. */
let plain: string;
let created = 0;

test.before.each(async () => {
  const directory = `${testbed.directory}/node-${created++}`;
  const { validation } = testbed;
  const plainPort = await freeStablePort();
  plain = `http://127.0.0.1:${plainPort}`;
  node = await AkamuProcess.create({ directory, validation, tls: false, plainPort });
  pki = new OpensslPki(node.caDirectory);
});
test.after.each(() => node.kill());
test.after(() => testbed.close());

/** Returns the JSON if the command asks for it, or else all its output on one line. */
async function run(line: string, code = 0): Promise<string> {
  const { out, text } = await runOn(node, line, code);
  return line.includes('--json') ? out : text;
}

const read = (file: string) => readFileSync(pki.path(file), 'utf8');
const serialIn = (file: string) => new X509Certificate(read(file)).serialNumber.toLowerCase();
const issue = (name: string, more = '') =>
  run(`cert create ${name}.example.com --out @${name}.crt${more}`);
const edit = (from: RegExp | string, to: string) =>
  writeFileSync(node.configFile, readFileSync(node.configFile, 'utf8').replace(from, to));
const restart = () => node.stop().then(() => node.start());

/** On a busy machine the check is slow, and then pauses for up to five minutes. */
async function findings(): Promise<readonly ShownFinding[]> {
  let found: readonly ShownFinding[] = [];
  const isCurrent = async (): Promise<boolean> => {
    const { out } = await runCommand(['status', '--json', '--config', node.configFile]);
    const { findings, findingsAsOfMs, unfinishedChecks } = JSON.parse(out);
    found = findings;
    return !findingsAsOfMs && !unfinishedChecks;
  };
  await node.until('run its checks', isCurrent, 360_000);
  return found.filter(({ severity }) => severity !== 'advice');
}

const codes = async () => (await findings()).map(({ code }) => code);

async function listedBy({ command }: ShownFinding): Promise<readonly string[]> {
  const { items } = JSON.parse(await run(`${command!.replace('akamu ', '')} --json`));
  return items.map(({ serial }: { serial: string }) => serial);
}

const setOcspUrl = (url: string) =>
  edit(/\[\[ca\]\](\nocsp_url.*)?/, `[[ca]]\nocsp_url = "${url}"`);

/** What `openssl ocsp` prints about a certificate, after following both of its URLs. */
async function ocspStatus(file: string): Promise<string> {
  const { infoAccess = '' } = new X509Certificate(read(file));
  const urlOf = (method: string) => new RegExp(`${method} - URI:(.*)`).exec(infoAccess)![1]!;
  const downloads = { 'issuer.der': urlOf('CA Issuers'), 'roots.pem': `${node.origin}/ca/roots` };
  for (const [name, url] of Object.entries(downloads)) {
    writeFileSync(pki.path(name), Buffer.from(await (await fetch(url)).arrayBuffer()));
  }
  const line = `ocsp -issuer issuer.der -CAfile roots.pem -cert ${file} -url ${urlOf('OCSP')}`;
  try {
    return pki.run(...line.split(' '));
  } catch (error) {
    return errorMessage(error);
  }
}

/** Starts under a self-signed CA, and imports a certificate without a SAN that pins its serial. */
async function moveFromEasyRsa(): Promise<void> {
  writeFileSync(node.issuerFile, pki.certify('vpn'));
  cpSync(pki.path('vpn.key'), pki.path('key.pem'));
  const extensions = [
    'basicConstraints=CA:FALSE',
    'keyUsage=digitalSignature',
    'authorityKeyIdentifier=keyid,issuer:always',
  ];
  pki.certify('alice', { by: 'vpn', days: 300, extensions });
  await node.start();
  await run('cert import @alice.pem');
  await run('cert vouch --yes');
  await issue('host');
}

test('a healthy node has no finding or warning through a renewal, a rollover and a new root', async () => {
  allowWarnings('clients that do not trust');
  setOcspUrl(`${plain}/ca/ocsp`);
  await node.start();
  const steps = [
    'ca renew --renew-root',
    'ca renew --new-key --delay 0',
    'ca new-root --new-root-key @new.key --delay 0',
    'ca switch-root',
    'config check',
    'reload',
  ];
  edit('[[ca]]', '[[ca]]\nca_validity_years = 15');
  await restart();
  for (const [at, step] of steps.entries()) {
    await issue(`valid${at}`);
    await issue(`revoked${at}`);
    await run(`revoke ${serialIn(`revoked${at}.crt`)}`);
    assert.not.match(await run(step), /would reject|no CRL|cannot check/, step);
    assert.equal(await codes(), [], step);
  }
  // The responder does not depend on the setting.
  edit(/^ocsp_url.*/m, '');
  await restart();
  assert.equal(await codes(), []);
  for (const at of steps.keys()) assert.match(await ocspStatus(`valid${at}.crt`), ': good');
});

test('a wrong OCSP URL is a warning until its certificates are renewed, also after an upgrade', async () => {
  allowWarnings('some clients would reject', 'the renewal is valid');
  setOcspUrl(`${plain}/ocsp`);
  await node.start();
  await issue('old', ' --days 30');
  assert.match(await ocspStatus('old.crt'), /Error querying OCSP/);
  assert.equal(await codes(), ['certificate-url-broken']);
  const downgrade = async () => {
    await node.stop();
    const database = connectSqlite(node.databaseFile);
    database.exec("DELETE FROM search_terms WHERE term LIKE 'subgroup:%'");
    database.close();
  };
  await downgrade();
  setOcspUrl(`${plain}/ca/ocsp`);
  assert.match(await run('config check'), /some clients would reject 1 .* has no responder/);
  await node.start();
  await issue('new');
  await downgrade();
  await node.start();
  assert.equal(await Promise.all((await findings()).map(listedBy)), [[serialIn('old.crt')]]);
  assert.not.match(await run('ca renew --renew-root --dry-run'), 'would reject');
  await run('cert renew @old.crt --force');
  assert.match(await ocspStatus('old.crt'), ': good');
  assert.equal(await codes(), []);
});

test('an imported issuer URL is a warning while it serves another CA', async () => {
  await moveFromEasyRsa();
  const urls = `OCSP;URI:${plain}/ca/ocsp,caIssuers;URI:${plain}/ca/issuer.cer`;
  const extensions = [
    'basicConstraints=CA:FALSE',
    'keyUsage=digitalSignature',
    `authorityInfoAccess=${urls}`,
  ];
  pki.certify('bob', { by: 'vpn', days: 300, extensions });
  await run('cert import @bob.pem');
  await run('cert vouch --yes');
  assert.match(await ocspStatus('bob.pem'), ': good');
  assert.equal(await codes(), []);
  edit('[[ca]]', `${labSection(pki.directory)}is_default = true\n[[ca]]`);
  await restart();
  assert.match(await ocspStatus('bob.pem'), 'unauthorized');
  const [finding] = await findings();
  assert.match(finding?.message ?? '', /issuer.cer serves another issuer/);
  assert.equal(await listedBy(finding!), [serialIn('bob.pem')]);
  edit('is_default = true\n[[ca]]', '[[ca]]\nis_default = true');
  await restart();
  assert.equal(await codes(), []);
});

test("an intermediate's OCSP URL is a warning while the node has no root key", async () => {
  const root = pki.certify('company', { days: 3000 });
  const extensions = [
    `authorityInfoAccess=OCSP;URI:${plain}/ca/ocsp,caIssuers;URI:${plain}/ca/root.cer`,
  ];
  writeFileSync(node.issuerFile, pki.certify('issuing', { by: 'company', extensions }) + root);
  cpSync(pki.path('issuing.key'), pki.path('key.pem'));
  await node.start();
  await issue('host');
  assert.match(await ocspStatus('issuing.pem'), 'unauthorized');
  assert.match((await findings())[0]?.message ?? '', /CN=issuing", the OCSP URL .* "unauthorized"/);
  cpSync(pki.path('company.key'), pki.path('root-key.pem'));
  await restart();
  assert.match(await ocspStatus('issuing.pem'), ': good');
  assert.equal(await codes(), []);
});

test('a renewal warns of the certificates that pin the CA certificate, which then are a finding', async () => {
  await moveFromEasyRsa();
  assert.equal(await codes(), []);
  const warning = /warning: clients would reject 1 certificate from CA "default": .* serial number/;
  assert.match(await run('ca renew --dry-run'), warning);
  await node.stop();
  assert.match(await run('ca renew --dry-run'), warning);
  await node.start();
  assert.match(await run('ca renew', 1), 'pass --yes');
  assert.match(await run('ca renew --yes'), warning);
  const root = await (await fetch(`${node.origin}/ca/root`)).text();
  assert.ok(pki.rejection(read('alice.pem'), root), 'OpenSSL must reject it');
  const [finding, ...others] = await findings();
  assert.equal([finding?.code, finding?.severity, others], ['certificates-rejected', 'error', []]);
  assert.equal(await listedBy(finding!), [serialIn('alice.pem')]);
  edit('[[ca]]', '[[ca]]\nca_validity_years = 15');
  assert.not.match(await run('ca renew --dry-run'), 'would reject');
  await run(`revoke ${serialIn('alice.pem')}`);
  assert.equal(await codes(), []);
});

test('a CRL listener that is removed is a warning before the restart, and a finding after it', async () => {
  allowWarnings('no CRL would list');
  await node.start();
  for (const name of ['valid', 'revoked']) await issue(name);
  await run(`revoke ${serialIn('revoked.crt')}`);
  const before = readFileSync(node.configFile, 'utf8');
  edit(/^ca_listen_addr.*/m, '');
  for (const line of ['config check', 'reload']) {
    const text = await run(line);
    assert.match(
      text,
      /clients would reject 1 certificate from CA "default": http.* serves no CRL/,
    );
    assert.match(text, /no CRL would list 1 revoked certificate/);
  }
  await restart();
  const found = await findings();
  assert.equal(
    found.map(({ code }) => code),
    ['certificates-rejected', 'revocations-unpublished'],
  );
  assert.equal(await Promise.all(found.map(listedBy)), [
    [serialIn('valid.crt')],
    [serialIn('revoked.crt')],
  ]);
  writeFileSync(node.configFile, before);
  await restart();
  assert.equal(await codes(), []);
});

test('the certificates of a removed CA are found in a database that has no index of groups', async () => {
  const lab = labSection(pki.directory);
  edit('[[ca]]', `${lab}[[ca]]\nis_default = true`);
  await node.start();
  await issue('bench', ' --ca lab');
  await node.stop();
  edit(lab, '');
  assert.match(
    await run('config check'),
    /would reject 1 certificate from CA "lab": no chain leads/,
  );
  const database = connectSqlite(node.databaseFile);
  database.exec("DELETE FROM search_terms WHERE term LIKE '%group:%'");
  database.close();
  await node.start();
  assert.match((await findings())[0]?.message ?? '', /^Clients reject 1 certificate from CA "lab"/);
});

test('a CRL that omits a revocation is an error, until the CA has its former ID again', async () => {
  edit(/^ca_listen_addr.*/m, '');
  await node.start();
  await issue('host');
  await run(`revoke ${serialIn('host.crt')}`);
  await node.stop();
  // Without its copy of the key, the node cannot recognize the CA.
  const database = connectSqlite(node.databaseFile);
  database.exec("DELETE FROM meta WHERE key LIKE 'ca-key/%'");
  database.close();
  edit('id = "default"', 'id = "prod"');
  await node.start();
  const [finding, ...others] = await findings();
  assert.equal([finding?.code, finding?.severity, others], ['revocations-unlisted', 'error', []]);
  assert.equal(await listedBy(finding!), [serialIn('host.crt')]);
  edit('id = "prod"', 'id = "default"');
  await restart();
  assert.equal(await codes(), []);
});

test("a parent's CRL that is about to expire is a warning, until a new one is imported", async () => {
  const root = pki.certify('company', { days: 3000 });
  const chain = pki.certify('issuing', { by: 'company' }) + root;
  const crl = (fromDays: number, untilDays: number): string => {
    const date = (days: number) =>
      new Date(Date.now() + days * 86_400_000).toISOString().replace(/[-:T]|\.\d+/g, '');
    writeFileSync(pki.path('index'), '');
    writeFileSync(pki.path('number'), `${50 + fromDays}\n`);
    writeFileSync(
      pki.path('ca.cnf'),
      '[ca]\ndefault_ca=x\n[x]\ndatabase=index\ncrlnumber=number\ndefault_md=sha256\n',
    );
    const dates = `-crl_lastupdate ${date(fromDays)} -crl_nextupdate ${date(untilDays)}`;
    pki.run(
      ...`ca -config ca.cnf -cert company.pem -keyfile company.key -gencrl ${dates} -out crl.pem`.split(
        ' ',
      ),
    );
    return read('crl.pem');
  };
  writeFileSync(node.issuerFile, chain + crl(-28, 2));
  cpSync(pki.path('issuing.key'), pki.path('key.pem'));
  await node.start();
  await issue('host');
  const [finding] = await findings();
  assert.is(finding?.code, 'chain-expiring');
  assert.match(finding!.message, /the CRL of .*company" expires/);
  assert.equal(await listedBy(finding!), [serialIn('host.crt')]);
  writeFileSync(pki.path('current.pem'), chain + crl(-1, 29));
  await run('ca import @current.pem');
  assert.equal(await codes(), []);
});

test('a reload warns that a restart would fail, and still succeeds', async () => {
  allowWarnings('a restart would fail');
  await node.start();
  writeFileSync(node.issuerFile, 'junk');
  assert.match(await run('reload'), /warning: a restart would fail: cert_file/);
  assert.equal(await codes(), ['ca-files-unusable']);
});

test('a person whom an earlier release imported is found', async () => {
  await moveFromEasyRsa();
  const extensions = [
    'basicConstraints=CA:FALSE',
    'keyUsage=digitalSignature',
    'extendedKeyUsage=clientAuth',
    'subjectAltName=email:jane@example.com',
  ];
  pki.certify('jdoe', { by: 'vpn', days: 300, extensions });
  await run('cert import @jdoe.pem');
  await run('cert vouch --yes');
  await node.stop();
  const database = connectSqlite(node.databaseFile);
  database.exec("DELETE FROM search_terms WHERE term IN ('cn:jdoe', 'holder-2')");
  database.close();
  await node.start();
  assert.match(await run('cert list --name JDOE'), 'CN=jdoe, jane@example.com');
  assert.not.match(await run('cert list --source acme'), /jdoe|host/);
  assert.equal(await codes(), []);
  assert.match(await run('cert revoke --name jdoe --yes'), /CN=jdoe.* 1 certificate revoked/);
});

test.run();
