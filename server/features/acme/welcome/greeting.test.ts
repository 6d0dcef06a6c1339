import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { fromPem, toPem } from '../../../../io/pki/pem.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import type { Config } from '../../../config/config.ts';
import { parseConfig } from '../../../config/testing/settings.ts';
import type { Machine } from '../../../host/machine.ts';
import { loadConfig } from '../../../testing/config.ts';
import { greeting } from './greeting.ts';

/** The greeting shows this path, and the usual temporary directory of macOS would fill a line. */
const directory = tempDir('/tmp');
const before = process.cwd();
const root = join(directory, 'root.pem');
const MACHINE: Machine = {
  addresses: ['10.1.2.3', 'fd00::3'],
  privateNetworks: ['10.1.0.0/16', 'fd00::/64'],
  isRoot: false,
  program: 'akamu',
};

function greetingOf(settings: string, machine: Machine = MACHINE): string {
  const files = `[ca]\nroot_cert_file = "${root}"\n`;
  return greeting(parseConfig(`${settings}${files}`), machine);
}

/** The configuration when starting in an empty folder. */
function withoutFile(): Config {
  const loaded = loadConfig();
  assert.ok(loaded.ok && loaded.file === undefined);
  const [ca] = loaded.config.ca;
  return { ...loaded.config, ca: [{ ...ca!, rootCertFile: root }] };
}

test("a cluster node prints no certbot command for the load balancer's name", () => {
  const single =
    'base_url = "https://ca.example.com"\n[server]\nvalidation_networks = ["10.0.0.0/8"]\n';
  assert.match(greetingOf(single), 'certbot');
  const text = greetingOf(`${single}[admin]\nlisten_addr = "127.0.0.1:9000"\n[gossip]\n`);
  assert.not.match(text, 'certbot');
  assert.match(text, 'follow the setup guide');
});

test('a trial cluster says when the command needs the load balancer', () => {
  const trial = (port: number) =>
    greetingOf(`listen_addr = "127.0.0.1:8443"\nbase_url = "https://localhost:${port}"
[server]\nvalidation_networks = ["127.0.0.1"]\n[admin]\nlisten_addr = "127.0.0.1:9000"\n[gossip]\n`);
  assert.match(trial(9443), /start the load balancer first.*certbot/s);
  assert.not.match(trial(8443), 'load balancer');
});

test('a missing root is not mentioned', () => {
  rmSync(root, { force: true });
  const text = greetingOf('[server]\nvalidation_networks = ["127.0.0.1"]\n');
  assert.not.match(text, 'root');
  assert.match(text, '\n    sudo certbot certonly --standalone -d localhost \\\n');
});

test('the root file is named only while it holds the current root', () => {
  const [first, second] = rootCertificates
    .slice(0, 2)
    .map((pem) => toPem('CERTIFICATE', fromPem(pem)[0]!.der));
  writeFileSync(root, first!);
  assert.match(greeting(withoutFile(), MACHINE, first), `root certificate  ${root}`);
  const moved = greeting(withoutFile(), MACHINE, second);
  assert.not.match(moved, root);
  assert.match(moved, 'root certificate  https://localhost:8443/ca/root');
  assert.match(moved, 'trust this CA first');
});

test('JSON logs contain no help text', () => {
  assert.is(greetingOf('[log]\nformat = "json"\n'), '');
});

test('the first start explains how to get a first certificate, within 80 columns', () => {
  writeFileSync(root, '');
  const text = greeting(withoutFile(), MACHINE);
  assert.ok(
    text.split('\n').every((line) => line.length <= 80),
    text,
  );
  assert.equal(text.split('\n').slice(1, 4), [
    '  ACME directory    https://localhost:8443/acme/directory',
    `  root certificate  ${root}`,
    '  setup guide       https://localhost:8443/',
  ]);
  assert.match(text, `    REQUESTS_CA_BUNDLE=${root} `);
  assert.match(text, ' --http-01-port 5002 -d localhost \\\n');
  assert.match(text, '\n    akamu init\n');
});

test('if no local address may be probed, the greeting says what to allow instead', () => {
  const here = greetingOf('');
  assert.match(here, '\n    validation_networks = ["127.0.0.0/8", "::1"]\n');
  assert.not.match(here, 'certbot');
  const network = 'base_url = "https://ca.test"\n';
  assert.match(greetingOf(network), '\n    validation_networks = ["10.1.0.0/16", "fd00::/64"]\n');
  const mixed = { ...MACHINE, addresses: ['10.1.2.3', '1.1.1.1'] };
  assert.match(greetingOf(network, mixed), 'certbot');
});

test("the example uses the server's name, or a placeholder if certbot would reject it", () => {
  const allow = '[server]\nvalidation_networks = ["10.0.0.0/8"]\n';
  const named = greetingOf(`base_url = "https://ca.test"\n${allow}`);
  assert.match(named, ' -d ca.test \\\n');
  assert.not.match(named, 'akamu init');
  const bare = greetingOf(`base_url = "https://10.1.2.3:8443"\n${allow}`);
  assert.match(bare, "\n  (replace NAME with this server's hostname)\n");
  assert.match(bare, ' -d NAME \\\n');
  const bound = greetingOf(`${allow.replace('10.0', '127.0')}external_account_required = true\n`);
  assert.match(bound, '\n  (replace KEY_ID and KEY with the output of "akamu eab create")\n');
});

test('a user who has a configuration file is not told to write one', () => {
  const allow = '[server]\nvalidation_networks = ["127.0.0.1"]\n';
  assert.match(greetingOf(allow), 'akamu init');
  writeFileSync('akamu.toml', allow);
  assert.not.match(greetingOf(allow), 'akamu init');
  rmSync('akamu.toml');
});

test.before(() => process.chdir(directory));
test.after(() => process.chdir(before));

test.run();
