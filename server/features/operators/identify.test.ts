// What `Authentication` makes of each credential and each response of the core. The core, the
// connections and the clock are fake.

import { X509Certificate } from 'node:crypto';
import * as assert from 'uvu/assert';
import type { AdminErrorCode } from '../../../core/admin/errors.ts';
import { done, type Result, refusal } from '../../../core/runtime/result.ts';
import { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import { fakeRequest } from '../../../io/testing/fake-http.ts';
import type { Answer } from '../../api/answer.ts';
import type { Identified } from '../../api/route.ts';
import { HOUR_MS, MINUTE_MS, START_MS, setClock } from '../../testing/clock.ts';
import { fixSuite } from '../../testing/fixes.ts';
import { certified } from '../acme/validate/testing/device.ts';
import { Authentication, type AuthenticationOptions } from './authentication.ts';
import { FirstLogin } from './first-login.ts';
import { hostProof } from './host-proof.ts';
import { newToken } from './token.ts';

const test = fixSuite();
test.before.each(() => setClock(START_MS));

const SECRET = ClusterSecret.of(new Uint8Array(32));
const TOKEN = newToken().text;
const BEARER = { authorization: `Bearer ${TOKEN}` };
const JANE = { id: 'j', name: 'jane', role: 'auditor', mark: 'm', sinceMs: 7 } as const;
const KNOWN = done({ ...JANE, cas: null });
const REMOTE = { remoteAddress: '192.0.2.7', localPort: 1 };
const SETTINGS = {
  maxFailedAuth: 2,
  lockoutDurationSecs: 60,
  sessionLockSecs: 900,
  sessionTtlSecs: 3600,
};
const refused = (code: AdminErrorCode): Result => refusal(code, 'refused', 'retry');
const [WRONG, DOWN] = [refused('invalid_credentials'), refused('unavailable')];

/** `core` has the response to each kind of command. Without one, the node has stopped. */
function open(core: { [kind: string]: Result | undefined }, more: object = {}) {
  const failures: unknown[] = [];
  const commands: object[] = [];
  const first = new FirstLogin();
  const command = async (sent: { kind: string }) => {
    commands.push(sent);
    return core[sent.kind];
  };
  const report: AuthenticationOptions['report'] = ({ fields }) => {
    if ('reason' in fields) failures.push(fields['reason']);
  };
  const authentication = new Authentication({
    ...{ view: () => ({ command }), secret: () => SECRET, settings: () => SETTINGS },
    ...{ first, report, sender: () => ({}), sso: () => undefined },
    ...{ hasRevokedIssuer: () => false, otherIssuers: () => [] },
    ...more,
  } as unknown as AuthenticationOptions);
  const identify = (parts: object) => authentication.identify(fakeRequest(parts), Buffer.of());
  const cookie = authentication.startSession(fakeRequest(), JANE).split(';')[0]!;
  return { authentication, identify, cookie, first, failures, commands };
}

/** The caller's name, the error code, the status of a response, or `stopped`. */
function outcomeOf(result: Identified | Answer | undefined): string | number {
  if (result === undefined) return 'stopped';
  if ('caller' in result) return result.caller.name;
  if ('refused' in result) return result.refused.code;
  return 'ok' in result ? (result.ok ? 200 : result.code) : result.status;
}

test('a token is judged by the core, and only a bad one is audited', async () => {
  for (const [token, identify, outcome, failures] of [
    [TOKEN, KNOWN, 'jane', []],
    [TOKEN, WRONG, 'invalid_credentials', ['the token was wrong']],
    [TOKEN, refusal('token_expired', '', '', { reason: 'late' }), 'token_expired', ['late']],
    [TOKEN, DOWN, 'unavailable', []],
    [TOKEN, undefined, 'stopped', []],
    [TOKEN.slice(1), KNOWN, 'invalid_credentials', ['the token was malformed']],
  ] as const) {
    const node = open({ identify });
    const identified = await node.identify({ headers: { authorization: `Bearer ${token}` } });
    assert.equal([outcomeOf(identified), node.failures], [outcome, failures]);
    const login = await open({ identify }).authentication.begin(fakeRequest(), token);
    assert.is(outcomeOf(login), outcome === 'jane' ? 200 : outcome);
  }
});

test('only consecutive wrong tokens cause a lockout, during which peers are not consulted', async () => {
  const core = { identify: KNOWN as Result };
  const { identify, commands, failures } = open(core);
  const outcomes = [];
  for (core.identify of [WRONG, KNOWN, WRONG, DOWN, WRONG, WRONG, DOWN])
    outcomes.push(outcomeOf(await identify({ headers: BEARER })));
  const [wrong, down] = [outcomeOf(WRONG), outcomeOf(DOWN)];
  assert.equal(outcomes, [wrong, 'jane', wrong, down, wrong, 'locked_out', down]);
  assert.is(
    commands.findIndex((command) => 'isHereOnly' in command),
    5,
  );
  assert.match(failures.join(), /^[^;]*; locked out$/);
});

test('a session is renewed only by use, and only once it has aged', async () => {
  const background = { 'akamu-background': '1' };
  for (const [idleMs, headers, identify, outcome, isRenewed] of [
    [MINUTE_MS, {}, KNOWN, 'jane', false],
    [2 * MINUTE_MS, {}, KNOWN, 'jane', true],
    [2 * MINUTE_MS, background, KNOWN, 'jane', false],
    [2 * MINUTE_MS, {}, WRONG, 'invalid_credentials', false],
    [15 * MINUTE_MS, {}, KNOWN, 'session_expired', false],
    [HOUR_MS, {}, KNOWN, 'session_expired', false],
  ] as const) {
    const node = open({ identify });
    setClock(Date.now() + idleMs);
    const result = await node.identify({ headers: { ...headers, cookie: node.cookie } });
    assert.equal([outcomeOf(result), 'cookie' in result!], [outcome, isRenewed], `${idleMs}`);
  }
});

test('only a local proof of this cluster secret counts as the host, and the core is not asked', async () => {
  const key = SECRET.key('host');
  const proof = (at: Uint8Array) => ({
    authorization: hostProof(at, { method: 'GET', target: '/', body: '' }, START_MS),
  });
  for (const [parts, outcome] of [
    [{ headers: proof(key) }, 'local operator'],
    [{ headers: proof(key), socket: REMOTE }, 'unauthenticated'],
    [{ headers: proof(new Uint8Array(32)) }, 'unauthenticated'],
    [{}, 'unauthenticated'],
    [{ socket: REMOTE }, 'unauthenticated'],
    [{ headers: { origin: 'http://a' } }, 'unauthenticated'],
  ] as const) {
    const { identify, commands } = open({});
    assert.equal(
      [outcomeOf(await identify(parts)), commands],
      [outcome, []],
      JSON.stringify(parts),
    );
  }
});

test('a client certificate counts until it expires, on each request of its connection', async () => {
  const ends = (notAfterMs: number) =>
    new X509Certificate(certified(undefined, { notAfterMs }).der);
  const [valid, expired] = [ends(START_MS + 1000), ends(START_MS)];
  const [plain, explained] = [/^authentication required$/, /revoked or belongs to no active/];
  for (const [certificate, identify, isRevoked, expected] of [
    [valid, KNOWN, false, /^jane$/],
    [expired, KNOWN, false, plain],
    [valid, KNOWN, true, explained],
    [valid, WRONG, false, explained],
    [valid, refused('permission_denied'), false, plain],
    [valid, DOWN, false, /^refused$/],
  ] as const) {
    const node = open({ identify }, { hasRevokedIssuer: () => isRevoked });
    const once = [certificate];
    const socket = { ...REMOTE, getPeerX509Certificate: () => once.pop() };
    for (const result of [await node.identify({ socket }), await node.identify({ socket })])
      assert.match('caller' in result! ? result.caller.name : result!.refused.error, expected);
  }
});

test('the login link is used up only when it has created the operator', async () => {
  for (const [created, identify, outcome, isUsedUp] of [
    [done({}), KNOWN, 200, true],
    [done({}), DOWN, 'unavailable', true],
    [refused('already_exists'), KNOWN, 'already_exists', false],
    [undefined, KNOWN, 'stopped', false],
  ] as const) {
    const { authentication, first, failures } = open({ 'create-operator': created, identify });
    const secret = first.open(START_MS);
    const logIn = async () => outcomeOf(await authentication.beginFirst(fakeRequest(), secret));
    assert.is(await logIn(), outcome);
    assert.is(await logIn(), isUsedUp ? 'invalid_credentials' : outcome);
    assert.equal(failures, isUsedUp ? ['the link was wrong'] : []);
  }
});

test('a logout that the core refuses is reported as an error', async () => {
  const { authentication, cookie, commands } = open({ 'end-sessions': DOWN });
  const result = await authentication.end(fakeRequest({ headers: { cookie } }), JANE);
  assert.is(outcomeOf(result), 'unavailable');
  assert.equal(commands, [{ kind: 'end-sessions', operator: JANE.id, sinceMs: JANE.sinceMs }]);
});

test('a cookie is Secure if TLS ends here, or at a proxy that the origin or the SSO URL shows', () => {
  const sso = () => ({ loginUrl: 'https://console.test/login' });
  const { authentication } = open({}, { sso });
  for (const [parts, mark, isSecure] of [
    [{}, 'm', false],
    [{ socket: { encrypted: true } }, 'm', true],
    [{ headers: { origin: 'https://console.test' } }, 'm', true],
    [{}, 'sso:auditor', true],
  ] as const) {
    const cookie = authentication.startSession(fakeRequest(parts), { ...JANE, mark });
    assert.is(cookie.endsWith('; Secure'), isSecure, JSON.stringify([parts, mark]));
  }
});

test.run();
