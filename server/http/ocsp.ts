// OCSP over HTTP (RFC 6960 appendix A, RFC 5019 §5, §6): by POST, or by GET with the request in the path,
// which caches can keep.
// Invariant: whatever is sent is answered with an OCSP response, and never kept.

import { hash } from 'node:crypto';
import type { IncomingMessage, RequestListener } from 'node:http';
import { CA_PATHS } from '../../core/contract/ca-paths.ts';
import type { WebResponse } from '../../core/contract/effect.ts';
import type { Log } from '../../io/log.ts';
import type { OcspAnswer, OcspResponses } from '../node/ocsp.ts';
import { Intake } from '../peer/intake.ts';
import { type OcspFailure, ocspFailure } from '../x509/ocsp-response.ts';
import { type Observer, send } from './http.ts';

type Responses = Pick<OcspResponses, 'answer'>;

const PATH = `/${CA_PATHS.ocsp}`;
/** Sixteen certificates, a nonce, and the signature that some clients add. */
const MAX_BYTES = 16_384;
/** How long a cache may keep a revocation from being seen, seconds. */
const MAX_AGE_SECS = 300;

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
    const conclude = (answer: OcspAnswer | OcspFailure): void => {
      const response = render(answer, Date.now());
      observe({ method, target }, response, (performance.now() - startedMs) / 1000);
      send(message, reply, response);
    };
    const answered =
      request === 'body' ? posted(message, intake, responses) : responses.answer(request);
    answered.then(
      (answer) => answer !== 'gone' && conclude(answer),
      (error: unknown) => {
        log.error('ca', 'OCSP request failed', { reason: String(error) });
        conclude('internalError');
      },
    );
  };
}

/** The one thing under /ca/ that is read by POST. */
export function isOcspPost({ method, url = '' }: IncomingMessage): boolean {
  return method === 'POST' && requestIn(url) === 'body';
}

async function posted(
  message: IncomingMessage,
  intake: Intake,
  responses: Responses,
): Promise<OcspAnswer | OcspFailure | 'gone'> {
  const answer = await intake.take(message, MAX_BYTES, (body) => responses.answer(body));
  if (answer === 'too large') return 'malformedRequest';
  return answer === 'busy' ? 'tryLater' : answer;
}

/**
 * The request in a path; `body` where there is none; undefined: this is another resource. A DER sequence
 * begins with M in base64, and nothing of a CA that is called "ocsp" does.
 */
function requestIn(target: string): Uint8Array | 'body' | undefined {
  if (target === PATH || target === `${PATH}/`) return 'body';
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
  // RFC 5019 §6.2 wants no `no-store` on what is signed; this comes to the same.
  else if (answer.fresh === undefined)
    headers.push(['Cache-Control', 'max-age=0, must-revalidate']);
  else headers.push(...caching(answer.der, answer.fresh, nowMs));
  // A balancer can ask another node; clients read the body whatever the status is, or try again.
  const status = answer === 'tryLater' || answer === 'internalError' ? 503 : 200;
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
