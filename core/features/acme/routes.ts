// The table of ACME routes (path, methods, signer, payload, handler) and the dispatch over it.
// Invariant: a handler runs only if its route's conditions hold, and every response to a POST has a
// fresh nonce, including errors (RFC 8555 §6.5).

import { assert } from '../../lib/assert.ts';
import type { WebRequest, WebResponse } from '../../lib/web.ts';
import { unreachablePeers } from '../../runtime/absence.ts';
import { slot } from '../../runtime/context.ts';
import type { Outcome as TaskOutcome } from '../../runtime/module.ts';
import { queueWork, type Work } from '../../runtime/throttle.ts';
import type { Memory } from '../../runtime/transaction.ts';
import { CA_PATHS } from '../ca/paths.ts';
import { caById } from '../ca/policy.ts';
import { directoryPrefix } from '../ca/profile.ts';
import { listOrders, newAccount, updateAccount } from './accounts/account.ts';
import { changeKey } from './accounts/key-change.ts';
import type { AcmeApp, Context, Transaction } from './app.ts';
import { newAuthorization, updateAuthorization } from './authorizations/authorization.ts';
import { respondToChallenge } from './authorizations/challenge.ts';
import {
  allRoots,
  type CaCall,
  issuerChain,
  issuingCertificate,
  parentCertificate,
  rootCertificate,
  rootList,
  rootPem,
} from './certificates/ca-certificates.ts';
import { download, revokeCertificate } from './certificates/certificate.ts';
import { certificateStatus } from './certificates/certificate-status.ts';
import { chainCrls, revocationList } from './certificates/crl.ts';
import { renewalInformation } from './certificates/renewal.ts';
import { directory, newNonce, scopedBy } from './directory.ts';
import { type ClientRequest, isServedAsFallback, relay } from './forwarding/forwarding.ts';
import { ACME_LIMITS } from './limits.ts';
import { countedClient } from './orders/disk-reserve.ts';
import { finalizeOrder } from './orders/finalize.ts';
import { newOrder } from './orders/order.ts';
import type { Policy } from './policy.ts';
import {
  authenticate,
  type Call,
  type CallSignedBy,
  hasPayload,
  hasSigner,
  type SignedRequest,
  type Signer,
  type WithPayload,
  withCurrentAccount,
} from './request.ts';
import { currentCertificate, updateOrder } from './star/star-certificate.ts';
import {
  type Answer,
  answer,
  BUSY,
  busyAnswer,
  type Outcome,
  problemAnswer,
  renderAnswer,
  type Throttled,
} from './web/answer.ts';
import { noncesOf } from './web/nonce.ts';
import { coverageOf, malformed, Problem, parseProblemType, problem } from './web/problem.ts';

interface Route {
  readonly name: string;
  /** Segments; `*` is an id. */
  readonly path: readonly string[];
  readonly signer: Signer | 'none';
  /** For a POST: `get` accepts only POST-as-GET, `post` only an object, `both` either. */
  readonly payload: 'get' | 'post' | 'both';
  /** `records`: a node that is behind could respond wrongly, such as with an incomplete CRL. */
  readonly about: 'records' | 'this node';
  /** Whether a client may repeat a request with a payload whose forwarded response was lost. */
  readonly isIdempotent: boolean;
  readonly run: (call: Call) => Outcome | Throttled;
  /** Set if a GET needs only the policy. */
  readonly runWithoutNode?: (call: CaCall) => Outcome;
}

type Wait = Outcome & { readonly kind: 'wait' };

/** A request that the throttle did not admit is queued, handed back or refused. */
type Deferred =
  Wait | { readonly kind: 'yours' } | { readonly kind: 'refused'; readonly answer: Answer };

const ROUTES: readonly Route[] = [
  open('directory', 'acme/directory', directory),
  open('new-nonce', 'acme/new-nonce', newNonce),
  post('new-account', 'acme/new-account', 'key', newAccount),
  nonIdempotent(signed('account', 'acme/account/*', 'account', 'both', updateAccount)),
  signed('orders', 'acme/account/*/orders', 'account', 'get', listOrders),
  post('new-order', 'acme/new-order', 'account', newOrder),
  nonIdempotent(signed('order', 'acme/order/*', 'account', 'both', updateOrder)),
  open('star-certificate', 'acme/order/*/certificate', currentCertificate, 'records'),
  post('finalize', 'acme/order/*/finalize', 'account', finalizeOrder),
  post('new-authz', 'acme/new-authz', 'account', newAuthorization),
  nonIdempotent(signed('authz', 'acme/authz/*', 'account', 'both', updateAuthorization)),
  signed('challenge', 'acme/chall/*/*', 'account', 'both', respondToChallenge),
  signed('cert', 'acme/cert/*', 'account', 'get', (call) => download(call, '')),
  signed('cert-full', 'acme/cert/*/full', 'account', 'get', (call) => download(call, '/full')),
  signed('cert-alternate', 'acme/cert/*/alternate', 'account', 'get', (call) =>
    download(call, '/alternate'),
  ),
  nonIdempotent(post('revoke-cert', 'acme/revoke-cert', 'either', revokeCertificate)),
  nonIdempotent(post('key-change', 'acme/key-change', 'account', changeKey)),
  open('renewal-info', 'acme/renewal-info/*', renewalInformation, 'records'),
  open('crl', CA_PATHS.crl, revocationList, 'records'),
  open('crl-of', CA_PATHS['crl-of'], revocationList, 'records'),
  open('crl-pem', CA_PATHS['crl-pem'], chainCrls, 'records'),
  open('crl-pem-of', CA_PATHS['crl-pem-of'], chainCrls, 'records'),
  caCertificate('issuer', issuingCertificate),
  caCertificate('issuer-of', issuingCertificate),
  caCertificate('parent-of', parentCertificate),
  caCertificate('root', rootPem),
  caCertificate('roots', allRoots),
  caCertificate('root-der', rootCertificate),
  caCertificate('root-der-of', rootCertificate),
  open('root-crl', CA_PATHS['root-crl'], rootList),
  open('root-crl-of', CA_PATHS['root-crl-of'], rootList),
  caCertificate('chain', issuerChain),
  open('status', CA_PATHS['status-of'], certificateStatus, 'records'),
  // Last, so that a CA's ID cannot hide another route.
  ...(['ca', 'profile'] as const).flatMap((member) => {
    const prefix = directoryPrefix({ [member]: '*' }).slice(1);
    return [
      open('directory', `${prefix}/directory`, scopedBy(member, directory)),
      post('new-order', `${prefix}/new-order`, 'account', scopedBy(member, newOrder)),
      post('new-authz', `${prefix}/new-authz`, 'account', scopedBy(member, newAuthorization)),
    ];
  }),
];

const SEGMENT = /^[A-Za-z0-9_.-]{1,128}$/;
/** RFC 8555 §6.3: resources that allow GET also allow POST-as-GET. */
const OPEN_METHODS = ['GET', 'HEAD', 'POST', 'OPTIONS'];
const SIGNED_METHODS = ['POST', 'OPTIONS'];
/** Replaces an error that may be wrong because a peer has newer state. */
const UNSURE = busyAnswer('some cluster nodes did not respond in time; try again');
/** Tells the node that forwarded a request to serve the request itself. */
const YOURS: WebResponse = {
  status: 503,
  headers: [],
  body: '',
  route: 'none',
  handedBack: 'yours',
};
const NO_QUERY: ReadonlyMap<string, string> = new Map();
/** The routes by segment count, which rules out most of them at once. */
const BY_LENGTH = Map.groupBy(ROUTES, ({ path }) => path.length);

/** Names of all routes, for metrics. */
export const ROUTE_NAMES: readonly string[] = [...new Set(ROUTES.map(({ name }) => name)), 'none'];

/** Whether the response depends on replicated records. */
function readsRecords({ method, target }: WebRequest): boolean {
  const [path] = splitOnce(target, '?');
  const route = findRoute(path)?.route;
  if (route === undefined || method === 'OPTIONS') return false;
  return method === 'POST' || route.about === 'records';
}

export function handleRequest(tx: Transaction, input: ClientRequest): TaskOutcome<AcmeApp> {
  tx.memory.sender = input.web.sender;
  const outcome = (tx.memory.isFirstAttempt ? admit(tx, input) : undefined) ?? dispatch(tx, input);
  if ('kind' in outcome) return { wait: outcome };
  return { response: outcome, isRejected: outcome.problem !== undefined };
}

/**
 * The response to a request that fails outside its handler. A response to a POST still needs a
 * nonce (RFC 8555 §6.5), because the request may have spent one.
 */
export function rejectRequest(node: Context, isPost: boolean, error: Answer): WebResponse {
  const nonce = isPost ? noncesOf(node).issue(node.now.monoMs) : undefined;
  return renderAnswer(node.policy, error, {
    route: 'none',
    indexLink: true,
    problem: BUSY,
    ...(nonce !== undefined && { nonce }),
  });
}

/** Serves the CA's certificates while the node is down. Undefined for any other request. */
export function respondWithoutNode(policy: Policy, web: WebRequest): WebResponse | undefined {
  const found = ['GET', 'HEAD'].includes(web.method) && caCertificatesAt(policy, web.target);
  if (!found) return undefined;
  return renderAnswer(policy, found, { route: routeName(web.target)!, indexLink: false });
}

/** The response to a GET of a CA's certificates. Undefined for any other target. */
export function caCertificatesAt(policy: CaCall['policy'], target: string): Answer | undefined {
  const match = findRoute(splitOnce(target, '?')[0]);
  if (match === undefined) return undefined;
  const { route, ids } = match;
  // An unknown ID may belong to a new key that this node could not load.
  if (ids.some((id) => caById(policy, id) === undefined)) return undefined;
  const outcome = route.runWithoutNode?.({ policy, ids });
  return outcome?.kind === 'answer' ? outcome.answer : undefined;
}

/** The name of the route that a request is for, even if it never reached it. */
export function routeName(target: string): string | undefined {
  return findRoute(splitOnce(target, '?')[0])?.route.name;
}

/**
 * Turns a request away if this node has stopped, may lack records that the answer depends on, or
 * refuses the peer that has forwarded it.
 */
function admit(tx: Transaction, { web, via }: ClientRequest): WebResponse | undefined {
  const { gossip } = tx.node;
  if (gossip === undefined) return undefined;
  tx.gossip({ kind: 'client-request' });
  if (via !== undefined) {
    tx.gossip({ kind: 'contact', peer: via.from });
    tx.memory.deadlineMonoMs =
      tx.now.monoMs + (via.isSpent ? ACME_LIMITS.relayedSpentMs : ACME_LIMITS.relayedMs);
  }
  const mayAnswer = gossip.isSynced || !readsRecords(web);
  const isRefused = via !== undefined && gossip.refuses(via.from);
  if (mayAnswer && !gossip.membership.isStopped && !isRefused) return undefined;
  const busy = notReadyAnswer(tx);
  return { ...rejectRequest(tx.node, web.method === 'POST', busy), handedBack: 'not taken' };
}

function notReadyAnswer({ unready }: Transaction): Answer {
  return busyAnswer(`this node is not ready: ${unready}`);
}

/** Runs the handler of a request, or forwards it. Returns the response, or what to wait for. */
function dispatch(tx: Transaction, input: ClientRequest): WebResponse | Wait {
  const { gossip } = tx.node;
  const { web } = input;
  const [path = '', search = ''] = splitOnce(web.target, '?');
  const match = findRoute(path);
  try {
    if (match === undefined) throw malformed('not found', { status: 404 });
    const elsewhere = gossip && relay(tx, gossip, input, match.route.isIdempotent);
    if (elsewhere?.kind === 'wait') return elsewhere;
    if (elsewhere?.kind === 'yours') return YOURS;
    if (elsewhere?.kind === 'relayed') {
      const { from, answer } = elsewhere;
      const type = parseProblemType(answer);
      const { status, headers, body } = answer;
      const response = { status, headers, body, route: match.route.name, from };
      return type === undefined ? response : { ...response, problem: type };
    }
    const result = runRoute(tx, input, match.route, match.ids, readQuery(search));
    const outcome = result.kind === 'throttled' ? defer(tx, input, result) : result;
    if (outcome.kind === 'wait') return outcome;
    if (outcome.kind === 'yours') return YOURS;
    if (outcome.kind === 'refused') return frame(tx, web, match.route, outcome.answer, BUSY);
    return frame(tx, web, match.route, outcome.answer, undefined);
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    const isSure = match === undefined || isKnown(tx, error);
    if (!isSure) return frame(tx, web, match?.route, UNSURE, BUSY);
    return frame(
      tx,
      web,
      match?.route,
      problemAnswer(match ? qualified(tx, error) : error),
      error.type,
    );
  }
}

/** Whether an error is certain: all relevant peers, including the object's creator, responded. */
function isKnown(tx: Transaction, error: Problem): boolean {
  const circle = coverageOf(error);
  if (circle === 'nobody') return true;
  const isForCreator = error.status === 404 || error.extras.isForCreator === true;
  return tx.syncBarrier('a refusal', circle) && !(isServedAsFallback(tx) && isForCreator);
}

/** Says so if an error is sent without a node that might have prevented it. */
function qualified(tx: Transaction, error: Problem): Problem {
  if (coverageOf(error) === 'nobody' || unreachablePeers(tx).length === 0) return error;
  const detail = `${error.message} (a cluster node is unreachable and may have newer data)`;
  return problem(error.type, detail, error.extras);
}

function runRoute(
  tx: Transaction,
  input: ClientRequest,
  route: Route,
  ids: readonly string[],
  query: ReadonlyMap<string, string>,
): Outcome | Throttled {
  const { policy } = tx;
  const client = countedClient(policy, input.web.client);
  const web = client === undefined ? input.web : { ...input.web, client };
  const methods = route.signer === 'none' ? OPEN_METHODS : SIGNED_METHODS;
  if (web.method === 'OPTIONS') return preflight(methods);
  if (!methods.includes(web.method)) {
    const allow = methods.join(', ');
    throw malformed(`${web.method} is not allowed here; use ${allow}`, {
      status: 405,
      headers: { Allow: allow },
    });
  }
  if (web.method !== 'POST') return route.run({ tx, policy, web, ids, query, signed: undefined });
  const signer = route.signer === 'none' ? 'either' : route.signer;
  const request = signedRequest(tx, input, signer);
  checkPayload(route, request);
  return route.run({ tx, policy, web, ids, query, signed: request });
}

/** The request is authenticated, so its nonce is spent. */
function defer(tx: Transaction, { request, via }: ClientRequest, work: Work): Deferred {
  if (tx.node.gossip?.membership.isStopped) return { kind: 'refused', answer: notReadyAnswer(tx) };
  // A call between nodes would time out in the queue, and the caller may be less busy.
  if (via !== undefined) return { kind: 'yours' };
  const queued = queueWork(tx, request, work);
  if (typeof queued !== 'string') return { kind: 'wait', ...queued };
  return { kind: 'refused', answer: busyAnswer(`${queued}; try again`) };
}

const signedOf = slot((_: Memory): { request?: SignedRequest } => ({}));

/** Authenticates only once, however often the input runs. The account may change in between. */
function signedRequest(tx: Transaction, { web }: ClientRequest, signer: Signer): SignedRequest {
  const signed = signedOf(tx.memory);
  if (signed.request !== undefined) return withCurrentAccount(tx, signed.request);
  signed.request = authenticate(tx, web, signer);
  return signed.request;
}

function checkPayload(route: Route, request: SignedRequest): void {
  if (route.payload === 'get' && request.payload !== undefined) {
    throw malformed('this resource requires POST-as-GET: the payload must be empty');
  }
  if (route.payload === 'post' && request.payload === undefined) {
    throw malformed('this resource requires a JSON object as its payload, not an empty payload');
  }
}

function frame(
  tx: Transaction,
  web: WebRequest,
  route: Route | undefined,
  content: Answer,
  problemType: string | undefined,
): WebResponse {
  const needsNonce = web.method === 'POST' || route?.name === 'new-nonce';
  return renderAnswer(tx.policy, content, {
    route: route?.name ?? 'none',
    nonce: needsNonce ? noncesOf(tx.node).issue(tx.now.monoMs) : undefined,
    indexLink: web.target.startsWith('/acme/') && route?.name !== 'directory',
    problem: problemType,
  });
}

/** CORS (WHATWG Fetch §3.2): browsers send a preflight request before they POST JOSE. */
function preflight(methods: readonly string[]): Outcome {
  return answer(204, {
    headers: {
      'Access-Control-Allow-Methods': methods.join(', '),
      'Access-Control-Allow-Headers': 'Content-Type',
      'Access-Control-Max-Age': '86400',
    },
  });
}

function findRoute(
  path: string,
): { readonly route: Route; readonly ids: readonly string[] } | undefined {
  if (!path.startsWith('/')) return undefined;
  const segments = path.slice(1).split('/');
  const route = BY_LENGTH.get(segments.length)?.find(({ path: wanted }) => {
    return wanted.every((want, index) => {
      return want === '*' ? SEGMENT.test(segments[index]!) : want === segments[index];
    });
  });
  if (route === undefined) return undefined;
  return { route, ids: segments.filter((_, index) => route.path[index] === '*') };
}

function readQuery(search: string): ReadonlyMap<string, string> {
  if (search === '') return NO_QUERY;
  const pairs = search.split('&').filter((pair) => pair !== '');
  return new Map(pairs.map((pair) => splitOnce(pair, '=') as [string, string]));
}

function splitOnce(text: string, separator: string): [string, string] {
  const at = text.indexOf(separator);
  return at < 0 ? [text, ''] : [text.slice(0, at), text.slice(at + separator.length)];
}

function caCertificate(name: keyof typeof CA_PATHS, run: (call: CaCall) => Outcome): Route {
  return { ...open(name, CA_PATHS[name], run), runWithoutNode: run };
}

function open(
  name: string,
  path: string,
  run: Route['run'],
  about: Route['about'] = 'this node',
): Route {
  return {
    name,
    path: path.split('/'),
    signer: 'none',
    payload: 'get',
    about,
    isIdempotent: true,
    run,
  };
}

function signed<S extends Signer>(
  name: string,
  path: string,
  signer: S,
  payload: Route['payload'],
  handler: (call: CallSignedBy<S>) => Outcome | Throttled,
): Route {
  const run: Route['run'] = (call) => {
    assert(hasSigner(call, signer), 'the request must be authenticated as its route requires');
    return handler(call);
  };
  return {
    name,
    path: path.split('/'),
    signer,
    payload,
    about: 'records',
    isIdempotent: true,
    run,
  };
}

/** A route that requires a payload, which `checkPayload` enforces. */
function post<S extends Signer>(
  name: string,
  path: string,
  signer: S,
  handler: (call: WithPayload<CallSignedBy<S>>) => Outcome | Throttled,
): Route {
  return signed(name, path, signer, 'post', (call) => {
    assert(hasPayload(call), 'the payload must be checked before the handler runs');
    return handler(call);
  });
}

function nonIdempotent(route: Route): Route {
  return { ...route, isIdempotent: false };
}
