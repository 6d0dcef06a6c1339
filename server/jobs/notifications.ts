// The notification job: takes readings, asks the core which notifications are due, and delivers them
// over each channel. There is no queue: a problem that persists is found again.
// Invariant: a notification counts as sent only once a receiver has accepted it. If the node crashes
// before recording that, the next node sends it again.

import { LIMITS } from '../../core/contract/limits.ts';
import type { Config } from '../../io/config/index.ts';
import type { Log } from '../../io/log.ts';
import type { Reader } from '../../io/store/reader.ts';
import type { Room } from '../host/disk.ts';
import type { OperatorSide } from '../node/engine.ts';
import type { Authorities } from '../node/policy.ts';
import {
  type Alert,
  endingCas,
  endingCertificates,
  type Finding,
  fullDisk,
  memberAlerts,
  pausedLog,
  stalledLog,
} from './alerts.ts';
import { type Message, messageOf, type Way, waysOf } from './message.ts';
import type { Task } from './singleton.ts';

export interface NoticeOptions {
  readonly config: () => Config;
  readonly authorities: Authorities;
  readonly reader: Reader;
  /** Free space on the database's disk; undefined if the database is on another host. */
  readonly room: () => Room | undefined;
  readonly log: Log;
  readonly nowMs?: () => number;
}

const MINUTE_MS = 60_000;
/** How often all certificates are searched. Those that expire sooner are checked on every run. */
const CERTIFICATES_EVERY_MS = 60 * MINUTE_MS;
const MAX_PAUSE_MS = 60 * MINUTE_MS;

interface Patience {
  readonly failures: number;
  readonly untilMs: number;
}

/** Two jobs: cluster-wide notifications, and those that each node sends about itself. */
export function noticeTasks(options: NoticeOptions): readonly Task[] {
  const desk = new NotificationService(options);
  const common = {
    what: 'send notifications',
    isWanted: async () => waysOf(options.config().notices).length > 0,
  };
  return [
    { ...common, run: (node) => desk.tellForAll(node) },
    { ...common, isOfEach: true, run: (node) => desk.tellOfItself(node) },
  ];
}

class NotificationService {
  readonly #options: NoticeOptions;
  readonly #sinceMs: number;
  /** When the issuance log was first seen stalled. */
  #stillMs: number | undefined;
  /** Back-off state of the channels whose last delivery failed. */
  readonly #patience = new Map<string, Patience>();
  readonly #lookedMs = new Map<string, number>();
  /** When notifications were sent that this node could not record yet, by record ID. */
  readonly #unnoted = new Map<string, number>();

  constructor(options: NoticeOptions) {
    this.#options = options;
    this.#sinceMs = this.#nowMs();
  }

  async tellForAll(node: OperatorSide): Promise<void> {
    const nowMs = this.#nowMs();
    const cas = endingCas(this.#options.authorities, nowMs);
    const members = await memberAlerts(node, nowMs - this.#sinceMs);
    const alerts = [...cas, ...members, ...(await this.#log(node, nowMs))];
    for (const way of this.#ways()) await this.#tell(node, way, alerts, true);
  }

  async #log(node: OperatorSide, nowMs: number): Promise<readonly Alert[]> {
    const answer = node.log && (await node.command({ kind: 'log-status' }));
    if (!answer?.ok) return [];
    this.#stillMs = answer.value.stopped === null ? undefined : (this.#stillMs ?? nowMs);
    return [stalledLog(answer.value, this.#stillMs === undefined ? null : nowMs - this.#stillMs)];
  }

  async tellOfItself(node: OperatorSide): Promise<void> {
    const room = this.#options.room();
    const { baseUrl, mtc } = this.#options.config();
    const { cluster, logFault } = node;
    const name = new URL(cluster?.descriptor.url ?? baseUrl).host;
    const all = [
      ...(room === undefined ? [] : [fullDisk(name, room)]),
      ...(mtc.enabled ? [pausedLog(name, logFault)] : []),
    ];
    if (all.length === 0) return;
    for (const way of this.#ways()) await this.#tell(node, way, all, false);
  }

  async #tell(
    node: OperatorSide,
    way: Way,
    alerts: readonly Alert[],
    isForAll: boolean,
  ): Promise<void> {
    const nowMs = this.#nowMs();
    if (nowMs < (this.#patience.get(way.name)?.untilMs ?? 0)) return;
    const idOf = (id: string): string => `${way.name}/${id}`;
    const answer = await node.command({
      kind: 'due-notices',
      way: way.name,
      readings: Object.fromEntries(alerts.map(({ id, reading }) => [id, reading])),
      unsaved: Object.fromEntries(this.#unnoted),
    });
    if (!answer?.ok) return;
    const { due, over, certificatesSinceMs: toldMs } = answer.value;
    const overMsOf = new Map(due.map(({ id, overMs }) => [id, overMs]));
    const fresh = alerts
      .filter(({ id }) => overMsOf.has(id))
      .map(({ id, title, lines }): Finding => ({ id, title, lines }));
    const { reader } = this.#options;
    // A short-lived certificate could expire before the next full search.
    const isDue =
      isForAll &&
      (nowMs >= (this.#lookedMs.get(way.name) ?? 0) + CERTIFICATES_EVERY_MS ||
        (await endingCertificates(reader, toldMs, nowMs, CERTIFICATES_EVERY_MS)) !== undefined);
    if (isDue) {
      const ending = await endingCertificates(reader, toldMs, nowMs);
      if (ending !== undefined) fresh.push(ending);
    }
    const told = fresh.slice(0, LIMITS.noticesAtOnce);
    if (told.length > 0) {
      const overMs = told.map(({ id }) => overMsOf.get(id) ?? 0);
      const message = messageOf(this.#options.config().baseUrl, told, overMs);
      if (!(await this.#send(way, message, nowMs))) return;
    }
    for (const { id } of told) this.#unnoted.set(idOf(id), nowMs);
    await this.#noteTold(node);
    if (isDue) this.#lookedMs.set(way.name, nowMs);
    await note(node, over.slice(0, LIMITS.noticesAtOnce).map(idOf), 'over', nowMs);
  }

  async #noteTold(node: OperatorSide): Promise<void> {
    for (const atMs of new Set(this.#unnoted.values())) {
      const all = [...this.#unnoted.keys()].filter((id) => this.#unnoted.get(id) === atMs);
      const ids = all.slice(0, LIMITS.noticesAtOnce);
      if (!(await note(node, ids, 'told', atMs))) continue;
      for (const id of ids) this.#unnoted.delete(id);
    }
  }

  /** Returns false if delivery failed, and then backs off from the channel exponentially. */
  async #send(way: Way, message: Message, nowMs: number): Promise<boolean> {
    const { log } = this.#options;
    try {
      await way.send(message);
      this.#patience.delete(way.name);
      log.info('node', 'notification sent', { way: way.name, notices: message.findings.length });
      return true;
    } catch (error) {
      const failures = (this.#patience.get(way.name)?.failures ?? 0) + 1;
      const pauseMs = Math.min(MAX_PAUSE_MS, MINUTE_MS * 2 ** (failures - 1));
      this.#patience.set(way.name, { failures, untilMs: nowMs + pauseMs });
      const reason = reasonOf(error);
      const again_in_secs = pauseMs / 1000;
      log.warn('node', 'cannot send notification', { way: way.name, reason, again_in_secs });
      return false;
    }
  }

  #ways(): readonly Way[] {
    return waysOf(this.#options.config().notices);
  }

  #nowMs(): number {
    return (this.#options.nowMs ?? Date.now)();
  }
}

async function note(
  node: OperatorSide,
  ids: readonly string[],
  what: 'told' | 'over',
  atMs: number,
): Promise<boolean> {
  if (ids.length === 0) return true;
  return (await node.command({ kind: 'note-notices', ids, what, atMs }))?.ok === true;
}

/** `fetch` puts the real reason in `cause`. */
function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause instanceof Error ? error.cause.message : error.message;
}
