// When a node serves. It reports ready once all of these hold:
//
// 1. Its start-up tasks have finished, it has not been removed, and no copy of it has taken its
//    place (`READINESS_TRANSITIONS`).
// 2. In a cluster, its initial sync is done (`isInitialSyncDone`). Otherwise it would reject
//    accounts that exist, and publish a CRL without some revocations.
// 3. Its host has working storage, a trusted clock and a signer (`unreadyReason`).
//
// Jobs and commands in the core go by the first two. ACME requests do not wait for start-up tasks.
// A `strict` node that is cut off from its peers also sends clients elsewhere (`clientService`). Its
// operators must be able to repair the cluster, so for them it stays ready.
// Invariant: the state changes only by the table, during a step of the node, and never by being
// read. Silent peers hold up a node that has served before only for a bounded time. A new node
// serves without a peer that may have data only if an operator says so.

import { assert } from '../lib/assert.ts';
import type { Transitions } from '../lib/transitions.ts';
import { type ClockVerdict, clockErrorOf } from './clocks/peer-health.ts';
import { DUPLICATE_REASON } from './members/duplicates.ts';
import type { MembershipView } from './members/membership.ts';

export type ReadinessState =
  /** Start-up tasks are reading the database. */
  | 'starting'
  /** The initial sync waits for peers. */
  | 'syncing'
  /** A new node fetches the cluster's data, or a restarted one its backlog (bootstrap/). */
  | 'downloading'
  | 'ready'
  | 'removed'
  /** It has yielded to another running copy of itself (members/duplicates.ts). */
  | 'duplicate';

export type ReadinessEvent =
  /** The last start-up task has finished. */
  | { readonly kind: 'started' }
  /** The initial sync has no source to download from, has one, or is done. */
  | { readonly kind: 'wait' | 'download'; readonly progress: string }
  | { readonly kind: 'synced' }
  | { readonly kind: 'remove' | 'yield' | 'resume' };

const STOP = { remove: 'removed', yield: 'duplicate' } as const;

// biome-ignore format: one row per state
export const READINESS_TRANSITIONS: Transitions<ReadinessState, ReadinessEvent['kind']> = {
  starting:    { ...STOP, started: 'syncing' },
  syncing:     { ...STOP, wait: 'syncing', download: 'downloading', synced: 'ready' },
  downloading: { ...STOP, wait: 'syncing', download: 'downloading', synced: 'ready' },
  ready:       { ...STOP },
  removed:     {},
  duplicate:   { remove: 'removed', resume: 'starting' },
};

/** The start-up task that every cluster node has. */
export const LOAD_MEMBERS = 'load-members';

export class Readiness {
  readonly #isInCluster: boolean;
  readonly #pendingTasks: Set<string>;
  #state: ReadinessState = 'starting';
  #progress = 'starting';

  /** `tasks`: the application's start-up tasks. */
  constructor(tasks: readonly string[], isInCluster: boolean) {
    assert(
      !tasks.includes(LOAD_MEMBERS),
      "the application's startup tasks must not include loading the members",
    );
    this.#isInCluster = isInCluster;
    this.#pendingTasks = new Set(isInCluster ? [...tasks, LOAD_MEMBERS] : tasks);
    this.#checkTasks();
  }

  get state(): ReadinessState {
    return this.#state;
  }

  /** Why the node is not ready; undefined if it is. */
  get reason(): string | undefined {
    if (this.#state === 'ready') return undefined;
    if (this.#state === 'duplicate') return DUPLICATE_REASON;
    return this.#state === 'removed' ? 'this node was removed from its cluster' : this.#progress;
  }

  /** Whether only the initial sync keeps the node from being ready. */
  get awaitsSync(): boolean {
    return 'synced' in READINESS_TRANSITIONS[this.#state];
  }

  finishTask(name: string): void {
    if (this.#pendingTasks.delete(name)) this.#checkTasks();
  }

  /** Starts over, if the node had yielded to a copy. */
  resume(): void {
    if (this.#state !== 'duplicate') return;
    this.step({ kind: 'resume' });
    this.#checkTasks();
  }

  step(event: ReadinessEvent): void {
    const next = READINESS_TRANSITIONS[this.#state][event.kind];
    if (next === undefined) return;
    assert(
      event.kind in STOP || next === 'starting' || this.#pendingTasks.size === 0,
      'startup tasks must finish before the readiness state advances',
    );
    this.#state = next;
    if ('progress' in event) this.#progress = event.progress;
  }

  #checkTasks(): void {
    if (this.#pendingTasks.size > 0) return;
    this.step({ kind: 'started' });
    if (!this.#isInCluster) this.step({ kind: 'synced' });
  }
}

/** How far the initial sync has come. bootstrap/bootstrap.ts keeps track of it. */
export interface InitialSync {
  /** The node had served before this start. */
  readonly wasEstablished: boolean;
  /** It is new, and knows that its cluster is not: it was invited, or holds a part of the data. */
  readonly knowsOfData: boolean;
  /** The peers that it has completed a sync with. */
  readonly synced: ReadonlySet<string>;
  /** Two intervals have passed since its start. */
  readonly hasTimedOut: boolean;
  /** The peers that have a backlog for it, unless the transfer has stalled (bootstrap/backlog.ts). */
  readonly sources: readonly { readonly peer: string; readonly isUp: boolean }[];
}

export type KnownPeers = Pick<
  MembershipView,
  'peers' | 'unknownUrls' | 'indirectUrls' | 'urlOf' | 'isPassive' | 'isLoaded'
>;

/**
 * A new node's initial sync ends when it has copied the data of an established peer, or an operator
 * tells it to stop waiting. This decides every other case. It is not consulted during a new node's
 * download, and its first yes is final.
 */
export function isInitialSyncDone(sync: InitialSync, membership: KnownPeers): boolean {
  const { wasEstablished, knowsOfData, synced, hasTimedOut, sources } = sync;
  if (knowsOfData) return false;
  // Until they are loaded, it can look as if there were no members to wait for.
  if (!membership.isLoaded && !membership.isPassive) return false;
  const hasMetAll = awaitedUrls(synced, membership).length === 0;
  // No timeout applies, because a silent peer may hold the only copy of the revocations.
  if (!wasEstablished) return hasMetAll;
  // The timeout is for silence, not for a backlog. Nor is a sync with another peer enough while the
  // source is up, because that peer may have been away too. A backlog after a complete sync is new
  // writes, which a busy cluster never runs out of.
  const unsynced = sources.filter(({ peer }) => !synced.has(peer));
  if (unsynced.some(({ isUp }) => isUp || synced.size === 0)) return false;
  return synced.size > 0 || hasTimedOut || hasMetAll;
}

/**
 * The URLs of the peers that may have data that this node lacks. A failed call proves nothing,
 * because the peer may be restarting. A passive node calls no peers, so it waits for none.
 */
export function awaitedUrls(
  synced: ReadonlySet<string>,
  membership: KnownPeers,
): readonly string[] {
  if (membership.isPassive) return [];
  const { peers, unknownUrls, indirectUrls } = membership;
  const members = peers.filter((peer) => !synced.has(peer)).map((peer) => membership.urlOf(peer));
  return [...new Set([...unknownUrls, ...indirectUrls, ...members])];
}

/** What only the host knows. Each text is a reason not to be ready. */
export interface HostConditions {
  /** The core is not running, or its storage hangs. */
  readonly outage: string | undefined;
  readonly isStopping: boolean;
  /** Set while this node suspects its own clock. */
  readonly clock: ClockVerdict | undefined;
  readonly signerError: () => string | undefined;
}

/** The most important reason why a node is not ready, given the core's; undefined if it is ready. */
export function unreadyReason(host: HostConditions, core: string | undefined): string | undefined {
  if (host.outage !== undefined) return host.outage;
  if (host.isStopping) return 'stopping';
  if (host.clock?.action === 'stop') return host.clock.error;
  return core ?? host.signerError();
}

/**
 * Whether clients' requests are passed on to a running core. A node that is stopping serves until
 * the load balancer has noticed, and one without its signer still accepts revocations.
 */
export function admitsClients(host: HostConditions): boolean {
  return clockErrorOf(host.clock) === undefined;
}

/** What a node accepts new connections for. */
export type ClientService =
  | 'all'
  /** ACME, and CRLs while it has one to serve. */
  | 'revocations'
  /** Only CRLs, while it has one to serve. */
  | 'crls'
  /** The same, but its open ACME connections are of no use either. */
  | 'cut off'
  | 'none';

export function acceptsAcme(service: ClientService): boolean {
  return service === 'all' || service === 'revocations';
}

/** Whether clients would fare better at another node. */
export interface Alternatives {
  readonly canPeerIssue: boolean;
  /** See `Acknowledgements.isCutOff`. */
  readonly isCutOff: boolean;
  /** CRLs have a listener of their own, so closing the ACME port does not take them offline. */
  readonly hasCrlPort: boolean;
}

/**
 * For a node that refuses connections while it is not ready, so that clients try another address.
 * Without its signer it does so only if a peer can issue. Otherwise the outage of a shared HSM would
 * close every node, and no client could revoke. A gossip outage can cut off every node, so that never
 * closes the port of the CRLs.
 */
export function clientService(
  host: HostConditions,
  core: string | undefined,
  { canPeerIssue, isCutOff, hasCrlPort }: Alternatives,
): ClientService {
  if (host.outage !== undefined || host.clock?.action === 'stop' || core !== undefined)
    return 'none';
  if (host.isStopping) return 'crls';
  if (isCutOff && hasCrlPort) return 'cut off';
  if (host.signerError() === undefined) return 'all';
  return canPeerIssue ? 'crls' : 'revocations';
}
