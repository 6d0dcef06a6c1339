// A row of the table of what operators can ask (routes.ts), and what its handler gets.
// Invariant: a handler runs only for a caller whose role allows it, with values of the row's shapes.

import { mayAct, type Role } from '../../core/contract/role.ts';
import type { Tokenless } from '../../core/operators/tokenless.ts';
import { type Refusal, refusal } from '../../core/runtime/result.ts';
import type { Config } from '../../io/config/index.ts';
import type { Reader } from '../../io/store/reader.ts';
import type { SqliteInfo } from '../../io/store/store.ts';
import type { AnswerReading } from '../../io/validate/mail-answer.ts';
import type { AuditLog } from '../node/audit-log.ts';
import type { CosignerStatus } from '../node/cosigners.ts';
import type { OperatorSide } from '../node/engine.ts';
import type { Reloaded } from '../node/live-config.ts';
import type { Authorities } from '../node/policy.ts';
import type { StatisticsService } from '../records/statistics.ts';
import type { Answer } from './answer.ts';
import type { Returns } from './schema.ts';
import type { Shape, Values } from './shape.ts';

export const METHODS = ['GET', 'POST', 'PUT', 'DELETE'] as const;
export type Method = (typeof METHODS)[number];

/** Who asks, as the log and the audit log name him. */
export interface Caller {
  /** The name of an operator, or `local operator` for the command line of this host. */
  readonly name: string;
  readonly role: Role;
  /** The only CAs whose certificates he may see and revoke; he may do nothing else then. */
  readonly cas?: readonly string[];
  /** Of an operator. */
  readonly id?: string;
  /** Set for a program on this host that sent no credentials to a node without operators. */
  readonly tokenless?: Exclude<Tokenless, 'denied'>;
}

/** Of whoever has yet to say who he is. */
export const NOBODY: Caller = { name: 'nobody', role: 'auditor' };

/** What a handler gets. */
export interface Asked<
  Params extends string = string,
  Query extends Shape = Shape,
  Body extends Shape = Shape,
> {
  readonly who: Caller;
  /** What stands for each `{name}` of the path, decoded. */
  readonly params: { readonly [name in Params]: string };
  readonly query: Values<Query>;
  readonly body: Values<Body>;
  /** The running node, which does everything in the name of the caller; while none runs, 503. */
  readonly node: OperatorSide;
  /** What the server does whether its node runs or not. */
  readonly server: ServerSide;
  readonly session: SessionSide;
}

export interface ServerSide {
  /** Reads the configuration again, because an operator wants it. */
  readonly reload: (by: string) => Reloaded;
  readonly audit: Pick<AuditLog, 'report' | 'settled'>;
  /** In force now. */
  readonly config: () => Config;
  /** The database of the node, beside the node. */
  readonly reader: Reader;
  readonly statistics: StatisticsService;
  readonly authorities: Authorities;
  /** Of Akamu. */
  readonly version: string;
  /** Absent unless the node's database is SQLite. */
  readonly sqlite?: SqliteInfo;
  /** Those of the issuance log. */
  readonly cosigners: () => readonly CosignerStatus[];
  /** What an answer to a mail of this CA says, and whether that can be believed. */
  readonly readMailAnswer: (mail: Uint8Array) => Promise<AnswerReading>;
}

/** The session of a browser: what it begins, keeps and ends with. */
export interface SessionSide {
  /** With the token of an operator. */
  readonly begin: (token: string) => Promise<Answer | undefined>;
  /** With the secret of the link that a new server has printed. */
  readonly beginFirst: (secret: string) => Promise<Answer | undefined>;
  readonly end: () => Promise<Answer | undefined>;
}

export interface Route {
  readonly method: Method;
  /** `{name}` stands for any text without a slash. */
  readonly path: `/admin/${string}`;
  /** Those above it may as well. */
  readonly least: Role | 'nobody';
  /** Also for who is limited to some CAs: the handler sees to it that he gets no others. */
  readonly isByCa?: true;
  /**
   * Before the first operator exists, programs on this host need no credentials once the node is ready.
   * `never`: the route grants lasting access, and behind a local proxy everyone seems to be on this host.
   */
  readonly tokenless?: 'never' | 'also while joining';
  /** What it does, in one sentence. */
  readonly does: string;
  /** The body of a 200 response, from schemas/. */
  readonly returns: Returns;
  readonly query: Shape;
  readonly body: Shape;
  /** Of a body, where it may be longer than others. */
  readonly maxBytes?: number;
  /** Undefined when the node stopped before it was done. */
  readonly run: (asked: Asked) => Promise<Answer | undefined>;
}

/**
 * Thrown by a handler when somebody who is limited to some CAs wants what is of another one: it is noted
 * as refused, and answered as if there were no such thing.
 */
export class Beyond extends Error {
  readonly answer: Refusal;

  constructor(answer: Refusal) {
    super('of another CA');
    this.answer = answer;
  }
}

const USE_CLI = 'run akamu on this host as a user who can read the CA key';
const NEEDS_CREDENTIALS = refusal(
  'credentials_required',
  'this request always requires authentication',
  USE_CLI,
);
const JOINING = refusal(
  'unavailable',
  'this node is not ready, so it cannot tell whether the cluster has operators',
  `wait until /readyz returns 200, or ${USE_CLI}`,
);

/** Why somebody may not do what a row does; undefined when he may. */
export function refuseRole(
  { name, role, cas, tokenless }: Caller,
  { least, isByCa, tokenless: open }: Route,
): Refusal | undefined {
  if (least === 'nobody') return undefined;
  if (tokenless !== undefined && open === 'never') return NEEDS_CREDENTIALS;
  if (tokenless === 'unknown' && open !== 'also while joining') return JOINING;
  if (cas !== undefined && isByCa !== true) {
    const error = `${name} is restricted to certificates from these CAs: ${cas.join(', ')}`;
    return refusal('permission_denied', error, 'ask an administrator for access');
  }
  if (mayAct(role, least)) return undefined;
  const error = `this requires the ${least} role, but ${name} has the ${role} role`;
  return refusal('permission_denied', error, 'ask an administrator for access');
}

type ParamsOf<Path extends string> = Path extends `${string}{${infer Name}}${infer Rest}`
  ? Name | ParamsOf<Rest>
  : never;

/** A row, whose handler is checked against its path and its shapes. */
export function route<
  const Path extends `/admin/${string}`,
  const Query extends Shape = Record<never, never>,
  const Body extends Shape = Record<never, never>,
>(row: {
  readonly method: Method;
  readonly path: Path;
  readonly least: Role | 'nobody';
  readonly isByCa?: true;
  readonly tokenless?: NonNullable<Route['tokenless']>;
  readonly does: string;
  readonly returns: Returns;
  readonly query?: Query;
  readonly body?: Body;
  readonly maxBytes?: number;
  readonly run: (asked: Asked<ParamsOf<Path>, Query, Body>) => Promise<Answer | undefined>;
}): Route {
  return { query: {}, body: {}, ...row } as unknown as Route;
}
