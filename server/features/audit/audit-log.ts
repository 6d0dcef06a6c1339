// The server's side of the audit log. It hands the server's own events, such as logins, to the core,
// and forwards every durable line to the file and to syslog (feed.ts).
// Invariant: only operators ever wait for it. Events that the core cannot take yet are kept, up to a
// limit. Never here: events that change the database, which commit with the change (core).

import { sameJson } from '../../../core/crdt/canonical.ts';
import type { AuditPosition, DeliveryPositions } from '../../../core/features/audit/contract.ts';
import { auditLine } from '../../../core/features/audit/trail.ts';
import { type AuditChain, defineEvents, event, type Report } from '../../../core/lib/event.ts';
import type { EffectOf } from '../../../core/modules.ts';
import type { Log } from '../../../io/log.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { AuditFeed, type AuditSink, type ReadPages } from './feed.ts';

const auditEvent = defineEvents({
  'events-dropped': event<{ lines: number }>(
    'warn',
    'audit: lines were left out',
    'dropped audit events that could not be stored',
  ),
});

/** The shortest time between two flushes, unless an operator is waiting. */
const PAUSE_MS = 1_000;
/** How soon a sink that takes no lines is tried again. */
const RETRY_SINK_MS = 10_000;
/** For each chain: events that wait for the core, and lines that wait for the sinks. */
const MAX_WAITING = 5_000;
export const LINES_AT_ONCE = 200;

export interface AuditLogOptions {
  readonly sinks: readonly AuditSink[];
  readonly log: Log;
  readonly now: () => number;
  readonly retrySinkMs?: number;
}

interface ChainState {
  /** Events of the server that are not in the database yet. */
  readonly unstored: string[];
  /** Durable lines that the sinks have not been offered yet, as runs of consecutive lines. */
  readonly unsent: Run[];
  /** The chain's name, and the delivery positions in the database; undefined until the core says. */
  stored?: { readonly name: string; readonly told: DeliveryPositions };
}

type Run = EffectOf<'audited'> & { readonly passage: { readonly lines: string[] } };

export class AuditLog {
  readonly #options: AuditLogOptions;
  /** Set once there is an engine. */
  view: () => Pick<OperatorSide, 'command'> | 'stopped' = () => 'stopped';
  /** Set once the database can be read. */
  read: ReadPages = async () => undefined;
  readonly #feeds: readonly AuditFeed[];
  readonly #chains = new Map<AuditChain, ChainState>([
    ['operators', { unstored: [], unsent: [] }],
    ['clients', { unstored: [], unsent: [] }],
  ]);
  /** A sink that was behind took some lines in the last flush. */
  #isCatchingUp = false;
  #dropped = 0;
  #flushing: Promise<void> | undefined;
  #flushedMs = Number.NEGATIVE_INFINITY;
  #timer: { readonly atMs: number; readonly handle: NodeJS.Timeout } | undefined;

  constructor(options: AuditLogOptions) {
    this.#options = options;
    const read: ReadPages = (chain, page) => this.read(chain, page);
    this.#feeds = options.sinks.map((sink) => new AuditFeed(sink, read));
  }

  get sinks(): readonly AuditSink[] {
    return this.#options.sinks;
  }

  readonly report: Report = (description) => {
    const { level, target, message, fields, chain } = description;
    this.#options.log[level](target, message, fields);
    const { unstored } = this.#chains.get(chain)!;
    if (unstored.length >= MAX_WAITING) this.#dropped++;
    else unstored.push(auditLine(this.#options.now(), description));
    this.#schedule(PAUSE_MS);
  };

  /** Takes lines that have become durable, for the sinks. */
  readonly audited = (effect: EffectOf<'audited'>): void => {
    if (this.#feeds.length === 0) return;
    const state = this.#chains.get(effect.chain)!;
    const { chain: name, first, lines } = effect.passage;
    const isFirst = state.stored === undefined;
    state.stored ??= { name, told: effect.told };
    if (lines.length === 0 && !isFirst) return;
    const run = state.unsent.at(-1)?.passage;
    const isNext = run !== undefined && run.first + run.lines.length === first;
    if (isNext && run.lines.length < MAX_WAITING) run.lines.push(...lines);
    else {
      // Only the oldest and the newest run are kept. A feed reads a gap from the database.
      state.unsent.splice(1, 1, { ...effect, passage: { ...effect.passage, lines: [...lines] } });
    }
    this.#schedule(PAUSE_MS);
  };

  /** Resolves once all events so far are stored and forwarded, or cannot be for now. */
  async settled(): Promise<void> {
    await this.#flushing;
    await this.#flush();
  }

  async close(): Promise<void> {
    await this.settled();
    this.#cancelTimer();
    await Promise.all(this.#options.sinks.map((sink) => sink.close()));
    // Closing confirms the last lines, so the next start repeats none.
    await this.#storePositions();
    this.view = () => 'stopped';
  }

  /** Flushes `pauseMs` after the last flush, unless one is due sooner. */
  #schedule(pauseMs: number): void {
    const atMs = this.#flushedMs + pauseMs;
    if (this.#timer !== undefined && this.#timer.atMs <= atMs) return;
    this.#cancelTimer();
    const delayMs = Math.max(0, atMs - performance.now());
    this.#timer = { atMs, handle: setTimeout(() => void this.#flush(), delayMs).unref() };
  }

  #cancelTimer(): void {
    clearTimeout(this.#timer?.handle);
    this.#timer = undefined;
  }

  /** One flush at a time. */
  #flush(): Promise<void> {
    this.#cancelTimer();
    this.#flushing ??= this.#flushAll().finally(() => {
      this.#flushing = undefined;
      this.#flushedMs = performance.now();
      this.#cancelTimer();
      const states = [...this.#chains.values()];
      const hasMore = states.some(({ unstored, unsent }) => unstored.length + unsent.length > 0);
      if (hasMore || this.#isCatchingUp) this.#schedule(PAUSE_MS);
      else if (this.#feeds.some((feed) => feed.isBehind)) {
        this.#schedule(this.#options.retrySinkMs ?? RETRY_SINK_MS);
      }
    });
    return this.#flushing;
  }

  async #flushAll(): Promise<void> {
    await this.#storeEvents();
    for (const { unsent } of this.#chains.values()) {
      for (const { passage, told } of unsent.splice(0)) {
        for (const feed of this.#feeds) await feed.pass(passage, told[feed.sink.name]);
      }
    }
    this.#isCatchingUp = false;
    for (const feed of this.#feeds) {
      // A database that cannot be read now is tried again later.
      if (await feed.catchUp().catch(() => false)) this.#isCatchingUp = true;
    }
    await this.#storePositions();
  }

  async #storeEvents(): Promise<void> {
    for (const [chain, { unstored, stored }] of this.#chains) {
      // A crash may have kept stored lines from the sinks, so ask where the chain ends.
      if (stored === undefined && this.#feeds.length > 0) await this.#append(chain, []);
      while (unstored.length > 0) {
        const lines = unstored.slice(0, LINES_AT_ONCE);
        if (!(await this.#append(chain, lines))) return;
        unstored.splice(0, lines.length);
        const dropped = this.#dropped;
        this.#dropped = 0;
        if (dropped > 0) this.report(auditEvent({ kind: 'events-dropped', lines: dropped }));
      }
    }
  }

  /** Records how far each sink has got, where that has changed. */
  async #storePositions(): Promise<void> {
    for (const [chain, state] of this.#chains) {
      if (state.stored === undefined) continue;
      const { name } = state.stored;
      const told: { [sink: string]: AuditPosition } = {};
      for (const feed of this.#feeds) {
        const position = feed.arrived(name) ?? state.stored.told[feed.sink.name];
        if (position !== undefined) told[feed.sink.name] = position;
      }
      if (sameJson(told, state.stored.told)) continue;
      if (await this.#append(chain, [], told)) state.stored = { name, told };
    }
  }

  /** False if the core cannot take it now. */
  async #append(
    chain: AuditChain,
    lines: readonly string[],
    told?: DeliveryPositions,
  ): Promise<boolean> {
    const view = this.view();
    if (view === 'stopped') return false;
    const answer = await view.command({ kind: 'audit', chain, lines, ...(told && { told }) });
    return answer?.ok === true;
  }
}
