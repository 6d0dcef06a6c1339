// How far each recent client got on its way to a certificate, whatever stopped it.
// Invariant: a client counts once, a certificate ends the finding, and memory is bounded.

import { DAY_MS } from '../../../../core/lib/time.ts';
import { distinctClients, type Failure, MAX_CLIENTS, mostCommon, putLatest } from './tally.ts';

export type Step = 'handshake' | 'account' | 'order' | 'challenge' | 'certificate';

/** Where a client has stopped, for now. */
export interface Stop extends Failure {
  readonly step: Step;
}

/** A client that has not named an account. */
export interface Caller {
  readonly address: string;
  /** If set, only earlier clients with this user agent can be the caller. */
  readonly agent?: string;
  /** `unknown`: it may as well be a browser, a health check or a port scan. */
  readonly kind: 'acme-client' | 'load-balancer' | 'unknown';
}

/** What the database knows of earlier clients. */
export interface History {
  hasIssued(): Promise<boolean>;
  /** How many accounts have obtained certificates from the caller's address. */
  accountsAt(caller: Caller): Promise<number>;
}

export interface Stall {
  readonly attempts: number;
  /** The latest stop with the most common cause. */
  readonly stop: Stop;
}

interface Client {
  readonly caller: Caller | undefined;
  /** It arrived after a start or reload, and before the node had proved that it still issues. */
  readonly followsChange: boolean;
  /** False if only a peer has seen it. */
  isLocal: boolean;
  /** Since the last certificate. */
  attempts: number;
  stop: Stop;
  /** From then on, `stop` counts as a failure. */
  deadlineMs: number;
  /** Others got certificates while it failed with this cause, so that is its own problem. */
  ownCause?: string;
  /** Cached from the history. */
  accounts?: number;
}

export const THRESHOLD = { clients: 3, attempts: 5 } as const;
/** Clients that need a certificate try at least daily. */
export const KEEP_MS: number = 1.5 * DAY_MS;
/** How long a client may take for its next step, as when it waits for DNS. */
export const STEP_MS: number = 30 * 60_000;
/** The same, once it has ordered again. */
export const REORDER_MS = 20_000;
/** At a shared address, it takes this many attempts to count one more client. */
const ATTEMPTS_PER_CLIENT = 3;

export class Attempts {
  /** By account or caller, the oldest first. */
  readonly #clients = new Map<string, Client>();
  #hasIssuedSinceChange = false;
  #hasEverIssued: boolean | undefined;

  /** The node has applied a configuration. */
  noteChange(): void {
    this.#hasIssuedSinceChange = false;
  }

  /** This node has refused a connection or a request. */
  noteRefusal(from: string | Caller, stop: Stop): void {
    const client = this.#touch(from, stop);
    client.isLocal = true;
    // The attempt of a client that got further was counted with its order.
    if (!hasOrder(stop) || client.attempts === 0) client.attempts++;
    fail(client, stop);
  }

  noteOrder(account: string, stop: Stop, isLocal: boolean): void {
    const client = this.#touch(account, stop);
    // One account may well order several certificates at once, but not the same one.
    const mayHaveGivenUp =
      client.attempts > 0 && (client.followsChange || client.stop.names === stop.names);
    client.isLocal ||= isLocal;
    client.attempts++;
    wait(client, stop, mayHaveGivenUp ? REORDER_MS : STEP_MS);
  }

  /** An order has moved on, on any node. */
  noteProgress(account: string, stop: Stop, timeoutMs: number = STEP_MS): void {
    const client = this.#clients.get(account);
    if (client !== undefined) wait(client, stop, timeoutMs);
  }

  /** An order has failed, on any node. */
  noteFailure(account: string, stop: Stop): void {
    const client = this.#clients.get(account);
    if (client !== undefined) fail(client, stop);
  }

  /** A peer's certificate does not show that clients can place their orders here. */
  noteCertificate(account: string, isLocal: boolean, nowMs: number): void {
    this.#hasEverIssued = true;
    this.#hasIssuedSinceChange ||= isLocal;
    this.#clients.delete(account);
    for (const client of this.#clients.values()) {
      if (!isLocal && !hasOrder(client.stop)) continue;
      client.attempts = 0;
      if (client.deadlineMs <= nowMs) client.ownCause = client.stop.cause;
      else client.deadlineMs = Infinity;
    }
  }

  forget(isOver: (stop: Stop) => boolean): void {
    for (const [key, { stop }] of this.#clients) if (isOver(stop)) this.#clients.delete(key);
  }

  /** Undefined unless enough clients have failed since the last certificate. */
  async stall(history: History, nowMs: number): Promise<Stall | undefined> {
    this.forget(({ atMs }) => Math.abs(nowMs - atMs) >= KEEP_MS);
    const failed = [...this.#clients.values()].reverse().filter((client) => {
      return client.deadlineMs <= nowMs && client.stop.cause !== client.ownCause;
    });
    if (sumAttempts(failed) < THRESHOLD.attempts) return undefined;
    if (this.#hasEverIssued === undefined) {
      const hasIssued = await history.hasIssued();
      this.#hasEverIssued ||= hasIssued;
    }
    for (const client of failed) {
      if (client.caller) client.accounts ??= await history.accountsAt(client.caller);
    }
    return this.#hasEverIssued ? judge(failed.filter((each) => weight(each) > 0)) : undefined;
  }

  #touch(from: string | Caller, stop: Stop): Client {
    const caller = typeof from === 'string' ? undefined : from;
    // A scan causes many kinds of failure, and an outage one kind many times.
    const key = typeof from === 'string' ? from : JSON.stringify([from, stop.cause]);
    const client = this.#clients.get(key) ?? {
      caller,
      followsChange: !this.#hasIssuedSinceChange,
      isLocal: false,
      attempts: 0,
      stop,
      deadlineMs: Infinity,
    };
    putLatest(this.#clients, key, client, 4 * MAX_CLIENTS);
    return client;
  }
}

function fail(client: Client, stop: Stop): void {
  client.stop = { ...client.stop, ...stop };
  client.deadlineMs = -Infinity;
}

function wait(client: Client, stop: Stop, timeoutMs: number): void {
  // A failed order stands while its client tries again, so that the finding does not flap.
  if (client.deadlineMs <= stop.atMs && hasOrder(client.stop)) {
    client.stop = { ...client.stop, atMs: stop.atMs };
    return;
  }
  const earlierMs = stop.cause === client.stop.cause ? client.deadlineMs : Infinity;
  client.deadlineMs = Math.min(earlierMs, stop.atMs + timeoutMs);
  client.stop = { ...client.stop, ...stop };
}

/** `failed`: the newest first. */
function judge(failed: readonly Client[]): Stall | undefined {
  const byAddress = new Map<string, number>();
  for (const client of failed) {
    const address = client.caller?.address;
    if (address !== undefined)
      byAddress.set(address, Math.max(byAddress.get(address) ?? 0, weight(client)));
  }
  const accounts = distinctClients(failed.flatMap(({ caller, stop }) => (caller ? [] : stop)));
  const clients = [...byAddress.values()].reduce((sum, each) => sum + each, accounts);
  const attempts = sumAttempts(failed);
  if (clients < THRESHOLD.clients || attempts < THRESHOLD.attempts) return undefined;
  if (!failed.some(({ isLocal }) => isLocal)) return undefined;
  const stops = failed.flatMap((client) => Array<Stop>(weight(client)).fill(client.stop));
  return { attempts, stop: mostCommon(stops) };
}

/**
 * How many clients an entry stands for. Behind NAT or a proxy, one broken client looks the same as
 * all of them, so an address counts as several only if a change to this node may be the cause.
 */
function weight({ caller, accounts = 0, attempts, followsChange }: Client): number {
  if (caller === undefined) return 1;
  const atMost = Math.min(Math.ceil(attempts / ATTEMPTS_PER_CLIENT), MAX_CLIENTS);
  if (caller.kind === 'load-balancer') return atMost;
  const known = Math.max(accounts, caller.kind === 'acme-client' ? 1 : 0);
  return Math.min(known, followsChange ? atMost : 1);
}

function sumAttempts(clients: readonly Client[]): number {
  return clients.reduce((sum, { attempts }) => sum + attempts, 0);
}

function hasOrder({ step }: Stop): boolean {
  return step === 'challenge' || step === 'certificate';
}
