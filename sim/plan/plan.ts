// A plan: the options of a run and an explicit, time-ordered list of decisions, as plain JSON. A
// seed generates a plan, and a scenario file spells one out. Removing a decision removes that event
// without shifting any other. Whatever the plan leaves open, such as message latency, is derived
// from the seed. sim/faults.ts and the actors execute the decisions.
//
// Times and durations are whole virtual microseconds. Nodes and clients are numbered from 0.

import type { Json } from '../../core/lib/json.ts';
import { SECOND } from '../lib/clock.ts';
import type { Draws } from '../lib/prng.ts';
import type { Options } from './options.ts';

export type WorkloadName = 'acme' | 'kv';

export type Endpoint = number;

/** Endpoint of client 0. */
export const CLIENTS = 1000;

export function clientEndpoint(client: number): Endpoint {
  return CLIENTS + client;
}

/** `n3` for node 3, `c3` for client 3. */
export function endpointName(endpoint: Endpoint): string {
  return endpoint >= CLIENTS ? `c${endpoint - CLIENTS}` : `n${endpoint}`;
}

interface At {
  readonly atUs: number;
}
interface Aimed {
  /** From `atUs` on, the decision waits for this window (timing/window.ts) to open at its node. */
  readonly when?: string;
}
interface Movable extends Aimed {
  /** It waits for the window at every node. The first to open it trades places with its own. */
  readonly anyNode?: boolean;
}
interface On extends At {
  readonly node: number;
}
interface Span extends At {
  /** The duration, cut short by the healing at the end of the safety phase. */
  readonly forUs: number;
}

/**
 * `renamed`: the host gets a new name. `shared`: a rehearsal has run on it, with its own config file
 * and database. `standby`: the node moves to a host where a rehearsal has run with the node's settings.
 */
export const HOST_CHANGES = ['renamed', 'shared', 'standby'] as const;
export type HostChange = (typeof HOST_CHANGES)[number];

interface Restart extends On, Movable {
  readonly host?: HostChange;
}

/** The process crashes at the `boundary`-th effect or sync boundary after `atUs`. */
export interface CrashDecision extends Restart {
  readonly kind: 'crash';
  readonly boundary: number;
  /** Count only boundaries where a change is not yet durable or its effects not yet visible. */
  readonly unsynced?: boolean;
  /** Time until the restart. */
  readonly downUs: number;
}

/** The same, but the machine and its disk are lost permanently. */
export interface DestroyDecision extends On, Aimed, Pick<CrashDecision, 'boundary' | 'unsynced'> {
  readonly kind: 'destroy';
}

/** The process freezes: it takes no input and timers fire late, but connections stay open. */
export interface PauseDecision extends On, Span, Movable {
  readonly kind: 'pause';
  /** The whole machine is suspended, so its monotonic clock stops too. */
  readonly suspend: boolean;
}

/** Changes a machine's clocks. Drift lasts for `forUs`; jumps persist. */
export interface ClockDecision extends On, Span, Movable {
  readonly kind: 'clock';
  readonly wallByUs: number;
  readonly monoByUs: number;
  readonly wallPpm: number;
  readonly monoPpm: number;
}

/** Commits and reads take `slowdown` times as long, or the next commit fails, or all I/O hangs. */
export interface DiskDecision extends On, Span, Movable {
  readonly kind: 'disk';
  readonly slowdown: number;
  readonly fails: boolean;
  readonly hangs: boolean;
}

/** Restores, at `atUs`, a backup taken at `backupUs`. */
export interface RestoreDecision extends Restart {
  readonly kind: 'restore';
  readonly backupUs: number;
  readonly downUs: number;
}

/** The node restarts with an empty disk. */
export interface EmptyDecision extends Restart {
  readonly kind: 'empty';
  readonly downUs: number;
}

/** The node restarts with one record missing, and has to scrub its store. */
export interface DamageDecision extends On, Movable {
  readonly kind: 'damage';
  /** A record kind, `any`, or `internal` for the kinds that clients never see. */
  readonly loses: string;
  /** The index of the record, in key order. */
  readonly pick: number;
  readonly downUs: number;
}

/** The node restarts with a copy of the durable state of `source`, including its identity. */
export interface CloneDecision extends On, Movable {
  readonly kind: 'clone';
  readonly source: number;
  readonly downUs: number;
}

/** The node restarts with a release that speaks another protocol, and after `forUs` with this one. */
export interface ProtocolDecision extends On, Span, Movable {
  readonly kind: 'protocol';
  /** The protocol is the next one, and not the previous one. */
  readonly newer: boolean;
}

/** What a firewall does with a call that it blocks. */
export const FIREWALLS = ['none', 'drop', 'reject'] as const;
export type Firewall = (typeof FIREWALLS)[number];

/** Blocks messages from `from` to `to`, and also the reverse if `bothWays` is set. */
export interface PartitionDecision extends Span, Movable {
  readonly kind: 'partition';
  readonly from: readonly number[];
  readonly to: readonly number[];
  readonly bothWays: boolean;
  /** A firewall blocks only calls, and lets the responses to the other side's calls pass. */
  readonly firewall?: Firewall;
}

/** Degrades one direction of a link, temporarily overriding the options of the same names. */
export interface LinkDecision extends Span, Movable {
  readonly kind: 'link';
  readonly from: number;
  readonly to: number;
  readonly delayUs: number;
  readonly lossPpm: number;
  readonly duplicatePpm: number;
  readonly corruptPpm: number;
}

export const MESSAGE_FATES = [
  'lost',
  'duplicated',
  'replayed',
  'reordered',
  'corrupted',
  'altered',
] as const;
export type MessageFate = (typeof MESSAGE_FATES)[number];

/** Decides the fate of one message: the first that `from` sends to `to` at or after `atUs`. */
export interface MessageDecision extends At, Movable {
  readonly kind: 'message';
  readonly from: Endpoint;
  readonly to: Endpoint;
  readonly fate: MessageFate;
  /** Only messages of this kind count (world/message.ts), unless it is `any`. */
  readonly type: string;
  /** How many of those messages to let pass first. */
  readonly skip: number;
  /** How much longer a `reordered` message takes, or how late a `replayed` one is. */
  readonly delayUs: number;
  /** How a Byzantine sender changes an `altered` message; otherwise `none`. */
  readonly lie: string;
}

/** How many of its peers a node's configuration lists. */
export const PEER_LISTS = ['all', 'one'] as const;
export type PeerList = (typeof PEER_LISTS)[number];

/** Reloads the configuration with these members of the policy changed. */
export interface ReloadDecision extends On, Movable {
  readonly kind: 'reload';
  /** Lasts until the next reload or restart. */
  readonly peers: PeerList;
  readonly policy: { readonly [member: string]: Json };
}

/** The node starts for the first time, configured with one peer. */
export interface JoinDecision extends On {
  readonly kind: 'join';
}

/** A permanently removed node restarts with its old data. */
export interface ReturnDecision extends On {
  readonly kind: 'return';
}

export type Fault =
  | JoinDecision
  | ReturnDecision
  | CrashDecision
  | DestroyDecision
  | PauseDecision
  | ClockDecision
  | DiskDecision
  | RestoreDecision
  | EmptyDecision
  | DamageDecision
  | CloneDecision
  | ProtocolDecision
  | PartitionDecision
  | LinkDecision
  | MessageDecision
  | ReloadDecision;

/** An ACME client's action. `with` holds the arguments of `operation`. */
export interface ClientDecision extends At, Aimed {
  readonly kind: 'client';
  readonly client: number;
  readonly operation: string;
  readonly with: { readonly [member: string]: Json };
}

/** An operator's action at a node. */
export interface OperatorDecision extends On, Aimed {
  readonly kind: 'operator';
  readonly operation: string;
  readonly with: { readonly [member: string]: Json };
}

/** A request of the key-value workload. Only a put uses `value`. */
export interface KvDecision extends On {
  readonly kind: 'kv';
  readonly operation: 'get' | 'put' | 'delete' | 'lease';
  readonly key: string;
  readonly value: number;
}

export type Decision = Fault | ClientDecision | OperatorDecision | KvDecision;

export interface Plan {
  /** Absent for `acme`. */
  readonly workload?: WorkloadName;
  /** The name of a bug that is planted in every node. */
  readonly bug?: string;
  readonly seed: number;
  readonly options: Options;
  /** Sorted by `atUs`. Simultaneous decisions run in list order. */
  readonly decisions: readonly Decision[];
}

/** Generates one category of decisions. */
export type Planner = (draws: Draws, options: Options) => readonly Decision[];

/** A stable sort by time. */
export function sorted(decisions: readonly Decision[]): readonly Decision[] {
  return [...decisions].sort((a, b) => a.atUs - b.atUs);
}

/** False for decisions at or after the end of the safety phase, which never run. */
export function happens({ atUs }: Decision, { safetySecs }: Pick<Options, 'safetySecs'>): boolean {
  return atUs < safetySecs * SECOND;
}

/** When a decision ends, including its duration or downtime. */
export function endUs(decision: Decision): number {
  if ('forUs' in decision) return decision.atUs + decision.forUs;
  if ('downUs' in decision) return decision.atUs + decision.downUs;
  return decision.atUs;
}
