// A store on a database server: a request queue over one writer connection and a pool of readers.
// Invariant: requests take effect in order. A commit starts once all earlier requests are done, and
// later ones wait until it is durable; only reads between two commits run concurrently.
// A broken reader is replaced and its query retried. A broken writer fails the store permanently,
// because the outcome of its request is unknown and the lock is lost. Never here: SQL.

import type { Schema } from '../../../core/crdt/schema.ts';
import { explainError } from '../../../core/lib/explanation.ts';
import { BaseStore } from '../base-store.ts';
import { type Changes, changesOf, withStaleTerms } from '../changes.ts';
import { type FoundRows, isSatisfiable, isStorable, keyText } from '../row.ts';
import { type Batch, MAX_WAITING, type Query, type Store, StoreError } from '../store.ts';
import { ConnectionLost, type Connector, type Session, withTimeout } from './session.ts';

interface Job {
  readonly isWrite: boolean;
  readonly run: (session: Session) => Promise<unknown>;
  readonly resolve: (answer: unknown) => void;
  readonly reject: (error: StoreError) => void;
  /** If its connection breaks, the job fails instead of being retried. */
  readonly isLastTry?: boolean;
}

/** Longer than the server's statement timeout: after this, the network or the server is down. */
const ANSWER_MS = 45_000;
/** How often idle connections are pinged, to detect a loss before a client request does. */
const HEARTBEAT_MS = 15_000;
/** How long to wait for a reader to answer a ping. Kept short because commits queue behind it. */
const SIGN_OF_LIFE_MS = 5_000;
const CLOSE_TIMEOUT_MS = 2_000;
/** How long to wait before trying to open another reader when the server is out of connections. */
const READER_RETRY_MS = 30_000;

/** Opens the database. Rejects with a `StoreError` that names the remedy. */
export async function openServerStore(
  schema: Schema,
  connector: Connector,
  maxConnections: number,
): Promise<Store> {
  const store = new ServerStore(schema, connector, maxConnections);
  await store.open();
  return store;
}

class ServerStore extends BaseStore implements Store {
  readonly #connector: Connector;
  readonly #maxConnections: number;
  readonly #queue: Job[] = [];
  readonly #running = new Map<Job, Session>();
  /** Idle sessions, with the writer first. */
  readonly #idle: Session[] = [];
  readonly #sessions = new Set<Session>();
  #writer: Session | undefined;
  #opening = false;
  #noReaderBeforeMs = 0;
  #refusal: StoreError | undefined;
  #heartbeat: NodeJS.Timeout | undefined;
  #drained: (() => void) | undefined;
  #closing: Promise<void> | undefined;

  constructor(schema: Schema, connector: Connector, maxConnections: number) {
    super(schema);
    this.#connector = connector;
    this.#maxConnections = maxConnections;
  }

  async open(): Promise<void> {
    this.#writer = await this.#connector.openWriter((error) => this.#stop(error, error));
    if (this.#refusal !== undefined) {
      this.#writer.destroy();
      throw this.#refusal;
    }
    this.#sessions.add(this.#writer);
    this.#idle.push(this.#writer);
    this.#heartbeat = setInterval(() => this.#beat(), HEARTBEAT_MS).unref();
  }

  async commit(batch: Batch): Promise<void> {
    if (this.#refusal !== undefined) throw this.#refusal;
    let changes: Changes;
    try {
      changes = changesOf(this.schema, batch);
    } catch (error) {
      this.#refusal = new StoreError('stopped', explainError(error));
      throw error;
    }
    const records = batch.records.length;
    await this.#request(true, async (session) => {
      // This connection is the only writer, so the rows cannot change before the commit.
      const { revised } = changes;
      await session.commit(
        revised.length === 0
          ? changes
          : withStaleTerms(this.schema, changes, await session.load(revised)),
      );
    });
    this.countCommit(records);
  }

  protected readRows({ keys, selections, ranges }: Query): Promise<FoundRows> {
    const texts = keys.map(keyText);
    const storable = keys.flatMap(({ kind, id }) => (isStorable(kind + id) ? { kind, id } : []));
    const possible = selections.map((selection) => isSatisfiable(selection) && { ...selection });
    if (keys.length > 0) this.totals.reads++;
    return this.#request(false, async (session) => {
      const rows = storable.length === 0 ? [] : await session.load(storable);
      const byKey = new Map(rows.map((row) => [keyText({ kind: row[0], id: row[1] }), row]));
      return {
        rows: texts.map((text) => byKey.get(text)),
        selections: await inTurn(possible, async (each) => (each ? session.select(each) : [])),
        ranges: await inTurn(ranges, (each) =>
          session.after(each.origin, each.afterSeq, each.limit),
        ),
      };
    });
  }

  async meta(): Promise<Map<string, string>> {
    const metadata = await this.#request(false, (session) => session.meta());
    this.totals.reads++;
    return new Map(metadata);
  }

  async check(): Promise<void> {
    await this.#request(false, (session) => session.check());
  }

  close(): Promise<void> {
    this.#closing ??= this.#end();
    return this.#closing;
  }

  async #end(): Promise<void> {
    this.#refusal = new StoreError('closed');
    clearInterval(this.#heartbeat);
    if (this.#queue.length + this.#running.size > 0) {
      await new Promise<void>((resolve) => {
        this.#drained = resolve;
      });
    }
    const sessions = [...this.#sessions];
    this.#sessions.clear();
    await Promise.all(sessions.map(closeSession));
  }

  #request<T>(isWrite: boolean, run: (session: Session) => Promise<T>): Promise<T> {
    if (this.#refusal !== undefined) return Promise.reject(this.#refusal);
    if (this.#queue.length + this.#running.size >= MAX_WAITING) {
      return Promise.reject(new StoreError('overloaded'));
    }
    return new Promise<T>((resolve, reject) => {
      this.#queue.push({ isWrite, run, resolve: resolve as Job['resolve'], reject });
      this.#advance();
    });
  }

  #advance(): void {
    for (let job = this.#queue[0]; job !== undefined; job = this.#queue[0]) {
      const [busy] = this.#running.keys();
      if (busy !== undefined && (busy.isWrite || job.isWrite)) return;
      const session = this.#idle.shift();
      if (session === undefined) {
        void this.#openReader();
        return;
      }
      this.#queue.shift();
      void this.#carryOut(job, session);
    }
    if (this.#running.size === 0) this.#drained?.();
  }

  async #carryOut(job: Job, session: Session, limitMs: number = ANSWER_MS): Promise<void> {
    this.#running.set(job, session);
    const late = (): StoreError => new ConnectionLost(`timed out after ${limitMs / 1000} s`);
    try {
      job.resolve(await withTimeout(limitMs, late, () => session.destroy(), job.run(session)));
    } catch (error) {
      if (this.#running.get(job) === session) this.#failed(job, session, error as StoreError);
    }
    // If the connection broke, the job has already been reassigned or has failed.
    if (this.#running.get(job) !== session) return;
    this.#running.delete(job);
    if (session === this.#writer) this.#idle.unshift(session);
    else this.#idle.push(session);
    this.#advance();
  }

  #failed(job: Job, session: Session, error: StoreError): void {
    if (error instanceof ConnectionLost) this.#lose(session, error);
    else {
      job.reject(error);
      if (job.isWrite) this.#stop(new StoreError('stopped', explainError(error)), error);
    }
  }

  #lose(session: Session, error: StoreError): void {
    if (session === this.#writer) {
      this.#stop(error, error);
      return;
    }
    if (!this.#sessions.delete(session)) return;
    session.destroy();
    if (this.#idle.includes(session)) this.#idle.splice(this.#idle.indexOf(session), 1);
    for (const [job, by] of this.#running) {
      if (by !== session) continue;
      this.#running.delete(job);
      if (job.isLastTry) job.reject(error);
      else this.#queue.unshift({ ...job, isLastTry: true });
    }
    this.#advance();
  }

  /** Stops the store: rejects queued and future requests and drops all connections. */
  #stop(refusal: StoreError, reason: StoreError): void {
    this.#refusal ??= refusal;
    clearInterval(this.#heartbeat);
    for (const job of this.#queue.splice(0)) job.reject(refusal);
    for (const job of this.#running.keys()) job.reject(reason);
    for (const session of this.#sessions) session.destroy();
    this.#sessions.clear();
    this.#running.clear();
    this.#drained?.();
  }

  async #openReader(): Promise<void> {
    const isFull = this.#sessions.size >= this.#maxConnections;
    if (this.#opening || isFull || performance.now() < this.#noReaderBeforeMs) return;
    this.#opening = true;
    try {
      let known: Session | undefined;
      let isLost = false;
      const session = await this.#connector.openReader((error) => {
        isLost = true;
        if (known !== undefined) this.#lose(known, error);
      });
      if (this.#refusal === undefined && !isLost) {
        known = session;
        this.#sessions.add(session);
        this.#idle.push(session);
      } else session.destroy();
    } catch {
      // The existing connections carry on, and will detect it if the server is down.
      this.#noReaderBeforeMs = performance.now() + READER_RETRY_MS;
    } finally {
      this.#opening = false;
    }
    if (this.#refusal === undefined) this.#advance();
  }

  /**
   * Pings every idle connection, whatever the others are doing. The server closes connections that
   * stay idle too long, and one that does not answer is considered lost.
   */
  #beat(): void {
    for (const session of this.#idle.splice(0)) {
      const job: Job = {
        isWrite: false,
        run: () => session.check(),
        resolve: () => {},
        reject: () => {},
        isLastTry: true,
      };
      void this.#carryOut(job, session, session === this.#writer ? ANSWER_MS : SIGN_OF_LIFE_MS);
    }
  }
}

async function closeSession(session: Session): Promise<void> {
  const late = (): StoreError =>
    new StoreError('failed', 'the server did not close the connection in time');
  await withTimeout(CLOSE_TIMEOUT_MS, late, () => session.destroy(), session.end()).catch(() => {
    session.destroy();
  });
}

/** Runs sequentially, because a session handles one request at a time. */
async function inTurn<T, R>(items: readonly T[], each: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  for (const item of items) results.push(await each(item));
  return results;
}
