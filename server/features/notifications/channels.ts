// The channels that deliver notifications, a webhook and email, and a test of them and of syslog.
// Invariant: errors and targets never contain credentials or the path of a webhook URL. Never here:
// what a message says (message.ts, webhook-formats.ts).

import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../../core/lib/errors.ts';
import { joinLines } from '../../../core/lib/text.ts';
import type { ClientTls } from '../../../io/pki/client-tls.ts';
import { within } from '../../../io/timeout.ts';
import type { Config } from '../../config/config.ts';
import { type SmtpServer, sendMail } from '../acme/validate/mailer.ts';
import { sendOnce } from '../audit/syslog.ts';
import type { TlsFor } from '../own-tls/outbound-tls.ts';
import { headersOf, type Message, subjectOf, testMessage, textOf } from './message.ts';
import type { NoticesConfig } from './settings.ts';
import { postWebhook } from './webhook.ts';
import { webhookBodies } from './webhook-formats.ts';

interface FailedDelivery {
  readonly reason: string;
  /** Absent if there is nothing to retry, because some recipients got the message. */
  readonly backOff?: { readonly failures: number; readonly untilMs: number };
}

export type FailedDeliveries = Map<Channel['name'], FailedDelivery>;

export interface Channel {
  readonly name: 'webhook' | 'mail' | 'syslog';
  /** The receiver, for operators. */
  readonly target: string;
  /** The receiver drops duplicates, and considers a problem resolved unless it is repeated. */
  readonly needsRepeats: boolean;
  /** Rejects unless the receiver accepts the message. */
  readonly send: (message: Message) => Promise<Delivery>;
}

interface Delivery {
  /** False if only some recipients were accepted. */
  readonly ok: boolean;
  readonly detail: string;
}

export type ChannelTest = Delivery & { readonly channel: Channel['name']; readonly target: string };

const TIMEOUT_MS = 15_000;
/** Shorter than the time that the command line waits for the admin API. */
const TEST_TIMEOUT_MS = 12_000;
/** Chat services allow about one post a second. */
const BETWEEN_POSTS_MS = 1_000;

export function createChannels(config: NoticesConfig, tlsFor: TlsFor): readonly Channel[] {
  const { webhookUrl, smtpUrl: url, mailTo } = config;
  return [
    ...(webhookUrl === undefined ? [] : [webhook(config, webhookUrl, tlsFor('webhook'))]),
    ...(url === undefined || mailTo.length === 0
      ? []
      : [mail(config, { url, tls: tlsFor('smtp') })]),
  ];
}

/** What `akamu notify test` sends through. Reminders need no `mail_to`, so it may mail the sender. */
export function testedChannels({ notices, server }: Config, tlsFor: TlsFor): readonly Channel[] {
  const mailTo = notices.mailFrom && !notices.mailTo.length ? [notices.mailFrom] : notices.mailTo;
  const channels = createChannels({ ...notices, mailTo }, tlsFor);
  if (server.auditSyslog === undefined) return channels;
  return [...channels, syslogChannel(server.auditSyslog, tlsFor('syslog'))];
}

/** Syslog receives the audit log and no notifications, so this channel is only for the test. */
function syslogChannel(address: string, tls: ClientTls): Channel {
  const send = async (message: Message): Promise<Delivery> => {
    // `audit verify --file` skips JSON with a `message`, even if it is stored without a header.
    const text = JSON.stringify({
      message: joinLines(textOf(message), ' - '),
    });
    await sendOnce(address, tls, text, AbortSignal.timeout(TIMEOUT_MS));
    return { ok: true, detail: 'no error, but syslog does not confirm delivery' };
  };
  return { name: 'syslog', target: address, needsRepeats: false, send };
}

/** Sends a test notification through each channel. `by` names the operator who asked. */
export function testChannels(
  channels: readonly Channel[],
  baseUrl: string,
  by: string,
): Promise<readonly ChannelTest[]> {
  const message = testMessage(baseUrl, by, Date.now());
  const late = { ok: false, detail: `timed out after ${TEST_TIMEOUT_MS / 1000} s` };
  const tests = channels.map(async ({ name, target, send }) => {
    const sent = send(message).catch((error) => ({ ok: false, detail: errorMessage(error) }));
    const delivery = (await within(TEST_TIMEOUT_MS, sent)) ?? late;
    return { channel: name, target, ...delivery };
  });
  return Promise.all(tests);
}

function webhook(config: NoticesConfig, address: string, tls: ClientTls): Channel {
  const { webhookFormat: format, webhookToken: token, webhookProxy: proxy } = config;
  const url = new URL(address);
  // Otherwise Discord also reports success for a message that it drops.
  if (format === 'discord') url.searchParams.set('wait', 'true');
  const send = async (message: Message): Promise<Delivery> => {
    let status = 0;
    for (const body of webhookBodies(format, message, Date.now())) {
      if (status !== 0) await sleep(BETWEEN_POSTS_MS);
      status = await postWebhook({ url, token, proxy, tls }, JSON.stringify(body), TIMEOUT_MS);
    }
    return { ok: true, detail: `HTTP ${status}` };
  };
  const target = `${url.origin} (${format})`;
  return { name: 'webhook', target, needsRepeats: format === 'alertmanager', send };
}

function mail({ mailFrom, mailTo }: NoticesConfig, server: SmtpServer): Channel {
  const send = async (message: Message): Promise<Delivery> => {
    const { response, rejected } = await sendMail(server, {
      ...headersOf(mailFrom!, message.id),
      to: [...mailTo],
      subject: subjectOf(message),
      text: textOf(message),
    });
    if (rejected.length === 0) return { ok: true, detail: response };
    return { ok: false, detail: `the mail server rejected ${rejected.join(', ')}; check mail_to` };
  };
  const target = `${mailTo.join(', ')} via ${new URL(server.url).host}`;
  return { name: 'mail', target, needsRepeats: false, send };
}

/** A channel's failure lasts until a delivery over it succeeds, or [notices] changes. */
export class Deliveries {
  #known: { readonly settings: string; readonly failed: FailedDeliveries } | undefined;

  failed({ notices }: Config): FailedDeliveries {
    const settings = JSON.stringify(notices);
    if (this.#known?.settings !== settings) this.#known = { settings, failed: new Map() };
    return this.#known.failed;
  }
}
