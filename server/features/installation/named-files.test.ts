// What `akamu config check` reports about the files that a configuration names.

import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { openCa } from '../../ca/testing/open-ca.ts';
import { DiagnosticLocator } from '../../config/diagnostic-locator.ts';
import { readConfig } from '../../testing/config.ts';
import { CheckReport } from './check-report.ts';
import { checkNamedFiles } from './named-files.ts';

const directory = tempDir();
const at = (name: string): string => join(directory, name);
const NOW_MS = Date.now();
const YEAR_MS = 365.25 * 86_400_000;
const files = { keyFile: at('key.pem'), certFile: at('cert.pem') };
openCa(
  {
    id: 'default',
    keyType: 'ec:P-256',
    commonName: 'CA',
    validityDays: 90,
    caValidityYears: 10,
    ...files,
  },
  { nowMs: NOW_MS, random: (length) => new Uint8Array(randomBytes(length)) },
);
writeFileSync(at('other.pem'), readFileSync(at('root-key.pem')));
writeFileSync(at('garbage.pem'), 'what was here before?');
mkdirSync(at('folder'));

/** Errors and warnings, one line each, with what is under the caret. */
async function messages(text: string, nowMs: number = NOW_MS): Promise<readonly string[]> {
  const config = text.replaceAll('@', `${directory}/`);
  const read = readConfig(config, 'test');
  assert.ok(read.ok, JSON.stringify(read));
  const report = new CheckReport({});
  await checkNamedFiles({ ...read, file: 'test', text: config }, report, nowMs);
  const locator = new DiagnosticLocator(read.config.schema, config, 'test');
  return Object.entries({ error: report.errors, warning: report.warnings }).flatMap(
    ([kind, found]) => {
      const located = locator.toErrors(found.map((each) => locator.toDiagnostic(each)));
      return located.map(({ line, message, fix }) => `${kind} ${line} ${message}; ${fix}`);
    },
  );
}

test('valid files, and files that startup would create, are not reported', async () => {
  const before = readdirSync(directory);
  assert.equal(await messages('[ca]\nkey_file = "@key.pem"\ncert_file = "@cert.pem"\n'), []);
  assert.equal(
    await messages('[ca]\nkey_file = "@new/key.pem"\ncert_file = "@new/cert.pem"\n'),
    [],
  );
  assert.equal(readdirSync(directory), before, 'and nothing is made');
});

const LOG =
  '[ca]\nkey_file = "@key.pem"\ncert_file = "@cert.pem"\n' +
  '[mtc]\nenabled = true\ntrust_anchor_id = "32473.1"\n';
const COSIGNER = `${LOG}[[mtc.cosigners]]\nurl = "https://witness.example.org"\ncosigner_id_cert_pem = `;

test('a standalone node generates its own log key', async () => {
  assert.equal(await messages(LOG), []);
});

const WRONG: readonly (readonly [text: string, said: RegExp])[] = [
  ['[ca]\nkey_file = "@none.pem"\ncert_file = "@cert.pem"\n', /^error 3 .*none.pem is missing/],
  [
    '[ca]\nkey_file = "@key.pem"\ncert_file = "@cert.pem"\ncommon_name = "New"\n',
    /^warning 4 .*common_name = "CA"[^\n]*$/,
  ],
  [
    `${LOG}[gossip]\npeers = ["http://127.0.0.2:8081"]\n`,
    /^warning 5 the issuance log key is missing: .*log-key.pem; copy it .* akamu log create$/,
  ],
  [`${LOG}[mtc.signing_key]\nkey_file = "@other.pem"\n`, /^error 8 .*must be ml-dsa-44; move/],
  [`${COSIGNER}"@none.txt"\n`, /^error 9 .*none.txt/],
  [`${COSIGNER}"@garbage.pem"\n`, /^error 9 .*garbage.pem: it has no ML-DSA-44 key; ask for/],
  [
    '[attestation]\nstep_roots = ["@cert.pem", "@garbage.pem"]\n',
    /^error 2 .*garbage.pem.*no certificate/,
  ],
  [
    '[ca]\nkey_file = "@garbage.pem"\ncert_file = "@cert.pem"\n',
    /^error 2 key_file .*contains no private key; use PEM/,
  ],
  [
    '[ca]\nkey_file = "@key.pem"\ncert_file = "@folder"\n',
    /^error 3 cert_file .*is a directory; specify a file/,
  ],
  [
    '[ca]\nkey_file = "@other.pem"\ncert_file = "@cert.pem"\n',
    /^error 3 .* the key in key_file belongs to "CN=CA Root", not to "CN=CA"; set key_file/,
  ],
  [
    '[tls]\nkey_file = "@garbage.pem"\ncert_file = "@cert.pem"\n',
    /^error 2 .*contains no private key/,
  ],
  ['[tls]\nkey_file = "@cert.pem.key"\ncert_file = "@cert.pem"\n', /^error 2 .*no such file/],
  [
    '[ca]\nkey_file = "@key.pem"\ncert_file = "@cert.pem"\nroot_cert_file = "@garbage.pem"\n',
    /^error 4 .*contains no certificate/,
  ],
  ['[tls]\nkey_file = "@none.pem"\ncert_file = "@cert.pem"\n', /^error 2 .*no such file; check/],
  [
    '[tls]\nkey_file = "@key.pem"\ncert_file = "@cert.pem"\n',
    /^error 3 .*does not match the host in base_url/,
  ],
  [
    '[database]\nurl = "postgres://h/d?sslrootcert=@garbage.pem"\n',
    /^error 2 .*contains no certificate/,
  ],
];

for (const [text, pattern] of WRONG) {
  test(`${text.replaceAll('\n', ' ')}is reported at its line`, async () => {
    assert.match((await messages(text)).join('\n'), pattern);
  });
}

test('an expired CA stops a single node, but a peer may have its next certificate', async () => {
  const text = '[ca]\nkey_file = "@key.pem"\ncert_file = "@cert.pem"\n';
  const lines = await messages(`${text}[gossip]\n[tls]\nenabled = false`, NOW_MS + 11 * YEAR_MS);
  assert.match((await messages(text, NOW_MS + 11 * YEAR_MS)).join(), /^error 3 .* expired at 20/);
  assert.match(lines.join('\n'), /^warning 3 the certificate of "CN=CA" expired at 20/);
});

test('checking the files does not complete an interrupted start', async () => {
  const cert = readFileSync(files.certFile);
  rmSync(files.certFile);
  writeFileSync(`${files.certFile}.new`, cert);
  assert.equal(await messages('[ca]\nkey_file = "@key.pem"\ncert_file = "@cert.pem"\n'), []);
  assert.ok(readdirSync(directory).includes('cert.pem.new'));
});

const cwd = process.cwd();
test.before(() => process.chdir(directory));
test.after(() => process.chdir(cwd));

test("only for a database file is the fix to run as the server's user", async () => {
  const server = createServer((socket) => socket.once('data', () => socket.end('N')));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const about = async (url: string) => {
    const found = await messages(`[database]\nurl = "${url}"\n`);
    return found.find((each) => each.includes('cannot read the database'))!;
  };
  try {
    const withoutTls = await about(`postgres://127.0.0.1:${port}/d?sslmode=require`);
    assert.match(withoutTls, /TLS|SSL/);
    assert.not.match(withoutTls, "server's user");
    assert.match(await about('sqlite://@garbage.pem'), "server's user");
  } finally {
    server.close();
  }
});

test.run();
