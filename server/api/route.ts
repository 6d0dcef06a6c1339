// The definition of an admin route and the arguments of its handler. Invariant: a
// handler runs only for a caller whose role allows it, and only with validated input.

import type { IncomingMessage } from 'node:http';
import type { Report } from '../../core/lib/event.ts';
import type { Explanation } from '../../core/lib/explanation.ts';
import { mayAct, type Role } from '../../core/lib/role.ts';
import { type Refusal, type Result, refusal } from '../../core/runtime/result.ts';
import type { ClusterSecret } from '../../io/peer/identity/cluster-secret.ts';
import type { Reader } from '../../io/store/reader.ts';
import type { SqliteInfo } from '../../io/store/store.ts';
import type { Config } from '../config/config.ts';
import type { HealthMonitor } from '../health/monitor.ts';
import type { OperatorSide } from '../node/engine.ts';
import type { Reloaded } from '../node/live-config.ts';
import type { Answer } from './answer.ts';
import type { Returns } from './schema.ts';
import type { Inputs, Shape, Values } from './shape.ts';

export type Method = 'GET' | 'POST' | 'PUT' | 'DELETE';

/** The caller, as named in the log and the audit log. */
export interface Caller {
  /** An operator's name, or `local operator` for the CLI on this host. */
  readonly name: string;
  readonly role: Role;
  /** If set, the caller may only view, issue and revoke certificates from these CAs. */
  readonly cas?: readonly string[];
  readonly id?: string;
}

export const ANONYMOUS: Caller = { name: 'nobody', role: 'auditor' };

export interface RouteRequest<
  Params extends string = string,
  Query extends Shape = Shape,
  Body extends Shape = Shape,
> {
  readonly caller: Caller;
  /** The decoded value of each `{name}` in the path. */
  readonly params: { readonly [name in Params]: string };
  readonly query: Values<Query>;
  readonly body: Values<Body>;
  /** The running node, acting in the caller's name. Using it while stopped yields a 503. */
  readonly node: OperatorSide;
  /** Services that are available even while the node is stopped. */
  readonly server: ServerSide;
  readonly message: IncomingMessage;
  readonly authenticator: Authenticator;
}

/** Features declare further members. */
export interface ServerSide {
  /** Reloads the config file at an operator's request. */
  readonly reload: (by: string) => Reloaded;
  /** `settled` resolves once the events reported so far are stored. */
  readonly audit: { readonly report: Report; settled(): Promise<void> };
  /** Why the node is not ready, as /readyz tells any caller. */
  readonly unreadyReason: () => string | undefined;
  /** What to tell the caller of a route that has changed something, if anything. */
  readonly writeWarning?: () => Explanation | undefined;
  readonly config: () => Config;
  /** Reads the node's database directly, bypassing the core. */
  readonly reader: Reader;
  readonly secret: () => ClusterSecret;
  readonly health: HealthMonitor;
  readonly version: string;
  /** Absent unless the node's database is SQLite. */
  readonly sqlite?: SqliteInfo;
}

/** The admin API as one caller sees it from within the server. It changes nothing. */
export interface LocalApi {
  /** `target` is a path with its query. With a method other than GET, it only checks the role. */
  request(method: Method, target: string): Promise<Result>;
}

/** The caller, and any new session cookie for the browser. */
export type Authenticated = { readonly caller: Caller; readonly cookie?: string };
export type Identified = Authenticated | { readonly refused: Refusal };

/** Identifies callers, and starts and ends their sessions. Undefined means that the node stopped. */
export interface Authenticator {
  identify(message: IncomingMessage, body: Uint8Array): Promise<Identified | undefined>;
  begin(message: IncomingMessage, token: string): Promise<Answer | undefined>;
  /** Logs in with the secret from the one-time link that a new server prints. */
  beginFirst(message: IncomingMessage, secret: string): Promise<Answer | undefined>;
  end(message: IncomingMessage, caller: Caller): Promise<Answer | undefined>;
}

export interface Route {
  readonly method: Method;
  /** `{name}` matches one path segment. */
  readonly path: `/admin/${string}`;
  /** The minimum role. `nobody` means that no authentication is required. */
  readonly minRole: Role | 'nobody';
  /** Also open to operators restricted to some CAs. The handler must hide the other CAs. */
  readonly isByCa?: true;
  /**
   * Whether the node syncs with its peers before the handler runs, and reports those that it cannot
   * reach (sync.ts). By default it does for GET. A command of the core syncs by itself.
   */
  readonly syncsFirst?: boolean;
  /** What to tell the caller of a successful GET request, if anything. */
  readonly warning?: (server: ServerSide) => Promise<Explanation | undefined>;
  /** What it does, in one sentence. */
  readonly description: string;
  /** The body of a 200 response. */
  readonly returns: Returns;
  readonly query: Shape;
  readonly body: Shape;
  /** Overrides the default limit on the body size. */
  readonly maxBytes?: number;
  /** Resolves to undefined if the node stopped before it finished. */
  readonly run: (request: RouteRequest) => Promise<Answer | undefined>;
}

/**
 * Thrown by a handler when an operator who is restricted to some CAs requests something from
 * another CA. It is audited as denied, and answered as not found.
 */
export class OutOfScope extends Error {
  readonly answer: Refusal;

  constructor(answer: Refusal) {
    super('of another CA');
    this.answer = answer;
  }
}

/** Why the caller may not use this route; undefined if access is allowed. */
export function refuseRole(
  { name, role, cas }: Caller,
  { minRole, isByCa }: Route,
): Refusal | undefined {
  if (minRole === 'nobody') return undefined;
  if (cas !== undefined && isByCa !== true) {
    const error = `${name} is restricted to certificates from these CAs: ${cas.join(', ')}`;
    return refusal('permission_denied', error, 'ask an administrator for access');
  }
  if (mayAct(role, minRole)) return undefined;
  const error = `this requires the ${minRole} role, but ${name} has the ${role} role`;
  return refusal('permission_denied', error, 'ask an administrator for access');
}

type ParamsOf<Path extends string> = Path extends `${string}{${infer Name}}${infer Rest}`
  ? Name | ParamsOf<Rest>
  : never;

/** Each list of routes that the CLI calls is added here, by declaration merging. */
// biome-ignore lint/suspicious/noEmptyInterface: the features fill it
export interface RouteLists {}

export interface TypedRoute<Name, Input, Response> extends Route {
  /** Never set. `input` has the parameters of the path, the query and the body. */
  readonly types?: { readonly name: Name; readonly input: Input; readonly response: Response };
}

/** The types of each route, by a name such as `GET /admin/certs/{serial}`. */
export type Api = {
  [T in NonNullable<RouteLists[keyof RouteLists][number]['types']> as T['name']]: T;
};

/** Defines a route, type-checking its handler against its path, query and body. */
export function route<
  const Verb extends Method,
  const Path extends `/admin/${string}`,
  Response,
  const Query extends Shape = Record<never, never>,
  const Body extends Shape = Record<never, never>,
>(
  row: Omit<Route, 'returns' | 'query' | 'body' | 'run'> & {
    readonly method: Verb;
    readonly path: Path;
    readonly returns: Returns<Response>;
    readonly query?: Query;
    readonly body?: Body;
    readonly run: (
      request: RouteRequest<ParamsOf<Path>, Query, Body>,
    ) => Promise<Answer | undefined>;
  },
): NoInfer<
  TypedRoute<`${Verb} ${Path}`, Record<ParamsOf<Path>, string> & Inputs<Query & Body>, Response>
> {
  return { query: {}, body: {}, ...row } as unknown as Route;
}
