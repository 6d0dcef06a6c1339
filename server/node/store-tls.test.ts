// Every combination of the TLS parameters in a database URL, against servers that must be accepted
// and servers that must not even get a login.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../../core/modules.ts';
import { parseDatabaseUrl } from '../../io/address.ts';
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
  postgres,
} from '../features/own-tls/testing/listener.ts';
import { openSnapshot, openStore } from './store.ts';

const DATABASES = {
  postgres: {
    protocol: postgres,
    prefix: 'ssl',
    caParameter: 'sslrootcert',
    modes: [undefined, 'disable', 'prefer', 'require', 'verify-ca', 'verify-full'],
  },
  mariadb: {
    protocol: mariadb('10.11.0'),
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

/** One letter for each server of `serversOf`: TLS, cleartext, or a dash for nothing. */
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

for (const [kind, { protocol, prefix, caParameter, modes }] of Object.entries(DATABASES)) {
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
      test(`${name}: only the servers that the URL allows get a login`, async () => {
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
      });
    }
  }
}

test('MariaDB 11.4 may prove itself by knowing the password, unless the URL names a CA', async () => {
  const listener = await Listener.start(mariadb('11.4.2'));
  const url = `mariadb://akamu@127.0.0.1:${listener.port}/d?ssl-mode=VERIFY_IDENTITY`;
  const report = (more: string) =>
    listener.report(OF_FILE['unknown CA'], () => openSnapshot(configOf(url + more)));
  assert.is(await report(''), 'a login', 'a server without that proof must get no statement');
  assert.is(await report(`&ssl-ca=${FILE_CA.file}`), NOTHING);
  assert.is(await report('&ssl-ca=system'), NOTHING);
  listener.close();
});

test.run();
