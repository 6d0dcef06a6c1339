// `akamu init`, interactive and non-interactive.

import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { ignoredOptions, runCommand } from '../../cli/testing/command.ts';
import type { Config } from '../../config/config.ts';
import { exampleConfig } from '../../config/example.ts';
import { HOUSE_CA } from '../../config/testing/house-ca.ts';
import { collectWarnings } from '../../config/warnings.ts';
import { thisMachine } from '../../host/machine.ts';
import { loadConfig, SCHEMA } from '../../testing/config.ts';
import { greeting } from '../acme/welcome/greeting.ts';

const test = suite<{ before: string }>('init');

test.before.each((context) => {
  context.before = process.cwd();
  process.chdir(tempDir());
});
test.after.each((context) => process.chdir(context.before));

/** Runs init with these answers, after which the user cancels. */
async function initWith(answers: readonly string[], ...options: readonly string[]) {
  const asked: string[] = [];
  const prompt = async (question: string): Promise<string | undefined> => {
    asked.push(question);
    return answers[asked.length - 1];
  };
  const outcome = await runCommand(['init', ...options], { prompt });
  return { ...outcome, asked };
}

function written(): Config {
  const loaded = loadConfig('akamu.toml');
  assert.ok(loaded.ok, JSON.stringify(loaded));
  return loaded.config;
}

test('the service comes first in the next steps', async () => {
  const { err } = await initWith([], '--host', 'ca.test', '--yes');
  assert.match(err, /^then, as root: .* service install --now\nor, without systemd.* serve$/m);
});

test('an invalid answer repeats the question with the reason', async () => {
  const hosts = ['https://a.test', 'a.test:443', '*.a.test', 'a b', 'CA.corp.test'];
  const names = ['x'.repeat(65), 'House CA'];
  const limits = ['a..b', 'other.test', 'Corp.test, 10.0.0.0/8'];
  const networks = ['10.0.0.1/8', '10.0.0.0/8, 9.9.9.9', 'all', '10.0.0.0/8 fd00::/8'];
  const { code, err, asked } = await initWith([
    'maybe',
    'no',
    ...hosts,
    ...['0', '65536', '8081', '8443'],
    ...names,
    ...limits,
    ...networks,
    'yes',
    'none',
    ...['yes', '29', '365'],
  ]);
  assert.is(code, 0, err);
  assert.is(asked.length, 25);
  assert.is(written().server.certificateRetentionDays, 365);
  assert.is(err.match(/^ {2}fix: /gm)?.length, 17);
  assert.match(err, "clients would reject the CA's own certificate for ca.corp.test");
  assert.equal(written().ca[0]!.nameConstraints, ['corp.test', '10.0.0.0/8']);
  const { baseUrl, ca, server } = written();
  assert.equal(
    [baseUrl, ca[0]!.commonName, ca[0]!.organization, server.validationNetworks],
    ['https://ca.corp.test:8443', 'House CA', 'corp.test', ['10.0.0.0/8', 'fd00::/8']],
  );
});

test('cancelling or an existing file ends the questions, and nothing is written', async () => {
  for (const answers of [[], [''], ['', ''], ['', '', '']]) {
    const { code, err } = await initWith(answers);
    assert.is(code, 1);
    assert.match(err, 'no file was written');
    assert.is(existsSync('akamu.toml'), false);
  }
  writeFileSync('akamu.toml', 'mine');
  const { code, asked } = await initWith(['', '', '']);
  assert.equal([code, asked, readFileSync('akamu.toml', 'utf8')], [1, [], 'mine']);
  const nowhere = await initWith(['', '', ''], '--config', 'no/where.toml');
  assert.equal([nowhere.code, nowhere.asked], [1, []]);
  assert.match(nowhere.err, /cannot write the file \(ENOENT\)/);
});

test('--yes accepts the defaults, with or without a terminal', async () => {
  const { code, asked } = await initWith([], '--yes');
  assert.equal([code, asked], [0, []]);
  const first = readFileSync('akamu.toml', 'utf8');
  assert.ok(written().ca[0]!.commonName.endsWith(' CA'));
  assert.is(written().server.certificateRetentionDays, undefined);
  assert.is((await runCommand(['init', '--yes', '--force'])).code, 0);
  assert.is(readFileSync('akamu.toml', 'utf8'), first);
  assert.is((await initWith(['', '', '', '', '', '', ''], '--force', '--port', '8443')).code, 0);
  assert.is(readFileSync('akamu.toml', 'utf8'), first, 'but for the port, Enter does the same');
});

test('--full writes every setting and asks nothing', async () => {
  const { code, asked } = await initWith([], '--full');
  assert.equal([code, asked], [0, []]);
  assert.is(readFileSync('akamu.toml', 'utf8'), exampleConfig(SCHEMA));
});

test('a trial for localhost proposes loopback', async () => {
  assert.is((await initWith(['', 'localhost', '', '', '', '', ''])).code, 0);
  assert.equal(written().server.validationNetworks, ['127.0.0.0/8', '::1']);
  assert.is(written().listenAddr, '127.0.0.1:8443');
});

test('an existing CA keeps its name, and init does not ask for another', async () => {
  allowWarnings('--ca-name has no effect');
  mkdirSync('data/ca', { recursive: true });
  writeFileSync('data/ca/cert.pem', HOUSE_CA);
  const { err, asked } = await initWith(['', 'ca.test', '', '', '']);
  assert.is(asked.length, 5);
  assert.match(err, 'This directory already contains a CA: "House CA"');
  assert.equal([written().ca[0]!.commonName, written().ca[0]!.organization], ['House CA', 'House']);
  const named = (name: string) =>
    initWith([], '--yes', '--force', '--host', 'ca.test', '--ca-name', name);
  assert.equal(ignoredOptions((await named('Other CA')).err), ['ca-name']);
  assert.equal(ignoredOptions((await named('House CA')).err), []);
});

test("a cluster needs the load balancer's name, and its first node starts without warnings", async () => {
  const { code, err, asked } = await initWith([
    'yes',
    '',
    'ca.corp.test',
    '',
    '',
    'none',
    '',
    'yes',
    '',
    '0.0.0.0',
    '10.1.2.3',
  ]);
  assert.is(code, 0, err);
  assert.match(asked[1]!, /load balancer's name, not this machine's\.\n> $/);
  assert.match(err, 'other nodes will connect to 10.1.2.3');
  const { baseUrl, ca, gossip } = written();
  assert.ok(gossip?.serveMetrics);
  assert.is(gossip.ownershipTtlSecs, 45);
  assert.ok(written().server.forbidKeyReplication);
  assert.equal(
    [baseUrl, ca[0]!.crlUrl, gossip?.listenAddr, gossip?.discovery],
    ['https://ca.corp.test', 'http://ca.corp.test/ca/default/crl', '10.1.2.3:8082', true],
  );
  const loaded = loadConfig('akamu.toml');
  assert.equal(loaded.ok && collectWarnings(loaded), []);
});

test('options answer the questions, with or without a terminal', async () => {
  const options =
    '--cluster --host ca.corp.test --ca-name Corp --name-constraints none --networks 10.0.0.0/8 --key-password-file none --address fd00::1';
  const { code, asked } = await initWith([], ...options.split(' '));
  assert.equal([code, asked], [0, []]);
  const first = readFileSync('akamu.toml', 'utf8');
  assert.equal(
    [written().ca[0]!.commonName, written().gossip?.listenAddr],
    ['Corp', '[fd00::1]:8082'],
  );
  assert.is((await runCommand(['init', '--force', ...options.split(' ')])).code, 0);
  assert.is(readFileSync('akamu.toml', 'utf8'), first);
});

test('an invalid option is reported, and nothing is written', async () => {
  for (const [options, message] of [
    ['--cluster', '--host: a cluster needs the hostname'],
    ['--host https://a.test', '--host: that is not a plain hostname'],
    ['--host a.test --networks all', '--networks: "all"'],
    ['--host a.test --address 10.0.0.1:80', '--address: '],
    ['--host a.test --address 127.0.0.1', 'do not go together'],
    ['--host a.test --full', 'cannot be used with --host'],
  ] as const) {
    const { code, err } = await runCommand(['init', ...options.split(' ')]);
    assert.is.not(code, 0);
    assert.match(err, message);
    assert.not(existsSync('akamu.toml'));
  }
});

test('the prompt offers port 443, which leaves ports out of the URLs', async () => {
  assert.is((await initWith(['', 'ca.test', '', '', '', '', '', ''])).code, 0);
  const { baseUrl, ca, listenAddr, caListenAddr } = written();
  assert.equal([baseUrl, ca[0]!.crlUrl], ['https://ca.test', 'http://ca.test/ca/default/crl']);
  assert.match(`${listenAddr} ${caListenAddr}`, /:443 .*:80$/);
  assert.match(greeting(written(), thisMachine({})), 'follow the setup guide on another host');
});

test.run();
