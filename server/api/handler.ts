// Handles admin API requests: authenticates the caller, checks the role, validates the input, and
// runs the route's handler. Invariant: no handler runs for a caller whose
// role does not allow it, and every error says what to do.

import type { IncomingMessage } from 'node:http';
import { notReady } from '../../core/admin/errors.ts';
import { assert } from '../../core/lib/assert.ts';
import { type Explanation, explanationText } from '../../core/lib/explanation.ts';
import { parseJson } from '../../core/lib/json.ts';
import { done, type Refusal, refusal } from '../../core/runtime/result.ts';
import { Intake } from '../../io/peer/intake.ts';
import { describeCaller, describeSender } from '../http/client-address.ts';
import { EXPLANATION_HEADER, encodeExplanation } from '../http/explanation.ts';
import type { Engine } from '../node/engine.ts';
import { type Answer, rendered, withCookie, withHeader } from './answer.ts';
import { isEncrypted, isForged, isLocalConnection, queryString } from './caller.ts';
import {
  DRY_RUN,
  UNREACHABLE_HEADER,
  UNREACHABLE_NAMES_HEADER,
  WARNING_HEADER,
} from './headers.ts';
import type { Refusals } from './refusals.ts';
import { explainOtherRelease, RELEASE_PARAMETER, releaseOf } from './release.ts';
import {
  ANONYMOUS,
  type Authenticated,
  type Authenticator,
  type Caller,
  type Identified,
  type LocalApi,
  OutOfScope,
  type Route,
  type RouteRequest,
  refuseRole,
  type ServerSide,
} from './route.ts';
import { createRouter, type Found, type Router } from './router.ts';
import { BadRequest, readBody, readQuery } from './shape.ts';
import { qualified, syncFor } from './sync.ts';

const MAX_BYTES = 64 * 1024;
const FORGED = refusal(
  'cross_site_request',
  'cross-site requests are not allowed',
  'open the web console directly',
);
export const HTTPS_REQUIRED: Refusal = refusal(
  'https_required',
  'requests from other hosts must use HTTPS',
  "use https:// with the same address, or run akamu on the node's host",
);

const ALLOWED = done({ allowed: true });
const NOTHING = new Uint8Array();

/** The admin API for the viewer of a console page, with what qualifies its answers so far. */
export interface PageApi extends Authenticated, LocalApi {
  readonly unreachable: ReadonlyMap<string, string>;
  readonly warnings: ReadonlyMap<string, Explanation>;
}

/** A request with its route and its authenticated caller. */
interface Call extends Found {
  readonly caller: Caller;
  readonly message: IncomingMessage;
  /** Collects the names of the nodes whose records the answer may be missing, by URL. */
  readonly unreachable: Map<string, string>;
  /** An earlier request for the same page has synced. */
  readonly hasSynced?: boolean;
}

/** Thrown when a handler uses the node while it is stopped. */
class Stopped extends Error {}

export class OperatorRoutes {
  readonly #router: Router;
  readonly #view: Engine['operator'];
  readonly #server: ServerSide;
  readonly #authenticator: Authenticator;
  readonly #refusals: Refusals;
  readonly #intake = new Intake();

  constructor(
    routes: readonly Route[],
    view: Engine['operator'],
    server: ServerSide,
    authenticator: Authenticator,
    refusals: Refusals,
  ) {
    this.#router = createRouter(routes);
    this.#view = view;
    this.#server = server;
    this.#authenticator = authenticator;
    this.#refusals = refusals;
  }

  /** The methods that a path supports. Empty if it is not an API path. */
  methods(path: string): readonly string[] {
    return this.#router(path).map(({ route }) => route.method);
  }

  /** Handles an API request. Resolves to undefined if the client has disconnected. */
  async answer(path: string, message: IncomingMessage): Promise<Answer | undefined> {
    const refused = checkTransport(message);
    if (refused !== undefined) return refused;
    const found = this.#router(path).find(({ route }) => route.method === message.method)!;
    if (
      message.method !== 'GET' &&
      !/^application\/json\b/i.test(message.headers['content-type'] ?? '')
    ) {
      const fix = 'send Content-Type: application/json, even without a body';
      return refusal('unsupported_media_type', 'the content type must be application/json', fix);
    }
    const { minRole, maxBytes = MAX_BYTES } = found.route;
    const answer = await this.#intake.take(message, maxBytes, async (bytes) => {
      const identified: Identified | undefined =
        minRole === 'nobody'
          ? { caller: ANONYMOUS }
          : await this.#authenticator.identify(message, bytes);
      if (identified === undefined) return this.#notReady();
      if ('refused' in identified) return identified.refused;
      const { caller, cookie } = identified;
      const unreachable = new Map<string, string>();
      const call = { ...found, caller, message, unreachable };
      const denied = await this.#authorize(call);
      if (denied !== undefined) return denied;
      const query = new URLSearchParams(queryString(message));
      const otherRelease = checkRelease(query, this.#server.version);
      if (otherRelease !== undefined) return otherRelease;
      query.delete(RELEASE_PARAMETER);
      if (query.toString() === DRY_RUN) return ALLOWED;
      let response = await this.#run(call, bytes, query);
      if (unreachable.size > 0) {
        const names = [...unreachable.values()].map(encodeURIComponent);
        response = withHeader(response, UNREACHABLE_HEADER, [...unreachable.keys()].join(' '));
        response = withHeader(response, UNREACHABLE_NAMES_HEADER, names.join(' '));
      }
      if (message.method !== 'GET') await this.#server.audit.settled();
      const warning = await this.#warning(found.route);
      if (warning !== undefined && rendered(response).status === 200) {
        response = withHeader(response, WARNING_HEADER, explanationText(warning));
        response = withHeader(response, EXPLANATION_HEADER, encodeExplanation(warning));
      }
      return cookie === undefined ? response : withCookie(response, cookie);
    });
    if (typeof answer !== 'string') return answer;
    if (answer === 'disconnected') return undefined;
    if (answer === 'busy')
      return refusal('unavailable', 'too many requests in progress', 'retry in a moment');
    return refusal('too_large', 'the request body is too large', `send at most ${maxBytes} bytes`);
  }

  /** Identifies the viewer of a web console page, or returns why the viewer is rejected. */
  async pageApi(message: IncomingMessage): Promise<PageApi | { readonly refused: Refusal }> {
    const refused = checkTransport(message);
    if (refused !== undefined) return { refused };
    const identified = await this.#authenticator.identify(message, NOTHING);
    if (identified === undefined) return { refused: this.#notReady() };
    if ('refused' in identified) return identified;
    const { caller } = identified;
    const unreachable = new Map<string, string>();
    const warnings = new Map<string, Explanation>();
    let hasSynced = false;
    const request: LocalApi['request'] = async (method, target) => {
      const [path = '', ...search] = target.split('?');
      const found = this.#router(path).find(({ route }) => route.method === method)!;
      const query = new URLSearchParams(search.join('?'));
      const call = { ...found, caller, message, unreachable, hasSynced };
      const result =
        (await this.#authorize(call)) ??
        (method === 'GET' ? await this.#run(call, NOTHING, query) : ALLOWED);
      assert('ok' in result, 'a route that a console page reads must return a result, not a file');
      hasSynced ||= result.ok && method === 'GET' && found.route.syncsFirst !== false;
      const warning = result.ok ? await this.#warning(found.route) : undefined;
      if (warning) warnings.set(warning.problem, warning);
      return result;
    };
    return { ...identified, request, unreachable, warnings };
  }

  /** What to tell the caller if the request has succeeded. */
  async #warning({ method, minRole, warning }: Route): Promise<Explanation | undefined> {
    if (method === 'GET') return warning?.(this.#server);
    return minRole === 'nobody' ? undefined : this.#server.writeWarning?.();
  }

  /** The response when the node cannot run a request. It may have recovered since. */
  #notReady(): Refusal {
    return notReady(this.#server.unreadyReason() ?? 'recovering');
  }

  /** Undefined if the caller is allowed. A denial is audited before the response is sent. */
  async #authorize(call: Call): Promise<Refusal | undefined> {
    const refused = refuseRole(call.caller, call.route);
    return refused && this.#deny(call, refused);
  }

  async #deny({ caller, route, message }: Call, refused: Refusal): Promise<Refusal> {
    const sender = describeCaller(message, this.#server.config());
    const isNew = this.#refusals.add({ caller, route, ...sender });
    if (isNew) await this.#server.audit.settled();
    return refused;
  }

  async #run(call: Call, bytes: Uint8Array, query: URLSearchParams): Promise<Answer> {
    try {
      const request = this.#parse(call, bytes, query);
      const unreachable = call.hasSynced
        ? []
        : await syncFor(call.route, request.query, this.#view());
      for (const [url, name] of unreachable) call.unreachable.set(url, name);
      const answer = await call.route.run(request).catch((error: unknown) => {
        if (error instanceof OutOfScope) return this.#deny(call, error.answer);
        throw error;
      });
      return qualified(answer ?? this.#notReady(), [...call.unreachable.values()]);
    } catch (error) {
      if (error instanceof Stopped) return this.#notReady();
      if (!(error instanceof BadRequest)) throw error;
      const { message, fix, field } = error;
      return refusal('invalid_request', message, fix, field === undefined ? {} : { field });
    }
  }

  #parse(
    { route, params, caller, message }: Call,
    bytes: Uint8Array,
    query: URLSearchParams,
  ): RouteRequest {
    const view = this.#view;
    // The local operator has no ID, and is on this host by definition.
    const sender =
      caller.id === undefined ? undefined : describeSender(message, this.#server.config());
    return {
      caller,
      params: Object.fromEntries([...params].map(([name, text]) => [name, decode(text)])),
      query: readQuery(route.query, query),
      body: readBody(route.body, bytes.length === 0 ? undefined : parse(bytes)),
      server: this.#server,
      message,
      authenticator: this.#authenticator,
      get node() {
        const node = view(caller.name, sender);
        if (node === 'stopped') throw new Stopped();
        return node;
      },
    };
  }
}

/** Rejects cross-site and remote plaintext requests, whatever their credentials. */
function checkTransport(message: IncomingMessage): Refusal | undefined {
  if (isForged(message)) return FORGED;
  return isLocalConnection(message) || isEncrypted(message) ? undefined : HTTPS_REQUIRED;
}

/** Rejects a command of another release. Other clients name none. */
function checkRelease(query: URLSearchParams, version: string): Refusal | undefined {
  const command = query.get(RELEASE_PARAMETER);
  if (command === null || command === releaseOf(version)) return undefined;
  const { problem, fix } = explainOtherRelease(releaseOf(version), command);
  return refusal('invalid_request', problem, fix, { field: RELEASE_PARAMETER });
}

function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw new BadRequest('invalid percent-encoding in the path', 'encode a literal % as %25');
  }
}

function parse(bytes: Uint8Array): unknown {
  const json = parseJson(Buffer.from(bytes).toString('utf8'));
  if (json !== undefined) return json;
  throw new BadRequest('the request body is not valid JSON', 'send a JSON object');
}
