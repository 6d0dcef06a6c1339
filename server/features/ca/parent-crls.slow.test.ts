// The CRLs of a root that another tool runs, in `cert_file` and with `akamu ca import`.

import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { MAX_CA_FILE_LENGTH } from '../../../core/features/ca/files.ts';
import { skipIf } from '../../../core/testing/skip.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { NO_OPENSSL } from '../../../tools/rig/requirements.ts';
import { until } from '../../../tools/rig/until.ts';
import { crlsInPem } from '../../ca/history/crl-files.ts';
import type { Member } from '../../testing/member.ts';
import { EXPIRED, manyEntries, OWN_SERIAL, REVOKED_MS, withOldRoot } from './testing/old-root.ts';

allowWarnings(
  'Akamu has seen no full CRL',
  'not a known intermediate certificate',
  'revocation from the CRL',
  'intermediate revoked',
  'this CA was created with',
);

const test = skipIf(suite(), NO_OPENSSL);
const ROOT_LIST = 'ca root-list --root-key @root.key';
const FIRST_CRL = /warning: Akamu has seen no full CRL of .*CN=root.* akamu ca import FILE/;

async function findings({ health }: Member): Promise<readonly string[]> {
  await health.refresh();
  return health.findings.map(({ code }) => code).filter((code) => /^(?:ca|root-crl)-/.test(code));
}

test("an imported root's first CRL is signed only after a warning, and never by a renewal", () =>
  withOldRoot(async (old) => {
    await old.start();
    await old.run('ca renew --root-key @root.key');
    assert.match(await old.run(`${ROOT_LIST} --dry-run`), FIRST_CRL);
    assert.is(await old.served(), undefined);
    assert.match(await old.run(ROOT_LIST), FIRST_CRL);
    assert.not.match(await old.run(ROOT_LIST), 'warning');
  }));

test('every CRL in cert_file is kept through a renewal, with dates, reasons and a higher number', () =>
  withOldRoot(async (old) => {
    old.appendToCertFile(old.crl('v1.crl', { '0a': '' }, { flags: EXPIRED }));
    old.appendToCertFile(old.crl('old.crl', { '0b': 'CACompromise' }, { number: '01' }));
    old.appendToCertFile(old.crl('new.crl', { '0c': 'superseded' }, { number: '7F00000000' }));
    await old.run('ca renew --root-key @root.key');
    assert.is(crlsInPem(old.read('ca/cert.pem')).length, 1);
    const node = await old.start();
    assert.equal(await old.served(), ['0a/0', '0b/2', '0c/4']);
    const { number, revoked } = node.authority.rootList!;
    assert.ok(number > 0x7f00000000n);
    assert.ok(revoked.every(({ atMs }) => atMs === REVOKED_MS));
  }));

test('a CRL of version 1 in the cert_file of one node reaches the others', () =>
  withOldRoot(async (old) => {
    cpSync(old.pki.path('ca'), old.pki.path('plain/ca'), { recursive: true });
    old.appendToCertFile(old.crl('root.crl', { '0a': '' }));
    const a = await old.start('a', { gossip: { discovery: true } });
    const gossip = { peers: [a.url], discovery: true };
    await old.start('b', { gossip, caDirectory: old.pki.path('plain') });
    await until(
      async () => (await old.served())?.join() === '0a/0',
      () => 'the CRL did not replicate',
    );
  }));

test('expired and partial CRLs are kept, but neither this release nor an earlier one serves them', () =>
  withOldRoot(async (old) => {
    allowWarnings('a delta or partial CRL', 'it may omit revocations');
    const node = await old.start();
    const partial = ['delta', 'users', 'reasons', 'elsewhere'];
    for (const [at, name] of partial.entries()) {
      const entries = { [`1${at}`]: 'keyCompromise', ...(at === 0 && { 99: 'removeFromCRL' }) };
      old.crl('root.crl', entries, { number: '01', flags: `-crlexts ${name}` });
      assert.match(await old.run('ca import @root.crl'), /warning: .* delta or partial/);
    }
    old.crl('root.crl', { 14: '' }, { number: '01', flags: '-crlexts unknown' });
    assert.match(await old.run('ca import @root.crl', 1), 'unknown critical extension');
    assert.match(await old.run(`${ROOT_LIST} --dry-run`), FIRST_CRL);
    old.crl('root.crl', { '0a': '' }, { flags: EXPIRED });
    assert.match(await old.run('ca import @root.crl'), /warning: .* expired on 2024-03-01/);
    assert.is(await old.served(), undefined);
    assert.equal(
      node.caWatch.source.files.flatMap(({ pem }) => crlsInPem(pem)),
      [],
    );
    assert.not.ok((await findings(node)).includes('root-crl-incomplete'));
    assert.not.match(await old.run(ROOT_LIST), 'warning');
    assert.equal(await old.served(), ['0a/0', '10/1', '11/1', '12/1', '13/1']);
  }));

test('a CRL whose scope has the intermediate is served, also when it comes with --chain', () =>
  withOldRoot(async (old) => {
    await old.start();
    old.crl('root.crl', { '0a': '' }, { number: '01', flags: '-crlexts ours' });
    old.pki.run('crl', '-in', 'root.crl', '-outform', 'DER', '-out', 'root.der');
    await old.run('ca import @issuing.pem --chain @root.der');
    assert.equal(await old.served(), ['0a/0']);
  }));

test('a longer CRL gives way to a newer one when it expires', () =>
  withOldRoot(async (old) => {
    allowWarnings('clock-untrusted', 'the clock jumped');
    const node = await old.start();
    old.crl('new.crl', { '0a': '' }, { number: '02' });
    old.crl('old.crl', { '0a': '', '0b': '' }, { number: '01', flags: '-crlhours 1' });
    await old.run('ca import @old.crl --chain @new.crl');
    assert.equal(await old.served(), ['0a/0', '0b/0']);
    const { now } = Date;
    Date.now = () => now() + 3_601_000;
    try {
      assert.equal(await old.served(), ['0a/0']);
      assert.not.ok((await findings(node)).includes('root-crl-incomplete'));
    } finally {
      Date.now = now;
    }
  }));

test('a CRL that arrives late does not undo what Akamu has revoked', () =>
  withOldRoot(async (old) => {
    allowWarnings('revocations from the CRL', 'root-crl-incomplete');
    const node = await old.start();
    await old.run(`${ROOT_LIST} --revoke 0c`);
    old.crl('root.crl', { '0a': '', '0b': '' });
    assert.match(await old.run('ca import @root.crl'), /publish 2 revocations .* ca root-list/);
    assert.equal(await old.served(), ['0c/2']);
    assert.ok((await findings(node)).includes('root-crl-incomplete'));
    await old.run(ROOT_LIST);
    assert.equal(await old.served(), ['0a/0', '0b/0', '0c/2']);
    old.crl('root.crl', { '0a': '', '0b': '', '0c': 'CACompromise', '0d': '' });
    assert.match(await old.run('ca import @root.crl'), /publish 1 revocation .* ca root-list/);
    assert.is((await old.served())?.length, 4);
    old.crl('root.crl', manyEntries(8));
    await old.run('ca import @root.crl');
    assert.match(await old.run('ca show'), /does not list the revoked (?:\w+,? ){5}and 3 more/);
  }));

test('a hold is kept, and does not hide a later compromise', () =>
  withOldRoot(async (old) => {
    allowWarnings('on hold');
    await old.start();
    old.crl('root.crl', { '0a': 'certificateHold', '0b': 'certificateHold' });
    assert.match(await old.run('ca import @root.crl'), /warning: .* 2 certificates on hold/);
    await old.run(`${ROOT_LIST} --revoke 0b`);
    assert.equal(await old.served(), ['0a/6', '0b/2']);
  }));

test('a hold in cert_file that a later CRL has released does not stop issuance', () =>
  withOldRoot(async (old) => {
    const held = { [OWN_SERIAL]: 'certificateHold', '0a': '', '0b': '' };
    old.appendToCertFile(old.crl('old.crl', held, { number: '01' }));
    old.appendToCertFile(old.crl('new.crl', { '0a': '' }, { number: '02' }));
    const node = await old.start();
    assert.is(node.authority.revocation, undefined);
    assert.equal(await old.served(), ['0a/0']);
    await old.run(ROOT_LIST);
    assert.equal(await old.served(), ['0a/0', '0b/0']);
  }));

test('a CRL with a distribution point is served if the intermediate names none', () =>
  withOldRoot(async (old) => {
    const issuing = old.pki.certify('plain', { by: 'root', csr: 'issuing.csr' });
    const crl = old.crl('root.crl', { '0a': '' }, { number: '01', flags: '-crlexts elsewhere' });
    writeFileSync(old.pki.path('ca/cert.pem'), issuing + old.read('root.pem') + crl);
    await old.start();
    assert.equal(await old.served(), ['0a/0']);
  }));

test('a root CRL in cert_file that is not served is reported', () =>
  withOldRoot(async (old) => {
    allowWarnings('the root CRL is not served');
    old.appendToCertFile(old.crl('root.crl', { '0a': '' }, { number: '01', flags: EXPIRED }));
    assert.match((await old.start()).lines.join(), /root CRL .* not served.*expired on 2024-03-01/);
  }));

test('a CRL that is not valid yet does not remove the current one from cert_file', () =>
  withOldRoot(async (old) => {
    allowWarnings('not valid until');
    old.appendToCertFile(old.crl('now.crl', { '0a': '' }, { number: '01' }));
    const flags = '-crl_lastupdate 20900101000000Z -crl_nextupdate 20900201000000Z';
    old.crl('next.crl', { '0a': '' }, { number: '02', flags });
    await old.run('ca import @next.crl');
    await old.start();
    assert.equal(await old.served(), ['0a/0']);
  }));

test('no command or advice makes cert_file too large to load', () =>
  withOldRoot(async (old) => {
    old.crl('huge.crl', manyEntries(18_000));
    old.pki.run('crl', '-in', 'huge.crl', '-outform', 'DER', '-out', 'huge.der');
    assert.not.match(await old.run('ca import @huge.der', 1), 'append it');
    old.appendToCertFile(old.crl('old.crl', manyEntries(14_000), { flags: EXPIRED }));
    old.crl('new.crl', manyEntries(4000));
    const before = old.read('ca/cert.pem');
    assert.match(await old.run('ca import @new.crl', 1), 'would be larger than 1 MiB');
    assert.ok(old.read('ca/cert.pem') === before);
  }));

test('a large CRL replicates in parts, and one beyond the limit is refused', () =>
  withOldRoot(async (old) => {
    const node = await old.start();
    old.crl('huge.crl', manyEntries(6000));
    assert.match(await old.run('ca import @huge.crl', 1), /too large .* append it to cert_file/);
    old.crl('root.crl', manyEntries(1000));
    await old.run('ca import @root.crl');
    assert.is((await old.served())?.length, 1000);
    assert.match(await old.run(`${ROOT_LIST} --revoke 0a`), 'and 981 more');
    assert.is((await old.served())?.length, 1001);
    assert.ok(node.caWatch.source.files.every(({ pem }) => pem.length <= MAX_CA_FILE_LENGTH));
  }));

test('an unusable CRL is refused, or reported if it is in cert_file', () =>
  withOldRoot(async (old) => {
    allowWarnings('a CRL was left out', 'a CRL in its files cannot be used', 'ca-misconfigured');
    old.pki.certify('stranger');
    const cases = [
      [{ by: 'stranger' }, 'no parent of this CA'],
      [{ by: 'issuing' }, 'use akamu cert import'],
      [{ flags: '-md sha1' }, 'SHA-1'],
      [{ flags: '-crlexts indirect' }, 'indirect CRL'],
    ] as const;
    for (const [options, error] of cases) {
      old.crl('bad.crl', { '0a': '' }, options);
      assert.match(await old.run('ca import @bad.crl', 1), error);
    }
    assert.match(await old.run('ca import @issuing.pem --chain @bad.crl'), 'a CRL was left out');
    old.appendToCertFile(old.read('bad.crl'));
    assert.ok((await findings(await old.start())).includes('ca-misconfigured'));
  }));

test("a stopped node keeps the CRL of an intermediate parent, for that parent's next one", () =>
  withOldRoot(async (old) => {
    old.crl('policy.crl', { '0a': '' }, { by: 'policy' });
    assert.match(await old.run('ca import @policy.crl'), 'saved to');
    await old.run('ca renew --root-key @policy.key');
    await old.start();
    assert.match(await old.run('ca root-list --root-key @policy.key'), /^published .* revoked: 0a/);
  }, 'policy'));

test('a second CA under an imported root gets no empty CRL, and shares the imported one', () =>
  withOldRoot(async (old) => {
    allowWarnings('another tool created this root', 'it may omit revocations');
    const path = (file: string) => JSON.stringify(old.pki.path(file));
    mkdirSync(old.pki.path('lab'));
    writeFileSync(old.pki.path('lab/root.pem'), old.read('root.pem'));
    old.settings = `is_default = true\n[[ca]]\nid = "lab"\nkey_file = ${path('lab/key.pem')}
cert_file = ${path('lab/cert.pem')}\nroot_key_file = ${path('root.key')}`;
    assert.match(await old.run('ca create --ca lab'), 'so it gets no CRL');
    const node = await old.start();
    assert.is(await old.served(node, 'lab'), undefined);
    old.crl('own.crl', { [OWN_SERIAL]: 'CACompromise' });
    assert.match(await old.run('ca import @own.crl --ca lab --dry-run'), 'stops CA main');
    old.crl('root.crl', { '0a': '' }, { flags: EXPIRED });
    await old.run('ca import @root.crl');
    assert.not.match(await old.run(`${ROOT_LIST} --ca lab`), 'warning');
    assert.equal([await old.served(), await old.served(node, 'lab')], [['0a/0'], ['0a/0']]);
  }));

test("a retired root's last CRL has what it revoked before", () =>
  withOldRoot(async (old) => {
    allowWarnings(
      'clients that do not trust',
      'this permanently cuts off clients',
      'the root CRL is not served',
    );
    old.appendToCertFile(old.crl('root.crl', { '0a': '' }, { flags: EXPIRED }));
    await old.start();
    await old.run('ca new-root --root-key @root.key --new-root-key @new.key --delay 0');
    await old.run('ca switch-root');
    assert.not.match(await old.run('ca retire-root --root-key @root.key'), FIRST_CRL);
    assert.ok((await old.served())?.includes('0a/0'));
  }));

test('root-list points to akamu revoke for a short serial number of the issuing CA', () =>
  withOldRoot(async (old) => {
    allowWarnings('imported certificate that may have');
    await old.start();
    const extensions = ['basicConstraints=CA:FALSE'];
    old.pki.certify('leaf', { by: 'issuing', serial: '0x0102', extensions });
    await old.run('cert import @leaf.pem');
    assert.match(await old.run(`${ROOT_LIST} --revoke 102`, 1), /issuing CA.* use akamu revoke/);
    await old.run(`${ROOT_LIST} --revoke 01`);
    await old.run(`${ROOT_LIST} --revoke 0102 --force`);
  }));

test.run();
