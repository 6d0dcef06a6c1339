// Every input that the shell gives to a guard in the core must trip that guard through the shell.
// The core's tests cannot see a shell that passes a constant, the wrong unit or another CA's value.

import { createHmac, createPrivateKey, hash, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import https from 'node:https';
import { parse } from 'smol-toml';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { FreshnessLimits } from '../../core/channel/freshness.ts';
import type { Profile } from '../../core/features/ca/profile.ts';
import type { Credential, TokenRule } from '../../core/features/enrollment/contract.ts';
import type { OperatorProof } from '../../core/features/operators/contract.ts';
import type { HostConditions } from '../../core/gossip/readiness.ts';
import { DAY_MS, formatTime } from '../../core/lib/time.ts';
import type { WebRequest } from '../../core/lib/web.ts';
import type { Input as CoreInput, NodeOptions } from '../../core/modules.ts';
import { parseCertificate, signCertificate } from '../../io/pki/x509/certificate.ts';
import { basicConstraintsCa, extKeyUsage } from '../../io/pki/x509/extensions.ts';
import { encodeName } from '../../io/pki/x509/name.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import { encodeJson, SigningKey } from '../../tools/rig/signing-key.ts';
import { tomlOf } from '../config/testing/settings.ts';
import { MailServer } from '../features/acme/validate/testing/mail-server.ts';
import { FileNode } from '../features/cluster/testing/file-node.ts';
import { akamu } from '../features/enrollment/testing/device.ts';
import { hostProof } from '../features/operators/host-proof.ts';
import { HOUR_MS, START_MS, setClock } from '../testing/clock.ts';
import { Account, BASE, newName } from './testing/account.ts';
import { certify, keyOf, pemOf, UNVERIFIED } from './testing/dated-ca.ts';
import { type Reply, Site } from './testing/site.ts';

type Policy = NodeOptions['policy'];
type Members<Name extends string, T> = `${Name}.${keyof NonNullable<T> & string}`;
type Nested = 'rules' | 'mail' | 'autoRenewal' | 'attestation';
type Input =
  | keyof Policy
  | { [Name in Nested]: Members<Name, Policy[Name]> }[Nested]
  | Members<'cas', Policy['cas'][0]>
  | Members<'profiles', Profile>
  | Members<'terms', Profile['terms']>
  | Members<'tokens', TokenRule>
  | Members<'boot', NodeOptions>
  | Members<'gossip', NodeOptions['gossip'] & FreshnessLimits>
  | Members<'host', HostConditions>
  | Members<'web', WebRequest>
  | Members<'command', Extract<CoreInput, { kind: 'command' }>>
  | `operator.${OperatorProof['kind']}`
  | Members<'proof', Extract<OperatorProof, { kind: 'certificate' }>>
  | `enroll.${Credential['type']}`;

/** Resolves to `PASSED`, or to the refusal. */
type Request = () => Promise<string>;

const PASSED = 'passed';
const SECRET = 'A'.repeat(43);
const ADDRESS = { type: 'email', value: 'a@net.test' };
const OLD_BASE = 'https://old.test';
const JOSE = 'application/jose+json';
const PROFILES = 'profiles.providers.local.profiles';
const MAIL = 'email_challenge';
const LAB = `${PROFILES}.lab`;
const CLOCKS = { wall: Date.now, monotonic: performance.now };
const [site, mailServer] = [new Site(), new MailServer()];
const account = new Account(site);
const node = await FileNode.create();
const MOVE_ROOT = [`new-root --delay 0 --new-root-key ${node.data}/next.pem`, 'switch-root'];
let firstRoot = '';

const day = (days: number) => formatTime(START_MS + days * DAY_MS);
const fileOf = (ca: string, name: string) => `${node.data}/${ca}/${name}.pem`;
const filesOf = (id: string) => ({ key_file: fileOf(id, 'key'), cert_file: fileOf(id, 'cert') });
const caSection = (id: string) => ({ id, ...filesOf(id), require_profile: false });

/** Writes a CA with limits that `ca create` cannot set. `days`: its start and end, and its root's end. */
function importCa(id: string, purpose: 'serverAuth' | 'emailProtection', days: number[]): void {
  const [notBeforeMs = 0, notAfterMs = 0, rootEndMs] = days.map((each) => START_MS + each * DAY_MS);
  const [key, root] = [keyOf(id), certify(`${id} root`, `${id} root`, rootEndMs)];
  const names = { subject: encodeName({ commonName: id }), issuer: root.subject };
  const extensions = [basicConstraintsCa(), extKeyUsage([purpose])];
  const plan = { ...names, serial: Uint8Array.of(1), notBeforeMs, notAfterMs, extensions };
  const der = signCertificate({ ...plan, spki: key.publicKey.spki }, keyOf(`${id} root`));
  fs.mkdirSync(`${node.data}/${id}`, { recursive: true, mode: 0o700 });
  fs.writeFileSync(fileOf(id, 'cert'), pemOf(parseCertificate(der), root));
  fs.writeFileSync(fileOf(id, 'key'), key.toPem(), { mode: 0o600 });
}

test.before(async () => {
  setClock(START_MS);
  importCa('web', 'serverAuth', [-5, 60, 9000]);
  importCa('mail', 'emailProtection', [-9, 9000, 70]);
  const settings = {
    former_base_urls: [OLD_BASE],
    'tls.enabled': false,
    'debug.unlimited_starts': true,
    'ca.1': { ...caSection('lab'), validity_days: 20, name_constraints: ['net.test'] },
    'ca.2': caSection('web'),
    'ca.3': caSection('mail'),
    server: { order_expiry_secs: 600, authz_expiry_secs: 900, certificate_retention_days: 40 },
    'server.dns_resolver_addr': await site.dns.listen(),
    'server.validation_retry_secs': 500,
    'gossip.ownership_ttl_secs': 3600,
    'server.max_body_bytes': 20_000,
    'server.star_min_lifetime_secs': 7200,
    'server.star_max_duration_secs': 864_000,
    'server.eab_keys': { shared: SECRET, single: SECRET },
    'server.shared_eab_keys': ['shared'],
    email_challenge: { domains: ['net.test'], from_address: 'ca@net.test' },
    'email_challenge.smtp_url': await mailServer.listen(),
    'profiles.providers.local.type': 'builtin',
    [LAB]: { description: 'Lab', ca: 'lab', validity_days: 10 },
    [`${PROFILES}.smime`]: { description: 'Mail', ca: 'lab', eku: ['email_protection'] },
  };
  node.edit((text) => tomlOf(parse(text), settings));
  node.checks = [];
  site.node = await node.start();
  firstRoot = node.server.policy.cas[0].rootPem;
  site.dns.set('net.test', 'CAA', [{ flags: 0, tag: 'issue', value: 'a.test' }]);
  await account.register();
});

test.after(async () => {
  await Promise.all([node.stop(), site.dns.close(), mailServer.close()]);
  [Date.now, performance.now] = [CLOCKS.wall, CLOCKS.monotonic];
});

function outcome({ status, body }: Reply, wanted = /^/): string {
  return status < 300 && wanted.test(body) ? PASSED : `${status} ${body.replaceAll('\\"', '"')}`;
}

async function order(ca = 'lab', fields = {}, client = account): Promise<string> {
  const identifiers = [ca === 'mail' ? ADDRESS : newName()];
  return outcome(await client.post(`/acme/${ca}/new-order`, { identifiers, ...fields }));
}

const accountId = () => account.kid!.split('/').at(-1)!;
const webOrder = () => order('web');
const mailOrder = (ca = 'lab', profile?: string) => order(ca, { identifiers: [ADDRESS], profile });
const hostOrder = (ca: string) => order(ca, { identifiers: [{ type: 'dns', value: 'b.test' }] });
const labOrder = (ca = 'lab') => order(ca, { profile: 'lab' });
const ending = (ca: string, profile?: string) => (days: number) =>
  order(ca, { notAfter: day(days), profile });
const renewing = (lifetime: number, days = 9) =>
  order('lab', { 'auto-renewal': { lifetime, 'end-date': day(days) } });
const newNonce = async () =>
  `${(await site.send('acme', '/acme/new-nonce')).headers['replay-nonce']}`;

async function register({ base = BASE, type = JOSE, nonce = '', bytes = 0 } = {}) {
  const [key, path] = [new SigningKey(), '/acme/new-account'];
  const jws = key.jws({ jwk: key.jwk }, base + path, nonce || (await newNonce()), {});
  const headers = { 'Content-Type': type };
  return outcome(await site.send('acme', path, { headers }, JSON.stringify(jws).padEnd(bytes)));
}

/** Registers with an EAB key, and then orders. */
async function boundOrder(kid = 'shared', secret = SECRET): Promise<string> {
  const client = new Account(site);
  const header = encodeJson({ alg: 'HS256', kid, url: `${BASE}/acme/new-account` });
  const payload = encodeJson(client.key.jwk);
  const mac = createHmac('sha256', Buffer.from(secret, 'base64url')).update(`${header}.${payload}`);
  const externalAccountBinding = { protected: header, payload, signature: mac.digest('base64url') };
  const reply = await client.post('/acme/new-account', { externalAccountBinding });
  client.kid = reply.headers.location;
  return reply.status === 201 ? order('lab', { profile: 'lab' }, client) : outcome(reply);
}

function preauthorize(wanted: RegExp): Promise<string> {
  const identifier = { ...newName(), subdomainAuthAllowed: true };
  return account.post('/acme/new-authz', { identifier }).then((reply) => outcome(reply, wanted));
}

/** With the key of the CA `keyOfCa`, or else a new one. It waits before each step. */
async function issue({ keyOfCa = '', validateSecs = 0, finalizeSecs = 0 } = {}): Promise<string> {
  const { url, validate } = await account.order({ profile: 'lab' });
  const { finalize, identifiers } = JSON.parse((await account.post(url)).body);
  setClock(Date.now() + validateSecs * 1000);
  const challenge = await validate();
  if (validateSecs > 0) return outcome(challenge, /"valid"/);
  setClock(Date.now() + finalizeSecs * 1000);
  const key = keyOfCa ? createPrivateKey(fs.readFileSync(fileOf(keyOfCa, 'key'))) : undefined;
  const reply = await account.post(finalize, { csr: new SigningKey(key).csr(identifiers) });
  await node.until('finish', async () => !(await account.post(url)).body.includes('"processing"'));
  return outcome(reply.status === 200 ? await account.post(url) : reply, /"status":"valid"/);
}

/** Publishes the DNS record only after a lookup has missed it, this long into the validation. */
async function publishLate(secs: number): Promise<string> {
  const { authorization, validate } = await account.order();
  const { challenges } = JSON.parse((await account.post(authorization)).body);
  const owner = site.challengeNames.at(-1)!;
  site.dns.delete(owner);
  const { url, token } = challenges.find(({ type }: { type: string }) => type === 'dns-01');
  const shows = async (text: string) => (await account.post(url)).body.includes(text);
  await account.post(url, {});
  await node.until('fail once', () => shows('"error"'));
  setClock(Date.now() + secs * 1000);
  const { length } = site.dns.queries;
  const hasMissed = () => site.dns.queries.includes(`${owner} TXT`, length);
  await node.until('try again', () => hasMissed() || shows('"invalid"'));
  site.dns.set(owner, 'TXT', [[hash('sha256', `${token}.${account.key.thumbprint}`, 'base64url')]]);
  return outcome(await validate(), /"valid"/);
}

const prune = (days = 50) =>
  admin('/admin/retention/prune', { before: formatTime(Date.now() - days * DAY_MS) });

async function admin(target: string, content: object): Promise<string> {
  const body = JSON.stringify(content);
  const request = { method: 'POST', target, body };
  const proof = hostProof(node.server.secret.current.key('host'), request, Date.now());
  const headers = { Authorization: proof, 'Content-Type': 'application/json' };
  return outcome(await site.send('admin', request.target, { headers }, body));
}

async function pruneAfterJump(): Promise<string> {
  setClock(Date.now() - HOUR_MS);
  await prune();
  await node.restart();
  return prune().finally(() => akamu(node, 'node', 'confirm-clock', '--yes'));
}

const registerAfterRestart = (nonce: string) => node.restart().then(() => register({ nonce }));
const useTwice = (kid: string) => boundOrder(kid).then(() => boundOrder(kid));
const deactivate = () => account.post(account.kid!, { status: 'deactivated' });

function revokeLab(): Promise<string> {
  const { serialNumber } = new X509Certificate(fs.readFileSync(fileOf('lab', 'cert')));
  return akamu(node, 'ca', 'root-list', '--ca', 'lab', '--revoke', serialNumber, '--yes');
}

/** Passes if ARI lets a new certificate wait for its renewal, even after `change`. */
async function renewalInfo(change?: typeof revokeLab): Promise<string> {
  const serial = Buffer.from((await account.issue({ profile: 'lab' })).serial, 'hex');
  const id = `${node.server.policy.cas[1]!.keyId}.${serial.toString('base64url')}`;
  await change?.();
  const { body } = await site.send('acme', `/acme/renewal-info/${id}`);
  return Date.parse(JSON.parse(body).suggestedWindow.start) > Date.now() ? PASSED : 'renew now';
}

/** Logs in with a certificate from the CA "web", whose serial number the CA `ca` has revoked. */
async function logInRevokedBy(ca: string): Promise<string> {
  const cert = pemOf(certify('client', 'web'));
  const { fingerprint256: certificate, serialNumber } = new X509Certificate(cert);
  const [operator, serial] = [{ name: ca, role: 'auditor' }, serialNumber.toLowerCase()];
  assert.is(await admin('/admin/operators', { ...operator, certificate }), PASSED);
  assert.is(await admin('/admin/revoke-serial', { ca, serial, force: true }), PASSED);
  const identity = { cert, key: keyOf('client').toPem(), ...UNVERIFIED };
  const options = { ...identity, agent: false, headers: { 'Sec-Fetch-Site': 'none' } };
  const url = `${node.url.replace('http', 'https')}/admin/session`;
  const [response] = await once(https.get(url, options), 'response');
  return response.resume().statusCode === 200 ? PASSED : `${response.statusCode}`;
}

/** Passes if clients are still offered the default CA's first root after these commands. */
async function offersRoot(commands: readonly string[]): Promise<string> {
  for (const command of commands) await akamu(node, 'ca', ...command.split(' '), '--yes');
  await node.server.caWatch.refresh();
  const { body } = await site.send('acme', '/ca/roots');
  return body.includes(firstRoot) ? PASSED : `only ${body}`;
}

/** Orders after a restore that has lost the withdrawal, and cannot tell whose journal has it. */
const whileHeld = (withdraw: () => Promise<unknown>) => async () => {
  await node.stop();
  fs.copyFileSync(`${node.data}/akamu.db`, `${node.data}/backup`);
  for (const journal of fs.globSync(`${node.data}/ca/journal-*`)) fs.rmSync(journal);
  await node.start().then(withdraw);
  await node.stop();
  fs.copyFileSync(`${node.data}/backup`, `${node.data}/akamu.db`);
  await node.start();
  return order().finally(() => akamu(node, 'journal', 'held', '--discard', '--yes'));
};

const guard = (refusal: RegExp, healthy: Request, tripped: Request) => async () => {
  assert.is(await healthy(), PASSED);
  assert.match(await tripped(), refusal);
};

/** The same request on each side of a limit that the node has started with. */
function limit<T>(refusal: RegExp, within: T, beyond: T, request: (value: T) => Promise<string>) {
  return guard(refusal, request.bind(undefined, within), request.bind(undefined, beyond));
}

/** The same request with each value of a setting, which then gets its good value again. */
function setting<T>(path: string, good: T, bad: T, refusal: RegExp, request: Request = order) {
  const set = async (value: T): Promise<void> => {
    node.edit((text) => tomlOf(parse(text), { [path.replace('ACCOUNT', accountId())]: value }));
    // A reload refuses to lift a restriction whose line was deleted.
    if (value === undefined) await node.restart();
    else assert.ok(node.server.reload().ok, node.lines.join(''));
  };
  const check = limit(refusal, good, bad, (value) => set(value).then(request));
  return () => check().finally(() => set(good));
}

const CASES = {
  'web.contentType': limit(/^415/, JOSE, 'text/plain', (type) => register({ type })),
  'web.body': limit(/^413/, 20_000, 20_001, (bytes) => register({ bytes })),
  baseUrl: limit(/JWS "url"/, BASE, 'https://other.test', (base) => register({ base })),
  formerBaseUrls: limit(/JWS "url"/, OLD_BASE, `${OLD_BASE}:1`, (base) => register({ base })),
  termsOfServiceUrl: setting('server.terms_of_service_url', undefined, BASE, /agree/, register),
  externalAccountRequired: setting('server.external_account_required', false, true, /EAB/, () =>
    register(),
  ),
  eabKeys: limit(/unauthorized/, SECRET, 'Q'.repeat(43), (secret) => boundOrder('shared', secret)),
  sharedEabKeys: limit(/already/, 'shared', 'single', useTwice),
  allowsSubdomains: setting('server.allow_subdomain_auth', true, false, /^201/, () =>
    preauthorize(/subdomainAuth/),
  ),
  challengeTypes: setting('server.challenge_types', ['dns-01'], ['http-01'], /http-01/, () =>
    preauthorize(/dns-01/),
  ),
  orderExpiryMs: limit(/orderNotReady/, 599, 601, (finalizeSecs) => issue({ finalizeSecs })),
  authorizationExpiryMs: limit(/expired/, 899, 901, (validateSecs) => issue({ validateSecs })),
  validationRetryMs: limit(/"invalid"/, 300, 500, publishLate),
  retentionMs: limit(/within the retention period/, 40, 39.99, prune),
  'autoRenewal.minLifetimeMs': limit(/at least 7200 seconds/, 7200, 7199, renewing),
  'autoRenewal.maxDurationMs': limit(/than 864000 seconds/, 10, 11, (days) => renewing(7200, days)),
  'mail.domains': setting(`${MAIL}.domains`, ['net.test'], ['b.test'], /domain/, mailOrder),
  'mail.mailsPerMailboxHour': setting(`${MAIL}.mails_per_mailbox`, 99, 1, /@.* to 1/, mailOrder),
  'mail.mailsPerAccountHour': setting(`${MAIL}.mails_per_account`, 99, 1, /account/, mailOrder),
  'rules.permitted': setting('policy.allowed_names', [], ['other.test'], /name policy/),
  'rules.excluded': setting('policy.denied_names', [], ['*.net.test'], /name policy/),
  'rules.profile': setting('policy.profile', undefined, 'lab', /must use/, webOrder),
  'rules.bindings': setting(
    'policy.bindings.shared.denied_names',
    [],
    ['test'],
    /name/,
    boundOrder,
  ),
  'rules.accounts': setting('policy.accounts.ACCOUNT.denied_names', [], ['test'], /name policy/),
  'rules.ordersPerHour': setting('policy.orders_per_account', 999, 1, /account .* of 1 orders/),
  'rules.nameOrdersPerHour': setting('policy.orders_per_name', 99, 1, /@.* of 1 orders/, mailOrder),
  'rules.clientOrdersPerHour': setting('policy.orders_per_address', 999, 1, /127\..* of 1 orders/),
  'rules.clientAccountsPerHour': setting('policy.accounts_per_address', 99, 1, / 1 new/, register),
  'profiles.allowedIdentifiers': setting(`${LAB}.allowed_identifiers`, [], ['dns:a'], /allow/, () =>
    labOrder(),
  ),
  'profiles.allowedAccounts': setting(`${LAB}.allowed_accounts`, [], ['manual'], /allow/, labOrder),
  'profiles.allowedBindings': setting(`${LAB}.allowed_bindings`, [], ['single'], /allowed/, () =>
    boundOrder(),
  ),
  'terms.ca': limit(/unknown profile/, 'lab', 'default', labOrder),
  'terms.validityMs': limit(/validity of 10 days/, 10, 11, ending('lab', 'lab')),
  'terms.purposes': limit(/for S\/MIME/, 'smime', 'lab', (profile) => mailOrder('lab', profile)),
  'terms.keyTypes': setting(`${LAB}.allowed_key_types`, [], ['ec:P-384'], /one of ec:P-384/, issue),
  'cas.validityMs': limit(/maximum validity of 20 days/, 20, 21, ending('lab')),
  'cas.validFromMs': limit(/outside/, -5, -5.001, (days) => order('web', { notBefore: day(days) })),
  'cas.validUntilMs': limit(/after the CA certificate expires/, 60, 60.001, ending('web')),
  'cas.chainValidUntilMs': limit(/after the CA certificate expires/, 70, 70.001, ending('mail')),
  'cas.nameConstraints': limit(/constraint/, 'default', 'lab', hostOrder),
  'cas.isForServers': limit(/issuing TLS/, 'web', 'mail', hostOrder),
  'cas.isForMail': limit(/not allow issuing S\/MIME/, 'mail', 'web', mailOrder),
  'cas.issuesWithoutProfile': setting('ca.2.require_profile', false, true, /retired/, webOrder),
  'cas.caaIdentities': setting('ca.1.caa_identities', ['a.test'], ['b.test'], /error:caa/, issue),
  'cas.keyHashes': limit(/one of the CA's keys/, '', 'lab', (keyOfCa) => issue({ keyOfCa })),
  'proof.otherIssuers': limit(/^401/, 'lab', 'web', logInRevokedBy),
  'boot.nonces': guard(/badNonce/, register, () => newNonce().then(registerAfterRestart)),
  'boot.clockDoubt': guard(/clock jumped/, prune, pruneAfterJump),
  held: guard(/this account.*journal held/, order, whileHeld(deactivate)),
  'cas.isHeld': guard(/key of CA "lab".*journal held/, order, whileHeld(revokeLab)),
  // These come last, because they change the CAs permanently.
  issuers: limit(/renew now/, undefined, revokeLab, renewalInfo),
  'cas.isRevoked': limit(/"lab" was revoked/, 'web', 'lab', order),
  'cas.hasRetiredRoot': limit(/^only -----BEGIN/, MOVE_ROOT, ['retire-root'], offersRoot),
};

/** Inputs, and the quick test in server/features that trips their guards through the shell. */
const ELSEWHERE = {
  'ownHosts command.by operator.token': 'certificates/manual/ca-powers',
  defaultClientAuth: 'certificates/checks/client-auth',
  fingerprints: 'installation/unreachable-peers',
  log: 'issuance-log/open',
  'rules.disk': 'acme/disk-watch',
  'attestation.roots attestation.devices attestation.anyDevice': 'enrollment/attested-devices',
  'tokens.issuer tokens.audience tokens.claims tokens.missingClaim': 'enrollment/token',
  'tokens.names enroll.token': 'enrollment/token',
  'tokens.credential enroll.login': 'enrollment/login/login',
  'enroll.password enroll.certificate': 'enrollment/est',
  'operator.session operator.certificate': 'operators/authentication',
  'proof.certificate proof.serial': 'operators/authentication',
  'web.client': '../serve/client-addresses',
  'gossip.durability': '../serve/cut-off',
  'gossip.peers gossip.isInvited': 'journal/empty-start',
  'host.outage host.signerError': '../serve/failing-dependencies',
  'gossip.tombstoneTtlMs gossip.ownershipTtlMs gossip.mayRejoin': '../serve/cluster-guard-inputs',
  'gossip.skewToleranceMs gossip.maxAgeMs host.clock': '../serve/cluster-guard-inputs',
  'host.isStopping': 'cluster/end-to-end/any-node',
} as const;

/** Inputs without a case, and why. */
const NOT_TRIPPED = {
  'cas rules mail autoRenewal attestation profiles tokens': 'its members are listed',
  'profiles.terms boot.policy boot.gossip': 'its members are listed',
  'renewalRetryAfterSecs renewalExplanationUrl websiteUrl label profiles.description': 'only shown',
  'cas.chainPem cas.fullChainPem cas.rootPem cas.alternate mail.from': 'only sent',
  'cas.rootListDer cas.rootCrlKey cas.revokedCaCount cas.crlNextUpdateMs': 'shapes the CRLs',
  'cas.defaultPurposes profiles.keepsSubject terms.keyUsages': 'shapes a certificate',
  'terms.subject terms.hasCommonName terms.isRevocable': 'shapes a certificate',
  'cas.id cas.successorOf cas.aliases cas.keyId': 'selects a CA',
  'web.method web.target command.kind command.request command.command proof.kind':
    'selects a handler',
  'web.sender command.sender': 'only recorded',
  'boot.node boot.replica boot.digestKey boot.primitives': 'identity, state or code',
  'gossip.self gossip.digestKey gossip.discovery': 'identity, or whom to call',
  'gossip.intervalMs gossip.fanOut gossip.page gossip.bulkPage': 'paces syncs',
  'boot.limits gossip.protocol': 'only tests set it',
  'gossip.isGenuine': 'the channel and the admin route refuse such a descriptor first',
} as const;

type Words<Text> = Text extends `${infer First} ${infer Rest}` ? First | Words<Rest> : Text;
type Listed = keyof typeof CASES | Words<keyof typeof ELSEWHERE | keyof typeof NOT_TRIPPED>;
// The type check names an input that no table has, even an optional one, and an entry that is stale.
({}) satisfies Record<Exclude<Input, Listed> | Exclude<Listed, Input>, never>;

const LISTED = [CASES, ELSEWHERE, NOT_TRIPPED].flatMap(Object.keys).join(' ').split(' ');

/** The members of an object, and of those of its members whose own are listed. */
function inputsIn(prefix: string, object: object): readonly string[] {
  return Object.entries(object).flatMap(([key, value]) => {
    if (!LISTED.some((input) => input.startsWith(`${key}.`))) return prefix + key;
    const items = value instanceof Map ? [...value.values()] : [value].flat();
    return items.flatMap((item) => inputsIn(`${key}.`, item));
  });
}

allowWarnings(/"CN=(web|mail).*" is missing keyUsage/, /not allow TLS server .* id="mail"/);
const WARNINGS: Partial<Record<string, RegExp>> = {
  'cas.caaIdentities': /issuance failed .*CAA record/,
  'boot.clockDoubt': /the clock jumped|clock confirmed/,
  'cas.hasRetiredRoot': /will reject new certificates|permanently cuts off clients/,
  held: /held withdrawals discarded/,
  'cas.isHeld':
    /intermediate revoked|this (breaks the chain|stops CA lab)|held withdrawals discarded/,
  issuers: /intermediate revoked|this (breaks the chain|stops CA lab)/,
};

for (const [input, check] of Object.entries(CASES)) {
  test(`${input} trips its guard`, () => {
    if (WARNINGS[input]) allowWarnings(WARNINGS[input]);
    return check();
  });
}

test('each input of the running core has a case, another test, or a reason', () => {
  const { options } = node.server.engine.running!.node.context;
  const inputs = [...inputsIn('boot.', options), ...inputsIn('', node.server.policy)];
  assert.equal([...new Set(inputs).difference(new Set(LISTED))], []);
  for (const name of Object.values(ELSEWHERE)) fs.accessSync(`server/features/${name}.test.ts`);
});

test.run();
