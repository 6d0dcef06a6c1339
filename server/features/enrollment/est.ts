// The EST operations (RFC 7030 §3.2.2): routes a request, and passes an enrollment to the core.
// Invariant: the core decides whether a certificate is issued, and every response is final: never 202.

import type { IncomingMessage, RequestListener } from 'node:http';
import type { Policy } from '../../../core/features/acme/policy.ts';
import type { Credential, EnrollCommand } from '../../../core/features/enrollment/contract.ts';
import { scopeOf } from '../../../core/features/enrollment/label.ts';
import { withoutShortNames } from '../../../core/features/enrollment/short-names.ts';
import { errorMessage } from '../../../core/lib/errors.ts';
import type { Sender } from '../../../core/lib/sender.ts';
import type { BodyError } from '../../../core/lib/web.ts';
import type { Log } from '../../../io/log.ts';
import { PeerLog } from '../../../io/peer/peer-log.ts';
import { isDisconnected } from '../../api/caller.ts';
import type { Config } from '../../config/config.ts';
import { clientAddress, describeSender, rateLimitKey } from '../../http/client-address.ts';
import { pathOf } from '../../http/health.ts';
import { readBody } from '../../http/server.ts';
import type { OperatorView } from '../../node/engine.ts';
import { type Exchange, MAX_NAMES } from '../client-health/outcomes/exchange.ts';
import { shorten } from '../client-health/outcomes/tally.ts';
import { caCertificates } from './chains.ts';
import type { IssuerKeys } from './issuer-keys.ts';
import {
  bearerToken,
  type EstRequest,
  readClientCertificate,
  readCsr,
  readPassword,
} from './request.ts';
import {
  CHALLENGE,
  certsOnly,
  type EstResponse,
  errorResponse,
  forBearer,
  refusalResponse,
  respond,
  unavailable,
} from './response.ts';
import { verifyToken } from './token.ts';

/** What EST and logins both need. */
export interface EnrollmentOptions {
  readonly config: () => Config;
  readonly policy: () => Policy;
  /** `stopped` while the node must not serve clients. */
  readonly node: (sender: Sender | undefined) => OperatorView;
  readonly observe: (exchange: Exchange, seconds: number) => void;
  readonly log: Log;
}

export type EstOptions = EnrollmentOptions & { readonly issuerKeys: IssuerKeys };

const PATH = /^\/\.well-known\/est(?:\/([^/]+))?\/(cacerts|csrattrs|simple(?:re)?enroll)$/;
const MAX_BODY_BYTES = 65_536;
/** The core never turns a command away, and one connection can pipeline any number of requests. */
const MAX_PENDING = 1_000;

export function estHandler(options: EstOptions): RequestListener {
  const notices = new PeerLog(options.log, undefined, 'est');
  let pending = 0;
  const answer = async (request: EstRequest, body: string | BodyError): Promise<EstResponse> => {
    try {
      if (++pending > MAX_PENDING) return unavailable('the server is too busy');
      return await handle(options, request, body);
    } catch (error) {
      notices.log('error', 'internal error', undefined, { reason: errorMessage(error) });
      return errorResponse(500, 'internal error; see the server log for details', 'serverInternal');
    } finally {
      pending--;
    }
  };
  return (message, reply) => {
    const startedMs = performance.now();
    const [, label, operation] = PATH.exec(pathOf(message.url)) ?? [];
    const request: EstRequest = { message, operation, label, names: [] };
    readBody(message, MAX_BODY_BYTES, async (body) => {
      if (reply.destroyed || isDisconnected(message)) return;
      const response = await answer(request, body);
      const exchange = estExchange(request, response, options.config(), Date.now());
      if (response.status === 503)
        notices.log('warn', 'request failed', undefined, { reason: exchange.error?.detail });
      options.observe(exchange, (performance.now() - startedMs) / 1000);
      respond(message, reply, bearerToken(message) === undefined ? response : forBearer(response));
    });
  };
}

/** The new certificate, or the response to a refusal. */
export async function askCore(
  options: EnrollmentOptions,
  message: IncomingMessage,
  command: EnrollCommand,
) {
  const config = options.config();
  const address = clientAddress(message, config.server.trustedProxies);
  const client = address && rateLimitKey(address);
  const node = options.node(describeSender(message, config));
  const result =
    node === 'stopped' ? undefined : await node.command({ kind: 'enroll', ...command, client });
  if (result === undefined) return unavailable('this node is temporarily unavailable');
  return result.ok ? result.value : refusalResponse(result);
}

/** For everything that counts clients. The first, anonymous request of an enrollment is no refusal. */
export function estExchange(
  { message, operation, names: identifiers }: Omit<EstRequest, 'label'>,
  { status, body, explanation, problem, isAuthenticated = false }: EstResponse,
  config: Config,
  atMs: number,
): Exchange {
  const names = identifiers.slice(0, MAX_NAMES).map(({ value }) => shorten(value));
  const address = clientAddress(message, config.server.trustedProxies) ?? '';
  const sender = describeSender(message, config);
  const id = [address, ...names].join(' ');
  const client = {
    id,
    names,
    address,
    sender,
    isAuthenticated,
    account: undefined,
    url: undefined,
  };
  const route = operation === undefined ? 'none' : `est-${operation}`;
  const target = shorten(pathOf(message.url));
  const exchange = { route, status, target, atMs, isSigned: false, client: () => client };
  if (status < 400) return exchange;
  const detail = explanation ?? body.trim();
  const text = shorten(`${status} ${detail}`);
  const isRefusal = problem !== undefined && status < 500;
  const stop = isRefusal
    ? ({ step: 'enrollment', atMs, cause: problem, text } as const)
    : undefined;
  return { ...exchange, error: { problem: problem ?? '', detail, text }, stop };
}

async function handle(
  options: EstOptions,
  request: EstRequest,
  body: string | BodyError,
): Promise<EstResponse> {
  const { message, operation, label } = request;
  if (operation === undefined) {
    const known = 'cacerts, csrattrs, simpleenroll and simplereenroll';
    return errorResponse(404, `not found; /.well-known/est/ supports only ${known}`);
  }
  const isPost = operation.endsWith('enroll');
  const methods = isPost ? ['POST'] : ['GET', 'HEAD'];
  if (!methods.includes(message.method!)) {
    const response = errorResponse(405, `use ${methods[0]}`);
    return { ...response, headers: [...response.headers, ['Allow', methods.join(', ')]] };
  }
  const scope = scopeOf(options.policy(), label);
  if (scope === undefined) {
    const reason = "unknown label; use a profile's name, a CA's ID, or no label";
    return errorResponse(404, reason, isPost ? 'invalidProfile' : undefined);
  }
  if (isPost) return enroll(options, request, body);
  if (operation === 'csrattrs') return { status: 204, headers: [], body: '' };
  const certificates = caCertificates(options.policy(), scope, Date.now());
  if (certificates.length === 0) return errorResponse(404, 'this profile has no CA certificates');
  return certsOnly(message, certificates, 'application/pkcs7-mime');
}

async function enroll(
  options: EstOptions,
  request: EstRequest,
  body: string | BodyError,
): Promise<EstResponse> {
  if (typeof body !== 'string' && body.fault === 'too large') {
    return errorResponse(413, `the request is larger than ${MAX_BODY_BYTES} bytes; send one CSR`);
  }
  const credential = await credentialOf(options, request);
  const response =
    'status' in credential ? credential : await submit(options, request, credential, body);
  if (response !== CHALLENGE && !response.isUsedUp) return response;
  // Some devices also renew at simpleenroll, with no password or with the one that they have used up.
  const certificate = readClientCertificate(request.message);
  if ('status' in certificate) return response;
  return renewalOr(response, await submit(options, request, certificate, body));
}

/**
 * A certificate that cannot renew leaves the first response as it is, because a device that must enroll
 * again may send its new password only after a challenge. Operators get the renewal's reason. That
 * includes a certificate that an unreachable peer may know, since it may as well be a manufacturer's.
 */
function renewalOr(first: EstResponse, renewal: EstResponse): EstResponse {
  const { status, problem, body, isAuthenticated } = renewal;
  const isUnknown = isAuthenticated === false;
  if (!isUnknown && [200, 429, 503].includes(status)) return renewal;
  if (status === 503 && first.isUsedUp) return renewal;
  if (status === 503) return { ...first, problem: 'unauthorized', explanation: body.trim() };
  if (isUnknown || problem === undefined) return first;
  return {
    ...first,
    problem,
    explanation: body.trim(),
    ...(isAuthenticated && { isAuthenticated }),
  };
}

async function submit(
  options: EstOptions,
  request: EstRequest,
  credential: Credential,
  body: string | BodyError,
): Promise<EstResponse> {
  if (typeof body !== 'string')
    return errorResponse(400, 'send the CSR in base64 or PEM', 'badCSR');
  const csr = readCsr(body, credential.type);
  if (!csr.ok) return errorResponse(400, csr.reason, 'badCSR');
  request.names = withoutShortNames(csr.value.identifiers);
  const { message, label } = request;
  const result = await askCore(options, message, { ...csr.value, credential, label });
  if ('status' in result) return result;
  const der = Buffer.from(result.der, 'base64');
  return certsOnly(message, [der], 'application/pkcs7-mime; smime-type=certs-only');
}

async function credentialOf(
  { config, issuerKeys }: EstOptions,
  { message, operation, label = '' }: EstRequest,
): Promise<Credential | EstResponse> {
  if (operation === 'simplereenroll') return readClientCertificate(message);
  const token = bearerToken(message);
  if (token === undefined) return readPassword(message);
  return verifyToken(token, config().tokens.get(label), issuerKeys);
}
