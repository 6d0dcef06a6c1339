// The simulation's interfaces for checkers (the read-only `WorldView`) and actors (`World`).
// Invariant: these are the only ways to affect a run, and all are deterministic. The implementation
// is in sim/run.ts and the files that it composes.

import type { KeyedHash } from '../../core/crdt/digest.ts';
import type { Schema } from '../../core/crdt/schema.ts';
import type { Now } from '../../core/lib/time.ts';
import type { WebRequest } from '../../core/lib/web.ts';
import type { Context } from '../../core/runtime/context.ts';
import type { Waiting } from '../../core/runtime/wait-queue.ts';
import type { Draws } from '../lib/prng.ts';
import type { Timer } from '../lib/queue.ts';
import type { Options } from '../plan/options.ts';
import type { Decision, PeerList } from '../plan/plan.ts';
import type { Allowance } from './allowances.ts';
import type { ClusterSecret } from './cluster-secret.ts';
import type { Journal } from './journal.ts';
import type { LedgerView } from './ledger-view.ts';
import type { DiskView, Observation, Phase, Reply } from './observation.ts';
import type { Command, Cryptography, Policy, SimApp } from './types.ts';
import type { Unsettled, Wait } from './wait.ts';

/** A read-only view of one machine. */
export interface NodeView {
  readonly index: number;
  /** The node id it runs under. */
  readonly id: string;
  /** The ID that it has unless it is a clone. */
  readonly ownId?: string;
  /** The IDs that it had before it was rebuilt. */
  readonly formerIds?: ReadonlySet<string>;
  /** A process is running (it may be paused). */
  readonly isUp: boolean;
  readonly isPaused: boolean;
  /** What `/readyz` would report. */
  readonly isReady?: boolean;
  /** The running core, for checkers of what it would report. */
  readonly node?:
    | { readonly context: Context<SimApp>; readonly waits?: readonly Waiting[] }
    | undefined;
  /** All of its changes are durable, and no effect or load waits behind a commit. */
  readonly isClean?: boolean;
  /** How many of its tasks wait for the disk, a peer or a record. */
  readonly parked?: number;
  /** It finds its own clock wrong, and so rejects clients. */
  readonly distrustsClock?: boolean;
  /** The peers whose clocks it has found far from its own. */
  readonly skewedPeers?: readonly string[];
  readonly diskHangs?: boolean;
  /** How many times slower than usual its disk is. */
  readonly slowdown?: number;
  /** It finds that its storage hangs, and so rejects clients and peers. */
  readonly isStalled?: boolean;
  readonly disk: DiskView;
  /** How many processes have started. */
  readonly boot: number;
  /** The protocol that it speaks. */
  readonly protocol?: number;
  readonly policy: Policy;
  readonly peerList?: PeerList;
  /** Its process started on a database that had never completed a sync. */
  readonly startedEmpty?: boolean;
  /** The text of the file outside the database, which a restore does not rewind. */
  readonly sidecar?: string | undefined;
  /** The journal of the running process, if it keeps one. */
  readonly journal?: Pick<Journal, 'held' | 'isMissing' | 'written'> | undefined;
  readonly secret?: ClusterSecret;
  /** The node's own clocks. */
  now(): Now;
}

export interface WorldView {
  readonly schema: Schema;
  readonly options: Options;
  readonly seed: number;
  readonly nowUs: number;
  /** The number of the latest event, as in `--trace`. */
  readonly events: number;
  readonly ledger: LedgerView;
  readonly phase: Phase;
  readonly nodes: readonly NodeView[];
  /** The nodes bound by the invariants: not Byzantine, not removed, and not waiting to join. */
  readonly cluster: readonly NodeView[];
  /** The machines whose URLs the operator has deleted from every configuration. */
  readonly unlisted: ReadonlySet<number>;
  /** The hash function for the nodes' state digests. */
  readonly hash: KeyedHash;
  readonly crypto: Cryptography;
  /** The latest matching observations, oldest first. Only a few thousand are kept. */
  recent(isWanted: (observation: Observation) => boolean, limit: number): readonly Observation[];
  /** Counts a case in which the calling checker's invariant applied, and could have failed. */
  judged(): void;
  /**
   * Returns `applies`, and counts the allowance if so. Call it last, on a case that is otherwise a
   * violation, so that the count shows whether the allowance is needed.
   */
  excused(allowance: Allowance, applies?: boolean): boolean;
}

/** A request in flight. */
export interface OpenRequest {
  readonly call: number;
  /** The client closes the connection: no reply will come. */
  abandon(): void;
}

export interface World extends WorldView {
  readonly draws: Draws;
  /** The id of a machine that runs with its own disk. */
  nodeName(index: number): string;
  /** Runs `action` at a time (now, if it has passed). Ties run in the order scheduled. */
  schedule(atUs: number, action: () => void): Timer;
  /**
   * A client sends a request to a node. The reply may never come: the network loses messages, so a
   * client has a timeout of its own and abandons the call.
   */
  send(client: number, node: number, web: WebRequest, replied: (reply: Reply) => void): OpenRequest;
  /** Sends an operator's command to a node's admin listener. It can be lost like a request. */
  command(
    client: number,
    node: number,
    command: Command,
    replied: (reply: Reply) => void,
    by?: string,
  ): OpenRequest;
  /** Asks a node to rotate its KEM key. It can be lost like a request. */
  rotate(client: number, node: number, replied: (reply: Reply) => void): OpenRequest;
  /** Permanently stops the machine of a node that was removed from the cluster. */
  retire(node: number, how?: { readonly keepsRunning: boolean }): void;
  isRetired(node: number): boolean;
  /** Deletes the URLs of retired machines from the peers of every node, and reloads. */
  unlistRetired(): void;
  /** Writes an actor's line to the trace. */
  note(text: string, about?: { readonly node?: number; readonly client?: number }): void;
  /** Records a coverage mark. */
  mark(name: string, node?: number): void;
}

/** Returns what a client is still waiting for; undefined once it has been served. */
export type Visit = () => Wait | undefined;

/** A source of workload: clients, operators or the internet. */
export interface Actor {
  readonly name: string;
  /** The kinds of decisions this actor carries out. */
  readonly performs: readonly Decision['kind'][];
  perform(decision: Decision): void;
  /** Sends a new client to one node during a permanent fault. It retries until it is served. */
  visit?(node: number): Visit;
  /** Faults have stopped: from now on, only earlier faults may cause failures. */
  heal(): void;
  /** What this actor is still waiting for; undefined once all its work has finished. */
  unfinished(): Unsettled;
}

export type ActorFactory = (world: World) => Actor;
