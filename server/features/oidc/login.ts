// The two pages of a login: one sends the browser to the provider, and one receives it back.
// Invariant: the redirect URI comes from the settings, never from the request, and every failure is
// shown and audited. Never here: who gets which role (core/features/oidc).

import { notReady } from '../../../core/admin/errors.ts';
import { httpStatus } from '../../../core/admin/response.ts';
import { roleInDoubt } from '../../../core/features/oidc/login.ts';
import { type Assertion, personOf } from '../../../core/features/oidc/person.ts';
import type { RoleMapping } from '../../../core/features/operators/last-login.ts';
import type { WebResponse } from '../../../core/lib/web.ts';
import { adviceOf, type Refusal, refusal } from '../../../core/runtime/result.ts';
import { sha256 } from '../../../io/pki/crypto/primitives.ts';
import { sanitizeLine } from '../../../io/printable.ts';
import { withCookie, withHeader } from '../../api/answer.ts';
import { isEncrypted, isLocalConnection, queryString } from '../../api/caller.ts';
import { HTTPS_REQUIRED } from '../../api/handler.ts';
import { backOf, document, goTo } from '../../console/console.ts';
import { html } from '../../console/html.ts';
import { entryPage, refusalPage } from '../../console/login.ts';
import { UI } from '../../console/paths.ts';
import type { OperatorSide } from '../../node/engine.ts';
import {
  type AttemptCookie,
  LIFETIME_MINUTES,
  newAttempt,
  openAttempts,
  setCookie,
} from '../../openid/attempt.ts';
import { explain, MAX_ERROR_LENGTH } from '../../openid/errors.ts';
import {
  accountName,
  authorizationUrl,
  discover,
  type Identity,
  OTHER_ACCOUNT,
  redeemCode,
} from '../../openid/provider.ts';
import type { SignOnRequest, SingleSignOn } from '../operators/single-sign-on.ts';
import type { OidcConfig } from './settings.ts';

interface Failure extends Refusal {
  /** Set once the provider has said who is logging in. */
  readonly person?: string;
  /** Replaces `error` in the audit log. */
  readonly explanation?: string;
}
type Step = (request: SignOnRequest, oidc: OidcConfig) => Promise<WebResponse | Failure>;

export const START_PATH = `${UI}/oidc/login`;
export const CALLBACK_PATH = `${UI}/oidc/callback`;
const STEPS = new Map<string, Step>([
  [START_PATH, start],
  [CALLBACK_PATH, finish],
]);

/** Anyone can start a step, and each holds a connection to the provider. */
const MAX_RUNNING_STEPS = 64;
let runningSteps = 0;

const BUSY = refusal('unavailable', 'too many logins are in progress', 'retry in a moment');
const NO_ATTEMPT = refusal(
  'invalid_credentials',
  `this login is over ${LIFETIME_MINUTES} minutes old, or did not start in this browser`,
  'allow cookies for this site, and log in again',
);

export const OIDC_LOGIN: SingleSignOn = {
  settings: ({ oidc }) => oidc && { loginUrl: startUrl(oidc), mapping: roleMapping(oidc) },
  serve: (path, request) => {
    const step = STEPS.get(path);
    if (step === undefined) return undefined;
    const { oidc } = request.server.config();
    return oidc && run(step, request, oidc);
  },
};

async function run(step: Step, request: SignOnRequest, oidc: OidcConfig): Promise<WebResponse> {
  const { message, authentication } = request;
  const fail = (failure: Failure): WebResponse => {
    const error = sanitizeLine(failure.error, MAX_ERROR_LENGTH);
    const reason = sanitizeLine(failure.explanation ?? error, MAX_ERROR_LENGTH);
    authentication.reportFailure(message, reason, failure.person);
    const query = failure.code === 'permission_denied' ? `?${OTHER_ACCOUNT}` : '';
    const page = refusalPage('Login failed', error, adviceOf(failure), startUrl(oidc) + query);
    return document(httpStatus(failure), page);
  };
  if (!isLocalConnection(message) && !isEncrypted(message)) return fail(HTTPS_REQUIRED);
  if (runningSteps >= MAX_RUNNING_STEPS) return fail(BUSY);
  runningSteps++;
  const outcome = await step(request, oidc).finally(() => runningSteps--);
  return 'ok' in outcome ? fail(outcome) : outcome;
}

async function start(request: SignOnRequest, oidc: OidcConfig): ReturnType<Step> {
  const { message, server } = request;
  const query = queryString(message);
  const back = backOf(new URLSearchParams(query).get('back'));
  const attempt = newAttempt(server.secret().key('sessions'), back, Date.now());
  const callback = new URL(CALLBACK_PATH, oidc.consoleUrl);
  const url = await discover(oidc, server.tlsFor('oidc'))
    .then((provider) => authorizationUrl(provider, attempt, callback, oidc.scopes, query))
    .catch((error: unknown) => explain(error, oidc));
  if (typeof url !== 'string') return url;
  return withCookie(goTo(url), setCookie(cookieOf(oidc), [attempt, ...attemptsOf(request, oidc)]));
}

async function finish(request: SignOnRequest, oidc: OidcConfig): ReturnType<Step> {
  const { message, server, authentication, log } = request;
  const callback = new URL(`${CALLBACK_PATH}?${queryString(message)}`, oidc.consoleUrl);
  const attempts = attemptsOf(request, oidc);
  const attempt = attempts.find(({ state }) => state === callback.searchParams.get('state'));
  if (attempt === undefined) return NO_ATTEMPT;
  const identity = await discover(oidc, server.tlsFor('oidc'))
    .then((provider) => redeemCode(provider, attempt, callback, oidc))
    .catch((error: unknown) => explain(error, oidc));
  if ('ok' in identity) return identity;
  const node = request.node();
  const command = { kind: 'oidc-login', ...identity, mapping: roleMapping(oidc) } as const;
  const result = node === 'stopped' ? undefined : await node.command(command);
  if (node === 'stopped' || result === undefined)
    return notReady(server.unreadyReason() ?? 'recovering');
  if (!result.ok) return { ...forPerson(result, identity), person: await nameFor(identity, node) };
  if (identity.userInfoError !== undefined) {
    const fields = { operator: result.value.name, reason: identity.userInfoError };
    log.info('operator', 'UserInfo failed, so the role comes from the ID token alone', fields);
  }
  const session = authentication.startSession(message, result.value);
  const others = attempts.filter((each) => each !== attempt);
  const page = withCookie(continueTo(backOf(attempt.back)), session);
  return withCookie(page, setCookie(cookieOf(oidc), others));
}

function attemptsOf({ message, server }: SignOnRequest, oidc: OidcConfig) {
  const key = server.secret().key('sessions');
  return openAttempts(key, cookieOf(oidc), message.headers.cookie ?? '', Date.now());
}

/** Claims and settings mean nothing to a person who has no role, so only the audit log has them. */
function forPerson(refused: Refusal, identity: Identity): Failure {
  if (!refused.details['hasNoRole']) return refused;
  if (identity.isUserInfoDown) return roleInDoubt(identity);
  const error = `you are logged in as ${accountName(identity)}, who has no role here`;
  const fix = 'ask an administrator for access, or try again with another account';
  return { ...refused, error, fix, explanation: `${refused.error}; ${refused.fix}` };
}

/** How the audit log names a person who was refused, and who may have no operator. */
async function nameFor(assertion: Assertion, node: OperatorSide): Promise<string> {
  const { id, uniqueName } = personOf({ sha256 }, assertion);
  const listed = await node.command({ kind: 'operators' });
  const own = listed?.ok ? listed.value.operators.find((each) => each.id === id) : undefined;
  return own?.name ?? uniqueName;
}

/** A redirect would still count as cross-site, so the browser would withhold the session cookie. */
function continueTo(path: string): WebResponse {
  const link = html`<p><a href="${path}">Continue to the console</a></p>`;
  return withHeader(document(200, entryPage('Logged in', link)), 'Refresh', `0; url=${path}`);
}

/** Absolute, so that the attempt's cookie is set for the host that the provider redirects to. */
function startUrl({ consoleUrl }: OidcConfig): string {
  return new URL(START_PATH, consoleUrl).href;
}

function cookieOf({ consoleUrl }: OidcConfig): AttemptCookie {
  const isSecure = new URL(consoleUrl).protocol === 'https:';
  return { name: 'akamu_login', path: `${UI}/oidc`, isSecure };
}

function roleMapping({ issuer, roleClaim, roles }: OidcConfig): RoleMapping {
  const { caRa, caOperations, ...others } = roles;
  return {
    issuer,
    claim: roleClaim,
    roles: { ...others, ca_ra: caRa, ca_operations: caOperations },
  };
}
