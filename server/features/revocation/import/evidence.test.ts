// What an import takes as proof, with the files of `openssl ca` and a real server. Each test continues
// where the previous one ended.

import { X509Certificate } from 'node:crypto';
import { appendFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../../core/lib/time.ts';
import { skipIf } from '../../../../core/testing/skip.ts';
import { parseCrl } from '../../../../io/pki/x509/crl-reader.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { fetchAdmin } from '../../../../tools/rig/admin.ts';
import { AkamuProcess } from '../../../../tools/rig/akamu-process.ts';
import { OpensslPki } from '../../../../tools/rig/openssl-pki.ts';
import { NO_OPENSSL } from '../../../../tools/rig/requirements.ts';
import { until } from '../../../../tools/rig/until.ts';
import { outputOf, runCommand } from '../../../cli/testing/command.ts';
import { UI } from '../../../console/paths.ts';

allowWarnings('imported certificate that may have', 'imported certificates that may have');

const test = skipIf(suite(), NO_OPENSSL);
const CONFIG = `[ca]
default_ca = old
[old]
database = pki/index.txt
new_certs_dir = pki/issued
serial = serial
crlnumber = crlnumber
certificate = issuing.pem
private_key = issuing.key
default_md = sha256
default_days = 90
default_crl_days = 180
policy = any
[any]
commonName = supplied
[leaf]
basicConstraints = CA:FALSE
[shard_leaf]
crlDistributionPoints = URI:http://pki.example.com/2.crl
[authority]
basicConstraints = critical,CA:TRUE
[base]
freshestCRL = URI:http://pki.example.com/delta.crl
[delta]
2.5.29.27 = critical,ASN1:INTEGER:1
[unknown]
1.3.6.1.4.1.32473.1 = critical,ASN1:NULL
[step]
issuingDistributionPoint = critical,@step_point
[step_point]
fullname = URI:https://step.example.com/1.0/crl
onlyuser = TRUE
[shard]
issuingDistributionPoint = critical,@shard_point
[shard_point]
fullname = URI:http://pki.example.com/2.crl
[compromises]
issuingDistributionPoint = critical,@compromises_point
[compromises_point]
onlysomereasons = keyCompromise
`;
const UNCOVERED = 'may have been revoked';

const home = process.cwd();
let pki: OpensslPki;
let node: AkamuProcess;

const oldCa = (line: string) => pki.run(...`ca -config ca.cnf -batch ${line}`.trim().split(' '));
const read = (file: string): string => readFileSync(file, 'utf8');
const inDays = (days: number): string =>
  new Date(Date.now() + days * DAY_MS).toISOString().replace(/[-:T]|\.\d+/g, '');

function issue(name: string, serial: string, extensions = 'leaf'): void {
  const key = `-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ${name}.key`;
  pki.run(...`req -new ${key} -utf8 -subj /CN=${name} -out request.csr`.split(' '));
  writeFileSync('serial', `${serial}\n`);
  oldCa(`-in request.csr -out ${name}.pem -extensions ${extensions} -startdate ${inDays(-30)}`);
}

function akamu(line: string, code = 0): Promise<string> {
  return outputOf([...line.split(' '), '--config', node.configFile], code);
}

/** Waits until the finding has this text, or is absent. A slow check pauses for up to 5 minutes. */
async function expectFinding(text: string | undefined): Promise<void> {
  let details: string | undefined;
  const holds = async () => {
    const { findings } = JSON.parse(await akamu('status --json'));
    const found = findings.find(({ code }: { code: string }) => code === 'imports-uncovered');
    details = found?.details.join();
    return text === undefined ? details === undefined : details?.startsWith(text) === true;
  };
  await until(holds, () => `expected the finding ${text}, but got ${details}`, 330_000, 200);
}

/** Checks whether the console and the commands warn about this certificate. */
async function expectMarked(serial: string, isMarked: boolean): Promise<void> {
  const list = ['cert', 'list', '--serial', serial, '--config', node.configFile];
  const outputs = [
    await akamu(`cert show ${serial}`),
    (await runCommand(list, { isTerminal: true })).out,
  ];
  for (const path of [`certificates/${serial}`, `certificates?serial=${serial}`]) {
    const response = await fetchAdmin(node, `${UI}/${path}`);
    assert.is(response.status, 200);
    outputs.push(await response.text());
  }
  for (const output of outputs) assert.is(output.includes('may be revoked'), isMarked, output);
  assert.not.match((await runCommand(list)).out, 'may be revoked');
}

async function revokedSerials(): Promise<readonly string[]> {
  const response = await fetch(`${node.baseUrl}/ca/crl`);
  const { revoked } = parseCrl(new Uint8Array(await response.arrayBuffer()));
  return revoked.map(({ serial }) => serial).sort();
}

async function startNode(directory: string): Promise<void> {
  const validation = { dnsAddress: '127.0.0.1:1', httpPort: 1, tlsAlpnPort: 1 };
  const options = { directory: pki.path(directory), caFrom: 'ca', tls: false, validation } as const;
  node = await AkamuProcess.create(options);
  await node.start();
}

test.before(async () => {
  pki = new OpensslPki(tempDir());
  process.chdir(pki.directory);
  for (const directory of ['pki/issued', 'ca']) mkdirSync(directory, { recursive: true });
  writeFileSync('ca/root.pem', pki.certify('root'));
  writeFileSync('ca/cert.pem', pki.certify('issuing', { by: 'root' }) + read('root.pem'));
  writeFileSync('ca/key.pem', read('issuing.key'), { mode: 0o600 });
  writeFileSync('ca.cnf', CONFIG);
  writeFileSync('crlnumber', '01\n');
  writeFileSync('pki/index.txt', '');
  issue('alice', '01');
  issue('sharded', '02', 'shard_leaf');
  await startNode('node');
});
test.after(async () => {
  if (NO_OPENSSL) return;
  await node.kill();
  process.chdir(home);
});

test('a CRL covers only its scope, and only while it is fresh', async () => {
  for (const [flags, certificate, expected] of [
    ['', 'alice', '1 certificate: not revoked as of'],
    ['-crlexts step', 'alice', '1 certificate: not revoked as of'],
    ['-crlexts shard', 'sharded', '1 certificate: not revoked as of'],
    ['-crlexts step', 'sharded', 'no complete CRL'],
    ['-crlexts compromises', 'alice', 'no complete CRL'],
    ['-crlexts delta', 'alice', 'no complete CRL'],
    ['-crlexts base', 'alice', 'a delta CRL is missing'],
    [`-crl_lastupdate ${inDays(-20)}`, 'alice', 'over 3 days old (dated'],
    [`-crl_lastupdate ${inDays(-100)}`, 'alice', 'issued after the CRL'],
    [`-crl_lastupdate ${inDays(20)}`, 'alice', 'its date is in the future'],
  ] as const) {
    oldCa(`-gencrl -out crl.pem ${flags}`);
    const output = await akamu(`cert import ${certificate}.pem crl.pem pki/index.txt --dry-run`);
    assert.match(output, expected);
    assert.is(output.includes('warning'), !expected.includes('not revoked'), output);
  }
  await expectFinding(undefined);
});

test('an incomplete CRL gets a warning even without certificates', async () => {
  allowWarnings('revocations of CA');
  oldCa('-gencrl -out base.pem -crlexts base');
  const output = await akamu('cert import base.pem');
  assert.match(output, 'warning: revocations of CA "default" may be missing: a delta CRL');
  oldCa(`-gencrl -out crl.pem -crl_lastupdate ${inDays(20)}`);
  assert.match(await akamu('cert import crl.pem'), /warning: .* crl.pem does not count/);
  oldCa('-gencrl -out crl.pem -crlexts unknown');
  assert.match(await akamu('cert import crl.pem', 1), 'unknown critical extension 1.3.6.1.4.1');
});

test('a CRL with an entry that cannot be stored covers no certificate', async () => {
  const index = read('pki/index.txt');
  writeFileSync('pki/index.txt', index.replace(/^V(\t\w+\t)/, 'R$1600101000000Z'));
  oldCa('-gencrl -out crl.pem');
  writeFileSync('pki/index.txt', index);
  const output = await akamu('cert import alice.pem crl.pem', 1);
  assert.match(output, /because an entry is invalid.*1 certificate: a delta CRL is missing/s);
});

test('uncovered certificates are a finding until a better CRL arrives', async () => {
  allowWarnings('may have revocations that no CRL has');
  const output = await akamu('cert import pki/issued');
  assert.match(output, `warning: CA "default" has 2 imported certificates that ${UNCOVERED}`);
  assert.match(output, 'warning: pki/index.txt may have revocations');
  await expectFinding('2 certificates: a delta CRL is missing');
  await expectMarked('01', true);
  writeFileSync('own.crl', await (await fetch(`${node.baseUrl}/ca/crl.pem`)).text());
  assert.match(await akamu('cert import own.crl'), /Akamu signed it.*may have been revoked/s);
  await node.stop();
  await node.start();
  await expectFinding('2 certificates');
  oldCa('-gencrl -out delta.pem -crlexts delta');
  assert.match(await akamu('cert import delta.pem'), '2 certificates: not revoked as of');
  await expectMarked('01', false);
  await expectFinding(undefined);
});

test('an administrator vouches only for what was listed', async () => {
  issue('mesh', '03', 'authority');
  // Its notBefore is after every CRL.
  const postdated = (name: string, serial: string) => {
    writeFileSync('serial', `${serial}\n`);
    oldCa(`-in request.csr -subj /CN=${name} -out ${name}.pem -startdate ${inDays(1)}`);
  };
  postdated('bob', '04');
  await akamu('cert import bob.pem');
  assert.match(await akamu('cert vouch --dry-run'), /^04 +issued-later +bob$/m);
  await akamu('cert vouch', 1);
  await expectMarked('04', true);
  await expectFinding('1 certificate: issued after the CRL');
  assert.match(await akamu('cert vouch --yes'), 'vouched for 1 certificate');
  await expectMarked('04', false);
  await expectFinding(undefined);
  assert.match(await akamu('audit list'), 'vouched for');
  postdated('carol', '05');
  assert.match(await akamu('cert import carol.pem'), `1 imported certificate that ${UNCOVERED}`);
  await expectFinding('1 certificate: issued after the CRL');
  await akamu('revoke 05');
  await expectFinding(undefined);
});

test('index.txt revokes only the certificates that it matches', async () => {
  allowWarnings('revocations without a certificate', 'revokes serial numbers that belong');
  for (const [name, serial] of [
    ['José', '06'],
    ['renamed', '07'],
    ['mislaid', '08'],
  ] as const) {
    issue(name, serial);
    oldCa(`-revoke ${name}.pem -crl_reason affiliationChanged`);
  }
  rmSync('pki/issued/08.pem');
  const index = read('pki/index.txt').replace('CN=renamed', 'CN=other');
  writeFileSync('pki/index.txt', `\ufeff${index.replaceAll('\n', '\r\n')}`);
  writeFileSync('pki/index.txt.old', index.replace(/^V(\t\w+\t)/, 'R$1240102030405Z'));
  const planned = await akamu('cert import pki --dry-run');
  assert.equal(await revokedSerials(), ['05']);
  for (const output of [planned, await akamu('cert import pki')]) {
    assert.match(output, 'read pki/index.txt: 8 lines, 1 new revocation');
    assert.match(output, 'pki/index.txt: 07: /CN=other (the subject differs)');
    assert.match(output, 'pki/index.txt: 08: /CN=mislaid');
    assert.match(output, 'run: akamu cert import pki/index.txt --trust-index default');
  }
  assert.equal(await revokedSerials(), ['05', '06']);
  assert.match(await akamu('cert show 06'), 'affiliationChanged');
  assert.match(await akamu('audit list'), /source.{1,4}pki\/index\.txt/);
});

test('--trust-index takes a line without a certificate, but none that contradicts one', async () => {
  allowWarnings('revokes serial numbers that belong');
  assert.match(await akamu('cert import pki --trust-index default', 2), 'by itself');
  assert.match(await akamu('cert import pki/index.txt --trust-index other', 1), 'one of: default');
  await akamu('cert import pki/index.txt --trust-index default');
  assert.equal(await revokedSerials(), ['05', '06', '08']);
  assert.not.match(await akamu('cert import pki/index.txt'), 'trust-index');
  appendFileSync('pki/index.txt', 'R\t490101000000Z\tsoon\t09\tunknown\t/CN=cut\n');
  assert.match(await akamu('cert import pki/index.txt', 1), 'malformed');
});

test("a parent's index revokes nothing here, and what its CRL lacks is reported", async () => {
  allowWarnings('root.txt has revocations that no CRL');
  const { serialNumber, validTo } = new X509Certificate(read('issuing.pem'));
  const expiry = new Date(validTo).toISOString().replace(/^\d\d|[-:T]|\.\d+/g, '');
  const own = `V\t${expiry}\t\t${serialNumber}\tunknown\t/C=CH/O=Example/CN=issuing\n`;
  const sibling = 'R\t490101000000Z\t240102030405Z\t0A\tunknown\t/CN=sibling\n';
  writeFileSync('root.txt', sibling + own);
  const output = await akamu('cert import root.txt alice.pem');
  assert.match(output, /root.txt: 0a: \/CN=sibling.*sign a fresh CRL with that parent CA/s);
  assert.not.match(output, 'trust-index');
  assert.match(await akamu('cert import root.txt --trust-index default', 1), 'to a parent CA');
  writeFileSync('root.txt', own.replace(/^V(\t\w+\t)/, 'R$1240102030405Z'));
  assert.match(await akamu('cert import root.txt alice.pem', 1), "in this CA's own chain");
  assert.equal(await revokedSerials(), ['05', '06', '08']);
});

test("a subordinate CA is listed, and revoked on its issuer's CRL", async () => {
  assert.match(await akamu('cert list --name mesh'), /^03 .* valid +mesh/m);
  writeFileSync('chain.pem', read('ca/cert.pem') + read('mesh.pem'));
  assert.match(await akamu('revoke chain.pem --reason cACompromise'), '03 (mesh (CA)) is revoked');
  assert.equal(await revokedSerials(), ['03', '05', '06', '08']);
});

test('an archive carries every revocation, but no evidence for what was imported', async () => {
  allowWarnings('lines were skipped', 'revocation without a certificate');
  await akamu('cert create new.example.com --out new.crt');
  const filtered = await akamu('cert export some.jsonl --name alice');
  assert.match(filtered, 'warning: left out 1 revocation without a certificate');
  assert.match(await akamu('cert export all.jsonl'), 'and 1 revocation without a certificate');
  await node.kill();
  await startNode('other-node');
  assert.match(await akamu('cert import all.jsonl'), `4 imported certificates that ${UNCOVERED}`);
  assert.equal(await revokedSerials(), ['03', '05', '06', '08']);
  writeFileSync('foreign.jsonl', read('all.jsonl').replace('"issuerKey":"', '$&x'));
  assert.match(await akamu('cert import foreign.jsonl'), '1 revocation: signed by another issuer');
});

test.run();
