// A person's login (OpenID Connect Core §3.1) is an enrollment with the ID token's claims, for a key
// that the node generates.
// Invariant: one authorization code yields one certificate. The key, its password and the tokens exist
// only in memory and in one response. Never here: judging the claims, which the core does.

import { createHmac } from 'node:crypto';
import { caById } from '../../../../core/features/ca/policy.ts';
import { claimsRefusal } from '../../../../core/features/enrollment/enroll.ts';
import { toBase64 } from '../../../../core/lib/bytes.ts';
import { rawValuesOf, valuesOf } from '../../../../core/lib/claims.ts';
import type { JsonObject } from '../../../../core/lib/json.ts';
import type { WebResponse } from '../../../../core/lib/web.ts';
import type { ClientTls } from '../../../../io/pki/client-tls.ts';
import { newPassphrase } from '../../../../io/pki/crypto/random-passphrase.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import { parseCertificate } from '../../../../io/pki/x509/certificate.ts';
import { KEY_TYPES } from '../../../../io/pki/x509/key-type.ts';
import { unwrapOrRefuse } from '../../../../io/pki/x509/refusal.ts';
import { formatDate } from '../../../../io/printable.ts';
import { withCookie } from '../../../api/answer.ts';
import { queryString } from '../../../api/caller.ts';
import { type NewKey, newKey, toPkcs12 } from '../../../ca/leaves/key-bundle.ts';
import { DEFAULT_KEY_TYPE } from '../../../ca/leaves/key-formats.ts';
import { clientAddress, rateLimitKey } from '../../../http/client-address.ts';
import {
  type Attempt,
  type AttemptCookie,
  newAttempt,
  openAttempts,
  setCookie,
} from '../../../openid/attempt.ts';
import { explain } from '../../../openid/errors.ts';
import {
  accountName,
  authorizationUrl,
  type Identity,
  redeemCode,
} from '../../../openid/provider.ts';
import { askCore, type EnrollmentOptions } from '../est.ts';
import { type EstRequest, readCsr } from '../request.ts';
import { type EstResponse, errorResponse, refusalResponse, unavailable } from '../response.ts';
import type { LoginConfig } from '../settings.ts';
import { certificatePage, type Failure, loginPage } from './pages.ts';
import { providerOf } from './provider.ts';

export interface LoginOptions extends EnrollmentOptions {
  /** The same on every node. */
  readonly sessionKey: () => Uint8Array;
  readonly tls: ClientTls;
}

/** A request in progress. `names` gets the person's verified address, for reports of a refusal. */
export interface Login extends LoginOptions, Pick<EstRequest, 'message' | 'names'> {
  readonly profile: string;
  readonly section: LoginConfig;
  /** That of the first page. It comes from the settings, never from the request. */
  readonly url: string;
}

export type Outcome = WebResponse | Failure;

export const BUSY: EstResponse = errorResponse(429, 'too many logins are waiting', undefined, '5');
/** Reloading the last page causes this, so it is not audited. */
const NO_ATTEMPT = errorResponse(400, 'this browser has no such login in progress');
const ABANDONED = errorResponse(400, 'the browser has left');
/** The least that RFC 7292 advises. More would block the node, and add nothing to a random password. */
const ITERATIONS = 1_024;

/** Settles when the last key that was requested is ready. */
let keyQueue: Promise<unknown> = Promise.resolve();

/** A page with a link, and no redirect, so that another site cannot cause an issuance. */
export async function start(login: Login): Promise<Outcome> {
  const { message, profile, section, url } = login;
  const attempt = newAttempt(attemptKey(login), '', Date.now());
  const callback = new URL(`${url}/callback`);
  const link = await providerOf(section)
    .metadata(login.tls)
    .then((found) =>
      authorizationUrl(found, attempt, callback, section.scopes, queryString(message)),
    )
    .catch((error: unknown) => providerFailure(error, section));
  if (typeof link !== 'string') return link;
  const page = loginPage(login.policy().profiles?.get(profile)?.description ?? profile, link);
  return withCookie(page, setCookie(cookieOf(login), [attempt, ...attemptsOf(login)]));
}

/** Only a success ends the attempt, so a forged callback leaves the real login usable. */
export async function finish(login: Login): Promise<Outcome> {
  const callback = new URL(`${login.url}/callback?${queryString(login.message)}`);
  const attempts = attemptsOf(login);
  const attempt = attempts.find(({ state }) => state === callback.searchParams.get('state'));
  if (attempt === undefined) return NO_ATTEMPT;
  const identity = await identify(login, attempt, callback);
  if ('status' in identity) return identity;
  const { subject, userInfoError } = identity;
  if (identity.hasForeignUserInfo) {
    const reason = `UserInfo is for someone else; subject: ${subject}`;
    return { ...errorResponse(401, reason, 'unauthorized'), isAuthenticated: true };
  }
  const outcome = await issue(login, identity);
  const others = attempts.filter((each) => each !== attempt);
  if ('route' in outcome) return withCookie(outcome, setCookie(cookieOf(login), others));
  const failure = { ...outcome, subject, account: accountName(identity) };
  if (userInfoError === undefined || outcome.explanation === undefined) return failure;
  return { ...failure, explanation: `${outcome.explanation}; UserInfo failed: ${userInfoError}` };
}

async function identify(
  login: Login,
  attempt: Attempt,
  callback: URL,
): Promise<Identity | Failure> {
  const { message, section } = login;
  // The code is still unused, so a load balancer can try another node.
  if (login.node(undefined) === 'stopped') return unavailable('this node is not ready');
  const address = clientAddress(message, login.config().server.trustedProxies) ?? '';
  const provider = providerOf(section);
  const redeem = async () =>
    redeemCode(await provider.metadata(login.tls), attempt, callback, provider.registration);
  const turn = { client: rateLimitKey(address), attempt: attempt.state };
  const identity = provider.turns.run(turn, redeem);
  return (await identity.catch((error: unknown) => providerFailure(error, section))) ?? BUSY;
}

async function issue(login: Login, identity: Identity): Promise<Outcome> {
  const { message, profile } = login;
  const claims = mergedClaims(identity);
  login.names = valuesOf([claims], 'email').map((value) => ({ type: 'email', value }));
  const credential = { type: 'login', claims } as const;
  // The provider may admit anyone, and a key is expensive.
  const refusal = claimsRefusal(login.policy(), Date.now(), profile, credential);
  if (refusal !== undefined && needsUserInfo(login, identity))
    return errorResponse(502, `UserInfo failed: ${identity.userInfoError}`);
  if (refusal !== undefined) return refusalResponse(refusal);
  const key = await keyFor(login);
  // No one could get this key, yet its certificate would count as the renewal of the one in use.
  if (!message.socket.writable) return ABANDONED;
  const csr = unwrapOrRefuse(readCsr(key.csrPem, 'token'));
  const result = await askCore(login, message, { ...csr, credential, label: profile });
  if ('status' in result) return result;
  const der = Buffer.from(result.der, 'base64');
  const { notAfterMs } = parseCertificate(der);
  const names = result.names.map(({ value }) => value);
  const ca = caById(login.policy(), result.ca)!;
  // Certificate pickers show this alias, and a person who renews has several certificates.
  const alias = `${names[0]} until ${formatDate(notAfterMs)}`;
  const issued = { ...ca, names: [alias], chainPem: toPem('CERTIFICATE', der) + ca.chainPem };
  const password = newPassphrase();
  // Older Apple and Android systems report a wrong password for AES.
  const file = toBase64(toPkcs12(key, issued, 'pkcs12-legacy', password, ITERATIONS));
  return certificatePage({ profile, names, notAfterMs, file, password });
}

/** One at a time, because RSA keys take the threads that also serve files and DNS. */
function keyFor({ policy, profile }: Login): Promise<NewKey> {
  const allowed = policy().profiles?.get(profile)?.terms.keyTypes;
  const type = [DEFAULT_KEY_TYPE, ...KEY_TYPES].find((each) => allowed?.includes(each) ?? true);
  const key = keyQueue.then(() => newKey(type));
  keyQueue = Promise.allSettled([key]).then(() => undefined);
  return key;
}

/** The ID token wins. An address and its flag come from one source, so no flag vouches for another. */
export function mergedClaims({ claims }: Pick<Identity, 'claims'>): JsonObject {
  const sources = claims.filter((each) => 'email' in each);
  const source = sources.find((each) => 'email_verified' in each) ?? sources[0];
  const { email_verified: _, ...merged } = Object.assign({}, ...claims.toReversed());
  const { email, email_verified } = source ?? {};
  return Object.assign(
    merged,
    source && { email },
    email_verified !== undefined && { email_verified },
  );
}

/**
 * Whether a failed request to UserInfo may be why a claim is missing. A provider that always refuses
 * that request, as AD FS does, has the name in the ID token, so there a missing group is a refusal.
 */
function needsUserInfo({ policy, profile }: Login, identity: Identity): boolean {
  const rule = policy().tokens?.get(profile);
  if (rule === undefined || identity.userInfoError === undefined) return false;
  const names = rule.names.flatMap(({ placeholders }) => placeholders.map(({ claim }) => claim));
  const needed = identity.isUserInfoDown ? [...names, ...rule.claims.keys()] : names;
  if (needed.includes('email')) needed.push('email_verified');
  return needed.some((claim) => rawValuesOf(identity.claims, claim).length === 0);
}

function attemptsOf(login: Login): readonly Attempt[] {
  const { cookie = '' } = login.message.headers;
  return openAttempts(attemptKey(login), cookieOf(login), cookie, Date.now());
}

/** An attempt fits neither another profile, whose provider may differ, nor the console. */
function attemptKey({ sessionKey, profile }: Login): Uint8Array {
  return createHmac('sha256', sessionKey()).update(`login ${profile}`).digest();
}

/** With this prefix, no other host in the company's domain can plant the cookie. */
function cookieOf({ profile }: Login): AttemptCookie {
  return { name: `__Host-akamu_login_${profile}`, path: '/', isSecure: true };
}

/** Never 503, which a load balancer would hold against every node in turn. */
function providerFailure(thrown: unknown, section: LoginConfig): Failure {
  const { code, error, kind } = explain(thrown, section);
  if (code === 'unavailable') return { ...errorResponse(502, error), kind };
  return { ...errorResponse(401, error, 'unauthorized'), kind, isAuthenticated: kind === 'token' };
}
