// The notification job: asks the core which findings are due, and delivers them over each channel.
// There is no queue: a problem that persists is found again.
// Invariant: a notification counts as sent only once a receiver has accepted it. If the node crashes
// before recording that, the next node sends it again.

import { hash } from 'node:crypto';
import { NOTICES_PAGE } from '../../../core/features/acme/notices.ts';
import {
  decideNotices,
  deliveryOf,
  type Reading,
} from '../../../core/features/notifications/due.ts';
import { errorMessage } from '../../../core/lib/errors.ts';
import { adviceText } from '../../../core/lib/explanation.ts';
import { formatSecond } from '../../../io/printable.ts';
import type { FindingType } from '../../health/check.ts';
import type { OpenFinding } from '../../health/monitor.ts';
import type { OperatorView } from '../../node/engine.ts';
import type { JobContext, Task } from '../../node/jobs.ts';
import { type Channel, createChannels, Deliveries, type FailedDeliveries } from './channels.ts';
import { UNDELIVERED } from './checks.ts';
import { NotificationHistory } from './history.ts';
import { type Alert, buildMessage, type Message } from './message.ts';
import { reminderTask } from './reminders.ts';
import { WebhookRejection } from './webhook.ts';

export interface NotifierOptions extends Pick<JobContext, 'config' | 'health' | 'log'> {
  readonly channels: () => readonly Channel[];
  readonly failed: () => FailedDeliveries;
  readonly monoMs?: () => number;
}

type Scope = FindingType['scope'];

const MINUTE_MS = 60_000;
const MAX_PAUSE_MS = 60 * MINUTE_MS;
/** A receiver that is back must be sent a problem again before it considers it resolved. */
const MAX_REPEAT_PAUSE_MS = 4 * MINUTE_MS;
/** A wrong Retry-After must not silence a channel indefinitely. */
const MAX_RETRY_AFTER_MS = 24 * 60 * MINUTE_MS;
/** By this long after a back-off, any notification that was waiting has been retried. */
const PROBE_AFTER_MS = MINUTE_MS;

export function notificationJobs(context: JobContext): readonly Task[] {
  const channels = () => createChannels(context.config().notices, context.tlsFor);
  const failed = () => context.slots.get(Deliveries).failed(context.config());
  const notifier = new Notifier({ ...context, channels, failed });
  const what = 'send notifications';
  const isWanted = async () => channels().length > 0;
  return [
    { what, isWanted, run: (node: OperatorView) => notifier.notify(node, 'cluster') },
    { what, runsOnEveryNode: true, run: (node: OperatorView) => notifier.notify(node, 'node') },
    reminderTask(context),
  ];
}

export class Notifier {
  readonly #options: Required<NotifierOptions>;
  readonly #history = new NotificationHistory();

  constructor(options: NotifierOptions) {
    this.#options = { monoMs: () => performance.now(), ...options };
  }

  async notify(node: OperatorView, scope: Scope): Promise<void> {
    const { health, channels, failed, monoMs } = this.#options;
    for (const channel of channels()) {
      if (monoMs() < (failed().get(channel.name)?.backOff?.untilMs ?? 0)) continue;
      await health.settled();
      if (channel.needsRepeats) await this.#repeat(channel, scope);
      else await this.#sendNew(node, channel, scope);
      if (scope === 'node') await this.#probe(channel);
    }
  }

  /**
   * Retries a failed channel that has nothing left to send, so that its finding can end. Only this
   * sends a channel its own failure. It waits for the other retries, which could otherwise fail
   * after each successful probe, in a loop.
   */
  async #probe(channel: Channel): Promise<void> {
    const { config, health, failed, monoMs } = this.#options;
    const backOff = failed().get(channel.name)?.backOff;
    const finding = health.findings.find((each) => isFailureOf(channel, each));
    if (!backOff || !finding || monoMs() < backOff.untilMs + PROBE_AFTER_MS) return;
    const alerts = [this.#alert(finding)];
    await this.#send(channel, buildMessage(config().baseUrl, alerts, [finding.openedMs]));
  }

  /** Sends every problem that exists now. Nothing is recorded as sent, so all of them stay due. */
  async #repeat(channel: Channel, scope: Scope): Promise<void> {
    const open = this.#openFindings(channel, scope);
    const readings = Object.fromEntries([...open].map(([id, each]) => [id, readingOf(each)]));
    const { due } = decideNotices({ way: channel.name, readings, unsaved: {} });
    if (due.length > 0) await this.#send(channel, this.#message(open, due));
  }

  /** Sends the problems that this channel has not been sent yet. */
  async #sendNew(node: OperatorView, channel: Channel, scope: Scope): Promise<void> {
    const { health } = this.#options;
    const stream = `${channel.name}/${scope === 'node' ? shortHash(health.self.host) : scope}`;
    const sent = await this.#history.unresolved(node, stream);
    const open = this.#openFindings(channel, scope);
    // A finding whose check could not run is neither due nor over.
    const checkedMs = new Map<string, number>();
    const readings: Record<string, Reading> = {};
    for (const id of [...sent, ...open.keys()]) {
      const atMs = health.checkedMs(id.split('/', 1)[0]!);
      if (atMs === undefined) continue;
      checkedMs.set(id, atMs);
      const reading = readingOf(open.get(id));
      const delivery = this.#history.postdated(stream, id);
      readings[id] = reading && { ...reading, atMs, ...(delivery && { delivery }) };
    }
    if (checkedMs.size === 0) return;
    const { due, over } = await this.#history.decide(node, stream, readings);
    const batch = due.slice(0, NOTICES_PAGE);
    if (batch.length > 0 && (await this.#send(channel, this.#message(open, batch)))) {
      for (const { id, ...history } of batch) {
        this.#history.markSent(stream, id, deliveryOf(checkedMs.get(id)!, history));
      }
    }
    await this.#history.save(node, stream, new Map(over.map((id) => [id, checkedMs.get(id)!])));
  }

  /** By an ID that starts with the code, and that fits a record whatever the subject is. */
  #openFindings(channel: Channel, scope: Scope): ReadonlyMap<string, OpenFinding> {
    const findings = this.#options.health.findings.filter(
      (finding) =>
        finding.scope === scope && finding.severity !== 'advice' && !isFailureOf(channel, finding),
    );
    return new Map(
      findings.map((each) => [`${each.code}/${shortHash(this.#alert(each).id)}`, each]),
    );
  }

  #message(
    open: ReadonlyMap<string, OpenFinding>,
    due: readonly { readonly id: string; readonly overMs: number }[],
  ): Message {
    const alerts = due.map(({ id }) => this.#alert(open.get(id)!));
    const occurrence = due.map(({ id, overMs }) => {
      const { scope, openedMs, staleBeforeMs, details } = open.get(id)!;
      // Without a database, a node cannot tell one occurrence from the next by `overMs`.
      const sinceMs = scope === 'node' ? Math.max(openedMs, overMs) : overMs;
      // Other details, such as a duration, depend on when and where they were read.
      return staleBeforeMs === undefined ? sinceMs : [sinceMs, details];
    });
    return buildMessage(this.#options.config().baseUrl, alerts, occurrence);
  }

  #alert(finding: OpenFinding): Alert {
    const { code, severity, scope, subject, alertId, message } = finding;
    // The readers of a chat channel or a mailing list have no role.
    const details = finding.detailsRole === undefined ? (finding.details ?? []) : [];
    const { host, name } = this.#options.health.self;
    const parts = [code, scope === 'node' ? host : undefined, subject];
    const source = this.#options.config().gossip ? [`Reported by ${name}`] : [];
    const isOld = Date.now() - finding.asOfMs > MINUTE_MS;
    const date = isOld ? [`As of ${formatSecond(finding.asOfMs)}.`] : [];
    return {
      id: alertId ?? parts.filter((part) => part !== undefined).join('/'),
      severity,
      title: message,
      lines: [...details, ...date, `To fix: ${adviceText(finding)}`, ...source],
    };
  }

  /** Returns false if delivery failed, and then backs off from the channel exponentially. */
  async #send(channel: Channel, message: Message): Promise<boolean> {
    const { log, monoMs } = this.#options;
    const failed = this.#options.failed();
    try {
      const { ok, detail } = await channel.send(message);
      if (ok) failed.delete(channel.name);
      else failed.set(channel.name, { reason: detail });
      const fields = { way: channel.name, notices: message.findings.length };
      log[channel.needsRepeats ? 'debug' : 'info']('node', 'notification sent', fields);
      if (!ok) log.warn('node', 'notification did not reach every recipient', { reason: detail });
      return true;
    } catch (error) {
      const failures = (failed.get(channel.name)?.backOff?.failures ?? 0) + 1;
      const maxMs = channel.needsRepeats ? MAX_REPEAT_PAUSE_MS : MAX_PAUSE_MS;
      const backOffMs = Math.min(maxMs, MINUTE_MS * 2 ** (failures - 1));
      const requestedMs = error instanceof WebhookRejection ? error.retryAfterMs : 0;
      const pauseMs = Math.max(backOffMs, Math.min(requestedMs, MAX_RETRY_AFTER_MS));
      const reason = errorMessage(error);
      const backOff = { failures, untilMs: monoMs() + pauseMs };
      failed.set(channel.name, { reason, backOff });
      const again_in_secs = pauseMs / 1000;
      log.warn('node', 'cannot send notification', { way: channel.name, reason, again_in_secs });
      return false;
    }
  }
}

function isFailureOf({ name }: Channel, { code, subject }: OpenFinding): boolean {
  return code === UNDELIVERED && subject === name;
}

function readingOf(finding: OpenFinding | undefined): Reading {
  if (finding === undefined) return null;
  const { canBeTransient, lastedMs, staleBeforeMs = 0 } = finding;
  return { staleBeforeMs, ...(canBeTransient && { lastedMs: Math.floor(lastedMs) }) };
}

function shortHash(text: string): string {
  return hash('sha256', text).slice(0, 16);
}
