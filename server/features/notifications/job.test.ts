// Notifications from a real node to a test webhook and mail server.

import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import type { AddressInfo, Server } from 'node:net';
import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { diskReading } from '../../../core/features/acme/orders/disk-reserve.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import { refusal } from '../../../core/runtime/result.ts';
import { hostTls } from '../../../io/pki/client-tls.ts';
import type { Reader } from '../../../io/store/reader.ts';
import { SILENT_LOG } from '../../../io/testing/logs.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import type { Config } from '../../config/config.ts';
import { parseConfig } from '../../config/testing/settings.ts';
import type { Check } from '../../health/check.ts';
import { HealthMonitor } from '../../health/monitor.ts';
import type { OperatorSide, OperatorView } from '../../node/engine.ts';
import { Slots } from '../../node/slots.ts';
import { openReader } from '../../node/store.ts';
import { AcmeClient } from '../../testing/acme-client.ts';
import { checkContext, codesOf } from '../../testing/checks.ts';
import { databaseConfig } from '../../testing/config.ts';
import { Member } from '../../testing/member.ts';
import { MailServer } from '../acme/validate/testing/mail-server.ts';
import { certificateCheck } from '../certificates/checks/certificates.ts';
import { NODE_CHECKS } from '../overview/checks.ts';
import { createChannels, Deliveries } from './channels.ts';
import { NOTIFICATION_CHECKS } from './checks.ts';
import { Notifier } from './job.ts';
import { buildMessage } from './message.ts';

allowWarnings('cannot send notification', 'certificates-overdue', 'notification-undelivered');

const MINUTE_MS = 60_000;
const DISK_SPACE = { freeBytes: 50e9, diskBytes: 100e9 };
const directory = tempDir();
let member: Member;
let reader: Reader;
/** Bodies that the webhook accepted; it rejects them while `isAway`. */
const hooked: { id: string; text: string; findings: { id: string }[] }[] = [];
let isAway = false;
let retryAfter = '';

const hook = createHttpServer((message, reply) => {
  let body = '';
  message.on('data', (chunk) => {
    body += chunk;
  });
  message.on('end', () => {
    if (!isAway) hooked.push(JSON.parse(body));
    reply.writeHead(isAway ? 503 : 200, { 'Retry-After': retryAfter }).end();
  });
});

const context = hostTls();
const tls = () => context;
const post = new MailServer();

async function portOf(server: Server): Promise<number> {
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

function configure(channels: string): Config {
  return parseConfig(`base_url = "https://ca.test"\n[notices]\n${channels}`);
}

let byHook: Config;
let byMail: Config;

test.before(async () => {
  member = await Member.start({ directory, name: 'a' });
  reader = openReader(databaseConfig(`sqlite://${directory}/a.db`));
  const client = new AcmeClient();
  await client.register(member);
  await client.certificate([member], 'a.example.com');
  byHook = configure(`webhook_url = "http://127.0.0.1:${await portOf(hook)}/x"`);
  const smtp = `smtp_url = "${await post.listen()}"`;
  byMail = configure(`${smtp}\nmail_from = "akamu@ca.test"\nmail_to = ["ops@ca.test"]`);
});
test.after(async () => {
  await reader.close();
  await member.close();
  for (const server of [hook, post]) server.close();
  hook.closeAllConnections();
});

/** A process that runs the job at a given time, and returns the codes of its findings. */
function node(
  config: Config,
  space = DISK_SPACE,
  side: () => OperatorView = () => member.engine.operator(),
  engine: object = {},
  moreChecks: readonly Check[] = [],
): (nowMs: number) => Promise<readonly string[]> {
  let nowMs = Date.now();
  const monoMs = () => nowMs;
  const { host } = new URL(config.baseUrl);
  const checks: Check[] = [certificateCheck(), ...NODE_CHECKS, ...NOTIFICATION_CHECKS];
  const tlsFor = () => tls;
  const slots = new Slots();
  const failed = () => slots.get(Deliveries).failed(config);
  const context = () =>
    checkContext({
      nowMs,
      config,
      reader,
      disk: Promise.resolve(diskReading(space.freeBytes, space.diskBytes)),
      engine,
      slots,
      node: side(),
      self: { name: host, host },
    });
  const health = new HealthMonitor({
    checks: [...checks, ...moreChecks],
    context,
    log: SILENT_LOG,
    monoMs,
  });
  const channels = () => createChannels(config.notices, tlsFor);
  const notifier = new Notifier({
    config: () => config,
    channels,
    health,
    failed,
    log: SILENT_LOG,
    monoMs,
  });
  return async (moment) => {
    nowMs = moment;
    await health.refresh();
    for (const scope of ['cluster', 'node'] as const) await notifier.notify(side(), scope);
    await health.refresh();
    return health.findings.map(({ code }) => code);
  };
}

test('a node without a channel is advised to have one', async () => {
  const found = (config: Config) => codesOf(NOTIFICATION_CHECKS, { config });
  assert.equal(await Promise.all([configure(''), byHook, byMail].map(found)), [
    ['no-notifications'],
    [],
    [],
  ]);
});

test('a certificate that lasts only hours is reported before it expires', async () => {
  const start = Date.now();
  const notAfter = new Date(start + 60 * MINUTE_MS).toISOString();
  const client = new AcmeClient();
  await client.register(member);
  await client.certificate([member], 'brief.example.com', { notAfter });
  const look = node(byHook);
  await look(start + 10 * MINUTE_MS);
  assert.equal(hooked, []);
  for (const minutes of [45, 46, 50]) await look(start + minutes * MINUTE_MS);
  const [notification, ...more] = hooked.splice(0);
  assert.match(notification!.text, / brief\.example\.com /);
  assert.equal(more, []);
});

test('an unrenewed certificate is reported once, whichever node holds the jobs lease', async () => {
  const [first, second] = [node(byHook), node(byHook)];
  const start = Date.now();
  await first(start + 62 * DAY_MS);
  assert.equal(hooked, []);
  isAway = true;
  await first(start + 69 * DAY_MS);
  isAway = false;
  await first(start + 69 * DAY_MS + 1000);
  assert.equal(hooked, [], 'a receiver that is away is left alone for a minute');
  await first(start + 69 * DAY_MS + 61_000);
  assert.is(hooked.length, 1);
  assert.match(hooked[0]!.text, /^1 certificate expires soon[\s\S]* a\.example\.com /);
  for (const look of [first, second]) await look(start + 70 * DAY_MS);
  assert.is(hooked.length, 1);
});

test('after a clock that was ahead is corrected, an overdue certificate is reported once', async () => {
  const start = Date.now();
  await node(byHook)(start + 72 * DAY_MS);
  hooked.length = 0;
  const look = node(byHook);
  for (const minutes of [45, 46, 50]) await look(start + minutes * MINUTE_MS);
  assert.is(hooked.length, 1);
  assert.match(hooked[0]!.text, / brief\.example\.com /);
});

test('a failed database is reported once without that database, and again if it recurs', async () => {
  allowWarnings('database-unavailable');
  const engine = { unreadyReason: 'disk I/O error' as string | undefined, isDatabaseDown: true };
  const side = () => (engine.unreadyReason ? 'stopped' : member.engine.operator());
  const look = node(byHook, DISK_SPACE, side, engine);
  const start = Date.now();
  hooked.length = 0;
  for (const minutes of [0, 4]) await look(start + minutes * MINUTE_MS);
  assert.equal(hooked, [], 'a few minutes may be a restart');
  for (const minutes of [5, 6, 10]) await look(start + minutes * MINUTE_MS);
  assert.is(hooked.length, 1);
  assert.match(hooked[0]!.text, /cannot use its database.*\n +disk I\/O error\n +To fix: /);
  engine.unreadyReason = undefined;
  await look(start + 11 * MINUTE_MS);
  engine.unreadyReason = 'disk I/O error';
  for (const minutes of [12, 17]) await look(start + minutes * MINUTE_MS);
  assert.is(new Set(hooked.map(({ id }) => id)).size, 2, 'no mail server drops it');
});

test('a full disk is reported by its own node, and again only after it has recovered', async () => {
  const before = hooked.length;
  const space = { freeBytes: 9e9, diskBytes: 100e9 };
  const look = node(byHook, space);
  const start = Date.now();
  for (const seconds of [0, 30, 60]) await look(start + seconds * 1000);
  assert.is(hooked.length, before + 1);
  assert.match(hooked.at(-1)!.text, /database disk on ca\.test is almost full/);
  space.freeBytes = 50e9;
  // The operator has restarted the node in order to enlarge the disk.
  await node(byHook, space)(start + 90_000);
  space.freeBytes = 9e9;
  await look(start + 120_000);
  assert.is(hooked.length, before + 2);
  assert.is(new Set(hooked.slice(before).map(({ id }) => id)).size, 2, 'no mail server drops it');
});

test('a notice that cannot be recorded yet is still sent once, and recorded later', async () => {
  const before = hooked.length;
  let isReady = false;
  const side = (): OperatorSide => {
    const real = member.engine.operator() as OperatorSide;
    const command: OperatorSide['command'] = async (received, by) => {
      if (received.kind === 'note-notices' && !isReady)
        return refusal('unavailable', 'starting', 'wait');
      return real.command(received, by);
    };
    return { ...real, command };
  };
  const config = { ...byHook, baseUrl: 'https://unready.test' };
  const space = { freeBytes: 9e9, diskBytes: 100e9 };
  const start = Date.now();
  const look = node(config, space, side);
  for (const seconds of [0, 30, 60]) await look(start + seconds * 1000);
  assert.is(hooked.length, before + 1);
  isReady = true;
  await look(start + 90_000);
  // Another process knows it only from the database.
  await node(config, space)(start + 120_000);
  assert.is(hooked.length, before + 1);
});

test('Alertmanager is sent a problem on every run, until the problem is gone', async () => {
  const config = {
    ...byHook,
    notices: { ...byHook.notices, webhookFormat: 'alertmanager' as const },
  };
  const space = { ...DISK_SPACE, freeBytes: 1e9 };
  const look = node(config, space);
  const sent = async (days: number): Promise<readonly string[]> => {
    hooked.length = 0;
    await look(Date.now() + days * DAY_MS);
    return JSON.stringify(hooked).match(/(?<="alertname":")\w+/g) ?? [];
  };
  const both = ['AkamuCertificatesNotRenewed', 'AkamuDatabaseDiskLow'];
  assert.equal(await sent(72), both);
  assert.equal(await sent(72), both);
  space.freeBytes = DISK_SPACE.freeBytes;
  assert.equal(await sent(100), []);
});

test('Alertmanager can tell an error from a warning by the label finding_severity', async () => {
  allowWarnings('It is broken');
  const notices = { ...byHook.notices, webhookFormat: 'alertmanager' as const };
  const broken: Check = {
    finds: { broken: { severity: 'error', scope: 'node', doc: '' } },
    run: () => [{ code: 'broken', message: 'It is broken', fix: 'repair it' }],
  };
  const space = { ...DISK_SPACE, freeBytes: 1e9 };
  await node({ ...byHook, notices }, space, undefined, {}, [broken])(Date.now());
  const alerts = hooked.at(-1) as unknown as { labels: Record<string, string> }[];
  assert.equal(
    alerts.map(({ labels }) => [labels.alertname, labels.severity, labels.finding_severity]),
    [
      ['AkamuFinding', 'warning', 'error'],
      ['AkamuDatabaseDiskLow', 'warning', 'warning'],
    ],
  );
});

test('a notification leaves out the details that need a role', async () => {
  allowWarnings('A setting differs');
  const restricted: Check = {
    finds: { hidden: { severity: 'error', scope: 'node', doc: '', detailsRole: 'ca_operations' } },
    run: () => [
      { code: 'hidden', message: 'A setting differs', details: ['a value'], fix: 'edit' },
    ],
  };
  await node(byHook, DISK_SPACE, undefined, {}, [restricted])(Date.now());
  const { text } = hooked.at(-1)!;
  assert.match(text, 'A setting differs');
  assert.not.match(text, 'a value');
});

test('untrusted text in an email cannot inject a header, a recipient or markup', async () => {
  const [channel] = createChannels(byMail.notices, () => tls);
  const text = fc.string({ unit: 'binary', maxLength: 60 });
  const nasty = fc.constantFrom('x\r\nBcc: evil@x', '\r\n.\r\nMAIL FROM:<a@b>', '=?utf-8?B?QQ==?=');
  const any = fc.oneof(text, nasty);
  await fc.assert(
    fc.property(any, fc.array(any, { maxLength: 3 }), async (title, lines) => {
      const before = post.mails.length;
      await channel!.send(
        buildMessage('https://ca.test', [{ id: 'x', severity: 'error', title, lines }]),
      );
      assert.is(post.mails.length, before + 1);
      const [head = ''] = post.mails.at(-1)!.text.split('\r\n\r\n');
      const names = head.split('\r\n').flatMap((line) => /^([\w-]+):/.exec(line)?.[1] ?? []);
      assert.equal(names.sort(), [
        ...['Auto-Submitted', 'Content-Transfer-Encoding', 'Content-Type', 'Date', 'From'],
        ...['MIME-Version', 'Message-ID', 'Subject', 'To'],
      ]);
      assert.match(head, /^To: ops@ca\.test$/m);
      assert.match(head, /^Content-Type: text\/plain/m);
    }),
    { numRuns: 40 },
  );
});

test('Retry-After is respected as seconds or as a date, for a day at most', async () => {
  allowWarnings('certificates-expired');
  const config = configure(
    `webhook_url = "${byHook.notices.webhookUrl}"\nwebhook_format = "alertmanager"`,
  );
  const start = Date.now();
  for (const [header, minutes] of [
    ['600', 10],
    [new Date(start + 30 * MINUTE_MS).toUTCString(), 30],
    ['99999999999', 1440],
    ['soon', 1],
  ] as const) {
    const run = node(config, { ...DISK_SPACE, freeBytes: 1 });
    [isAway, retryAfter, hooked.length] = [true, header, 0];
    await run(start);
    [isAway, retryAfter] = [false, ''];
    await run(start + minutes * MINUTE_MS * 0.8);
    assert.is(hooked.length, 0, header);
    await run(start + minutes * MINUTE_MS);
    assert.ok(hooked.length > 0, header);
  }
});

test('a failed delivery is a finding, which ends by itself with one notification', async () => {
  const space = { ...DISK_SPACE, freeBytes: 1e9 };
  const look = node({ ...byHook, baseUrl: 'https://undelivered.test' }, space);
  const start = Date.now();
  const at = (minutes: number) => look(start + minutes * MINUTE_MS);
  hooked.length = 0;
  retryAfter = '';
  isAway = true;
  assert.ok((await at(0)).includes('notification-undelivered'));
  space.freeBytes = DISK_SPACE.freeBytes;
  assert.equal(await at(10), ['notification-undelivered'], 'the receiver is still away');
  isAway = false;
  assert.equal(await at(20), []);
  for (const minutes of [21, 25, 35]) await at(minutes);
  const [notification, ...more] = hooked.splice(0);
  assert.match(notification!.text, 'A webhook notification from undelivered.test could not be');
  assert.equal(more, []);
});

test('a failed delivery is forgotten when [notices] changes', () => {
  const deliveries = new Deliveries();
  deliveries.failed(byHook).set('webhook', { reason: 'HTTP 404' });
  assert.is(deliveries.failed({ ...byHook }).size, 1);
  assert.is(deliveries.failed(byMail).size, 0);
});

test.run();
