// `cert create`, `cert sign` and `cert renew` for people and workloads, against real nodes.

import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { skipIf } from '../../../../core/testing/skip.ts';
import { parseCertificate } from '../../../../io/pki/x509/certificate.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { NO_OPENSSL } from '../../../../tools/rig/requirements.ts';
import { ApiClient, Coverage } from '../../../api/testing/api-client.ts';
import { succeeds } from '../../../ca/testing/openssl.ts';
import { ignoredOptions, runCommand } from '../../../cli/testing/command.ts';
import { withMembers } from '../../../testing/members.ts';

allowWarnings(
  'imported certificate that may have',
  'imported certificates that may have',
  'the renewal allows only extended key',
  'the renewal allows only key usage',
  'the renewal is valid',
  'issuance failed',
);

const test = skipIf(suite(), NO_OPENSSL);

const SETTINGS = String.raw`
[profiles.providers.local]
type = "builtin"
[profiles.providers.local.profiles.vpn]
description = "People"
eku = ["client_auth"]
allowed_identifiers = ['cn:.*', 'email:.*@a\.test', 'upn:.*@a\.test', 'uri:tag:.*']
[profiles.providers.local.profiles.staff]
description = "People who usually log in"
eku = ["client_auth"]
allowed_identifiers = ['email:.+@a\.test']
[profiles.providers.local.profiles.smime]
description = "S/MIME"
eku = ["email_protection"]
allowed_identifiers = ['email:.+@a\.test']
[profiles.providers.local.profiles.database]
description = "Imported users"
eku = ["client_auth"]
allowed_identifiers = ['cn:.*']
subject.keep_on_renewal = true
[profiles.providers.local.profiles.appliance]
description = "Imported hosts"
eku = ["server_auth", "client_auth"]
subject.keep_on_renewal = true
[profiles.providers.local.profiles.guests]
description = "Guests and their laptops"
eku = ["client_auth"]
allowed_identifiers = ['cn:guest.*', 'dns:b\.test']
subject = { organization = "Guests", keep_on_renewal = true }
[profiles.providers.local.profiles.anonymous]
description = "Hosts without a common name"
eku = ["server_auth"]
subject.common_name = false
[profiles.providers.local.profiles.mesh]
description = "Workloads"
eku = ["server_auth", "client_auth"]
allowed_identifiers = ['uri:spiffe://a\.test/.*']
`;
const UPN = 'otherName:1.3.6.1.4.1.311.20.2.3;UTF8:';
const EC = ['--key-type', 'ec:P-256'];
/** A renewal counts only if its validity starts in a later second. */
const nextSecond = () => sleep(1_100);

/** Runs `body` against a node with the profiles above. */
function withNode(body: (tools: Awaited<ReturnType<typeof toolsOf>>) => Promise<void>) {
  return withMembers(async (start, _, directory) => body(await toolsOf(start, directory)));
}

async function toolsOf(start: Parameters<Parameters<typeof withMembers>[0]>[0], directory: string) {
  const node = await start('a', { settings: SETTINGS });
  const anonymous = new ApiClient(node.url, new Coverage());
  const { token } = await anonymous.ok('POST', '/admin/session', {
    first: node.first.open(Date.now()),
  });
  const path = (name: string): string => join(directory, name);
  const env = { AKAMU_SERVER: node.url, AKAMU_TOKEN: token };
  const cert = (...args: string[]) => runCommand(['cert', ...args], { env });
  /** Writes `name`, and returns its certificate and the summary. */
  const issued = async (name: string, ...args: string[]) => {
    const { code, err } = await cert(...args, '--out', path(name));
    assert.is(code, 0, err);
    const { subject, subjectAltName, publicKey } = new X509Certificate(readFileSync(path(name)));
    // An empty subject is '' or undefined, depending on the release of Node.js 26.
    return { names: [subject || undefined, subjectAltName], publicKey, err };
  };
  const refusal = async (...args: string[]): Promise<string> => {
    const { code, err } = await cert(...args, '--out', path('refused.crt'));
    assert.is.not(code, 0);
    return err.replace(/\s+/g, ' ');
  };
  const csr = (name: string, subject: string, ...extensions: string[]): string => {
    const key = ['-newkey', 'ed25519', '-nodes', '-keyout', path(`${name}.key`)];
    const more = extensions.flatMap((extension) => ['-addext', extension]);
    succeeds('req', '-new', ...key, '-utf8', '-subj', subject, ...more, '-out', path(name));
    return path(name);
  };
  const nodeKey = ['-CA', path('ca/cert.pem'), '-CAkey', path('ca/key.pem')];
  /** Signs a CSR as another CA program would. With 0 days, the certificate expires at once. */
  const opensslSign = (request: string, out: string, days: number): void => {
    const options = ['-copy_extensions', 'copy', '-days', `${days}`, '-out', out];
    succeeds('x509', '-req', '-in', request, ...nodeKey, ...options);
  };
  const imported = async (name: string, subject: string, ...extensions: string[]) => {
    opensslSign(csr(`${name}.csr`, subject, ...extensions), path(name), 20);
    const { code, err } = await cert('import', path(name));
    assert.is(code, 0, err);
    return path(name);
  };
  const found = async (name: string) => {
    const { items } = JSON.parse((await cert('list', '--name', name, '--json')).out);
    return items.map(
      (item: { account: string; renewed: boolean }) => `${item.account} ${item.renewed}`,
    );
  };
  return {
    url: node.url,
    env,
    api: anonymous.as(token),
    path,
    cert,
    issued,
    refusal,
    csr,
    opensslSign,
    imported,
    found,
  };
}

test('a person, a device and a workload get exactly their names', () =>
  withNode(async ({ url, env, issued, found }) => {
    const vpn = ['--profile', 'vpn', ...EC];
    const sans = ['j@a.test', 'UPN:j@a.test', 'URI:tag:a.test,2022:sid'];
    assert.equal((await issued('a.crt', 'create', 'Jöe Doe', ...sans, ...vpn)).names, [
      'CN=Jöe Doe',
      'email:j@a.test, othername:UPN:j@a.test, URI:"tag:a.test\\u002c2022:sid"',
    ]);
    const commonNames = ['jdoe', '00:11:22:AA:BB:CC', 'Roe, Ann', 'Roe, Ann B.'];
    for (const [index, name] of commonNames.entries()) {
      const { names } = await issued(`${index}.crt`, 'create', name, ...vpn);
      assert.equal(names, [`CN=${name.replace(',', '\\,')}`, undefined]);
    }
    const dotted = await issued('b.crt', 'create', '--common-name', 'j.doe', ...vpn);
    assert.equal(dotted.names, ['CN=j.doe', undefined]);
    assert.equal((await issued('d.crt', 'create', 'nas, ups', ...EC)).names, [
      'CN=nas',
      'DNS:nas, DNS:ups',
    ]);
    const web = await issued('c.crt', 'create', 'spiffe://a.test/web', '--profile', 'mesh', ...EC);
    assert.equal(web.names, [undefined, 'URI:spiffe://a.test/web']);
    for (const name of [
      'JO\u0308E',
      'j@a.test',
      '22:aa',
      'spiffe://a.test/*',
      'UPN:j@a.test',
      'CN="Jöe Doe"',
    ]) {
      assert.equal(await found(name), ['manual false'], name);
    }
    const headers = { Authorization: `Bearer ${env.AKAMU_TOKEN}` };
    const page = await fetch(`${url}/admin/ui/certificates?find=00:11:22:aa:bb:cc`, { headers });
    const [, pattern] = /name=([^"]+)">search for it/.exec(await page.text())!;
    assert.equal(await found(pattern!), ['manual false']);
  }));

test('a mistake in a name is refused with its fix', () =>
  withNode(async ({ refusal, csr }) => {
    const vpn = ['--profile', 'vpn', ...EC];
    assert.match(await refusal('create', 'Jane Doe', ...EC), /profile with a "cn:" pattern/);
    assert.match(await refusal('create', 'j.doe', ...vpn), /--common-name/);
    assert.match(await refusal('create', 'j@b.test', ...vpn), /not allow the email address/);
    assert.match(
      await refusal('create', 'j@a.test', '--profile', 'smime', ...EC),
      /"smime" is for S\/MIME.*\[email_challenge\].*"cn:" pattern/,
    );
    assert.match(await refusal('create', 'https://a.test', ...vpn), /put URI: in front/);
    assert.match(await refusal('create', 'Jane\u202eDoe', ...vpn), /has U\+202E/);
    assert.match(
      await refusal('sign', csr('a.csr', '/CN=a\u001b[2J'), '--profile', 'vpn'),
      /U\+001B/,
    );
  }));

test('only a pattern of its type takes an identity from a CSR', () =>
  withNode(async ({ issued, csr }) => {
    const sans = `subjectAltName=URI:spiffe://a.test/web,email:j@a.test,DNS:web`;
    const workload = await issued(
      'a.crt',
      'sign',
      csr('a.csr', '/CN=web', sans),
      '--profile',
      'mesh',
    );
    assert.equal(workload.names, [undefined, 'URI:spiffe://a.test/web']);
    assert.match(workload.err, /left out +SAN "j@a.test"\n +SAN "web"\n +CN "web"\n/);

    const person = csr('b.csr', '/CN=All Users/CN=Jane Doe', `subjectAltName=${UPN}j@a.test`);
    const signed = await issued('b.crt', 'sign', person, '--profile', 'vpn');
    assert.equal(signed.names, ['CN=Jane Doe', 'othername:UPN:j@a.test']);
    assert.match(signed.err, /left out +CN "All Users"\nvalid/);
    const renamed = await issued(
      'c.crt',
      'sign',
      person,
      '--profile',
      'vpn',
      '--common-name',
      'jdoe',
    );
    assert.equal(renamed.names, ['CN=jdoe', 'othername:UPN:j@a.test']);
    const host = await issued('d.crt', 'sign', person, '--name', 'a.test');
    assert.equal(host.names, ['CN=a.test', 'DNS:a.test']);
  }));

test("a certificate with an operator's name does not log in as that operator", () =>
  withNode(async ({ url, api, path, issued }) => {
    await api.ok('POST', '/admin/operators', { name: 'jane', role: 'administrator' });
    await issued('a.crt', 'create', 'jane', '--profile', 'vpn', ...EC);
    const [cert, key, ca] = ['a.crt', 'a.key', 'ca/root.pem'].map((name) =>
      readFileSync(path(name)),
    );
    const options = { cert, key, ca, agent: false, headers: { 'Sec-Fetch-Site': 'none' } };
    const status = await new Promise((resolve, reject) => {
      get(`${url.replace('http', 'https')}/admin/session`, options, (reply) => {
        resolve(reply.resume().statusCode);
      }).on('error', reject);
    });
    assert.is(status, 401);
  }));

test('a certificate that cannot be printed is an error that says how to get it', () =>
  withNode(async ({ env, csr }) => {
    const args = ['cert', 'sign', csr('a.csr', '/CN=a.test')];
    const { code, err } = await runCommand(args, { env, isRead: () => false });
    assert.is(code, 1);
    assert.match(err, /cannot write to standard output;.*akamu\s+cert\s+show\s+\w+/s);
  }));

test('a renewal has the same names and profile, and a new key of the same type', () =>
  withNode(async ({ path, cert, issued, refusal, csr, found }) => {
    const old = await issued('a.crt', 'create', 'Jane Doe', 'j@a.test', '--profile', 'vpn', ...EC);
    await nextSecond();
    const next = await issued('b.crt', 'renew', path('a.crt'));
    assert.equal(next.names, old.names);
    assert.match(next.err, /key type +ec:P-256\n.*\nprofile +vpn\n/);
    assert.not(next.publicKey.equals(old.publicKey));
    const [, serial] = /serial +(\w{12})/.exec(next.err)!;
    const other = csr('c.csr', '/CN=Joe', 'subjectAltName=email:joe@a.test');
    assert.equal((await issued('c.crt', 'renew', serial!, '--csr', other)).names, old.names);
    assert.ok((await found('Jane Doe')).includes('manual true'));

    assert.match(await refusal('renew', serial!, '--profile', 'mesh'), /does not allow the common/);
    assert.match(await refusal('renew', path('a.p12')), /give the serial number/);
    assert.is((await cert('revoke', serial!)).code, 0);
    assert.match(await refusal('renew', path('b.crt')), /is revoked, so it cannot be renewed/);
    const { serialNumber } = new X509Certificate(readFileSync(path('a.crt')));
    const twin = ['-key', `${other}.key`, '-subj', '/CN=x', '-set_serial', `0x${serialNumber}`];
    writeFileSync(path('twin.crt'), succeeds('req', '-x509', ...twin));
    assert.match(
      await refusal('renew', path('twin.crt')),
      /not a certificate that this server knows/,
    );
  }));

test('a renewal replaces the file that it was given, and the key in it or beside it', () =>
  withNode(async ({ path, cert, issued }) => {
    await issued('a.crt', 'create', 'jdoe', '--profile', 'vpn', ...EC);
    await issued('b.pem', 'create', 'jdoe', '--profile', 'vpn', ...EC, '--key-out', path('b.pem'));
    for (const [file, keyFile] of [
      ['a.crt', 'a.key'],
      ['b.pem', 'b.pem'],
    ] as const) {
      const before = readFileSync(path(keyFile));
      assert.match((await cert('renew', path(file))).err, /already exists/);
      assert.is((await cert('renew', path(file), '--dry-run')).code, 0);
      assert.is((await cert('renew', path(file), '--force')).code, 0);
      const key = readFileSync(path(keyFile));
      assert.not(key.equals(before));
      assert.ok(
        new X509Certificate(readFileSync(path(file))).checkPrivateKey(createPrivateKey(key)),
      );
    }
  }));

test('an imported person is renewed only through a profile for people, and then counts as renewed', () =>
  withNode(async ({ issued, refusal, imported, found }) => {
    allowWarnings('the renewal drops O');
    const cases = [
      ['alice', '/CN=alice', 'extendedKeyUsage=clientAuth'],
      ['Bob Roe', '/O=Corp/CN=Users/CN=Bob Roe', 'keyUsage=digitalSignature'],
      ['c@a.test', '/CN=Carol', `subjectAltName=${UPN}c@a.test`],
    ] as const;
    for (const [name, subject, extension] of cases) {
      const file = await imported(`${name}.pem`, subject, extension);
      assert.match(await refusal('renew', file), /requires a profile/);
      await nextSecond();
      const { names, err } = await issued(`${name}.crt`, 'renew', file, '--profile', 'vpn');
      assert.is(names[0], subject.split('/').at(-1));
      assert.is(/left out +O "Corp"/.test(err), name === 'Bob Roe');
      assert.equal(await found(name), ['manual false', 'imported true']);
    }
  }));

test('an imported server is renewed without a profile', () =>
  withNode(async ({ issued, refusal, imported }) => {
    allowWarnings(
      'the renewal adds CN',
      'the renewal adds SAN',
      'the renewal adds extended key usage',
      'the renewal drops CN',
      'the renewal drops extended key usage',
    );
    const bare = await imported('a.pem', '/CN=nas', 'extendedKeyUsage=serverAuth,codeSigning');
    const first = await issued('a.crt', 'renew', bare);
    assert.equal(first.names, ['CN=nas', 'DNS:nas']);
    assert.match(first.err, /left out +extended key usage codeSigning\nadded +clientAuth\n/);
    const described = await imported('b.pem', '/CN=Web Server', 'subjectAltName=DNS:b.test');
    assert.match((await issued('b.crt', 'renew', described)).err, /left out +CN "Web Server"/);
    const both = ['subjectAltName=DNS:d.test', 'extendedKeyUsage=serverAuth,clientAuth'];
    const laptop = await imported('d.pem', '/CN=Jane Doe', ...both);
    assert.match(await refusal('renew', laptop), /"Jane Doe" requires a profile/);
    const odd = await imported('c.pem', '/CN=c.test', 'subjectAltName=DNS:c.test,RID:1.2.3');
    assert.match(await refusal('renew', odd), /has a name of type registeredID/);
  }));

test('a renewal and its preview warn of dropped fields, and an unchanged renewal does not warn', () =>
  withNode(async ({ path, cert, issued, imported }) => {
    allowWarnings(
      'the renewal drops O',
      'the renewal drops certificate policy',
      'the renewal drops extension',
    );
    const file = await imported(
      'a.pem',
      '/O=Corp/CN=Jane',
      '1.2.3=DER:0500',
      'certificatePolicies=1.2.4',
    );
    const renew = ['renew', file, '--profile', 'vpn'];
    const preview = await cert(...renew, '--dry-run', '--json', '--out', path('a.crt'));
    const { warnings, ignored } = JSON.parse(preview.out);
    assert.equal(ignored, ['O "Corp"', 'extension 1.2.3', 'certificate policy 1.2.4']);
    assert.match(warnings[0].fix, 'subject.keep_on_renewal');
    assert.match(preview.err, 'warning: the renewal drops extension 1.2.3');
    assert.match(preview.err, /warning: .* 80 days instead of 20 days; .* --days 20\n/);
    assert.match((await issued('a.crt', ...renew)).err, preview.err);
    assert.not.match((await issued('b.crt', 'renew', path('a.crt'))).err, 'warning');
    const chosen = await cert(...renew, '--days', '80', '--dry-run', '--out', path('c.crt'));
    assert.not.match(chosen.err, 'instead of 20 days');
  }));

test('a profile keeps the subject through every renewal, and never takes it from a CSR', () =>
  withNode(async ({ path, issued, imported, csr }) => {
    const subjectOf = (file: string) =>
      parseCertificate(new X509Certificate(readFileSync(file)).raw).subject;
    const other = csr('other.csr', '/O=Admins/CN=root');
    for (const [profile, subject, extension] of [
      [
        'database',
        '/DC=test/CN=Users/CN=Jöe+UID=7/emailAddress=j@b.test',
        'extendedKeyUsage=clientAuth',
      ],
      ['appliance', '/CN=Web Server/O=Corp', 'subjectAltName=DNS:b.test'],
    ] as const) {
      const file = await imported(`${profile}.pem`, subject, extension);
      await issued(`${profile}1.crt`, 'renew', file, '--profile', profile);
      const { err } = await issued(
        `${profile}2.crt`,
        'renew',
        path(`${profile}1.crt`),
        '--csr',
        other,
      );
      assert.not.match(err, 'warning');
      assert.equal(subjectOf(path(`${profile}2.crt`)), subjectOf(file));
    }
    assert.is((await issued('c.crt', 'sign', other, '--profile', 'database')).names[0], 'CN=root');
  }));

test("a kept common name must match the new profile's patterns", () =>
  withNode(async ({ path, issued, imported, refusal }) => {
    const file = await imported('a.pem', '/CN=postgres', 'subjectAltName=DNS:b.test');
    await issued('a.crt', 'renew', file, '--profile', 'appliance');
    const error = await refusal('renew', path('a.crt'), '--profile', 'guests');
    assert.match(error, 'does not allow the common name "postgres"');
  }));

test('the error for an expired file lists its names, and the commands that issue a new one', () =>
  withNode(async ({ path, cert, csr, opensslSign }) => {
    const sans = `subjectAltName=DNS:a.test,IP:10.0.0.7,${UPN}j@a.test`;
    const request = csr('old.csr', '/O=Corp/CN=Jane\u001b', sans);
    opensslSign(request, path('old.crt'), 0);
    for (const args of [['show'], ['renew'], ['renew', '--csr', request]]) {
      const { code, err } = await cert(...args, path('old.crt'));
      assert.is(code, 1);
      assert.match(err, /old\.crt: expired at .* akamu cert create or akamu cert sign\n/);
      assert.match(err, 'O=Corp, CN=Jane\uFFFD\nSANs: DNS:a.test IP:10.0.0.7 UPN:j@a.test\n');
    }
  }));

test('a renewal says so if it leaves the named file as it was', () =>
  withNode(async ({ path, cert, issued, csr }) => {
    allowWarnings('the renewal does not change');
    const { err } = await issued('a.crt', 'create', 'a.test', ...EC);
    const renew = async (...args: string[]) => {
      const run = await cert('renew', ...args);
      assert.is(run.code, 0, run.err);
      return /(\w+): the renewal does not change .*a\.crt, .* as expiring/.exec(run.err)?.[1];
    };
    const file = path('a.crt');
    const request = ['--csr', csr('a.csr', '/CN=a.test')];
    assert.is(await renew(file, ...request, '--json'), 'warning');
    assert.is(await renew(file, ...request, '--dry-run'), 'warning');
    assert.is(await renew(file, '--format', 'pkcs12', '--force'), 'warning');
    assert.is(await renew(file, '--out', path('b.crt')), 'note');
    assert.is(await renew(/serial +(\w+)/.exec(err)![1]!, ...request), undefined);
    assert.is(await renew(file, '--force'), undefined);
    symlinkSync(file, path('link.crt'));
    assert.is(await renew(file, ...request, '--force', '--out', path('link.crt')), undefined);
  }));

test('an option that has no effect gets a warning, also with --json', () =>
  withNode(async ({ path, cert, issued, csr }) => {
    allowWarnings(
      '--common-name has no effect',
      '--config has no effect',
      '--force has no effect',
      '--format has no effect',
      '--root-file has no effect',
      'the renewal does not change',
    );
    const ignored = async (...args: string[]) => {
      const { code, out, err } = await cert(...args, '--json');
      assert.is(code, 0, err);
      JSON.parse(out);
      return ignoredOptions(err);
    };
    const request = csr('a.csr', '/CN=a.test');
    await issued('a.crt', 'create', 'a.test', ...EC);
    assert.equal(await ignored('sign', request, '--force'), ['force']);
    assert.equal(await ignored('renew', path('a.crt'), '--csr', request, '--force'), ['force']);
    const named = ['sign', request, '--common-name', 'a.test'];
    assert.equal(await ignored(...named, '--force', '--out', path('b.crt')), []);
    assert.equal(await ignored(...named, '--profile', 'anonymous'), ['common-name']);

    const asPem = ['renew', path('a.crt'), '--force', '--format', 'pem'];
    assert.equal(await ignored(...asPem), []);
    writeFileSync(path('a.crt'), new X509Certificate(readFileSync(path('a.crt'))).raw);
    assert.equal(await ignored(...asPem), ['format']);

    writeFileSync(path('empty.toml'), '');
    const options = ['--config', path('empty.toml'), '--root-file', path('ca/root.pem')];
    assert.equal(await ignored('export', path('all.jsonl'), ...options), ['config', 'root-file']);
  }));

test('an email pattern alone gives a certificate for an address, which can be renewed', () =>
  withNode(async ({ issued, path }) => {
    const expected = ['CN=jane@a.test', 'email:jane@a.test'];
    const created = await issued('jane.crt', 'create', 'jane@a.test', '--profile', 'staff', ...EC);
    assert.equal(created.names, expected);
    assert.equal((await issued('renewed.crt', 'renew', path('jane.crt'))).names, expected);
  }));

test.run();
