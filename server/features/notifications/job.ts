// The notification job: takes readings, asks the core which notifications are due, and delivers them
// over each channel. There is no queue: a problem that persists is found again.
// Invariant: a notification counts as sent only once a receiver has accepted it. If the node crashes
// before recording that, the next node sends it again.

import { NOTICES_PAGE } from '../../../core/features/acme/notices.ts';
import { errorMessage } from '../../../core/lib/errors.ts';
import { parseDatabaseUrl } from '../../../io/address.ts';
import type { OperatorSide } from '../../node/engine.ts';
import type { JobContext, Task } from '../../node/jobs.ts';
import { fetchNodeNames } from '../cluster/node-names.ts';
import { LogAlerts } from '../issuance-log/alerts.ts';
import {
  type Alert,
  expiringCas,
  expiringCertificates,
  type Finding,
  fullDisk,
  memberAlerts,
  revokedCas,
} from './alerts.ts';
import { type Channel, createChannels } from './channels.ts';
import { buildMessage, type Message } from './message.ts';
import { overdueMetricTask } from './overdue.ts';
import { WebhookRejection } from './webhook.ts';

export interface NoticeOptions extends Omit<JobContext, 'tlsFor' | 'metrics'> {
  readonly channels: () => readonly Channel[];
  readonly nowMs?: () => number;
}

const MINUTE_MS = 60_000;
/** How often all certificates are searched. Those that expire sooner are checked on every run. */
const CERTIFICATES_EVERY_MS = 60 * MINUTE_MS;
/** The same for a channel that needs repeats, and so has to learn of renewals too. */
const OVERDUE_EVERY_MS = 5 * MINUTE_MS;
const MAX_PAUSE_MS = 60 * MINUTE_MS;
/** A receiver that is back must be sent a problem again before it considers it resolved. */
const MAX_REPEAT_PAUSE_MS = 4 * MINUTE_MS;
/** A wrong Retry-After must not silence a channel indefinitely. */
const MAX_RETRY_AFTER_MS = 24 * 60 * MINUTE_MS;

interface BackOff {
  readonly failures: number;
  readonly untilMs: number;
}

export function notificationJobs(context: JobContext): readonly Task[] {
  const channels = () => createChannels(context.config().notices, context.tlsFor);
  const isSearchable = parseDatabaseUrl(context.config().database.url)?.kind !== 'memory';
  return [
    ...noticeTasks({ ...context, channels }),
    ...(isSearchable ? [overdueMetricTask(context)] : []),
  ];
}

/** Two jobs: cluster-wide notifications, and those that each node sends about itself. */
export function noticeTasks(options: NoticeOptions): readonly Task[] {
  const service = new NotificationService(options);
  const common = {
    what: 'send notifications',
    isWanted: async () => options.channels().length > 0,
  };
  return [
    { ...common, run: (node) => service.notifyForCluster(node) },
    { ...common, isOfEach: true, run: (node) => service.notifyForNode(node) },
  ];
}

class NotificationService {
  readonly #options: NoticeOptions;
  readonly #sinceMs: number;
  readonly #logAlerts = new LogAlerts();
  /** Back-off state of the channels whose last delivery failed. */
  readonly #backOff = new Map<string, BackOff>();
  readonly #lookedMs = new Map<string, number>();
  /** When notifications were sent that this node could not record yet, by record ID. */
  readonly #unnoted = new Map<string, number>();
  /** The last search for all certificates that are overdue for renewal. */
  #overdue: { readonly atMs: number; readonly finding?: Finding | undefined } = { atMs: 0 };

  constructor(options: NoticeOptions) {
    this.#options = options;
    this.#sinceMs = this.#nowMs();
  }

  async notifyForCluster(node: OperatorSide): Promise<void> {
    const nowMs = this.#nowMs();
    const { authorities } = this.#options;
    const cas = [...expiringCas(authorities, nowMs), ...revokedCas(authorities, nowMs)];
    const answer = node.cluster && (await node.command({ kind: 'status' }));
    const status = answer?.ok ? answer.value : { members: [], names: {} };
    const members = memberAlerts(status, node.cluster?.descriptor.node, nowMs - this.#sinceMs);
    const log = await this.#logAlerts.forCluster(node, status.names, nowMs);
    await this.#deliver(node, [...cas, ...members, ...log], true);
  }

  async notifyForNode(node: OperatorSide): Promise<void> {
    const space = await this.#options.diskSpace();
    const config = this.#options.config();
    const { cluster } = node;
    const { host } = new URL(cluster?.descriptor.url ?? config.baseUrl);
    const names = await fetchNodeNames(node);
    const local = { host, name: (cluster && names[cluster.descriptor.node]) ?? host };
    const all = [
      ...(space === undefined ? [] : [fullDisk(local, space)]),
      ...this.#logAlerts.forNode(node, config, local),
    ];
    if (all.length === 0) return;
    await this.#deliver(node, all, false);
  }

  async #deliver(node: OperatorSide, alerts: readonly Alert[], isForAll: boolean): Promise<void> {
    for (const channel of this.#options.channels()) {
      if (this.#nowMs() < (this.#backOff.get(channel.name)?.untilMs ?? 0)) continue;
      if (channel.needsRepeats) await this.#repeat(node, channel, alerts, isForAll);
      else await this.#sendNew(node, channel, alerts, isForAll);
    }
  }

  /** Sends every problem that exists now. Nothing is recorded as sent, so all of them stay due. */
  async #repeat(
    node: OperatorSide,
    channel: Channel,
    alerts: readonly Alert[],
    isForAll: boolean,
  ): Promise<void> {
    const nowMs = this.#nowMs();
    const readings = readingsOf(alerts);
    const answer = await node.command({
      kind: 'due-notices',
      way: 'repeated',
      readings,
      unsaved: {},
    });
    if (!answer?.ok) return;
    const findings: Finding[] = alerts.filter(({ id }) =>
      answer.value.due.some((due) => due.id === id),
    );
    const overdue = isForAll ? await this.#overdueCertificates(nowMs) : undefined;
    if (overdue !== undefined) findings.push(overdue);
    if (findings.length === 0) return;
    await this.#send(channel, buildMessage(this.#options.config().baseUrl, findings));
  }

  async #overdueCertificates(nowMs: number): Promise<Finding | undefined> {
    const { reader } = this.#options;
    if (nowMs >= this.#overdue.atMs + OVERDUE_EVERY_MS) {
      this.#overdue = { atMs: nowMs, finding: await expiringCertificates(reader, 0, nowMs) };
    }
    // A short-lived certificate could expire before the next full search.
    return this.#overdue.finding ?? expiringCertificates(reader, 0, nowMs, OVERDUE_EVERY_MS);
  }

  /** Sends the problems that this channel has not been sent yet. */
  async #sendNew(
    node: OperatorSide,
    channel: Channel,
    alerts: readonly Alert[],
    isForAll: boolean,
  ): Promise<void> {
    const nowMs = this.#nowMs();
    const idOf = (id: string): string => `${channel.name}/${id}`;
    const answer = await node.command({
      kind: 'due-notices',
      way: channel.name,
      readings: readingsOf(alerts),
      unsaved: Object.fromEntries(this.#unnoted),
    });
    if (!answer?.ok) return;
    const { due, over, certificatesSinceMs: sentMs } = answer.value;
    const overMsOf = new Map(due.map(({ id, overMs }) => [id, overMs]));
    const fresh = alerts
      .filter(({ id }) => overMsOf.has(id))
      .map(({ id, title, lines }): Finding => ({ id, title, lines }));
    const { reader } = this.#options;
    // A short-lived certificate could expire before the next full search.
    const isDue =
      isForAll &&
      (nowMs >= (this.#lookedMs.get(channel.name) ?? 0) + CERTIFICATES_EVERY_MS ||
        (await expiringCertificates(reader, sentMs, nowMs, CERTIFICATES_EVERY_MS)) !== undefined);
    if (isDue) {
      const ending = await expiringCertificates(reader, sentMs, nowMs);
      if (ending !== undefined) fresh.push(ending);
    }
    const batch = fresh.slice(0, NOTICES_PAGE);
    if (batch.length > 0) {
      const overMs = batch.map(({ id }) => overMsOf.get(id) ?? 0);
      const message = buildMessage(this.#options.config().baseUrl, batch, overMs);
      if (!(await this.#send(channel, message))) return;
    }
    for (const { id } of batch) this.#unnoted.set(idOf(id), nowMs);
    await this.#recordSent(node);
    if (isDue) this.#lookedMs.set(channel.name, nowMs);
    await note(node, over.slice(0, NOTICES_PAGE).map(idOf), 'over', nowMs);
  }

  async #recordSent(node: OperatorSide): Promise<void> {
    for (const atMs of new Set(this.#unnoted.values())) {
      const all = [...this.#unnoted.keys()].filter((id) => this.#unnoted.get(id) === atMs);
      const ids = all.slice(0, NOTICES_PAGE);
      if (!(await note(node, ids, 'told', atMs))) continue;
      for (const id of ids) this.#unnoted.delete(id);
    }
  }

  /** Returns false if delivery failed, and then backs off from the channel exponentially. */
  async #send(channel: Channel, message: Message): Promise<boolean> {
    const { log } = this.#options;
    try {
      const { ok, detail } = await channel.send(message);
      this.#backOff.delete(channel.name);
      const fields = { way: channel.name, notices: message.findings.length };
      log[channel.needsRepeats ? 'debug' : 'info']('node', 'notification sent', fields);
      if (!ok) log.warn('node', 'notification did not reach every recipient', { reason: detail });
      return true;
    } catch (error) {
      const failures = (this.#backOff.get(channel.name)?.failures ?? 0) + 1;
      const maxMs = channel.needsRepeats ? MAX_REPEAT_PAUSE_MS : MAX_PAUSE_MS;
      const backOffMs = Math.min(maxMs, MINUTE_MS * 2 ** (failures - 1));
      const requestedMs = error instanceof WebhookRejection ? error.retryAfterMs : 0;
      const pauseMs = Math.max(backOffMs, Math.min(requestedMs, MAX_RETRY_AFTER_MS));
      this.#backOff.set(channel.name, { failures, untilMs: this.#nowMs() + pauseMs });
      const reason = errorMessage(error);
      const again_in_secs = pauseMs / 1000;
      log.warn('node', 'cannot send notification', { way: channel.name, reason, again_in_secs });
      return false;
    }
  }

  #nowMs(): number {
    return (this.#options.nowMs ?? Date.now)();
  }
}

function readingsOf(alerts: readonly Alert[]) {
  return Object.fromEntries(alerts.map(({ id, reading }) => [id, reading]));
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
