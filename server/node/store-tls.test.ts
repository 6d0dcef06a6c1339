// Every combination of the TLS parameters in a database URL, against servers that must be accepted
// and servers that must not even get a login.

import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../../core/modules.ts';
import { parseDatabaseUrl } from '../../io/address.ts';
import { textLog } from '../../io/testing/logs.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { makeTlsIdentity } from '../../tools/rig/tls-identity.ts';
import {
  CLIENT_CERT_FILE,
  CLIENT_KEY_FILE,
  FILE_CA,
  installSystemCa,
  SYSTEM_CA,
  serversOf,
} from '../features/own-tls/testing/identities.ts';
import {
  Listener,
  mariadb,
  NOTHING,
  overTls,
  type Protocol,
  postgres,
  postgresRefusing,
} from '../features/own-tls/testing/listener.ts';
import type { TlsIdentity } from '../http/tls.ts';
import { awaitStore, openSnapshot, openStore } from './store.ts';

/** The connector's own rules for verification change with version 11.4.1. */
const NEW_MARIADB = mariadb('11.8.2');

const DATABASES = {
  postgres: {
    protocols: [postgres],
    prefix: 'ssl',
    caParameter: 'sslrootcert',
    modes: [undefined, 'disable', 'prefer', 'require', 'verify-ca', 'verify-full'],
  },
  mariadb: {
    protocols: [mariadb('10.11.0'), NEW_MARIADB],
    prefix: 'ssl-',
    caParameter: 'ssl-ca',
    modes: [undefined, 'DISABLED', 'PREFERRED', 'REQUIRED', 'VERIFY_CA', 'VERIFY_IDENTITY'],
  },
} as const;

const OF_FILE = serversOf(FILE_CA);
const OF_SYSTEM = serversOf(SYSTEM_CA);
/** By the URL's CA parameter. Whichever of the two CAs it names, the other must be unknown. */
const SERVERS = new Map([
  [undefined, OF_FILE],
  [FILE_CA.file, { ...OF_FILE, 'unknown CA': OF_SYSTEM.valid }],
  ['system', { ...OF_SYSTEM, 'unknown CA': OF_FILE.valid }],
]);

/** On loopback, one letter for each server of `serversOf`: TLS, cleartext, or a dash for nothing. */
const EXPECTED: Readonly<Record<string, string>> = {
  // Valid, wrong name, expired, unknown CA, no TLS.
  'postgres no mode, no CA': 'TTTTc',
  'postgres disable, no CA': 'ccccc',
  'postgres prefer, no CA': 'TTTTc',
  'postgres require, no CA': 'TTTT-',
  'postgres verify-full, no CA': '-----',
  // As in libpq, `prefer` tries cleartext after any failure.
  'postgres no mode, file': 'TTccc',
  'postgres disable, file': 'ccccc',
  'postgres prefer, file': 'TTccc',
  'postgres require, file': 'TT---',
  'postgres verify-ca, file': 'TT---',
  'postgres verify-full, file': 'T----',
  'postgres no mode, system': 'T----',
  'postgres verify-full, system': 'T----',
  'mariadb no mode, no CA': 'TTTTc',
  'mariadb DISABLED, no CA': 'ccccc',
  'mariadb PREFERRED, no CA': 'TTTTc',
  'mariadb REQUIRED, no CA': 'TTTT-',
  'mariadb VERIFY_IDENTITY, no CA': '-----',
  'mariadb no mode, file': 'TT--c',
  'mariadb DISABLED, file': 'ccccc',
  'mariadb PREFERRED, file': 'TT--c',
  'mariadb REQUIRED, file': 'TT---',
  'mariadb VERIFY_CA, file': 'TT---',
  'mariadb VERIFY_IDENTITY, file': 'T----',
  'mariadb no mode, system': 'TT--c',
  'mariadb DISABLED, system': 'ccccc',
  'mariadb PREFERRED, system': 'TT--c',
  'mariadb REQUIRED, system': 'TT---',
  'mariadb VERIFY_CA, system': 'TT---',
  'mariadb VERIFY_IDENTITY, system': 'T----',
};

/** The mock listens on loopback. This address reaches it, but counts as another host. */
const REMOTE = '0.0.0.0';

/**
 * A node's own connection by IP address. Where the mode enforces TLS, also a backup's, by name and
 * with a client certificate.
 */
const CALLERS = [
  {
    host: '127.0.0.1',
    client: undefined,
    open: (url: string) => openStore(SCHEMA, configOf(url), { mustExist: false }),
  },
  { host: 'localhost', client: 'client.test', open: (url: string) => openSnapshot(configOf(url)) },
];

function configOf(url: string) {
  return { url, password: 'hunter2', maxConnections: 1, requireTls: false };
}

let uninstall: () => void;
test.before(() => {
  uninstall = installSystemCa();
});
test.after(() => uninstall());

for (const [kind, { protocols, prefix, caParameter, modes }] of Object.entries(DATABASES)) {
  const clientFiles = [`${prefix}cert=${CLIENT_CERT_FILE}`, `${prefix}key=${CLIENT_KEY_FILE}`];
  for (const [ca, servers] of SERVERS) {
    for (const mode of modes) {
      const source = ca === FILE_CA.file ? 'file' : (ca ?? 'no CA');
      const name = `${kind} ${mode ?? 'no mode'}, ${source}`;
      const parameters = [mode && `${prefix}mode=${mode}`, ca && `${caParameter}=${ca}`];
      const letters = EXPECTED[name];
      if (letters === undefined) {
        test(`${name}: the URL is invalid`, () => {
          assert.is(parseDatabaseUrl(`${kind}://db.test/d?${parameters.join('&')}`), undefined);
        });
        continue;
      }
      const check = async (protocol: Protocol): Promise<void> => {
        const listener = await Listener.start(protocol);
        for (const { host, client, open } of CALLERS.slice(0, letters.endsWith('-') ? 2 : 1)) {
          const query = [...parameters, ...(client ? clientFiles : [])].join('&');
          const url = `${kind}://akamu@${host}:${listener.port}/d?${query}`;
          const reports = { T: overTls(host, client), c: 'cleartext', '-': NOTHING };
          // The host matters to the first two servers only.
          const tried = Object.entries(servers).slice(0, client ? 2 : undefined);
          for (const [index, [server, identity]] of tried.entries()) {
            const expected = reports[letters[index] as keyof typeof reports];
            const report = await listener.report(identity, () => open(url));
            assert.is(report, expected, `${server} at ${host} must get ${expected}`);
          }
        }
        listener.close();
      };
      test(`${name}: only the servers that the URL allows get a login`, async () => {
        for (const protocol of protocols) await check(protocol);
      });
    }
  }
}

/** What each server of `serversOf` gets from a node, as in `EXPECTED`. */
async function lettersOf(
  protocol: Protocol,
  servers: Readonly<Record<string, TlsIdentity | undefined>>,
  urlAt: (address: string) => string,
): Promise<string> {
  const listener = await Listener.start(protocol);
  const letters = { [overTls(REMOTE)]: 'T', cleartext: 'c', [NOTHING]: '-' };
  const config = configOf(urlAt(`akamu@${REMOTE}:${listener.port}`));
  const open = () => openStore(SCHEMA, config, { mustExist: false });
  let found = '';
  for (const identity of Object.values(servers))
    found += letters[await listener.report(identity, open)] ?? '?';
  listener.close();
  return found;
}

for (const [kind, { protocols, prefix, caParameter, modes }] of Object.entries(DATABASES)) {
  const withCa = (address: string) => `${kind}://${address}/d?${caParameter}=${FILE_CA.file}`;

  test(`${kind}: without a mode, another host gets a login only if it is verified`, async () => {
    for (const protocol of protocols) {
      for (const [ca, servers] of SERVERS) {
        const urlAt = (address: string) =>
          `${kind}://${address}/d?${ca ? `${caParameter}=${ca}` : ''}`;
        assert.is(await lettersOf(protocol, servers, urlAt), ca ? 'T----' : '-----', ca);
      }
    }
  });

  test(`${kind}: a mode in the URL applies to another host as it does to loopback`, async () => {
    for (const mode of modes.slice(1)) {
      const urlAt = (address: string) => `${withCa(address)}&${prefix}mode=${mode}`;
      const letters = await lettersOf(protocols[0], OF_FILE, urlAt);
      assert.is(letters, EXPECTED[`${kind} ${mode}, file`], mode);
    }
  });

  test(`${kind}: a certificate for localhost does not verify an IP address`, async () => {
    const servers = { local: FILE_CA.issue(['localhost', '127.0.0.1']) };
    for (const protocol of protocols) assert.is(await lettersOf(protocol, servers, withCa), '-');
  });

  test(`${kind}: the environment cannot turn verification off`, async () => {
    const script = `const { openSnapshot } = await import('${import.meta.resolve('./store.ts')}');
      await openSnapshot({ url: process.argv[1], password: 'hunter2' });`;
    const env = { ...process.env, PGSSLMODE: 'disable', NODE_TLS_REJECT_UNAUTHORIZED: '0' };
    const listener = await Listener.start(protocols.at(-1)!);
    const args = ['--input-type=module', '-e', script, withCa(`akamu@${REMOTE}:${listener.port}`)];
    const connect = () => promisify(execFile)(process.execPath, args, { env });
    assert.is(await listener.report(OF_FILE['unknown CA'], connect), NOTHING);
    listener.close();
  });

  test(`${kind}: a start fails at once on an unverified server, with this database's fix`, async () => {
    const [, disable, , require, verifyCa] = modes.map((mode) => `${prefix}mode=${mode}`);
    const fixes = {
      'unknown CA': `certificate; add ${caParameter}=FILE to .* use ${require} without ${caParameter}$`,
      'wrong name': `use a hostname that .* use ${verifyCa} with ${caParameter}$`,
      'no TLS': `does not support TLS; set ssl.* use ${disable} in `,
    };
    const listener = await Listener.start(protocols[0]);
    const config = configOf(withCa(`akamu@${REMOTE}:${listener.port}`));
    const log = textLog(() => assert.unreachable('the node must not wait'));
    for (const [server, fix] of Object.entries(fixes)) {
      let message = '';
      await listener.report(OF_FILE[server as keyof typeof fixes], () =>
        awaitStore(SCHEMA, config, log).catch((error) => (message = error.message)),
      );
      assert.match(message, new RegExp(fix));
    }
    listener.close();
  });
}

/** The message with which a backup's connection fails. */
async function errorFrom(
  protocol: Protocol,
  identity: TlsIdentity | undefined,
  urlAt: (address: string) => string,
): Promise<string> {
  const listener = await Listener.start(protocol);
  let message = '';
  await listener.report(identity, async () => {
    await openSnapshot(configOf(urlAt(`akamu@127.0.0.1:${listener.port}`))).catch((error) => {
      message = error.message;
    });
  });
  listener.close();
  return message;
}

const postgresUrl = (address: string) => `postgres://${address}/d?sslmode=verify-full`;
const mariadbUrl = (address: string) => `mariadb://${address}/d?ssl-mode=VERIFY_IDENTITY`;
const VERIFYING = [
  [postgres, postgresUrl, '&sslrootcert='],
  [NEW_MARIADB, mariadbUrl, '&ssl-ca='],
] as const;

test('without a CA in the URL, both databases trust NODE_EXTRA_CA_CERTS', async () => {
  const script = `const { openSnapshot } = await import('${import.meta.resolve('./store.ts')}');
    await openSnapshot({ url: process.argv[1], password: 'hunter2' });`;
  const env = { ...process.env, NODE_EXTRA_CA_CERTS: FILE_CA.file };
  for (const [protocol, urlAt] of VERIFYING) {
    const listener = await Listener.start(protocol);
    const args = ['--input-type=module', '-e', script, urlAt(`akamu@localhost:${listener.port}`)];
    const connect = () => promisify(execFile)(process.execPath, args, { env });
    assert.is(await listener.report(OF_FILE.valid, connect), overTls('localhost'));
    assert.is(await listener.report(OF_FILE['wrong name'], connect), NOTHING);
    listener.close();
  }
});

test('the fix for an expired certificate works without a running node', async () => {
  for (const [protocol, urlAt, caParameter] of VERIFYING) {
    const withCa = (address: string) => urlAt(address) + caParameter + FILE_CA.file;
    const message = await errorFrom(protocol, OF_FILE.expired, withCa);
    assert.match(
      message,
      /has expired; .*(?:sslmode=require without sslrootcert|ssl-mode=REQUIRED without ssl-ca)/,
    );
  }
});

test("the fix for MariaDB's generated certificate is to replace it", async () => {
  const files = makeTlsIdentity(tempDir(), Date.now());
  const cert = readFileSync(files.certificateFile, 'utf8');
  const identity = { cert, key: readFileSync(files.keyFile, 'utf8') };
  const message = await errorFrom(NEW_MARIADB, identity, mariadbUrl);
  assert.match(message, /set ssl_cert and ssl_key on the server.*ssl-mode=REQUIRED/);
});

test("MariaDB's redirect_url opens no second connection", async () => {
  let connections = 0;
  const protocol: Protocol = (connection) => {
    connections++;
    return mariadb('11.8.2', 'mariadb://127.0.0.1:1')(connection);
  };
  const urlAt = (address: string) => `${mariadbUrl(address)}&ssl-ca=${FILE_CA.file}`;
  await errorFrom(protocol, OF_FILE.valid, urlAt);
  assert.is(connections, 1);
});

test('if pg_hba.conf admits only one kind of connection, its error is reported', async () => {
  const [NO_ENTRY, WRONG_PASSWORD] = ['28000', '28P01'];
  const urlAt = (address: string) => `postgres://${address}/d`;
  const tlsOnly = postgresRefusing(WRONG_PASSWORD, NO_ENTRY);
  const cleartextOnly = postgresRefusing(NO_ENTRY, WRONG_PASSWORD);
  assert.match(await errorFrom(tlsOnly, OF_FILE.valid, urlAt), 'check the user and password');
  assert.match(await errorFrom(cleartextOnly, OF_FILE.valid, urlAt), 'check the user and password');
  assert.match(await errorFrom(tlsOnly, undefined, urlAt), 'pg_hba.conf');
});

test.run();
