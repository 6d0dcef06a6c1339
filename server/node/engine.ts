// Supervises a node: opens the database and starts the core from its durable state. If the database
// fails, it stops acknowledging requests and restarts (fail-stop, then recovery). If it hangs, the
// node is out of service until it responds, without a restart.
// Invariant: a failed driver never responds again, and its successor sees only durable state.

import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeOptions } from '../../core/contract/akamu.ts';
import type { WebRequest } from '../../core/contract/input.ts';
import type { Policy } from '../../core/contract/policy.ts';
import type { Primitives } from '../../core/contract/primitives.ts';
import { LOG_CA } from '../../core/features/issuance-log/contract.ts';
import type { NodeDescriptor } from '../../core/gossip/descriptor.ts';
import type { GossipOptions } from '../../core/gossip/gossip.ts';
import type { Feature } from '../../core/gossip/protocol.ts';
import { planStart, type StartBudget } from '../../core/gossip/start-budget.ts';
import type { Unavailable } from '../../core/host/ports.ts';
import { fromBase64Url, toHex } from '../../core/lib/bytes.ts';
import { LIMITS } from '../../core/lib/limits.ts';
import { Node } from '../../core/node.ts';
import type { Result } from '../../core/runtime/result.ts';
import type { StorageOperation } from '../../core/runtime/storage-watchdog.ts';
import {
  type Answered,
  Driver,
  type LogKey,
  type Ports,
  type Watch,
} from '../../io/driver/driver.ts';
import { recordedNode, type Steppable } from '../../io/driver/recorder.ts';
import { entropy, hostNow } from '../../io/host.ts';
import type { Log, LogFields } from '../../io/log.ts';
import { accountOf } from '../../io/operator-error.ts';
import type { ChannelStats } from '../../io/peer/channel/channel.ts';
import { Handover } from '../../io/peer/handover.ts';
import { listLinks, OneWayLinks } from '../../io/peer/one-way-links.ts';
import { Notices, say } from '../../io/peer/peer-log.ts';
import { SignerUnavailable } from '../../io/pki/x509/signer.ts';
import { LogReader } from '../../io/store/log-reader.ts';
import { type Store, StoreError, type StoreStats } from '../../io/store/store.ts';
import { type Authorities, authorityOf } from '../features/acme/policy.ts';
import type { Validator } from '../features/acme/validate/validator.ts';
import { type CaFiles, readCaFiles } from '../features/ca/authorities.ts';
import type { OwnCertificate } from '../features/ca/own-certificate.ts';
import { TokenWatch } from '../features/ca/token-watch.ts';
import type { PeerView } from '../features/cluster/endpoints.ts';
import {
  type ClusterOptions,
  joinCluster,
  leaveCluster,
  type Membership,
} from '../features/cluster/join.ts';
import type { NodeSecret } from '../features/cluster/node-secret.ts';
import { createRotation, type KeyRotation } from '../features/cluster/rotation.ts';
import { SecretRotation } from '../features/cluster/secret-rotation.ts';
import { loadStartBudget, saveStartBudget } from '../features/cluster/start-budget.ts';
import type { LogCa } from '../features/issuance-log/log-ca.ts';
import { withVotes } from '../features/issuance-log/vote-file.ts';
import { buildList } from '../features/revocation/crl-source.ts';
import { loadIdentity } from './identity.ts';

/** The interface of a running node for operators and jobs. */
export interface OperatorSide {
  /** `by` names the caller in the log. Resolves to undefined if the node stopped first. */
  readonly command: Driver['command'];
  /** Undefined in single-node mode. */
  readonly cluster:
    | {
        readonly descriptor: NodeDescriptor;
        readonly calls: {
          readonly skewSecs: ReadonlyMap<string, number>;
          /** Why this node should not serve clients, judging by its peers' responses. */
          readonly fault: string | undefined;
          /** The connection error for each failing peer URL. */
          readonly reasons: ReadonlyMap<string, string>;
          /** Identifies the node at a URL. Rejects unless a node of this cluster responds. */
          readonly whoIs: (url: string) => Promise<NodeDescriptor>;
        };
        /** Rotates the node's KEM key. Resolves to undefined if the node stopped first. */
        readonly rotate: (by?: string) => Promise<Result | undefined>;
      }
    | undefined;
  /** Rotates the cluster secret. */
  readonly rekey: Pick<SecretRotation, 'start' | 'status'>;
  readonly records: Pick<Store, 'load' | 'select'>;
  /** Undefined where there is no issuance log. */
  readonly log: LogReader | undefined;
  /** Why the issuance log is paused on this node, if it is. */
  readonly logFault?: string | undefined;
}

export type OperatorView = OperatorSide | 'stopped';

/** Handles a request, now or later. Returns a function to call if the client disconnects. */
export type Answerer = (web: WebRequest, answered: Answered) => () => void;

export interface EngineOptions {
  /** After a failure the database must already exist; creating an empty one would hide its loss. */
  readonly open: (options: { readonly mustExist: boolean }) => Promise<Store>;
  readonly primitives: Primitives;
  readonly authorities: Authorities;
  readonly secret: NodeSecret;
  readonly validator: Validator;
  readonly log: Log;
  readonly audited: Ports['audited'];
  readonly watch: Watch;
  /** Undefined in single-node mode. */
  readonly cluster: ClusterOptions | undefined;
  /** Where the flight recorder writes; undefined: nothing is recorded. */
  readonly recordDir: string | undefined;
  /** Lifts the limit on how often a cluster node starts. */
  readonly unlimitedStarts?: boolean;
}

interface Running {
  readonly store: Store;
  readonly node: Node;
  readonly driver: Driver;
  readonly membership: Membership | undefined;
  readonly rotation: KeyRotation | undefined;
  readonly rekey: SecretRotation;
}

/** Delays between attempts to reopen the database. The last one repeats. */
const RETRY_MS = [100, 500, 1000, 2000, 5000] as const;
/** A cluster node that fails sooner after a recovery keeps backing off, to save its starts. */
const STABLE_MS = 10_000;

const STALLS: { readonly [operation in StorageOperation]: string } = {
  commit: 'a database commit',
  read: 'a database read',
  sidecar: "a write to the issuance log's vote file",
};

export class Engine {
  readonly #options: EngineOptions;
  #policy: Policy;
  #running: Running | undefined;
  /** The listeners have opened ahead of the rest of the server, and must not serve yet. */
  #isStarting = false;
  #isStopping = false;
  readonly #closed = new AbortController();
  /** Attempts to reopen the database, since the node last ran stably. */
  #attempts = 0;
  #recoveredMs = 0;
  readonly #handover = new Handover();
  /** The server's own certificates that are not in the database yet. */
  readonly #unrecorded: OwnCertificate[] = [];
  #fault = 'starting';
  #reason: string | undefined;
  /** Set while this node's clock disagrees with its peers'. */
  #clockFault: string | undefined;
  #checks: NodeJS.Timeout | undefined;
  readonly #tokens: TokenWatch;
  readonly #oneWayLinks: OneWayLinks;
  /** The peer URLs, once they have been reconfigured. */
  #peers: readonly string[] | undefined;

  constructor(options: EngineOptions, policy: Policy) {
    this.#options = options;
    this.#policy = policy;
    const request = (web: WebRequest): void => void this.answer(web, () => {});
    this.#tokens = new TokenWatch(options.authorities, request, options.log);
    this.#oneWayLinks = new OneWayLinks(options.log);
  }

  /**
   * Opens the database for the first time. Rejects without retrying: an operator is watching.
   * Calls `beforeWait` if the node has started too often, and has to wait for minutes.
   */
  async start(beforeWait?: () => Promise<void>): Promise<void> {
    await this.#begin({ mustExist: false }, beforeWait);
    this.#checks = setInterval(() => this.#check(), LIMITS.storageCheckMs).unref();
  }

  /** Handles a request, or fails it immediately if the node cannot serve. */
  readonly answer: Answerer = (web, answered) => {
    const driver = this.#running?.driver;
    if (driver !== undefined && this.#clockFault === undefined && !this.#isStarting)
      return driver.request(web, answered);
    answered(undefined);
    return () => {};
  };

  /** True while storage hangs, so that the database cannot be closed either. */
  get isStalled(): boolean {
    return this.#running?.driver.isStalled ?? false;
  }

  /** The running node, unless its storage hangs: whatever used it would hang too. */
  get #usable(): Running | undefined {
    return this.isStalled ? undefined : this.#running;
  }

  /** Undefined when the node is ready, else why it is not. */
  get fault(): string | undefined {
    if (this.#usable === undefined) return this.#fault;
    if (this.#isStarting) return 'starting';
    if (this.#isStopping) return 'stopping';
    return this.#clockFault ?? this.#usable.node.unready ?? this.#tokens.outage?.fault;
  }

  /** Error details from the database or peers. They name hosts, so only operators may see them. */
  get reason(): string | undefined {
    if (this.#usable === undefined) return this.#reason;
    const { node, membership } = this.#usable;
    if (node.ready) return this.#tokens.outage?.reason;
    const reasons = [...(membership?.calls.reasons ?? [])];
    return reasons.length === 0 ? undefined : reasons.map((each) => each.join(': ')).join('\n');
  }

  get gauges(): Node['gauges'] | undefined {
    return this.#running?.node.gauges;
  }

  /** Undefined while the database is unavailable. */
  get settingsDrift(): Node['settingsDrift'] | undefined {
    return this.#running?.node.settingsDrift;
  }

  /** Whether every member supports a feature; false while the database is unavailable. */
  hasFeature(feature: Feature): boolean {
    return this.#running?.node.hasFeature(feature) ?? false;
  }

  get storeStats(): StoreStats | undefined {
    return this.#running?.store.stats();
  }

  /** This node's copy of the issuance log; undefined while the database is unavailable. */
  logReader(log: string): LogReader | undefined {
    return this.#usable && new LogReader(this.#usable.store, log);
  }

  /** The view of this node for handling peer requests. */
  readonly gossip = (): PeerView => {
    const { cluster } = this.#options;
    if (cluster === undefined) return 'alone';
    if (this.#usable?.membership === undefined) return 'stopped';
    const { driver, membership } = this.#usable;
    return { driver, handover: this.#handover, settings: cluster.settings, ...membership };
  };

  /** The view of this node for handling operator requests. */
  readonly operator = (): OperatorView => {
    if (this.#usable === undefined) return 'stopped';
    const { driver, membership, rotation, rekey, store } = this.#usable;
    const { log } = this.#policy;
    const cluster: OperatorSide['cluster'] = membership && {
      descriptor: membership.descriptor,
      calls: membership.calls,
      rotate: (by) => new Promise((resolve) => rotation!.run(resolve, by)),
    };
    return {
      command: (command, by) => driver.command(command, by),
      cluster,
      rekey,
      records: store,
      log: log && new LogReader(store, log.id),
      logFault: this.logFault,
    };
  };

  /** Queues one of the server's own certificates to be stored as soon as possible. */
  readonly record = (own: OwnCertificate): void => {
    this.#unrecorded.push(own);
  };

  /** The files that operators added to CAs; undefined while the database is unavailable. */
  readonly caFiles = async (): Promise<CaFiles | undefined> => {
    const store = this.#usable?.store;
    return store && readCaFiles(store).catch(() => undefined);
  };

  get channelStats(): ChannelStats | undefined {
    return this.#running?.membership?.channel.stats();
  }

  /** Must be set before applying a policy that has an issuance log. */
  logKey: LogKey | undefined;
  /** Issues Merkle Tree certificates. Must be set together with `logKey`. */
  issueLogged: LogCa['issue'] | undefined;

  /** Why the log is paused on this node, and the callback for when its vote file fails. */
  logFault: string | undefined;
  logFailed: (error: unknown) => void = (error) => {
    throw error;
  };

  /** Applies a new policy and peer list. */
  configure(policy: Policy, peers: readonly string[] | undefined): void {
    this.#policy = policy;
    this.#peers = peers;
    const current = withVotes(policy, this);
    this.#running?.driver.submit({ kind: 'configure', policy: current, peers });
  }

  /** Lets the node serve after a start that had to wait. */
  announceStart(): void {
    this.#isStarting = false;
  }

  /** Reports the node as not ready, although it still serves. */
  announceStop(): void {
    this.#isStopping = true;
  }

  /**
   * Hands work and records to peers before stopping, and waits for forwarded requests to end. A
   * second call hands over their writes too. Returns the URLs of the peers that are still behind.
   */
  async leave(): Promise<readonly string[]> {
    this.announceStop();
    const forwarded = this.#handover.begin();
    const result = await this.#usable?.driver.command({ kind: 'leave' });
    await forwarded;
    return result?.ok ? (result.value.lacking ?? []) : [];
  }

  /** Finishes acknowledged work and closes the database. */
  async close(): Promise<void> {
    this.#closed.abort();
    clearInterval(this.#checks);
    const running = this.#running;
    this.#running = undefined;
    this.#fault = 'stopping';
    await running?.driver.close();
    await leave(running?.membership);
    await running?.store.close();
  }

  /** Retries each certificate until it is durable, across restarts of the core. */
  #recordOwn(): void {
    const driver = this.#usable?.driver;
    if (driver === undefined) return;
    for (const own of this.#unrecorded.splice(0)) {
      void driver.command({ kind: 'own-certificate', ...own }).then((answer) => {
        if (!answer?.ok) this.#unrecorded.push(own);
      });
    }
  }

  async #begin(
    options: { readonly mustExist: boolean },
    beforeWait?: () => Promise<void>,
  ): Promise<void> {
    const store = await this.#options.open(options);
    let membership: Membership | undefined;
    try {
      const budget = await this.#awaitStart(store, beforeWait);
      const { cluster, secret } = this.#options;
      const running = (): Running | undefined => {
        return this.#running?.store === store ? this.#running : undefined;
      };
      membership =
        cluster &&
        (await joinCluster(store, cluster, secret, {
          died: (error) => running()?.driver.fail(error),
          outdated: (later) => running()?.rotation?.renew(later),
        }));
      await this.#beginOn(store, membership, budget);
    } catch (error) {
      // Their threads would keep the process alive after a failed start.
      await leave(membership);
      await store.close().catch(() => {});
      throw error;
    }
  }

  /** Waits until the node may take a new origin. Returns the budget that is left once it has. */
  async #awaitStart(
    store: Store,
    beforeWait?: () => Promise<void>,
  ): Promise<StartBudget | undefined> {
    const { cluster, unlimitedStarts, log } = this.#options;
    if (cluster === undefined || unlimitedStarts) return undefined;
    const { waitMs, waiting, started } = planStart(await loadStartBudget(store), Date.now());
    if (waitMs === 0) return started;
    await saveStartBudget(store, waiting);
    this.#fault = 'restarted too often; waiting to start';
    this.#reason = `the wait ends at ${new Date(started.atMs).toISOString()}`;
    this.#isStarting ||= beforeWait !== undefined;
    await beforeWait?.();
    log.warn('node', this.#fault, {
      secs: Math.ceil(waitMs / 1000),
      fix: 'look for the cause earlier in this log; to start at once, set [debug] unlimited_starts = true and restart',
    });
    await sleep(waitMs, undefined, { signal: this.#closed.signal });
    return started;
  }

  async #beginOn(
    store: Store,
    membership: Membership | undefined,
    budget: StartBudget | undefined,
  ): Promise<void> {
    const { authorities, primitives, validator, log, audited, watch } = this.#options;
    const boot = new Uint8Array(randomBytes(4));
    const identity = await loadIdentity(store, toHex(boot), membership?.descriptor.node);
    // As late as possible: an attempt that fails before this takes no origin, and is free.
    if (budget !== undefined) await saveStartBudget(store, budget);
    const { secret } = this.#options;
    const notices = new Notices(log);
    const { node, door } = this.#makeNode(toHex(boot), {
      ...identity,
      ...(membership && { gossip: withPeers(membership.gossip, this.#peers) }),
      policy: withVotes(this.#policy, this),
      primitives,
      nonces: {
        issuer: fromBase64Url(identity.node)!.slice(0, 8),
        boot,
        key: secret.current.key('nonces'),
      },
    });
    const driver = new Driver(door, {
      now: hostNow,
      entropy,
      store,
      ...(membership && { peers: membership.calls }),
      validate: (request) => validator.validate(request),
      permit: (questions) => validator.permit(questions),
      issue: async (request) => {
        if (request.ca === LOG_CA && this.issueLogged) return this.issueLogged(request);
        const authority = authorityOf(authorities, request.ca);
        if (authority !== undefined) return authority.issue(request).catch(unavailable);
        const detail = `this order's CA "${request.ca}" is no longer configured`;
        return { ok: false, problem: 'serverInternal', detail };
      },
      logKey: () => this.logKey,
      logFailed: (error) => this.logFailed(error),
      buildCrl: (order) =>
        buildList(store, authorityOf(authorities, order.ca)!, order).catch(unavailable),
      log: (line) => say(log, notices, line),
      audited,
      watch,
      stalled: (operation) => this.#reportStall(operation),
      recovered: () => log.info('node', 'storage is responding again'),
      fail: (error) => this.#recover(error),
    });
    if (this.#closed.signal.aborted) {
      await leave(membership);
      await store.close();
      return;
    }
    const rotation = membership && createRotation(driver, membership.rotation);
    const rekey = new SecretRotation({ secret, driver, store, membership, log });
    this.#running = { store, node, driver, membership, rotation, rekey };
  }

  #makeNode(boot: string, options: NodeOptions): { readonly node: Node; readonly door: Steppable } {
    const { recordDir: dir, log } = this.#options;
    if (dir === undefined) {
      const node = new Node(options);
      return { node, door: node };
    }
    const warn = (message: string, fields: LogFields): void => log.warn('debug', message, fields);
    return recordedNode(options, { dir, name: boot, log: warn }, hostNow().wallMs);
  }

  #check(): void {
    this.#running?.driver.checkStorage();
    const calls = this.#running?.membership?.calls;
    this.#judgeClock(calls?.fault);
    void calls?.checkOwnUrl();
    this.#recordOwn();
    this.#tokens.check();
    const running = this.#usable;
    if (running === undefined) return;
    const { gossip } = running.node.context;
    const { monoMs } = hostNow();
    if (gossip !== undefined) this.#oneWayLinks.check(listLinks(gossip, monoMs), monoMs);
    Promise.all([running.store.check(), running.rekey.follow()]).catch((error: unknown) => {
      const isBusy = error instanceof StoreError && error.fault === 'overloaded';
      if (!isBusy && running === this.#running) running.driver.fail(error);
    });
  }

  #judgeClock(fault: string | undefined): void {
    const { log } = this.#options;
    if (fault !== undefined && this.#clockFault === undefined) log.error('node', fault);
    if (fault === undefined && this.#clockFault !== undefined) {
      log.info('node', 'the clock is back in sync with the other nodes');
    }
    this.#clockFault = fault;
  }

  #reportStall(operation: StorageOperation): void {
    this.#fault = 'storage is not responding';
    this.#reason = `${STALLS[operation]} has not finished in ${LIMITS.storageDeadlineMs / 1000} s`;
    this.#options.log.error('node', `${this.#fault}; returning 503 until it does`, {
      reason: this.#reason,
      fix: 'check the disk or the database server; the node resumes by itself',
    });
  }

  #recover(error: unknown): void {
    const failed = this.#running;
    this.#running = undefined;
    const part = error instanceof StoreError ? 'the database' : 'an internal component';
    this.#fault = `${part} failed; recovering`;
    this.#reason = messageOf(error);
    this.#options.log.error(
      'node',
      'request processing failed; restarting from the last committed state',
      {
        reason: accountOf(error),
      },
    );
    void this.#restart(failed);
  }

  async #restart(failed: Running | undefined): Promise<void> {
    await leave(failed?.membership);
    await failed?.store.close().catch(() => {});
    const isStable = performance.now() - this.#recoveredMs >= STABLE_MS;
    if (isStable || this.#options.cluster === undefined) this.#attempts = 0;
    const { signal } = this.#closed;
    let logged: string | undefined;
    while (!signal.aborted) {
      const delayMs = RETRY_MS[Math.min(this.#attempts++, RETRY_MS.length - 1)]!;
      // Unreferenced, so that the timer does not keep an otherwise finished process alive.
      await sleep(delayMs, undefined, { ref: false });
      if (signal.aborted) return;
      try {
        await this.#begin({ mustExist: true });
        this.#recoveredMs = performance.now();
        this.#options.log.info('node', 'recovered');
        return;
      } catch (error) {
        if (signal.aborted) return;
        this.#fault = 'cannot open the database; retrying';
        this.#reason = messageOf(error);
        if (this.#reason === logged) continue;
        logged = this.#reason;
        this.#options.log.error('node', 'cannot open the database', { reason: this.#reason });
      }
    }
  }
}

function unavailable(error: unknown): Unavailable {
  if (error instanceof SignerUnavailable) return 'unavailable';
  throw error;
}

function withPeers(options: GossipOptions, peers: readonly string[] | undefined): GossipOptions {
  return peers === undefined ? options : { ...options, peers };
}

async function leave(membership: Membership | undefined): Promise<void> {
  if (membership !== undefined) await leaveCluster(membership).catch(() => {});
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
