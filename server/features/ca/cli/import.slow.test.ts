// The `akamu ca` commands on CAs that OpenSSL created. OpenSSL also verifies the results, with the
// root certificate that clients had before.

import { randomBytes, X509Certificate } from 'node:crypto';
import { cpSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { toHex } from '../../../../core/lib/bytes.ts';
import { SCHEMA } from '../../../../core/modules.ts';
import { skipIf } from '../../../../core/testing/skip.ts';
import { fromPem, toPem } from '../../../../io/pki/pem.ts';
import { parseCertificate, signCertificate } from '../../../../io/pki/x509/certificate.ts';
import { isCrlSignedBy } from '../../../../io/pki/x509/crl-reader.ts';
import { basicConstraintsCa } from '../../../../io/pki/x509/extensions.ts';
import { makeIssuer } from '../../../../io/pki/x509/issuer.ts';
import { OID } from '../../../../io/pki/x509/oids.ts';
import { openSqlite } from '../../../../io/store/sql/sqlite.ts';
import { withFailingRename } from '../../../../io/testing/failing-rename.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { type CertifyOptions, OpensslPki } from '../../../../tools/rig/openssl-pki.ts';
import { NO_OPENSSL } from '../../../../tools/rig/requirements.ts';
import type { CertificateAuthority } from '../../../ca/ca.ts';
import { importableKeys } from '../../../ca/changes/external-parent.ts';
import { planRenewal } from '../../../ca/changes/reissue.ts';
import type { LaterFile } from '../../../ca/files/ca-files.ts';
import { firstSecret } from '../../../ca/files/cluster-secret-file.ts';
import { readCertFile, readKeyFile } from '../../../ca/files/read.ts';
import { buildKeyHistory } from '../../../ca/history/key-history.ts';
import { leafOf } from '../../../ca/testing/leaf.ts';
import { NO_HISTORY, openCa } from '../../../ca/testing/open-ca.ts';
import { type CommandRun, runCommand } from '../../../cli/testing/command.ts';
import { Member } from '../../../testing/member.ts';
import { rootMetadata } from '../installed-certificates.ts';

allowWarnings('clients that do not trust', 'this CA was created with');

const test = skipIf(suite(), NO_OPENSSL);

const directory = tempDir();
const members: Member[] = [];
const CONSTRAINED = [
  'nameConstraints=critical,permitted;DNS:test',
  'extendedKeyUsage=serverAuth',
  'certificatePolicies=1.3.6.1.4.1.32473.1',
  'policyConstraints=requireExplicitPolicy:0',
  'crlDistributionPoints=URI:http://pki.test/root.crl',
  '1.3.6.1.4.1.32473.9=DER:05:00',
];

const PATH_LENGTH_1 = { extensions: ['basicConstraints=critical,CA:TRUE,pathlen:1'] };

test.after(async () => {
  for (const member of members) await member.close();
});

/** A host with a CA under the root of `pki`, or with none yet. */
class Host {
  readonly pki: OpensslPki;
  root = '';
  /** More lines for [ca]. */
  settings = '';
  keyUri: string | undefined;
  #member: Member | undefined;

  constructor(name: string) {
    this.pki = new OpensslPki(join(directory, name));
    mkdirSync(this.pki.path('ca'));
  }

  static under(name: string, root: CertifyOptions, issuing: CertifyOptions = {}): Host {
    const host = new Host(name);
    host.root = host.pki.certify('root', { days: 9000, ...root });
    host.pki.certify('issuing', { by: 'root', days: 300, ...issuing });
    host.use('issuing');
    cpSync(host.pki.path('root.pem'), host.pki.path('ca/root.pem'));
    return host;
  }

  use(name: string): void {
    cpSync(this.pki.path(`${name}.key`), this.pki.path('ca/key.pem'));
    cpSync(this.pki.path(`${name}.pem`), this.pki.path('ca/cert.pem'));
  }

  async start(): Promise<void> {
    const member = await Member.start({ directory: this.pki.directory, name: 'a' });
    members.push(member);
    this.#member = member;
  }

  /** Stops the server that was started last. */
  async stop(): Promise<void> {
    await members.pop()!.close();
    this.#member = undefined;
  }

  /** Runs `akamu ca LINE`, in which `@name` is a file of this host. */
  run(line: string): Promise<CommandRun> {
    const { pki } = this;
    const admin = this.#member ? `127.0.0.1:${this.#member.port}` : `unix:${pki.path('none.sock')}`;
    const files = `key_file = "${this.keyUri ?? pki.path('ca/key.pem')}"\ncert_file = "${pki.path('ca/cert.pem')}"`;
    const node = `base_url = "https://ca.test"\n[database]\nurl = "sqlite://${pki.path('a.db')}"`;
    const text = `${node}\n[admin]\nlisten_addr = "${admin}"\n[ca]\nid = "main"\n${files}\n${this.settings}\n`;
    writeFileSync(pki.path('akamu.toml'), text);
    const words = line.split(' ').map((word) => word.replace(/^@/, `${pki.directory}/`));
    return runCommand(['ca', ...words, '--config', pki.path('akamu.toml')], {
      hostProof: async (_, { method, target, body }) =>
        this.#member?.asHost(method, target, body).Authorization,
    });
  }

  async succeeds(line: string): Promise<CommandRun> {
    const outcome = await this.run(line);
    assert.is(outcome.code, 0, `${line}: ${outcome.err}`);
    return outcome;
  }

  async refuses(line: string, reason: RegExp): Promise<void> {
    const before = [await this.later(), this.read('ca/cert.pem')];
    const { code, err } = await this.run(line);
    assert.is(code, 1, line);
    assert.match(err, reason);
    assert.equal([await this.later(), this.read('ca/cert.pem')], before);
  }

  /** Has `by` sign a request, and saves the certificate as signed.pem. */
  async request(flags: string, options: CertifyOptions): Promise<void> {
    writeFileSync(this.pki.path('request.pem'), (await this.succeeds(`csr${flags}`)).out);
    this.pki.certify('signed', { csr: 'request.pem', by: 'root', ...options });
  }

  read(file: string): string {
    return readFileSync(this.pki.path(file), 'utf8');
  }

  async later(): Promise<LaterFile[]> {
    if (this.#member === undefined) return [];
    const reply = await this.#member.admin('/admin/ca/main/files');
    return ((await reply.json()) as { files: LaterFile[] }).files;
  }

  /** Every key of the CA as a node opens it, oldest first. */
  async keys(later?: readonly LaterFile[]): Promise<readonly CertificateAuthority[]> {
    const files = { keyFile: this.pki.path('ca/key.pem'), certFile: this.pki.path('ca/cert.pem') };
    const settings = { id: 'main', keyType: 'ec:P-256', commonName: 'CA' } as const;
    const config = { ...files, ...settings, validityDays: 90, caValidityYears: 10 };
    const caContext = {
      nowMs: Date.now(),
      random: randomBytes,
      later: later ?? (await this.later()),
    };
    const ca = openCa(config, caContext);
    return [ca, ...ca.successors];
  }

  async latest(): Promise<CertificateAuthority> {
    return (await this.keys()).at(-1)!;
  }

  /** Whether a client that trusts only `root` accepts a new leaf with this chain. */
  accepts(ca: CertificateAuthority, root = this.root, chain = ca.chainPem): boolean {
    return this.pki.rejection(leafOf(ca) + chain, root) === undefined;
  }
}

function identity({ issuer: { certificate } }: CertificateAuthority): readonly string[] {
  const { subject, issuer, spki, extensions } = certificate;
  return [subject, issuer, spki, ...extensions.map(({ bytes }) => bytes)].map(toHex);
}

test('a renewal changes only validity and serial, and leaves an imported root alone', async () => {
  const host = Host.under('keeps', { days: 2900 }, { extensions: CONSTRAINED });
  await host.start();
  const before = await host.latest();
  const { err } = await host.succeeds('renew --root-key @root.key');
  const after = await host.latest();
  assert.equal(identity(after), identity(before));
  assert.is(after.expiresMs, before.rootExpiresMs);
  assert.match(err, '--renew-root');
  assert.equal(
    [after.rootPem, host.read('ca/root.pem'), after.rootList],
    [host.root, host.root, undefined],
  );
  assert.ok(host.accepts(after) && host.accepts(before, host.root, after.chainPem));
  await host.refuses('renew --root-key @root.key', /already valid until .* add --renew-root/);

  await host.succeeds('renew --root-key @root.key --new-key');
  const next = await host.latest();
  assert.match(new X509Certificate(next.chainPem).subject, /^C=CH\nO=Example\nCN=issuing \d{4}-/);
  assert.equal(
    [next.limits.names, next.limits.policies],
    [before.limits.names, before.limits.policies],
  );
  assert.ok(host.accepts(next));

  await host.succeeds('renew --root-key @root.key --renew-root');
  const last = await host.latest();
  assert.ok(last.id === next.id && last.expiresMs > next.expiresMs, 'the newest key is renewed');
  assert.is(host.read('ca/root.pem'), last.rootPem);
  assert.ok(host.accepts(last) && host.accepts(last, last.rootPem));
});

test('a renewed root works even if the intermediate named the old one by its serial', async () => {
  const pinned = { extensions: ['authorityKeyIdentifier=keyid:always,issuer:always'] };
  const host = Host.under('pinned', { days: 400, ...pinned }, pinned);
  await host.succeeds('renew --root-key @root.key --renew-root');
  const ca = await host.latest();
  assert.is.not(ca.rootPem, host.root);
  assert.ok(host.accepts(ca) && host.accepts(ca, ca.rootPem));
});

test('a self-signed issuing CA is renewed with its own key', async () => {
  const host = new Host('self');
  host.root = host.pki.certify('own', { days: 60 });
  host.use('own');
  await host.start();
  const before = await host.latest();
  assert.match((await host.succeeds('renew')).out, 'clients must install it');
  const after = await host.latest();
  assert.equal(identity(after), identity(before));
  assert.ok(after.expiresMs > before.expiresMs && after.rootList === undefined);
  assert.ok(host.accepts(after) && host.accepts(before, after.rootPem, ''));
  await host.succeeds('renew --new-key');
  assert.ok(host.accepts(await host.latest()));
});

test("a renewal marks easy-rsa's basicConstraints as critical", async () => {
  allowWarnings('ca: the certificate of');
  const host = new Host('lenient');
  host.root = host.pki.certify('own', { days: 60, extensions: ['basicConstraints=CA:TRUE'] });
  host.use('own');
  await host.start();
  assert.not.ok(host.accepts(await host.latest()));
  await host.succeeds('renew');
  const after = await host.latest();
  assert.ok(host.accepts(after, after.rootPem));
});

test('if cert_file cannot be written, the message names it and --output helps', async () => {
  const host = Host.under('readonly', {});
  await withFailingRename(host.pki.path('ca/cert.pem'), () =>
    host.refuses('renew --root-key @root.key', /cannot write .*cert\.pem .* --output FILE/),
  );
  const before = await host.latest();
  await host.succeeds('renew --root-key @root.key --output @next.pem');
  cpSync(host.pki.path('next.pem'), host.pki.path('ca/cert.pem'));
  assert.ok((await host.latest()).expiresMs > before.expiresMs);
});

test('csr and import set up a CA before its first start', async () => {
  const host = new Host('first');
  host.root = host.pki.certify('root');
  await host.request('', {});
  assert.is(statSync(host.pki.path('ca/key.pem')).mode & 0o777, 0o600);
  assert.match((await host.run('import @signed.pem')).err, /CN=root" is missing; .* --chain FILE/);
  await host.succeeds('import @signed.pem --chain @root.pem');
  assert.ok(host.accepts(await host.latest()));
});

test('import rejects a certificate that would break clients, and changes nothing', async () => {
  const host = Host.under('rejects', {});
  await host.start();
  host.pki.certify('other');
  const cases: readonly [CertifyOptions, RegExp][] = [
    [{ by: 'other' }, /leads to .*CN=other.*, not to the root that clients trust/],
    [{ days: 10 }, /expires before the current one/],
    [{ extensions: ['subjectKeyIdentifier=0102'] }, /another subjectKeyIdentifier/],
    [{ extensions: ['basicConstraints=CA:FALSE'] }, /may not sign certificates/],
    [{ extensions: ['policyConstraints=requireExplicitPolicy:0'] }, /no certificate policy/],
    [{ extensions: ['extendedKeyUsage=emailProtection'] }, /clients would reject new certificates/],
    [{ extensions: ['1.3.6.1.4.1.32473.9=critical,DER:05:00'] }, /unhandled critical extension/],
    [{ extensions: ['nameConstraints=permitted;DNS:example'] }, /for ca.test .*subtree/],
  ];
  for (const [options, reason] of cases) {
    await host.request('', options);
    await host.refuses('import @signed.pem --chain @other.pem', reason);
  }
  await host.refuses('import @other.pem', /no certificate in the file matches a key/);
  await host.refuses('import @none.pem', /none\.pem does not exist/);
  const { issuer } = await host.latest();
  const root = makeIssuer(
    readKeyFile('key', host.pki.path('root.key'))!,
    fromPem(host.root)[0]!.der,
  );
  const plan = planRenewal(issuer.certificate, root, {
    serial: Uint8Array.of(1),
    notAfterMs: Date.UTC(2099, 0),
  });
  const early = signCertificate({ ...plan, notBeforeMs: Date.UTC(2098, 0) }, root.key);
  writeFileSync(host.pki.path('early.der'), early);
  await host.refuses('import @early.der', /is not valid until 2098-01-01/);
});

test('import installs the same key, a new key under a new parent, and another root', async () => {
  const host = Host.under('imports', {});
  await host.start();
  await host.request('', {});
  await host.succeeds('import @signed.pem');
  assert.is((await host.latest()).chainPem, host.read('signed.pem'));

  const policy = host.pki.certify('policy', { by: 'root' });
  await host.request(' --new-key', { by: 'policy' });
  assert.is((await host.keys()).length, 1, 'a pending key is not used');
  for (const _ of [1, 2]) await host.succeeds('import @signed.pem --chain @policy.pem');
  const [first, second, ...more] = await host.keys();
  assert.equal([second!.chainPem, more], [host.read('signed.pem') + policy, []]);
  assert.ok(host.accepts(first!) && host.accepts(second!));

  const other = host.pki.certify('other');
  host.pki.certify('foreign', { by: 'other' });
  const line = 'import @foreign.pem --chain @other.pem --key @foreign.key';
  await host.refuses(line, /pass --new-root/);
  await host.succeeds(`${line} --new-root`);
  assert.equal(
    (await host.keys()).map(({ rootPem }) => rootPem),
    [host.root, host.root, other],
  );
});

test('a pending key cannot be imported once the cluster secret has been rotated', async () => {
  const host = Host.under('rotated', {});
  await host.start();
  await host.request(' --new-key', {});
  const { issuer } = await host.latest();
  const [history, secret] = [
    buildKeyHistory('main', { issuer, parents: [] }, NO_HISTORY),
    firstSecret(issuer.key),
  ];
  const state = { history, secret, later: await host.later() };
  const file = readCertFile('file', host.pki.path('signed.pem'))!;
  assert.is(importableKeys(state, file).length, 2);
  const rotated = { ...state, secret: secret.rotate(randomBytes(32)) };
  assert.throws(() => importableKeys(rotated, file), /before akamu cluster rekey/);
});

test('a key that was replaced is not moved to a token, whether or not the server runs', async () => {
  for (const [index, delay] of ['', ' --delay 0'].entries()) {
    const host = Host.under(`token-${index}`, {});
    await host.start();
    await host.succeeds(`renew --root-key @root.key --new-key${delay}`);
    host.keyUri = `pkcs11:object=issuing?module-path=${host.pki.path('none.so')}`;
    await host.refuses('token --import @ca/key.pem', /outside the token.* next_key_files/);
    await host.stop();
    await host.refuses('token --import @ca/key.pem', /outside the token/);
  }
});

test('a revoked key is not requested, imported or renewed, even while the server is down', async () => {
  allowWarnings(
    'Akamu has seen no full CRL',
    'this stops CA main from issuing',
    'ca-revoked',
    'intermediate revoked',
  );
  const host = Host.under('revoked', {});
  await host.start();
  await host.request('', {});
  const { serial } = (await host.latest()).issuer.certificate;
  await host.succeeds(`root-list --root-key @root.key --revoke ${serial}`);
  const lines = ['csr', 'import @signed.pem', 'renew --root-key @root.key'];
  for (const line of lines) await host.refuses(line, /cannot be certified again/);
  await host.stop();
  for (const line of lines) await host.refuses(line, /cannot be certified again/);
});

test('a new root serves clients of either root, before and after the switch', async () => {
  const host = Host.under('roots', {}, { extensions: CONSTRAINED });
  await host.start();
  await host.refuses('switch-root', /only one root/);
  await host.refuses('new-root --root-key @root.key --new-root-key @root.key', /already uses/);
  const create = 'new-root --root-key @root.key --new-root-key @next.key';
  const { out: root } = await host.succeeds(create);
  const bridged = await host.latest();
  assert.equal([bridged.rootPem, bridged.alternate?.rootPem], [host.root, root]);
  assert.ok(host.accepts(bridged) && host.accepts(bridged, root));
  assert.match(
    host.pki.rejection(
      leafOf(bridged, { type: 'dns', value: 'a.example' }) + bridged.chainPem,
      root,
    )!,
    'subtree',
  );
  await host.refuses(create, /finish with akamu ca switch-root/);

  await host.succeeds('switch-root');
  assert.match((await host.succeeds('switch-root')).out, /\(no\schange\)/);
  const switched = await host.latest();
  assert.equal([switched.rootPem, switched.alternate?.chainPem], [root, bridged.chainPem]);
  assert.equal([host.accepts(switched, root), host.accepts(switched)], [true, false]);
  assert.ok(isCrlSignedBy(switched.rootList!, parseCertificate(fromPem(root)[0]!.der)));

  // Files arrive in any order and from nodes with any clock, and only the CA key can sign a chain.
  const later = await host.later();
  const reversed = later.map((file) => ({ ...file, atMs: 2 * Date.now() - file.atMs }));
  assert.is((await host.keys(reversed)).at(-1)!.rootPem, root);
  const forged = later.map((file) => {
    const [content, signature] = fromPem(file.pem);
    if (!Buffer.from(content!.der).includes('"number":2')) return file;
    return {
      ...file,
      pem:
        toPem(content!.label, content!.der) + toPem(signature!.label, signature!.der.toReversed()),
    };
  });
  assert.is((await host.keys(forged)).at(-1)!.rootPem, host.root);

  await host.succeeds('switch-root --back');
  await host.succeeds('renew --root-key @next.key --new-key');
  const rekeyed = await host.latest();
  assert.ok(rekeyed.id !== bridged.id && host.accepts(rekeyed) && host.accepts(rekeyed, root));
});

test('a key that both roots certified outlives the retirement of the old one', async () => {
  allowWarnings(
    'Akamu has seen no full CRL',
    'this permanently cuts off clients',
    'intermediate revoked',
  );
  const host = Host.under('retired', PATH_LENGTH_1);
  await host.start();
  // The new root starts a second after the old one.
  await setTimeout(1000);
  await host.succeeds('new-root --root-key @root.key --new-root-key @next.key');
  await host.refuses('retire-root --root-key @next.key', /switch-root/);
  await host.succeeds('switch-root');
  await host.succeeds('retire-root --root-key @root.key');
  const [old, next] = await host.keys();
  assert.ok(old!.revocation);
  assert.equal([next!.revocation, next!.alternate], [undefined, undefined]);
});

test('a new chain must suit the root that clients hold, even after it was reissued', async () => {
  const host = Host.under('reissued', PATH_LENGTH_1);
  const store = await openSqlite(SCHEMA, host.pki.path('a.db'));
  const meta = rootMetadata(new Map([['main', { ...(await host.latest()), successors: [] }]]));
  await store.commit({ records: [], forget: [], meta });
  await store.close();
  const old = parseCertificate(fromPem(host.root)[0]!.der);
  const extensions = old.extensions.map(({ oid, bytes }) =>
    oid === OID.basicConstraints ? basicConstraintsCa(2) : bytes,
  );
  const plan = { ...old, serial: Uint8Array.of(2), extensions };
  const reissued = signCertificate(plan, readKeyFile('key', host.pki.path('root.key'))!);
  writeFileSync(host.pki.path('ca/root.pem'), toPem('CERTIFICATE', reissued));
  await host.start();

  host.pki.certify('policy', { by: 'root' });
  await host.request('', { by: 'policy' });
  await host.refuses('import @signed.pem --chain @policy.pem', /earlier root .*path length/s);
  await host.succeeds('new-root --root-key @root.key --new-root-key @next.key');
  assert.ok(host.accepts(await host.latest()));
});

test('a request for a first or a new key has the configured subject fields', async () => {
  allowWarnings('--new-key has no effect');
  const [first, running] = [new Host('subject'), Host.under('new-subject', {})];
  first.pki.certify('root');
  await running.start();
  for (const host of [first, running]) {
    host.settings = 'country = "DE"\nstate = "S"\nlocality = "L"\norganizational_unit = "U"';
    await host.request(' --new-key', {});
    const { subject } = new X509Certificate(host.read('signed.pem'));
    assert.match(subject, /^C=DE\nST=S\nL=L\nO=ACME Server\nOU=U\nCN=/);
  }
});

test('a root that expires early caps leaves, and a cross-certificate does not', async () => {
  allowWarnings('the certificate');
  const host = Host.under('expiring', { days: 30 });
  const before = await host.latest();
  assert.ok(
    before.chainExpiresMs === before.rootExpiresMs && before.chainExpiresMs < before.expiresMs,
  );
  const next = host.pki.certify('next', { days: 2000 });
  const cross = host.pki.certify('cross', { csr: 'next.csr', by: 'root', days: 20 });
  writeFileSync(host.pki.path('parents.pem'), next + cross);
  await host.request('', { by: 'next' });
  const { err } = await host.succeeds('import @signed.pem --chain @parents.pem');
  assert.match(err.replace(/\s+/g, ' '), /CN=next" expires on .* before the intermediate/);
  const after = await host.latest();
  assert.equal([after.rootPem, after.chainExpiresMs], [host.root, after.expiresMs]);
});

test.run();
