// Authenticates requests to the admin listener: by operator token, session cookie, client
// certificate, or proof that a local caller has the cluster secret. Invariant: a request without
// credentials is refused, credentials sent over a network in plaintext prove nothing, and a node never
// counts as an operator.
// Never here: permissions (server/api/route.ts), operator records (core/features/operators).

import { hash, type X509Certificate } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { TLSSocket } from 'node:tls';
import type { AdminErrorCode } from '../../../core/admin/errors.ts';
import { httpStatus } from '../../../core/admin/response.ts';
import type { OperatorProof } from '../../../core/features/operators/contract.ts';
import { operatorEvent } from '../../../core/features/operators/events.ts';
import { isSsoSession } from '../../../core/features/operators/identify.ts';
import type { RoleMapping } from '../../../core/features/operators/last-login.ts';
import type { Report } from '../../../core/lib/event.ts';
import type { Advice } from '../../../core/lib/explanation.ts';
import { Lockouts } from '../../../core/lib/lockouts.ts';
import type { Sender } from '../../../core/lib/sender.ts';
import type { WebResponse } from '../../../core/lib/web.ts';
import type { Command, ResultOf, ValueOf } from '../../../core/modules.ts';
import { done, refusal } from '../../../core/runtime/result.ts';
import type { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import { LOG_RATE } from '../../../io/peer/peer-log.ts';
import { RateLimitedLog } from '../../../io/peer/rate-limited-log.ts';
import { type Answer, withCookie } from '../../api/answer.ts';
import { isFromBrowser, isLocalConnection } from '../../api/caller.ts';
import type { Authenticator, Caller, Identified } from '../../api/route.ts';
import type { AdminConfig } from '../../config/config.ts';
import type { OperatorView } from '../../node/engine.ts';
import type { FirstLogin } from './first-login.ts';
import { HOST_SCHEME, isHostProof } from './host-proof.ts';
import { proofOf, type Session, SessionCookie, stateOf } from './session.ts';
import { newToken, readToken } from './token.ts';

declare module '../../api/route.ts' {
  interface Authenticator {
    /** Who gets which role through single sign-on; undefined if that is off. */
    roleMapping(): RoleMapping | undefined;
  }
}

export interface SignOnSettings {
  /** Where a login starts. */
  readonly loginUrl: string;
  readonly mapping: RoleMapping;
}

export interface AuthenticationOptions {
  readonly view: () => OperatorView;
  readonly secret: () => ClusterSecret;
  readonly settings: () => AdminConfig;
  readonly first: FirstLogin;
  readonly report: Report;
  readonly sender: (message: IncomingMessage) => Sender;
  /** Whether a client certificate depends on a CA that Akamu has revoked. */
  readonly hasRevokedIssuer: (certificate: X509Certificate) => boolean;
  /** The IDs of our issuers that did not sign a client certificate. */
  readonly otherIssuers: (certificate: X509Certificate) => readonly string[];
  /** Undefined unless single sign-on is configured. */
  readonly sso: () => SignOnSettings | undefined;
}

type Refused = Exclude<Identified, { caller: Caller }>;
type Known = Omit<ValueOf<'identify'>, 'cas'> & Pick<Caller, 'cas'>;

/** Logged as the creator of the first operator. */
const LINK = 'login link';
const LOCAL: Caller = { name: 'local operator', role: 'administrator' };
const HOW =
  "send an operator token (Authorization: Bearer TOKEN), or run akamu on the node's host, " +
  "in the server's directory, as a user who can read cluster-secret.pem";
const UNAUTHENTICATED = refused('unauthenticated', 'authentication required', HOW);
const NOT_LOGGED_IN = refused('unauthenticated', 'not logged in', 'log in with an operator token');
const UNKNOWN_CERTIFICATE = refused(
  'unauthenticated',
  'authentication required: the client certificate is revoked or belongs to no active operator',
  {
    fix: 'if it was renewed, have an administrator run',
    command: 'akamu operator token NAME --certificate FILE',
  },
);

export class Authentication implements Authenticator {
  readonly #options: AuthenticationOptions;
  readonly #lockouts = new Lockouts();
  /** Logins are rate-limited in the audit log, which drops its oldest lines to make room. */
  readonly #logins = new RateLimitedLog(LOG_RATE, () => performance.now());
  /** Node.js returns the parents of a client's certificate only once for each connection. */
  readonly #certificates = new WeakMap<object, X509Certificate | undefined>();
  readonly #cookie: SessionCookie;

  constructor(options: AuthenticationOptions) {
    this.#options = options;
    this.#cookie = new SessionCookie(() => options.secret().key('sessions'));
  }

  /** `body` is the raw request body. Resolves to undefined if the node has stopped. */
  async identify(message: IncomingMessage, body: Uint8Array): Promise<Identified | undefined> {
    const { authorization } = message.headers;
    if (authorization?.startsWith(`${HOST_SCHEME} `)) {
      // A proof made with another CA's key (from another directory) counts as no credentials.
      return this.#isOfHost(message, body) ? { caller: LOCAL } : UNAUTHENTICATED;
    }
    if (authorization !== undefined) {
      const known = await this.#ofToken(message, /^Bearer +(\S+)$/i.exec(authorization)?.[1] ?? '');
      return known && ('id' in known ? { caller: known } : known);
    }
    const session = this.#cookie.read(message);
    if (session !== undefined) return this.#ofSession(message, session);
    const known = await this.#ofCertificate(message);
    if (known !== undefined && 'id' in known) return { caller: known };
    // An unknown client certificate is not an error: browsers send unrelated ones too.
    if (isFromBrowser(message)) return NOT_LOGGED_IN;
    if (known === undefined) return UNAUTHENTICATED;
    if (known.refused.code === 'unavailable') return known;
    return httpStatus(known.refused) === 401 ? UNKNOWN_CERTIFICATE : UNAUTHENTICATED;
  }

  /** Starts a session for an operator who presents a token. */
  async begin(message: IncomingMessage, token: string): Promise<Answer | undefined> {
    const known = await this.#ofToken(message, token);
    if (known === undefined || !('id' in known)) return known?.refused;
    return this.#welcome(message, known);
  }

  /** Makes the holder of the login link the first administrator, and returns their token. */
  async beginFirst(message: IncomingMessage, secret: string): Promise<Answer | undefined> {
    const { first, settings } = this.#options;
    if (!first.isGood(secret, Date.now())) {
      this.reportFailure(message, 'the link was wrong');
      const fix = {
        fix: "on the node's host, run",
        command: 'akamu operator create NAME --role administrator',
      };
      return refusal(
        'invalid_credentials',
        'this login link is invalid, already used or more than an hour old',
        fix,
      );
    }
    const { text, operator, credential } = newToken();
    const created = await this.#command(
      {
        kind: 'create-operator',
        operator,
        name: settings().bootstrapOperatorName,
        role: 'administrator',
        credential,
        isFirst: true,
      },
      LINK,
    );
    if (!created?.ok) return created;
    first.close();
    const known = await this.#find({ kind: 'token', operator, credential });
    if (known === undefined || !('id' in known)) return known?.refused;
    return this.#welcome(message, known, { token: text });
  }

  /** Ends all sessions of an operator, on every node. */
  async end(message: IncomingMessage, { id, name }: Caller): Promise<Answer | undefined> {
    const sinceMs = this.#cookie.read(message)?.sinceMs ?? 0;
    const ended =
      id && (await this.#command({ kind: 'end-sessions', operator: id, sinceMs }, name));
    if (ended && !ended.ok) return ended;
    return withCookie(done({ ended: true }), this.#cookie.none);
  }

  roleMapping(): RoleMapping | undefined {
    return this.#options.sso()?.mapping;
  }

  /** Audits the login of an authenticated operator, and returns the Set-Cookie value. */
  startSession(message: IncomingMessage, { id, name, mark, sinceMs }: Omit<Known, 'cas'>): string {
    const login = { operator: name, id, ...this.#options.sender(message) };
    this.#logins.add(id, (count) => {
      const suppressed = count - 1 || undefined;
      this.#options.report(operatorEvent({ kind: 'logged-in', ...login, suppressed }));
    });
    const loginMs = Date.now();
    return this.#cookieFor(message, { operator: id, mark, sinceMs, loginMs, usedMs: loginMs });
  }

  reportFailure(message: IncomingMessage, reason: string, operator?: string): void {
    const failure = { operator, ...this.#options.sender(message), reason };
    this.#logins.add('failed', (count) => {
      const suppressed = count - 1 || undefined;
      this.#options.report(operatorEvent({ kind: 'login-failed', ...failure, suppressed }));
    });
  }

  /** Whether the request comes from a local process that has the cluster secret. */
  #isOfHost(message: IncomingMessage, body: Uint8Array): boolean {
    const { method = 'GET', url: target = '/', headers } = message;
    const key = this.#options.secret().key('host');
    const proof = headers.authorization!;
    return (
      isLocalConnection(message) && isHostProof(key, { method, target, body }, proof, Date.now())
    );
  }

  async #ofToken(message: IncomingMessage, text: string): Promise<Known | Refused | undefined> {
    const proof = readToken(text);
    if (proof === undefined) {
      this.reportFailure(message, 'the token was malformed');
      return refused(
        'invalid_credentials',
        'malformed operator token',
        'send the whole token, which starts with akamu_',
      );
    }
    const { maxFailedAuth, lockoutDurationSecs } = this.#options.settings();
    const { operator } = proof;
    const untilMs = this.#lockouts.until(operator, performance.now());
    const known = await this.#find(proof, untilMs !== undefined);
    if (known === undefined || 'id' in known) {
      if (known !== undefined) this.#lockouts.succeeded(operator, performance.now());
      return known;
    }
    const { reason = 'the token was wrong', ...details } = known.refused.details;
    const answer = { refused: { ...known.refused, details } };
    if (known.refused.code === 'token_expired') {
      this.reportFailure(message, `${reason}`, operator);
      return answer;
    }
    if (untilMs !== undefined && httpStatus(known.refused) === 401) {
      const error = 'invalid token, and too many failed attempts for this operator';
      const fix =
        'use the correct token; a token created on another node can take a second to work here';
      return refused('locked_out', error, fix);
    }
    if (httpStatus(known.refused) === 401) {
      const settings = { maxFailures: maxFailedAuth, durationMs: lockoutDurationSecs * 1000 };
      const isOut = this.#lockouts.failed(operator, settings, performance.now());
      this.reportFailure(message, `${reason}${isOut ? '; locked out' : ''}`, operator);
    }
    return answer;
  }

  async #ofCertificate({ socket }: IncomingMessage) {
    const found =
      this.#certificates.get(socket) ?? (socket as Partial<TLSSocket>).getPeerX509Certificate?.();
    this.#certificates.set(socket, found);
    // A date that cannot be parsed fails the comparison.
    if (found === undefined || !(Date.now() < Date.parse(found.validTo))) return undefined;
    const known = await this.#find(certificateProof(found, this.#options.otherIssuers(found)));
    const isRevoked = known !== undefined && 'id' in known && this.#options.hasRevokedIssuer(found);
    return isRevoked ? UNKNOWN_CERTIFICATE : known;
  }

  async #ofSession(message: IncomingMessage, session: Session): Promise<Identified | undefined> {
    const { sessionLockSecs, sessionTtlSecs } = this.#options.settings();
    const times = { lockMs: sessionLockSecs * 1000, ttlMs: sessionTtlSecs * 1000 };
    const nowMs = Date.now();
    const state = stateOf(session, times, nowMs);
    if (state === 'over')
      return refused('session_expired', 'the session has expired', 'log in again');
    const known = await this.#find(proofOf(session));
    if (known === undefined || !('id' in known)) return known;
    if (state === 'locked') {
      const error = `the session for ${known.name} was locked after inactivity`;
      return refused('session_expired', error, 'log in again');
    }
    const isUse = message.headers['akamu-background'] === undefined;
    if (state === 'good' || !isUse) return { caller: known };
    return { caller: known, cookie: this.#cookieFor(message, { ...session, usedMs: nowMs }) };
  }

  async #find(proof: OperatorProof, isHereOnly = false): Promise<Known | Refused | undefined> {
    const answer = await this.#command({
      kind: 'identify',
      proof,
      ...(proof.kind === 'session' && isSsoSession(proof) && { mapping: this.roleMapping() }),
      ...(isHereOnly && { isHereOnly }),
    });
    if (answer === undefined) return undefined;
    if (!answer.ok) return { refused: answer };
    const { cas, ...known } = answer.value;
    return { ...known, ...(cas !== null && { cas }) };
  }

  async #command<C extends Command>(command: C, by?: string): Promise<ResultOf<C> | undefined> {
    const view = this.#options.view();
    return view === 'stopped' ? undefined : view.command(command, by);
  }

  #welcome(message: IncomingMessage, known: Known, more: object = {}): WebResponse {
    const { id, name, role, cas = null } = known;
    return withCookie(done({ id, name, role, cas, ...more }), this.startSession(message, known));
  }

  #cookieFor(message: IncomingMessage, session: Session): string {
    // A browser that returns from the provider sends no Origin header.
    const origin = isSsoSession(session) ? this.#options.sso()?.loginUrl : message.headers.origin;
    return this.#cookie.write(message, session, origin);
  }
}

function refused(code: AdminErrorCode, error: string, fix: string | Advice): Refused {
  return { refused: refusal(code, error, fix) };
}

function certificateProof(found: X509Certificate, otherIssuers: readonly string[]): OperatorProof {
  const certificate = hash('sha256', found.raw, 'base64url');
  const serial = found.serialNumber.toLowerCase();
  return { kind: 'certificate', certificate, serial, otherIssuers };
}
