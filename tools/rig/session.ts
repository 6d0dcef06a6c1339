// The transport layer of ACME (RFC 8555 §6): signed requests, nonces and retries, with one request in
// flight at a time.
// Invariant: every response says whether an earlier attempt may have taken effect.
// Never here: accounts and orders (acme-client.ts), or TLS verification, which the interop tests cover.

import { setTimeout as sleep } from 'node:timers/promises';
import { Connection, originOf, SilentServer } from './connection.ts';
import type { Reply } from './http-message.ts';
import type { SigningKey } from './signing-key.ts';
import { TransientError } from './verdict.ts';

export interface SessionOptions {
  /** Default: a connection to the directory's origin. */
  readonly transport?: Transport | undefined;
  readonly hooks?: SessionHooks;
  /** By default, a 503 or a broken connection is retried for about a minute. */
  readonly failFast?: boolean;
  /** Consecutive retries after badNonce. Default: 5. */
  readonly maxNonceRetries?: number;
}

export type Transport = Pick<Connection, 'get' | 'post' | 'close'>;

export interface SessionHooks {
  /** Each request waits for `enter`, and calls `leave` when it is over. */
  enter?(): Promise<void>;
  leave?(): void;
  /** The request succeeded, so its nonce is spent. */
  accepted?(request: SignedRequest): void;
  responded?(tookMs: number): void;
  /** A POST is retried. `detail` has its URL and the response, if any. */
  retried?(reason: RetryReason, detail: string): void;
  /** In a cluster, badNonce can also mean that a forwarded response was lost or a balancer retried. */
  readonly isCluster?: boolean;
}

/** A 503, or a broken connection. */
export type Outage = 'unavailable' | 'broken';
export type RetriedOutage = readonly [kind: Outage, description: string];
export type RetryReason = 'badNonce' | Outage;

export interface Signer {
  readonly key: SigningKey;
  /** The account URL. Without it, the request carries the public key. */
  readonly kid?: string | undefined;
}

export interface SignedRequest {
  readonly url: string;
  readonly jws: string;
}

export interface AcmeResponse {
  readonly status: number;
  readonly location: string;
  readonly body: string;
  /** False if an earlier attempt may have taken effect. */
  readonly isFirstTry: boolean;
  /** The last part of the problem type (RFC 8555 §6.7), or empty. */
  readonly problem: string;
}

/** Counts POST requests. Several sessions can share one. */
export interface Tally {
  requests: number;
  badNonces: number;
  /** If present, receives the latency of each request. */
  readonly requestMs?: number[];
}

type Directory = Readonly<
  Record<'newNonce' | 'newAccount' | 'newOrder' | 'revokeCert' | 'keyChange', string>
>;

const FIRST_RETRY_MS = 20;
const MAX_RETRY_MS = 100;
/** The pauses add up to a minute, which is longer than any test keeps a server down. */
const MAX_TRIES = 600;

export class Session {
  readonly #directoryUrl: string;
  readonly #origin: string;
  readonly #transport: Transport;
  readonly #hooks: SessionHooks;
  readonly #failFast: boolean;
  readonly #maxNonceRetries: number;
  #directory: Directory | undefined;
  #nonce: string | undefined;
  #outages: RetriedOutage[] = [];
  tally: Tally = { requests: 0, badNonces: 0 };

  constructor(directoryUrl: string, options: SessionOptions = {}) {
    this.#directoryUrl = directoryUrl;
    this.#origin = new URL(directoryUrl).origin;
    this.#transport = options.transport ?? connectTo([directoryUrl]);
    this.#hooks = options.hooks ?? {};
    this.#failFast = options.failFast ?? false;
    this.#maxNonceRetries = options.maxNonceRetries ?? 5;
  }

  async directory(): Promise<Directory> {
    this.#directory ??= JSON.parse((await this.get(this.#directoryUrl)).body) as Directory;
    return this.#directory;
  }

  /** Rejects unless the final response is 200. */
  async get(url: string): Promise<Reply> {
    const reply = await this.#get(url);
    if (reply.status !== 200) throw unexpected(`GET ${url}`, reply);
    return reply;
  }

  /** A signed POST, or a POST-as-GET if there is no payload. */
  async post({ key, kid }: Signer, url: string, payload?: object): Promise<AcmeResponse> {
    const identity = kid === undefined ? { jwk: key.jwk } : { kid };
    let isFirstTry = true;
    for (let [tries, badNonces] = [1, 0]; ; tries++) {
      if (this.#nonce === undefined) {
        const reply = await this.#get((await this.directory()).newNonce);
        this.#nonce = reply.replayNonce;
        if (reply.status === 503) return toResponse(reply, isFirstTry);
        if (this.#nonce === undefined) throw unexpected('new-nonce', reply);
      }
      const request = { url, jws: JSON.stringify(key.jws(identity, url, this.#nonce, payload)) };
      const reply = await this.send(request);
      if (reply === undefined || this.#isOutage(reply)) {
        this.#hooks.retried?.(reply ? 'unavailable' : 'broken', `${url} ${reply?.body ?? ''}`);
        // A node whose database fails returns 503 even if the write was committed.
        [isFirstTry, badNonces] = [false, 0];
        await this.#backOff(url, tries, reply);
        continue;
      }
      const response = toResponse(reply, isFirstTry);
      if (response.status < 300) this.#hooks.accepted?.(request);
      if (response.problem !== 'badNonce') return response;
      this.tally.badNonces++;
      if (++badNonces > this.#maxNonceRetries) return response;
      this.#hooks.retried?.('badNonce', `${url} ${reply.body}`);
      if (this.#hooks.isCluster) isFirstTry = false;
    }
  }

  /** Sends a request once. Returns undefined if the connection broke. */
  async send({ url, jws }: SignedRequest): Promise<Reply | undefined> {
    this.#nonce = undefined;
    this.tally.requests++;
    const sentMs = performance.now();
    const reply = await this.#exchange(url, jws);
    this.tally.requestMs?.push(performance.now() - sentMs);
    this.#nonce = reply?.replayNonce;
    return reply;
  }

  /** Makes the next request fetch a new nonce, like a client that has just started. */
  forgetNonce(): void {
    this.#nonce = undefined;
  }

  /** The outages that were retried since the last call. */
  takeOutages(): readonly RetriedOutage[] {
    const outages = this.#outages;
    this.#outages = [];
    return outages;
  }

  /** Drops the connection and the nonce. A later request gets new ones. */
  close(): void {
    this.forgetNonce();
    this.#transport.close();
  }

  async #get(url: string): Promise<Reply> {
    for (let tries = 1; ; tries++) {
      const reply = await this.#exchange(url);
      if (reply !== undefined && !this.#isOutage(reply)) return reply;
      await this.#backOff(url, tries, reply);
    }
  }

  #isOutage({ status }: Reply): boolean {
    return status === 503 && !this.#failFast;
  }

  /** Rejects after the last try. */
  async #backOff(url: string, tries: number, reply: Reply | undefined): Promise<void> {
    const outage = reply ? unexpected(url, reply).message : `${url}: a broken connection`;
    if (tries >= MAX_TRIES) {
      // A server that does not listen may be slow to start. A lasting 503 may hide lost data.
      throw new (reply ? Error : TransientError)(`gave up after ${tries} tries: ${outage}`);
    }
    this.#outages.push([reply ? 'unavailable' : 'broken', outage]);
    await sleep(Math.min(tries * FIRST_RETRY_MS, MAX_RETRY_MS));
  }

  async #exchange(url: string, body?: string): Promise<Reply | undefined> {
    if (!url.startsWith(this.#origin)) throw new Error(`not a URL of this server: ${url}`);
    const path = url.slice(this.#origin.length);
    await this.#hooks.enter?.();
    try {
      const sentMs = performance.now();
      const reply = await (body ? this.#transport.post(path, body) : this.#transport.get(path));
      this.#hooks.responded?.(performance.now() - sentMs);
      return reply;
    } catch (error) {
      if (this.#failFast || error instanceof SilentServer) throw error;
      return undefined;
    } finally {
      this.#hooks.leave?.();
    }
  }
}

/** Sends each request to one of these origins at random, whatever its URL. */
export function connectTo(origins: readonly string[], timeoutMs?: number): Transport {
  const connections = origins.map((origin) => new Connection(originOf(origin), timeoutMs));
  const pick = (): Connection => connections[Math.floor(Math.random() * connections.length)]!;
  return {
    get: (path) => pick().get(path),
    post: (path, body) => pick().post(path, body),
    close: () => {
      for (const connection of connections) connection.close();
    },
  };
}

export function unexpected(step: string, { status, body }: Pick<Reply, 'status' | 'body'>): Error {
  return new Error(`${step}: HTTP ${status} ${body.slice(0, 1_000)}`);
}

function toResponse({ status, location = '', body }: Reply, isFirstTry: boolean): AcmeResponse {
  if (status < 400) return { status, location, body, isFirstTry, problem: '' };
  const type = /"type": ?"([^"]*)"/.exec(body)?.[1];
  return { status, location, body, isFirstTry, problem: type?.split(':').at(-1) ?? 'unknown' };
}
