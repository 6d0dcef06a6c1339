// A move from `openssl ca`, and then a restore, on a real server. Each test continues where the
// previous one ended.

import { execFileSync } from 'node:child_process';
import {
  appendFileSync,
  mkdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { gzipSync } from 'node:zlib';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { CLOCK_GRACE_MS, DAY_MS } from '../../../../core/lib/time.ts';
import { skipIf } from '../../../../core/testing/skip.ts';
import { parseCrl } from '../../../../io/pki/x509/crl-reader.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { proofFor } from '../../../../tools/rig/admin.ts';
import { AkamuProcess } from '../../../../tools/rig/akamu-process.ts';
import { OpensslPki } from '../../../../tools/rig/openssl-pki.ts';
import { NO_OPENSSL } from '../../../../tools/rig/requirements.ts';
import { ShiftedClock } from '../../../../tools/rig/shifted-clock.ts';
import type { Context } from '../../../cli/command.ts';
import { runCommand, runExpecting } from '../../../cli/testing/command.ts';

allowWarnings('index.txt may have revocations');

const test = skipIf(suite(), NO_OPENSSL);
const LONG = 'ff'.repeat(20);
const CONFIG = `[ca]
default_ca = old
[old]
database = index.txt
new_certs_dir = issued
serial = serial
certificate = issuing.pem
private_key = issuing.key
default_md = sha256
default_days = 90
default_crl_days = 1
policy = any
copy_extensions = copy
unique_subject = no
`;
const SECTIONS = '[any]\ncommonName = supplied\n[delta]\n2.5.29.27 = critical,ASN1:INTEGER:1\n';

const home = process.cwd();
let pki: OpensslPki;
let clock: ShiftedClock;
let node: AkamuProcess;

const openssl = (line: string): string => pki.run(...line.split(' '));
const oldCa = (line: string): string => openssl(`ca -config ca.cnf -batch ${line}`);
const read = (file: string): string => readFileSync(file, 'utf8');

function issue(
  name: string,
  serial: string,
  { sans = `DNS:${name}.example.com`, flags = '' } = {},
): void {
  const key = `-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ${name}.key`;
  openssl(
    `req -new ${key} -subj /CN=${name} -out ${name}.csr${sans && ` -addext subjectAltName=${sans}`}`,
  );
  writeFileSync('serial', `${serial}\n`);
  oldCa(`-in ${name}.csr -out ${name}.pem ${flags}`.trim());
}

/** Commands run in this process, but their proof must have the time on the node's clock. */
const ON_HOST: Partial<Context> = { hostProof: async (_, request) => proofFor(node, request) };

async function akamu(line: string, code = 0): Promise<string> {
  const args = [...line.split(' '), '--config', node.configFile];
  const { out, err } = await runExpecting(code, args, ON_HOST);
  return out + err;
}

async function crlEntries() {
  const response = await fetch(`${node.baseUrl}/ca/crl`);
  const { revoked } = parseCrl(new Uint8Array(await response.arrayBuffer()));
  return revoked.toSorted((a, b) => (a.serial < b.serial ? -1 : 1));
}

function ocsp(name: string): string {
  return openssl(
    `ocsp -issuer issuing.pem -CAfile root.pem -cert ${name}.pem -url ${node.baseUrl}/ca/ocsp`,
  );
}

async function status(): Promise<string> {
  return (await runCommand(['status', '--json', '--config', node.configFile])).out;
}

test.before(async () => {
  pki = new OpensslPki(tempDir());
  process.chdir(pki.directory);
  for (const directory of ['issued', 'ca']) mkdirSync(directory);
  writeFileSync('ca/root.pem', pki.certify('root'));
  writeFileSync('ca/cert.pem', pki.certify('issuing', { by: 'root' }) + read('root.pem'));
  writeFileSync('ca/key.pem', read('issuing.key'), { mode: 0o600 });
  writeFileSync('ca.cnf', CONFIG + SECTIONS);
  writeFileSync('index.txt', '');
  issue('web', '01', { flags: '-startdate 20200101000000Z' });
  issue('vpn', '0100', { sans: '' });
  issue('leaked', LONG, { sans: 'URI:spiffe://example.com/db' });
  issue('held', '03');
  issue('expired', '04', { flags: '-startdate 20200101000000Z -enddate 20210101000000Z' });
  issue('mislaid', '05');
  rmSync('issued/05.pem');
  oldCa('-revoke leaked.pem -crl_reason keyCompromise');
  oldCa('-revoke held.pem -crl_reason certificateHold');
  oldCa('-revoke mislaid.pem -crl_reason superseded');
  writeFileSync('index.txt', read('index.txt').replace(/\t\d{12}Z,/g, '\t240102030405Z,'));
  oldCa('-gencrl -out crl.pem');
  openssl('crl -in crl.pem -outform DER -out old,1.crl');
  pki.certify('foreign', { by: 'root', serial: '1', extensions: ['basicConstraints=CA:FALSE'] });
  clock = new ShiftedClock(pki.directory);
  node = await AkamuProcess.create({
    directory: pki.path('node'),
    caFrom: 'ca',
    tls: false,
    clock,
    validation: { dnsAddress: '127.0.0.1:1', httpPort: 1, tlsAlpnPort: 1 },
  });
  await node.start();
  await akamu('backup empty.backup');
});
test.after(async () => {
  if (NO_OPENSSL) return;
  await node.kill();
  process.chdir(home);
});

test('a dry run and bad input change nothing', async () => {
  allowWarnings('lines were skipped');
  const plan = await akamu('cert import issued web.pem crl.pem --dry-run');
  assert.match(plan, 'would import 4 certificates and 3 revocations');
  assert.match(plan, 'would permanently revoke 1 certificate that the old CA had on hold');
  assert.not.match(plan, 'already had');
  const forged = readFileSync('old,1.crl');
  writeFileSync('forged.crl', forged.with(forged.indexOf('240102'), 0x31));
  writeFileSync('cut.pem', read('web.pem').slice(0, -100));
  writeFileSync('cut.gz', gzipSync(read('web.pem')).subarray(0, 200));
  writeFileSync('cut.jsonl', '{"serial":"01","pem":"-----BEG');
  writeFileSync('indented.json', JSON.stringify({ revokedMs: 1, pem: read('web.pem') }, null, 2));
  execFileSync('tar', ['czf', 'export.tgz', 'web.pem', 'old,1.crl']);
  for (const [paths, error] of [
    ['issued missing', 'missing: no such file'],
    ['forged.crl', 'skipped 1 CRL: signed by another issuer'],
    ['foreign.pem', 'skipped 1 certificate: signed by another issuer'],
    ['foreign.pem', 'foreign.pem: 01: issued by "root"'],
    ['export.tgz', 'is a tar archive'],
    ['web.key', 'has a private key, but no certificate'],
    ['cut.pem', 'is truncated'],
    ['indented.json', 'revocations would be lost'],
    ['cut.gz', 'is truncated'],
    ['cut.jsonl', 'the line is not JSON'],
  ] as const) {
    assert.match(await akamu(`cert import ${paths}`, 1), error);
  }
  assert.not.match(await akamu('cert list'), 'example.com');
  assert.equal(await crlEntries(), []);
});

test('revocations are never left behind without a warning or an error', async () => {
  allowWarnings('a CRL was skipped', 'imported certificates that may have');
  const noCrl = /warning: CA "default" has . imported certificates that may have been revoked/;
  const dryRun = (paths: string, code = 0) => akamu(`cert import issued ${paths} --dry-run`, code);
  mkdirSync('export');
  // macOS's metadata, and a database like step-ca's.
  writeFileSync('export/._crl.pem', Buffer.from('00051607', 'hex'));
  writeFileSync('export/000001.vlog', '');
  truncateSync('export/000001.vlog', 64 << 20);
  assert.match(await dryRun('export'), noCrl);
  for (const content of ['', '<html>Forbidden</html>', readFileSync('old,1.crl').subarray(0, 99)]) {
    writeFileSync('export/crl.pem', content);
    assert.match(await dryRun('export crl.pem', 1), 'export/crl.pem: contains no CRL');
  }
  oldCa('-gencrl -cert foreign.pem -keyfile foreign.key -out export/crl.pem');
  assert.match(await dryRun('export'), 'warning: export/crl.pem: a CRL was skipped');
  assert.match(await dryRun('export/crl.pem', 1), 'error: export/crl.pem: a CRL was skipped');
  for (const flags of ['-crl_nextupdate 20200101000000Z', '-crlexts delta']) {
    oldCa(`-gencrl ${flags} -out export/crl.pem`);
    assert.match(await dryRun('export'), noCrl);
  }
  openssl('crl2pkcs7 -in crl.pem -out export/all.p7b');
  assert.match(await dryRun('export', 1), 'convert it with: openssl pkcs7');
});

test('an import keeps dates and reasons, says what it skips, and is audited', async () => {
  symlinkSync('.', 'issued/loop');
  writeFileSync('._crl.pem', Buffer.from('0005160700020000', 'hex'));
  const output = await akamu('cert import old,1.crl issued ca ._crl.pem');
  assert.match(output, 'imported 4 certificates and 3 revocations');
  assert.match(output, 'skipped 1 certificate: expired\n  issued/04.pem: 04');
  assert.not.match(output, /this CA's own|\._crl/);
  assert.match(output, 'permanently revoked 1 certificate that the old CA had on hold');
  assert.equal(output.match(/warning: [^;]*/g), [
    'warning: index.txt may have revocations that no CRL has yet',
  ]);
  const atMs = Date.UTC(2024, 0, 2, 3, 4, 5);
  assert.equal(await crlEntries(), [
    { serial: '03', atMs, reason: 6 },
    { serial: '05', atMs, reason: 4 },
    { serial: LONG, atMs, reason: 1 },
  ]);
  assert.match(ocsp('web'), 'web.pem: good');
  for (const name of ['leaked', 'held', 'mislaid'])
    assert.match(ocsp(name), /: revoked.*Jan {2}2 03:04:05 2024/s);
  assert.match(await akamu('audit list'), 'imported');
});

test('imported certificates are found by name and serial number, and count as renewed', async () => {
  allowWarnings(
    'the renewal adds CN',
    'the renewal allows only extended key',
    'the renewal allows only key usage',
    'the renewal drops CN',
  );
  assert.match(await akamu('cert list --name vpn'), /^0100 .* valid +vpn$/m);
  assert.match(await akamu('cert list --name spiffe'), /revoked +CN=.*, spiffe:/);
  assert.match(await akamu('cert show 01'), /renewed +no/);
  await akamu('cert create web.example.com --out other.crt');
  assert.match(await akamu('cert show 01'), /renewed +no/, 'CN=web must be another holder');
  await akamu('cert renew 01 --out renewed.crt');
  assert.match(await akamu('cert show 01'), /renewed +yes/);
});

test('a long bundle is read in any encoding, and repeating an import changes nothing', async () => {
  const bundle = read('leaked.pem').repeat(501).replaceAll('\n', '\r\n') + read('crl.pem');
  writeFileSync('bundle', gzipSync(Buffer.from(`\ufeff${bundle}`, 'utf16le')));
  openssl('x509 -in web.pem -outform DER -out web.der');
  const { certificates, revocations } = JSON.parse(
    await akamu('cert import bundle web.der --json'),
  );
  assert.equal(certificates, { imported: 0, known: 2 });
  assert.equal(revocations, { imported: 0, known: 3 });
});

test("Akamu's own CRL is reported with its time of signing, which is after its thisUpdate", async () => {
  const der = new Uint8Array(await (await fetch(`${node.baseUrl}/ca/crl`)).arrayBuffer());
  writeFileSync('own.crl', der);
  const { crlFiles } = JSON.parse(await akamu('cert import own.crl --dry-run --json'));
  assert.ok(crlFiles[0].signedMs >= parseCrl(der).thisUpdateMs + CLOCK_GRACE_MS - 1_000);
});

test('a long CRL takes several requests', async () => {
  const index = read('index.txt');
  const rows = Array.from(
    { length: 20_001 },
    (_, row) => `R\t490101000000Z\t240102030405Z\t${100_000 + row}\tunknown\t/CN=a\n`,
  );
  writeFileSync('index.txt', rows.join(''));
  oldCa('-gencrl -out long.crl');
  writeFileSync('index.txt', index);
  const { revocations } = JSON.parse(await akamu('cert import long.crl --dry-run --json'));
  assert.equal(revocations, { imported: 20_001, known: 0 });
});

test('a CRL with a higher number than ours gets a warning', async () => {
  allowWarnings('high.crl has a higher CRL number');
  writeFileSync('ca.cnf', `${CONFIG}crlnumber = crlnumber\n${SECTIONS}`);
  writeFileSync('crlnumber', `${'7f'.repeat(12)}\n`);
  oldCa('-gencrl -out high.crl');
  assert.match(await akamu('cert import high.crl'), 'warning: high.crl has a higher CRL number');
});

test('revoking a file imports it, and never revokes another with its serial number', async () => {
  pki.certify('twin', { by: 'issuing', serial: '1', extensions: ['basicConstraints=CA:FALSE'] });
  assert.match(await akamu('revoke twin.pem', 1), 'another certificate has this serial number');
  assert.match(await akamu('revoke foreign.pem', 1), 'signed by another issuer');
  assert.match(await akamu('revoke issuing.pem', 1), 'ca root-list');
  assert.match(ocsp('web'), 'web.pem: good');
  issue('late', '06');
  assert.match(
    await akamu('revoke late.pem --reason certificateHold'),
    '06 (CN=late, late.example.com) is revoked',
  );
});

test('a restore keeps the CRL, and an archive brings back the certificates', async () => {
  allowWarnings(
    'imported certificate that may have',
    'may be incomplete',
    'no certificate or line of index.txt',
    'revocations without a certificate',
    'the backup is missing changes made',
    'the backup is missing',
  );
  await akamu('revoke FE:ED:FA:CE --without-certificate --ca default');
  const entries = await crlEntries();
  await akamu('cert export archive.gz --name example.com');
  await node.stop();
  await akamu('restore empty.backup --force');
  await node.start();
  assert.equal(await crlEntries(), entries);
  assert.match(await status(), 'data-loss');
  assert.match(await akamu('cert export partial.gz'), 'warning: this result may be incomplete');
  assert.match(
    await akamu('cert import archive.gz'),
    'imported 6 certificates and 0 revocations\nalready had 0 certificates and 3 revocations',
  );
  assert.match(await akamu(`cert show ${LONG}`), /revoked since 2024-01-02.*keyCompromise/);
  await akamu('node accept-loss --yes');
  await node.stop();
  assert.match(await akamu('journal forget --yes'), 'nothing to forget');
  await node.start();
  assert.equal(await crlEntries(), entries);
  assert.not.match(await status(), 'data-loss');
});

test('imported certificates neither fail `log verify` nor hold up pruning', async () => {
  await node.stop();
  node.setServer({ certificate_retention_days: 30 });
  appendFileSync(
    node.configFile,
    '[mtc]\nenabled = true\ntrust_anchor_id = "32473.1"\ncheckpoint_interval_secs = 1\n',
  );
  await clock.skip(130 * DAY_MS);
  await node.start();
  writeFileSync('log-anchor.pem', await (await fetch(`${node.baseUrl}/ca/log/anchor`)).text());
  const succeeds = async (...args: string[]) =>
    (await runCommand([...args, '--config', node.configFile], ON_HOST)).code === 0;
  await node.until('verify its log', () => succeeds('log', 'verify', node.baseUrl));
  await akamu('cert show 01');
  assert.match(await node.command('cert', 'prune', '--yes'), 'pruning in the background');
  await node.until('prune', async () => !(await akamu('cert list')).includes('web.example.com'));
  assert.match(await akamu(`cert show ${LONG}`), 'revoked');
  assert.ok((await crlEntries()).some(({ serial }) => serial === '05'));
});

test.run();
