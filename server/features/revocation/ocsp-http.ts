// OCSP over HTTP (RFC 6960 appendix A, RFC 5019 §5, §6): by POST, or by a cacheable GET with the
// request in the path. Invariant: any input gets an OCSP response, and is never stored.

import { hash } from 'node:crypto';
import type { IncomingMessage, RequestListener } from 'node:http';
import { CA_PATHS } from '../../../core/features/ca/paths.ts';
import { errorMessage } from '../../../core/lib/errors.ts';
import type { WebResponse } from '../../../core/lib/web.ts';
import type { Log } from '../../../io/log.ts';
import { Intake } from '../../../io/peer/intake.ts';
import { type OcspFailure, ocspFailure } from '../../../io/pki/x509/ocsp-response.ts';
import { type Observer, send } from '../../http/server.ts';
import type { OcspAnswer, OcspResponses } from './ocsp.ts';

type Responses = Pick<OcspResponses, 'answer'>;

const PATH = `/${CA_PATHS.ocsp}`;
/** Room for sixteen certificates, a nonce, and the signature that some clients add. */
const MAX_BYTES = 16_384;
/** The longest that an HTTP cache may hide a revocation. */
const MAX_AGE_SECS = 300;
const TRY_LATER = "tryLater: the node is too busy, or cannot use the CA's key or look up a status";

/** Puts the responder in front of another listener. */
export function withOcsp(
  responses: Responses,
  observe: Observer,
  log: Pick<Log, 'error'>,
  next: RequestListener,
): RequestListener {
  const intake = new Intake();
  return (message, reply) => {
    const { method = 'GET', url: target = '/' } = message;
    const request = requestIn(target);
    const methods = request === 'body' ? ['POST'] : ['GET', 'HEAD'];
    if (request === undefined || !methods.includes(method)) {
      next(message, reply);
      return;
    }
    const startedMs = performance.now();
    const conclude = (answer: OcspAnswer | OcspFailure, error?: unknown): void => {
      const response = render(answer, Date.now());
      const seconds = (performance.now() - startedMs) / 1000;
      const reason = error === undefined ? TRY_LATER : `internalError: ${errorMessage(error)}`;
      const observed = response.status === 200 ? response : { ...response, reason };
      observe({ message, target }, observed, seconds);
      send(message, reply, response);
    };
    const answered =
      request === 'body' ? posted(message, intake, responses) : responses.answer(request);
    answered.then(
      (answer) => answer !== 'disconnected' && conclude(answer),
      (error: unknown) => {
        log.error('ca', 'OCSP request failed', { reason: String(error) });
        conclude('internalError', error);
      },
    );
  };
}

/** OCSP is the only resource under /ca/ that accepts POST. */
export function isOcspPost({ method, url = '' }: IncomingMessage): boolean {
  return method === 'POST' && isOcspPath(url);
}

export function isOcspPath(target: string): boolean {
  return target === PATH || target === `${PATH}/`;
}

async function posted(
  message: IncomingMessage,
  intake: Intake,
  responses: Responses,
): Promise<OcspAnswer | OcspFailure | 'disconnected'> {
  const answer = await intake.take(message, MAX_BYTES, (body) => responses.answer(body));
  if (answer === 'too large') return 'malformedRequest';
  return answer === 'busy' ? 'tryLater' : answer;
}

/**
 * The OCSP request in a path; `body` if the path has none; undefined for other resources. A DER
 * sequence starts with M in base64, which no resource of a CA named "ocsp" does.
 */
function requestIn(target: string): Uint8Array | 'body' | undefined {
  if (isOcspPath(target)) return 'body';
  const [, text] =
    /^\/+(M.*)$/.exec(target.startsWith(PATH) ? target.slice(PATH.length) : '') ?? [];
  if (text === undefined) return undefined;
  try {
    return Buffer.from(decodeURIComponent(text), 'base64');
  } catch {
    return new Uint8Array();
  }
}

function render(answer: OcspAnswer | OcspFailure, nowMs: number): WebResponse {
  const isFailure = typeof answer === 'string';
  const body = isFailure ? ocspFailure(answer) : answer.der;
  const headers: (readonly [string, string])[] = [['Content-Type', 'application/ocsp-response']];
  if (isFailure) headers.push(['Cache-Control', 'no-store']);
  // RFC 5019 §6.2 forbids `no-store` on signed responses; this has the same effect.
  else if (answer.fresh === undefined)
    headers.push(['Cache-Control', 'max-age=0, must-revalidate']);
  else headers.push(...caching(answer.der, answer.fresh, nowMs));
  // A 503 lets a load balancer try another node. Clients either read the body anyway or retry.
  const status = answer === 'tryLater' || answer === 'internalError' ? 503 : 200;
  if (status === 503) headers.push(['Retry-After', '1']);
  return { status, headers, body, route: 'ocsp' };
}

/** RFC 5019 §6.2. */
function caching(
  der: Uint8Array,
  { thisUpdateMs, nextUpdateMs }: NonNullable<OcspAnswer['fresh']>,
  nowMs: number,
): (readonly [string, string])[] {
  const leftSecs = Math.floor((nextUpdateMs - nowMs) / 1000);
  const age = Math.max(0, Math.min(MAX_AGE_SECS, leftSecs));
  return [
    ['Cache-Control', `max-age=${age}, public, no-transform, must-revalidate`],
    ['ETag', `"${hash('sha256', der)}"`],
    ['Last-Modified', new Date(thisUpdateMs).toUTCString()],
    ['Expires', new Date(nextUpdateMs).toUTCString()],
  ];
}
