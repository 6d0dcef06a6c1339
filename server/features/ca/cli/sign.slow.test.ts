// `akamu ca sign` on a real server, with OpenSSL as the subordinate CA and as its clients.

import { X509Certificate } from 'node:crypto';
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toPem } from '../../../../io/pki/pem.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { createNode } from '../../../../tools/load/akamu.ts';
import type { AkamuProcess } from '../../../../tools/rig/akamu-process.ts';
import { OpensslPki } from '../../../../tools/rig/openssl-pki.ts';
import { freeStablePorts } from '../../../../tools/rig/ports.ts';
import { openTestbed } from '../../../../tools/rig/testbed.ts';
import type { Context } from '../../../cli/command.ts';
import { sentenceParts } from '../../audit/sentences.ts';
import { constraintsQuestion } from '../../cluster/cli/questions.ts';
import { runOn } from '../testing/command.ts';

allowWarnings('it can certify any URI', 'this breaks every chain through');

const testbed = await openTestbed();
/** Each test has its own. */
let node: AkamuProcess;
let pki: OpensslPki;
let ocspUrl: string;
let started = 0;

test.before.each(async () => {
  const [plainPort] = await freeStablePorts(1);
  ocspUrl = `http://127.0.0.1:${plainPort}/ca/ocsp`;
  node = await createNode(testbed, `node-${started++}`, { plainPort: plainPort!, ocspUrl });
  pki = new OpensslPki(node.caDirectory);
});
test.after.each(() => node.kill());
test.after(() => testbed.close());

const OPEN = '--name-constraints none';
/** Only a plan with a warning asks for confirmation. */
const RISKY = '--name-constraints a.test --any-uri';
const run = (line: string, code = 0, context?: Partial<Context>) =>
  runOn(node, line, code, context);
const json = async (line: string) => JSON.parse((await run(`${line} --json`)).out);
const read = (file: string) => readFileSync(pki.path(file), 'utf8');
const serialIn = (file: string) => new X509Certificate(read(file)).serialNumber.toLowerCase();

async function states(): Promise<readonly string[]> {
  return (await json('ca show')).subordinates.map(({ state }: { state: string }) => state);
}

/** Writes NAME.csr, and NAME.key unless the options name a key. */
function request(name: string, subject = `/CN=${name}`, ...options: readonly string[]): void {
  const newKey = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes'];
  const key = options.includes('-key') ? [] : [...newKey, '-keyout', `${name}.key`];
  pki.run('req', '-new', '-utf8', ...key, '-subj', subject, ...options, '-out', `${name}.csr`);
}

/** Signs NAME.csr, and writes the chain to NAME.pem. */
async function sign(name: string, options = OPEN): Promise<void> {
  writeFileSync(pki.path(`${name}.pem`), (await run(`ca sign @${name}.csr ${options}`)).out);
}

/** Writes leaf.pem and leaf.key, and returns the whole chain. */
function leafOf(by: string, altName: string, serial = '1'): string {
  const usage = ['basicConstraints=CA:FALSE', 'keyUsage=critical,digitalSignature'];
  const extensions = [...usage, `subjectAltName=${altName}`];
  return pki.certify('leaf', { by, extensions, serial }) + read(`${by}.pem`);
}

async function refusal(line: string, code = 1): Promise<string> {
  const { out, text } = await run(`ca sign ${line}`, code);
  assert.is(out, '', 'a refusal must print no certificate');
  return text;
}

/** What OpenSSL makes of NAME.pem, by the CRL URL in it and by the node's OCSP responder. */
async function revocationOf(name: string): Promise<readonly (string | undefined)[]> {
  const text = pki.run('x509', '-in', `${name}.pem`, '-noout', '-ext', 'crlDistributionPoints');
  const crl = await (await fetch(/URI:(\S+)/.exec(text)![1]!)).arrayBuffer();
  writeFileSync(pki.path('root.crl'), toPem('X509 CRL', new Uint8Array(crl)));
  const trust = ['-CAfile', 'root.pem', '-issuer', 'root.pem'];
  return [
    pki.rejection(read(`${name}.pem`), read('root.pem'), '-crl_check', '-CRLfile', 'root.crl'),
    /\.pem: (\w+)/.exec(pki.run('ocsp', ...trust, '-cert', `${name}.pem`, '-url', ocspUrl))?.[1],
  ];
}

test('a refusal, a dry run and a declined question record and print nothing', async () => {
  await node.start();
  request('sub');
  request('empty', '/');
  request('bidi', '/CN=a\u202Eb');
  request('escape', '/CN=a\u001B[2J');
  request('own-key', '/CN=other', '-key', 'key.pem');
  request('root-key', '/CN=other', '-key', 'root-key.pem');
  for (const name of ['root', 'cert']) {
    pki.run('x509', '-x509toreq', '-in', `${name}.pem`, '-key', 'sub.key', '-out', `${name}.csr`);
  }
  writeFileSync(pki.path('next.csr'), (await run('ca csr --new-key')).out);
  await run('cert create a.example.com --out @a.crt');
  await run(`revoke ${serialIn('a.crt')} --reason keyCompromise`);
  request('compromised', '/CN=other', '-key', 'a.key');
  for (const [line, reason] of [
    ['@root.pem', 'expected a CSR'],
    ['@empty.csr', 'the subject is empty'],
    ['@bidi.csr', 'control or bidirectional'],
    ['@escape.csr', 'control or bidirectional'],
    ['@own-key.csr', 'the key belongs to'],
    ['@root-key.csr', 'the key belongs to'],
    ['@next.csr', 'the key belongs to'],
    ['@root.csr', 'another common name'],
    ['@cert.csr', 'another common name'],
    ['@compromised.csr --dry-run', 'reported as compromised'],
    ['@sub.csr --days 9000', 'is only valid until'],
    ['@sub.csr --root-key @sub.key', 'does not belong to'],
  ] as const) {
    assert.match(await refusal(`${line} ${OPEN}`), reason, line);
  }
  for (const option of [
    'days 0',
    'path-length 1.5',
    'name-constraints ,',
    'name-constraints spiffe://a.test',
  ]) {
    assert.match(await refusal(`@sub.csr --${option}`, 2), `--${option.split(' ')[0]}`);
  }
  assert.match(
    (await run(`ca sign @sub.csr --dry-run ${OPEN}`)).text,
    /^would sign .* no name constraints.* nothing was changed/,
  );
  assert.is((await run(`ca sign @sub.csr ${RISKY}`, 1, { prompt: async () => 'no' })).out, '');
  assert.equal(await states(), []);
  await node.stop();
  assert.match(await refusal('@sub.csr'), 'needs a running server');
});

test('--out is checked before anything is signed', async () => {
  await node.start();
  request('sub');
  for (const [file, reason] of [
    ['@sub.csr', 'already exists'],
    ['@sub.key --force', 'holds a private key'],
    ['@root.pem --force', "one of the CA's own files"],
    ['@missing/sub.pem', 'directory is missing'],
    ['@sub.der', 'the output is PEM'],
    ['-', 'not a regular file'],
  ] as const) {
    assert.match(await refusal(`@sub.csr --out ${file}`), reason, file);
  }
  await run(`ca sign @sub.csr --out @sub.pem --dry-run ${OPEN}`);
  assert.equal(await states(), []);
  const { out, text } = await run(`ca sign @sub.csr --out @sub.pem ${OPEN}`);
  assert.is(out, '');
  assert.match(text, `serial ${serialIn('sub.pem')}`);
  const { chainPem } = await json(`ca sign @sub.csr --out @sub.pem --force ${OPEN}`);
  assert.is(read('sub.pem'), chainPem);
});

test('a certificate that cannot be recorded or delivered is an error that names it', async () => {
  await node.start();
  request('sub');
  const blocksFile = async () => {
    mkdirSync(pki.path('sub.pem'));
    return 'yes';
  };
  for (const [option, context] of [
    ['--yes', { isRead: () => false }],
    ['--json', { isRead: () => false }],
    ['--out @sub.pem', { prompt: blocksFile }],
  ] as const) {
    const { text } = await run(`ca sign @sub.csr ${RISKY} ${option}`, 1, context);
    const { serial } = (await json('ca show')).subordinates.at(-1);
    assert.match(text, `${serial} was recorded`, option);
  }
  const stopsServer = async () => {
    await node.stop();
    return 'yes';
  };
  const { out, text } = await run(`ca sign @sub.csr ${RISKY}`, 1, { prompt: stopsServer });
  assert.is(out, '');
  assert.match(text, /certificate [\da-f]+ was discarded/);
});

test('--name-constraints accepts the same lists as akamu init', async () => {
  await node.start();
  request('sub');
  const hosts = (count: number) => Array.from({ length: count }, (_, at) => `h${at}.test`).join();
  for (const list of [
    'A.test;10.0.0.0/8',
    'a.test,10.0.0.1/8',
    'a.test,::ffff:10.0.0.0/104',
    'a.test,bücher.test',
    'a.test,xn--bcher-kva.test',
    'a.test,none',
    `a.test,${hosts(63)}`,
    `a.test,${hosts(64)}`,
  ]) {
    const isValid = 'value' in constraintsQuestion('a.test').read(list);
    await run(`ca sign @sub.csr --dry-run --name-constraints ${list}`, isValid ? 0 : 2);
  }
});

test("it stays within the root's constraints, and a CA that is its own root first needs an intermediate", async () => {
  allowWarnings('Akamu has seen no full CRL', 'it names no CRL', 'under this root');
  const limits =
    'permitted;DNS:example.com,permitted;email:example.com,permitted;IP:10.0.0.0/255.255.0.0,permitted;URI:example.com';
  const extensions = [
    'basicConstraints=critical,CA:TRUE,pathlen:1',
    `nameConstraints=critical,${limits}`,
  ];
  const root = pki.certify('root', { extensions, days: 100 });
  writeFileSync(pki.path('cert.pem'), pki.certify('issuing', { by: 'root', days: 50 }) + root);
  cpSync(pki.path('issuing.key'), pki.path('key.pem'));
  await node.start();
  request('sub');
  request('mail', '/CN=mail/emailAddress=admin@example.org');
  for (const [line, reason] of [
    ['@sub.csr --path-length 1', '--path-length 0 or less'],
    ['@sub.csr --name-constraints example.com,example.org', 'do not allow "example.org"'],
    ['@sub.csr --name-constraints 10.0.0.0/8', 'do not allow "10.0.0.0/8"'],
    ['@mail.csr', 'the subject\'s "admin@example.org"'],
  ] as const) {
    assert.match(await refusal(`${line} --root-key @root.key`), reason);
  }
  const { text } = await run(
    'ca sign @sub.csr --root-key @root.key --name-constraints 10.0.1.0/24 --any-uri --dry-run',
  );
  assert.match(text, /rustls will still reject.* GnuTLS will accept any IPv6 address/);
  await sign('sub', '--root-key @root.key --name-constraints *.example.com,10.0.1.0/24');
  assert.is(pki.rejection(leafOf('sub', 'DNS:a.example.com'), root), undefined);
  assert.is(new X509Certificate(read('sub.pem')).validTo, new X509Certificate(root).validTo);

  await node.kill();
  node = await createNode(testbed, 'self-signed', {});
  pki = new OpensslPki(node.caDirectory);
  writeFileSync(pki.path('cert.pem'), pki.certify('own'));
  cpSync(pki.path('own.key'), pki.path('key.pem'));
  await node.start();
  request('sub');
  assert.match(await refusal(`@sub.csr ${OPEN}`), 'its own root');
  await run('ca renew --new-key');
  await sign('sub', `--root-key @key.pem ${OPEN}`);
  await run(`ca root-list --root-key @key.pem --revoke ${serialIn('sub.pem')}`);
  assert.equal(await states(), ['revoked']);
});

test('clients enforce its constraints on every type of name, whatever the CSR asks for', async () => {
  await node.start();
  const wishes = ['basicConstraints=CA:TRUE,pathlen:5', 'subjectAltName=DNS:bank.example.org'];
  request(
    'sub',
    '/O=Müller/CN=Mesh',
    '-outform',
    'DER',
    ...wishes.flatMap((each) => ['-addext', each]),
  );
  await sign('sub', '--name-constraints mesh.test');
  assert.ok(read('sub.pem').endsWith(read('root.pem')));
  const { subject, subjectAltName } = new X509Certificate(read('sub.pem'));
  assert.equal([subject, subjectAltName], ['O=Müller\nCN=Mesh', undefined]);
  const rejection = (name: string, by = 'sub') => pki.rejection(leafOf(by, name), read('root.pem'));
  for (const name of ['DNS:a.mesh.test', 'email:a@mesh.test', 'URI:spiffe://mesh.test/a']) {
    assert.is(rejection(name), undefined, name);
  }
  for (const name of [
    'DNS:a.test',
    'email:a@a.test',
    'URI:spiffe://a.test/a',
    'IP:10.0.0.1',
    'IP:::1',
  ]) {
    assert.match(rejection(name)!, 'subtree violation', name);
  }
  writeFileSync(pki.path('deeper.pem'), pki.certify('deeper', { by: 'sub' }) + read('sub.pem'));
  assert.match(rejection('DNS:a.mesh.test', 'deeper')!, 'path length');

  request('net');
  await sign('net', '--name-constraints 10.0.0.0/8 --path-length 1');
  assert.is(rejection('IP:10.0.0.1', 'net'), undefined);
  // Otherwise GnuTLS would accept any IPv6 address.
  assert.match(pki.run('x509', '-in', 'net.pem', '-text'), /IP:0:0:0:0:0:0:0:0\/FFFF:/);
  for (const name of ['DNS:a.test', 'email:a@a.test', 'URI:spiffe://a.test/a']) {
    assert.match(rejection(name, 'net')!, 'subtree violation', name);
  }
  assert.match(
    (await run('ca show')).text,
    /names mesh.test path length 0 .* names 10.0.0.0\/8 path length 1/,
  );
  assert.match((await run('audit list')).text, 'subordinate CA');
});

test('a CA with the same subject and another key replaces only the one that is named', async () => {
  allowWarnings('it has the same subject as', 'the backup is missing changes made');
  await node.start();
  await run('backup @before');
  for (const name of ['east', 'west', 'next']) request(name, '/CN=Mesh');
  const signed = (line: string) => json(`ca sign ${line} --name-constraints mesh.test`);
  const east = await signed('@east.csr');
  const west = await signed('@west.csr');
  assert.match(west.warnings.join(), `--replaces ${east.serial}`);
  assert.match(await refusal('@next.csr --replaces ', 2), '--replaces');
  for (const serial of ['none', east.serial.slice(0, 4), serialIn('cert.pem')]) {
    assert.match(await refusal(`@next.csr --replaces ${serial}`), 'no subordinate CA');
  }
  assert.equal(await states(), ['valid', 'valid']);

  const next = await signed(`@next.csr --replaces ${west.serial.slice(0, 12).toUpperCase()}`);
  assert.equal(next.warnings, []);
  assert.equal(await states(), ['valid', 'replaced', 'valid']);
  await run(`ca mark-replaced ${west.serial} --by none`);
  await run(`ca mark-replaced ${east.serial} --by ${next.serial}`);
  assert.equal(await states(), ['replaced', 'valid', 'valid']);

  assert.equal((await signed('@west.csr')).warnings, []);
  assert.match(
    (await run(`ca mark-replaced ${west.serial} --by none`, 1)).text,
    'same subject and key',
  );
  await node.stop();
  await run('restore @before --force');
  await node.start();
  assert.equal(await states(), ['replaced', 'replaced', 'valid', 'valid']);
});

test('a renewal warns of what it drops or widens, before it asks', async () => {
  allowWarnings(
    'the renewal adds CN',
    'the renewal also permits DNS',
    'the renewal also permits all URI',
    'the renewal changes the path length',
    'the renewal drops CN',
    'the renewal no longer permits IP',
  );
  await node.start();
  request('sub');
  request('renamed');
  await sign('sub', '--name-constraints a.test,10.0.0.0/8');
  const line = 'ca sign @sub.csr --name-constraints a.test,b.test --path-length 1';
  const expected =
    /path length from 0 to 1.*no longer permits IP "10.0.0.0\/8".*also permits DNS "b.test"/;
  assert.match((await json(`${line} --dry-run`)).warnings.join(), expected);
  assert.match((await run(line, 1, { prompt: async () => 'no' })).text, expected);

  const { warnings, chainPem } = await json(
    `ca sign @renamed.csr --replaces ${serialIn('sub.pem')} --name-constraints a.test --any-uri`,
  );
  assert.match(warnings.join(), /from the subject.*all URI names.*other trust domains/);
  assert.match((await run('ca show')).text, 'names a.test, any URI');
  writeFileSync(pki.path('renamed.pem'), chainPem);
  const rejection = (name: string) => pki.rejection(leafOf('renamed', name), read('root.pem'));
  assert.is(rejection('URI:spiffe://b.test/a'), undefined);
  assert.match(rejection('DNS:b.test')!, 'subtree violation');
});

test('its revocation survives a renewal, later CRLs and a restore, and sticks to its key', async () => {
  allowWarnings('the backup is missing changes made');
  await node.start();
  await run('backup @before');
  request('sub');
  await sign('sub');
  const serial = serialIn('sub.pem');
  assert.equal(await revocationOf('sub'), [undefined, 'good']);
  for (const line of [`revoke ${serial}`, 'revoke @sub.pem', `cert show ${serial.slice(0, 12)}`]) {
    assert.match((await run(line, 1)).text, `akamu ca root-list --revoke ${serial}`);
  }
  await sign('sub');
  assert.equal(await states(), ['replaced', 'valid']);
  const { text } = await run(`ca root-list --revoke ${serial.slice(0, 12)}`);
  assert.match(text, `breaks every chain through the subordinate CA ${serial}`);
  assert.not.match(text, 'not a known');
  const event = { event: 'ca: intermediate revoked', id: 'default', serial };
  assert.match(sentenceParts(event).join(''), 'subordinate');
  assert.match((await run('audit list --text CN=sub')).text, `or subordinate ${serial}`);
  await run('ca renew --new-key');
  await run('ca root-list');
  await node.stop();
  await run('restore @before --force');
  await node.start();
  assert.equal(await states(), ['revoked', 'revoked']);
  assert.equal(await revocationOf('sub'), ['certificate revoked', 'revoked']);
  assert.match(await refusal('@sub.csr'), 'with this key was revoked');
});

test('it moves to a new root, and retiring the old root revokes the old certificate', async () => {
  allowWarnings(
    'clients that do not trust',
    'the renewal has another issuer',
    'the renewal replaces CRL location',
    'the renewal replaces issuer location',
    'this permanently cuts off clients',
  );
  await node.start();
  cpSync(pki.path('root-key.pem'), pki.path('offline.key'));
  rmSync(pki.path('root-key.pem'));
  request('sub');
  await sign('sub', `--root-key @offline.key ${OPEN}`);
  const { out: root } = await run(
    'ca new-root --root-key @offline.key --new-root-key @next.key --delay 0',
  );
  assert.match(
    (await run(`ca sign @sub.csr --root-key @next.key --dry-run ${OPEN}`)).text,
    'yet will reject it',
  );
  await run('ca switch-root');
  await sign('sub', `--root-key @next.key ${OPEN}`);
  assert.is(pki.rejection(leafOf('sub', 'DNS:a.test'), root), undefined);
  await run('ca retire-root --root-key @offline.key');
  assert.equal(await states(), ['revoked', 'valid']);
  await run(`ca sign @sub.csr --root-key @next.key --dry-run ${OPEN}`);
});

test('its leaves are not taken for ours, even with the name and serial number of an operator', async () => {
  await node.start();
  request('sub');
  await sign('sub');
  await run('cert create leaf.example.com --out @own.crt');
  await run('operator create leaf --role administrator --certificate @own.crt');
  const logIn = (cert: string, key: string) =>
    new Promise((resolve, reject) => {
      const url = `${node.adminUrl.replace('http:', 'https:')}/admin/session`;
      const options = { cert, key: read(key), agent: false, rejectUnauthorized: false };
      get(url, options, (response) => resolve(response.resume().statusCode)).on('error', reject);
    });
  const chain = leafOf('sub', 'DNS:leaf.example.com', `0x${serialIn('own.crt')}`);
  assert.is(await logIn(chain, 'leaf.key'), 401);
  await run('revoke @leaf.pem', 1);
  assert.is(await logIn(read('own.crt'), 'own.key'), 200);

  // An administrator can pin any certificate. It stops working even if it comes without its chain.
  await run('operator create pinned --role auditor --certificate @leaf.pem');
  assert.is(await logIn(read('leaf.pem'), 'leaf.key'), 200);
  await run(`ca root-list --revoke ${serialIn('sub.pem')}`);
  assert.is(await logIn(read('leaf.pem'), 'leaf.key'), 401);
});

test('a renewal under a new intermediate key gives no warning', async () => {
  await node.start();
  request('sub');
  await sign('sub', '--name-constraints a.test');
  const old = await json('cert create a.test --key-type ec:P-256 --out @a.crt');
  await run('ca renew --new-key --delay 0');
  const { ca, warnings, ignored } = await json('cert renew @a.crt --force');
  assert.is.not(ca, old.ca);
  assert.equal([warnings, ignored], [[], []]);
  assert.equal((await json('ca sign @sub.csr --name-constraints a.test')).warnings, []);
});

test.run();
