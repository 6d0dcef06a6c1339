// The body for each kind of webhook receiver: its shape, its size limits and its markup.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { buildMessage } from './message.ts';
import type { WebhookFormat } from './settings.ts';
import { webhookBodies } from './webhook-formats.ts';

const NAMES = Array.from({ length: 200 }, (_, n) => `${'é'.repeat(60)}.host${n}.example.com`);

function bodies<T>(format: WebhookFormat, ...lines: string[]): T[] {
  const message = buildMessage('https://ca.test', [
    { id: 'disk/a', severity: 'warning', title: 'Title', lines },
  ]);
  return webhookBodies(format, message, 0) as T[];
}

type Slack = { text: string; blocks: [{ text: { text: string } }] };
type Discord = { embeds: [{ description: string }] };

test('Slack and Discord get a code block that the text cannot close, and mention no one', () => {
  const line = '``` <!channel> @everyone';
  const block = (text: string) =>
    `\`\`\`\nTitle\n  ''' ${text} @everyone\n\nhttps://ca.test\n\`\`\``;
  const text = { type: 'mrkdwn', verbatim: true, text: block('&lt;!channel&gt;') };
  const title = 'Akamu ca.test: Title';
  assert.equal(bodies('slack', line), [{ text: title, blocks: [{ type: 'section', text }] }]);
  assert.equal(bodies('discord', line), [
    { embeds: [{ title, description: block('<!channel>') }], allowed_mentions: { parse: [] } },
  ]);
});

test('Teams gets an Adaptive Card with text runs, which are not Markdown', () => {
  type Card = { type: string; body: { inlines: [{ type: string; text: string }] }[] };
  type Teams = { type: string; attachments: [{ contentType: string; content: Card }] };
  const [{ type, attachments }] = bodies<Teams>('teams', '[a](b)') as [Teams];
  const [{ contentType, content }] = attachments;
  assert.equal(
    [type, contentType, content.type],
    ['message', 'application/vnd.microsoft.card.adaptive', 'AdaptiveCard'],
  );
  assert.equal(content.body[1]!.inlines, [{ type: 'TextRun', text: '[a](b)' }]);
});

test('a long message is split within the limits of each service, and loses no line', () => {
  const lines = [...NAMES, '&'.repeat(9_000)];
  const slack = bodies<Slack>('slack', ...lines).map(({ blocks }) => blocks[0].text.text);
  const discord = bodies<Discord>('discord', ...lines).map(({ embeds }) => embeds[0].description);
  const teams = bodies('teams', ...lines).map((body) => JSON.stringify(body));
  assert.ok(slack.every((text) => text.length <= 3_000));
  assert.ok(discord.every((text) => text.length <= 4_096));
  assert.ok(teams.every((text) => Buffer.byteLength(text) < 28_000));
  for (const posts of [slack, discord, teams]) {
    assert.equal(
      NAMES.filter((name) => !posts.join().includes(name)),
      [],
    );
  }
});

test('Alertmanager gets one alert for each finding, which expires unless it is repeated', () => {
  const alert = {
    labels: {
      alertname: 'AkamuDatabaseDiskLow',
      severity: 'warning',
      instance: 'ca.test',
      finding: 'disk/a',
      finding_severity: 'warning',
    },
    annotations: { summary: 'Title', description: 'a\nb' },
    startsAt: '1970-01-01T00:00:00.000Z',
    endsAt: '1970-01-01T00:10:00.000Z',
    generatorURL: 'https://ca.test',
  };
  assert.equal(bodies('alertmanager', 'a', 'b'), [[alert]]);
});

test.run();
