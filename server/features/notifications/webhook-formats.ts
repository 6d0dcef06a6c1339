// The JSON bodies that each kind of webhook receiver expects. Invariant: a finding is shown as
// plain text, so it cannot mention anyone or forge a link, and a message that is too long for one
// post is split into several.

import type { Json } from '../../../core/lib/json.ts';
import { printable } from '../../../io/printable.ts';
import { LOG_ALERT } from '../issuance-log/checks.ts';
import { type Message, subjectOf, textOf } from './message.ts';
import type { WebhookFormat } from './settings.ts';

/** Alertmanager resolves an alert that is not repeated for this long. It outlasts a failover. */
const ALERT_LIFETIME_MS = 10 * 60_000;
/** Alert names, by the first part of a finding's ID. */
const ALERT_NAMES: ReadonlyMap<string, string> = new Map([
  ['certificates', 'AkamuCertificatesNotRenewed'],
  ['ca', 'AkamuCaNeedsRenewal'],
  ['member', 'AkamuMemberUnreachable'],
  [LOG_ALERT.id, LOG_ALERT.name],
  ['disk', 'AkamuDatabaseDiskLow'],
  ['test', 'AkamuTest'],
]);

const FORMATS = { generic, slack, discord, teams, alertmanager };

/** One body for each POST request. */
export function webhookBodies(format: WebhookFormat, message: Message, nowMs: number) {
  return FORMATS[format](message, nowMs);
}

function generic(message: Message): readonly Json[] {
  const { id, server } = message;
  const findings = message.findings.map((finding) => ({ ...finding }));
  return [{ text: slackEscaped(textOf(message)), id, server, findings }];
}

/** Block Kit allows 3,000 characters in a section. */
function slack(message: Message): readonly Json[] {
  return pagesOf(slackEscaped(textOf(message)), 2_900).map((lines) => ({
    text: slackEscaped(subjectOf(message)),
    blocks: [{ type: 'section', text: { type: 'mrkdwn', verbatim: true, text: codeBlock(lines) } }],
  }));
}

/** An embed allows 256 characters in its title and 4,096 in its description. */
function discord(message: Message): readonly Json[] {
  return pagesOf(textOf(message), 4_000).map((lines) => ({
    embeds: [{ title: subjectOf(message).slice(0, 256), description: codeBlock(lines) }],
    allowed_mentions: { parse: [] },
  }));
}

/** An Adaptive Card of at most 28 KB. Unlike a TextBlock, a TextRun is not read as Markdown. */
function teams(message: Message): readonly Json[] {
  const paragraph = (text: string): Json => {
    const isTitle = !text.startsWith(' ');
    const run = { type: 'TextRun', text: text.trim(), ...(isTitle && { weight: 'Bolder' }) };
    return { type: 'RichTextBlock', ...(!isTitle && { spacing: 'None' }), inlines: [run] };
  };
  return pagesOf(textOf(message), 3_000).map((lines) => {
    const body = lines.filter((line) => line.trim() !== '').map(paragraph);
    const $schema = 'http://adaptivecards.io/schemas/adaptive-card.json';
    const content = { $schema, type: 'AdaptiveCard', version: '1.2', body };
    const contentType = 'application/vnd.microsoft.card.adaptive';
    return { type: 'message', attachments: [{ contentType, contentUrl: null, content }] };
  });
}

/** The body of POST /api/v2/alerts. The labels identify an alert, and are the same on all nodes. */
function alertmanager({ server, findings }: Message, nowMs: number): readonly Json[] {
  const alerts = findings.map(({ id, severity, title, lines }) => ({
    labels: {
      alertname: ALERT_NAMES.get(id.split('/', 1)[0]!) ?? 'AkamuFinding',
      // Existing routes and silences match this value, so errors have it too.
      severity: 'warning',
      instance: new URL(server).host,
      finding: id,
      finding_severity: severity,
    },
    annotations: {
      summary: printable(title),
      description: lines.map((line) => printable(line)).join('\n'),
    },
    // Without a start, Alertmanager uses the end. It keeps the earliest start of a repeated alert.
    startsAt: new Date(nowMs).toISOString(),
    endsAt: new Date(nowMs + ALERT_LIFETIME_MS).toISOString(),
    generatorURL: server,
  }));
  return [alerts];
}

/** Slack and compatible services treat these three characters as markup. */
function slackEscaped(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
}

/** A backtick cannot be escaped inside a code block. */
function codeBlock(lines: readonly string[]): string {
  return `\`\`\`\n${lines.join('\n').replaceAll('`', "'")}\n\`\`\``;
}

/** Groups the lines into pages of at most `max` characters. A longer line is truncated. */
function pagesOf(text: string, max: number): readonly (readonly string[])[] {
  const pages: string[][] = [];
  let remaining = 0;
  for (const fullLine of text.trimEnd().split('\n')) {
    const line = fullLine.length < max ? fullLine : `${printable(fullLine.slice(0, max - 2))}…`;
    if (line.length >= remaining) {
      pages.push([]);
      remaining = max;
    }
    pages.at(-1)!.push(line);
    remaining -= line.length + 1;
  }
  return pages;
}
