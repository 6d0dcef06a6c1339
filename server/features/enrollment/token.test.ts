// Workloads at a running node, and what its operators see of them.

import { createHmac, randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import type { Identifier } from '../../../core/lib/names/identifier.ts';
import { generateCaKey } from '../../../io/pki/x509/keys.ts';
import { makeCsr } from '../../../io/pki/x509/make-csr.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { runCommand } from '../../cli/testing/command.ts';
import { fixSuite, singleNode, skipTime } from '../../testing/fixes.ts';
import type { FileNode } from '../cluster/testing/file-node.ts';
import { MIN_PAUSE_MS } from './issuer-keys.ts';
import { akamu, certificatesIn, json, type Reply, send, withEst } from './testing/device.ts';
import { encode, Issuer, IssuerKey, PROFILE, section } from './testing/issuer.ts';

const test = fixSuite();
const KEY = generateCaKey('ec:P-256', randomBytes);
const SPIFFE_ID = 'spiffe://ci.test/acme/web';

async function setUp(more = '', before: (issuer: Issuer) => unknown = () => {}) {
  const issuer = await new Issuer().start();
  before(issuer);
  const node = await withEst(await singleNode(), PROFILE + section(issuer.url, more));
  const enroll = (token = issuer.token(), names: readonly Identifier[] = [], label = 'ci/') => {
    const csr = Buffer.from(makeCsr({ key: KEY, names, commonName: 'ignored.ci.test' }));
    const headers = { authorization: `Bearer ${token}` };
    return send(node, `${label}simpleenroll`, { headers }, csr.toString('base64'));
  };
  return { issuer, node: await node.start(), enroll };
}

function refused({ status, headers, body }: Reply, wanted: number, reason: RegExp): void {
  assert.is(status, wanted, body);
  assert.match(body, reason);
  assert.not.match(body, /hidden-|127\.0\.0\.1/, 'a response must have no configured value');
  const challenge = wanted === 401 ? 'Bearer realm="est", error="invalid_token"' : undefined;
  assert.is(headers['www-authenticate'], challenge);
}

async function problems(node: FileNode): Promise<readonly string[]> {
  await node.server.health.refresh();
  const found = node.server.health.findings.filter(({ severity }) => severity !== 'advice');
  // These come from the machine, and from a base_url that no client uses.
  const unrelated = ['disk-low', 'config-blocks-clients'];
  return found.map(({ code }) => code).filter((code) => !unrelated.includes(code));
}

test('a section that the policy closes loads, but fails the check and is a finding', async () => {
  allowWarnings('refuses every token', 'config-blocks-clients');
  const { node } = await setUp();
  const dns = 'names = ["dns:{repo}.ci.test"]';
  node.edit((text) => `${text.replace(/^names.*/m, dns)}\n[policy]\ndenied_names = ["ci.test"]\n`);
  const reason = /\[tokens\.ci\] refuses every token, because .*"ci\.test" is excluded/;
  for (const command of [['reload'], ['status'], ['config', 'check']]) {
    const { out, err } = await node.run(...command);
    assert.match(`${out}${err}`.replace(/\s+/g, ' '), reason, command.join(' '));
  }
  assert.is((await node.run('config', 'check')).code, 1);
  assert.is((await node.run('config', 'check', '--start-only')).code, 0);
  node.edit((text) => text.replace('["ci.test"]', '["x.ci.test"]'));
  assert.not.match(await akamu(node, 'config', 'check'), 'refuses every token');
});

test("a public issuer's tokens are refused until a claim identifies the organization", async () => {
  allowWarnings('refuses every token');
  const { issuer, node, enroll } = await setUp('jwks_file = "jwks.json"');
  writeFileSync('jwks.json', JSON.stringify(issuer.jwks));
  const iss = 'https://agent.buildkite.com';
  const token = (organization_id: string) => issuer.token({ iss, organization_id });
  node.edit((text) => text.replace(issuer.url, iss));
  await node.restart();
  const reason =
    /refuses every token, because its issuer signs tokens for anyone.*"organization_id"/;
  refused(await enroll(token('stranger')), 403, reason);
  const said = async (...args: string[]) => {
    const { code, out, err } = await node.run(...args);
    return `${code} ${out}${err}`.replace(/\s+/g, ' ');
  };
  assert.match(await said('audit', 'list', '--type', 'denied'), 'signs tokens for anyone');
  assert.match(await said('config', 'check'), /^1 .* refuses every token.*"organization_id"/);
  assert.match(await said('config', 'check', '--start-only'), /^0 .* refuses every token/);

  node.edit((text) => text.replace('claims = {', 'claims = { organization_id = "ours",'));
  assert.not.match(await akamu(node, 'config', 'check'), 'every token');
  await akamu(node, 'reload');
  refused(await enroll(token('stranger')), 403, /claim "organization_id" must have/);
  assert.is((await enroll(token('ours'))).status, 200);
});

test("RFC 8725 §3: only a signature by one of the issuer's keys counts", async () => {
  const { issuer, enroll } = await setUp();
  const claims = issuer.claims();
  const [header, , signature] = issuer.token().split('.');
  const stranger = new IssuerKey('first');
  const unsigned = (alg: string) => `${encode({ alg, kid: 'first' })}.${encode(claims)}`;
  const publicKey = issuer.keys[0]!.publicKey.export({ type: 'spki', format: 'pem' });
  const mac = createHmac('sha256', publicKey).update(unsigned('HS256')).digest('base64url');
  for (const [token, reason] of [
    ['', /is empty/],
    [`"${issuer.token()}"`, /not a JWT/],
    [`${header}.${encode([])}.${signature}`, /not a JWT/],
    [`${unsigned('none')}.`, /"alg" must be/],
    [`${unsigned('HS256')}.${mac}`, /"alg"/],
    [`${unsigned('ES256')}.`, /signature is invalid/],
    [`${header}.${encode(issuer.claims({ repo: 'other' }))}.${signature}`, /signature is invalid/],
    [stranger.sign(claims, { jwk: stranger.jwk, kid: undefined }), /signature is invalid/],
    [stranger.sign(claims, { jku: `${issuer.url}/own` }), /signature is invalid/],
    [issuer.keys[0]!.sign(claims, { crit: ['x'], x: 1 }), /not recognized/],
    [issuer.token({ iss: 'https://other.test' }), /claim "iss"/],
    [issuer.token({ iss: undefined }), /claim "iss" is missing/],
    [issuer.token({ aud: 'other' }), /claim "aud"/],
    [issuer.token({ exp: undefined }), /claim "exp" is missing/],
  ] as const) {
    refused(await enroll(token), 401, reason);
  }
  refused(await enroll(undefined, [], ''), 401, /accepts no tokens/);
  assert.not.ok(issuer.requests.includes('/own'));
});

test("a CSR's subject is ignored, and any SAN that the token does not give is refused", async () => {
  const { enroll } = await setUp();
  for (const names of [[], [{ type: 'uri', value: SPIFFE_ID }]] as const) {
    const [certificate] = certificatesIn(await enroll(undefined, names));
    assert.is(certificate!.subjectAltName, `URI:${SPIFFE_ID}`);
    assert.not.match(certificate!.subject ?? '', 'ignored');
  }
  for (const [type, value, status] of [
    ['dns', 'a.ci.test', 403],
    ['ip', '10.0.0.1', 403],
    ['email', 'a@ci.test', 403],
    ['upn', 'a@ci.test', 403],
    ['uri', `${SPIFFE_ID}/more`, 403],
    ['uri', `${SPIFFE_ID}/../other`, 400],
    ['dns', 'not a name', 400],
  ] as const) {
    refused(await enroll(undefined, [{ type, value }]), status, /send a CSR without SANs/);
  }
});

test('a token in the wrong header or operation is told where it belongs', async () => {
  const { issuer, node } = await setUp();
  const csr = Buffer.from(makeCsr({ key: KEY, names: [] })).toString('base64');
  for (const [operation, scheme, fix] of [
    ['simpleenroll', 'token', 'a token after "Bearer"'],
    ['simplereenroll', 'Bearer', 'send a token to simpleenroll'],
  ] as const) {
    const headers = { authorization: `${scheme} ${issuer.token()}` };
    assert.match((await send(node, `ci/${operation}`, { headers }, csr)).body, fix);
  }
});

test('the log has the detail of a refusal, no file has a token, and the recording replays', async () => {
  allowWarnings('debug: recording');
  const { issuer, node, enroll } = await setUp('[debug]\nrecord_dir = "recordings"');
  const tokens = [issuer.token({ owner: '43' }), issuer.token()];
  refused(await enroll(tokens[0]), 403, /claim "owner" must have the configured value\n/);
  certificatesIn(await enroll(tokens[1]));
  const audit = await akamu(node, 'audit', 'list', '--json', '--limit', '200');
  await node.stop();
  const file = join('recordings', readdirSync('recordings')[0]!);
  const log = node.lines.join('');
  assert.match(log, /expected \W+hidden-42\W+ got \W+43\W+ subject: repo:acme\/web:main/);
  for (const text of [log, audit, readFileSync(file, 'utf8')]) {
    assert.match(text, 'repo:acme/web:main');
    for (const token of tokens) assert.not.match(text, token.split('.')[2]!);
  }
  const replay = await runCommand(['sim', '--capsule', file]);
  assert.is(replay.code, 0, replay.out + replay.err);
});

test('operators see the subject as text, and deactivation says what it leaves open', async () => {
  const { issuer, node, enroll } = await setUp();
  const sub = 'repo:<b>acme</b>';
  const serial = certificatesIn(await enroll(issuer.token({ sub })))[0]!.serialNumber.toLowerCase();
  const { account, enrollment, workload } = await json(node, 'cert', 'show', serial);
  assert.equal(
    [enrollment, workload],
    ['est-token', { profile: 'ci', issuer: issuer.url, subject: sub }],
  );
  for (const args of [
    ['cert', 'show', serial],
    ['account', 'show', account],
    ['account', 'list'],
  ]) {
    assert.match(await akamu(node, ...args), sub);
  }
  assert.match(
    (await akamu(node, 'audit', 'list', '--type', 'certificate')).replace(/\s+/g, ' '),
    `account ${account} was granted ${SPIFFE_ID} by a token for ${sub}`,
  );
  const { token } = await json(node, 'operator', 'create', 'jane', '--role', 'administrator');
  for (const path of [
    'certificates',
    `certificates/${serial}`,
    'accounts',
    `accounts/${account}`,
  ]) {
    const headers = { Authorization: `Bearer ${token}` };
    const page = await (await fetch(`${node.url}/admin/ui/${path}`, { headers })).text();
    assert.match(page, 'repo:&lt;b&gt;acme', path);
    assert.not.match(page, sub);
  }
  assert.match(
    (await akamu(node, 'account', 'deactivate', account)).replace(/\s+/g, ' '),
    `The subject "${sub}" can never enroll with the profile "ci" again. Other subjects, such as another branch, may still get the same names.`,
  );
  refused(await enroll(issuer.token({ sub })), 403, /is deactivated/);
  certificatesIn(await enroll());
});

test('a certificate from a token is never overdue or missed', async () => {
  const { node, enroll } = await setUp();
  const expiryMs = Date.parse(certificatesIn(await enroll())[0]!.validTo);
  for (const minutes of [-5, 5]) {
    skipTime(expiryMs + minutes * 60_000 - Date.now());
    assert.equal(await problems(node), []);
    const { overdue, missed } = await json(node, 'stats');
    assert.equal([overdue, missed], [0, 0]);
    const metrics = await (await fetch(`${node.url}/metrics`)).text();
    assert.match(metrics, /^akamu_certificates_renewal_overdue 0$/m);
  }
});

test('an outage of the issuer gives 503 and a finding, and the node stays ready', async () => {
  allowWarnings('request failed');
  const { issuer, node, enroll } = await setUp('', ({ responses }) => responses.set('/jwks', 500));
  const reply = await enroll();
  refused(reply, 503, /keys of the token's issuer are unavailable; try again/);
  assert.ok(reply.headers['retry-after']);
  assert.equal(await problems(node), ['token-keys-unavailable']);
  assert.match(node.lines.join(''), '/jwks returned HTTP 500');
  assert.is((await fetch(`${node.url}/readyz`)).status, 200);
  issuer.responses.clear();
  skipTime(MIN_PAUSE_MS);
  assert.equal(await problems(node), []);
  certificatesIn(await enroll());
});

test('a missing key file fails `config check`, but not a start, and a reload can fix it', async () => {
  allowWarnings('request failed');
  const { node, enroll } = await setUp('jwks_file = "missing.json"');
  const { code, out, err } = await node.run('config', 'check');
  assert.ok(code !== 0 && /missing\.json: no such file/.test(out + err), out + err);
  await akamu(node, 'config', 'check', '--start-only');
  refused(await enroll(), 503, /unavailable/);
  assert.equal(await problems(node), ['token-keys-unavailable']);
  node.edit((text) => text.replace(/^jwks_file.*/m, ''));
  await akamu(node, 'reload');
  certificatesIn(await enroll());
  node.edit((text) => text.replace('hidden-42', 'hidden-43'));
  await akamu(node, 'reload');
  refused(await enroll(), 403, /claim "owner"/);
});

test('a reload warns of a key file that verifies no token, and still applies', async () => {
  allowWarnings(
    'jwks.json has no key that can verify',
    'jwks.json is not valid JSON',
    'no such file',
  );
  const { issuer, node, enroll } = await setUp('jwks_file = "jwks.json"');
  const reload = async () => {
    const { code, err } = await node.run('reload');
    assert.is(code, 0, err);
    return err.replace(/\s+/g, ' ');
  };
  writeFileSync('jwks.json', '{"keys": [');
  assert.match(await reload(), 'warning: jwks.json is not valid JSON');
  rmSync('jwks.json');
  assert.match(await reload(), 'warning: jwks.json: no such file');
  const svid = { ...issuer.keys[0]!.jwk, use: 'jwt-svid' };
  writeFileSync('jwks.json', JSON.stringify({ keys: [svid] }));
  const unusable = 'warning: jwks.json has no key that can verify a token';
  assert.match(await reload(), unusable);
  const checked = await node.run('config', 'check');
  assert.ok(checked.code === 0 && checked.err.includes(unusable), checked.err);
  assert.equal(await problems(node), ['token-keys-unavailable']);
  writeFileSync('jwks.json', JSON.stringify(issuer.jwks));
  assert.not.match(await reload(), 'jwks');
  certificatesIn(await enroll());
});

test.run();
