// Reminders from a running node, for people who have logged in, to a test mail server.

import * as assert from 'uvu/assert';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { FaultyProvider } from '../../../tools/rig/faulty-provider.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { fixSuite, singleNode, skipTime } from '../../testing/fixes.ts';
import { MailServer } from '../acme/validate/testing/mail-server.ts';
import { akamu } from '../enrollment/testing/device.ts';
import { JANE, logIn, peopleSettings, unpack } from '../enrollment/testing/person.ts';
import { reminderTask } from './reminders.ts';

const test = fixSuite();
const provider = new FaultyProvider();
const MINUTE_MS = 60_000;
let post: MailServer;

test.before(() => provider.start());
test.after(() => provider.close());
test.after.each(() => post.close());

/** The job gets a lead time that the file could not have, so that each new certificate is due. */
async function start(users: readonly string[]) {
  post = new MailServer();
  const people = peopleSettings(provider.issuer).replace('For <staff>', 'Staff VPN');
  const node = await (await singleNode(`[tls]\nenabled = false\n${people}`)).start();
  const serials: string[] = [];
  for (const user of users) {
    provider.faults = { claims: { ...JANE, email: `${user}@example.com` } };
    serials.push(unpack(await logIn(node)).leaf.serialNumber.toLowerCase());
  }
  const { live, tlsFor, engine } = node.server;
  const notices = { ...live.current.notices, smtpUrl: await post.listen(), mailFrom: 'ca@ca.test' };
  const tokens = new Map([['staff', { ...live.current.tokens.get('staff')!, remindDays: 31 }]]);
  const task = reminderTask({ config: () => ({ ...live.current, notices, tokens }), tlsFor });
  const side = engine.operator() as OperatorSide;
  /** Resolves to the job's error, or to an empty text. */
  const run = (on = side) => task.run(on).then(() => '', String);
  return { node, serials, notices, side, run };
}

function recipients(): readonly string[] {
  return post.mails.flatMap(({ to }) => to).sort();
}

test('a reminder has the link and the certificate, and is sent once', async () => {
  const { node, serials, side, run } = await start(["o'brien+vpn"]);
  assert.is(await run(), '');
  assert.is(await run(), '');
  assert.equal(recipients(), ["o'brien+vpn@example.com"]);
  const { text } = post.mails[0]!;
  assert.match(text, /^Subject: Your certificate expires on \d{4}-\d\d-\d\d: Staff VPN\r$/m);
  assert.match(text, `\r\n${node.server.live.current.baseUrl}/login/staff\r\n`);
  assert.match(text, `Serial:  ${serials[0]}`);
  const unwanted = reminderTask({ ...node.server, config: () => node.server.live.current });
  assert.not.ok(await unwanted.isWanted(side), 'without remind_days, the job must take no lease');
});

test("the profile's description adds no header or line", async () => {
  const { node, notices, run } = await start(['jane']);
  const { providers } = node.server.live.current.profiles;
  const description = 'Zoë\r\nBcc: eve@example.com\r\n\r\nhttps://eve.example';
  Object.assign(providers.get('staff')!.profiles.get('staff')!, { description });
  assert.is(await run(), '');
  assert.equal(recipients(), [JANE.email]);
  const { text } = post.mails[0]!;
  assert.match(text, `From: Akamu <${notices.mailFrom}>`);
  assert.match(text, /^Subject: =\?UTF-8\?/m);
  assert.not.match(text.replaceAll('=\r\n', ''), /^(Bcc|https:\/\/eve)|[^\r\n -~]/m);
});

test('a recipient who is deferred is retried after a pause, and holds up no other', async () => {
  const { run } = await start(['a', 'b', 'c']);
  post.answersByRecipient.set('b@example.com', '452 4.2.2 mailbox full');
  assert.match(await run(), '452 4.2.2 mailbox full');
  assert.equal(recipients(), ['a@example.com', 'c@example.com']);
  post.answersByRecipient.clear();
  assert.match(await run(), '452', 'the job must count as failing during the pause');
  skipTime(MINUTE_MS);
  assert.is(await run(), '');
  assert.equal(recipients(), ['a@example.com', 'b@example.com', 'c@example.com']);
});

test('a recipient who does not exist is audited and skipped', async () => {
  allowWarnings('reminder rejected');
  const { node, run } = await start(['a', 'b']);
  post.answersByRecipient.set('a@example.com', '550 5.1.1 no such user');
  assert.is(await run(), '');
  post.answersByRecipient.clear();
  assert.is(await run(), '');
  assert.equal(recipients(), ['b@example.com']);
  assert.match(await akamu(node, 'audit', 'list'), /could not remind\s+a@example\.com/);
});

test("an error of the server or the sender skips no one, and isn't tried for everyone", async () => {
  const { notices, run } = await start(['a', 'b', 'c', 'd', 'e']);
  const { smtpUrl } = notices;
  notices.smtpUrl = smtpUrl.replace('//', '//akamu:wrong@');
  assert.match(await run(), 'rejected the login');
  assert.is(post.clientNames.length, 3);
  notices.smtpUrl = smtpUrl;
  post.recipientAnswer = '554 5.7.1 Relay access denied';
  skipTime(MINUTE_MS);
  assert.match(await run(), 'Relay access denied');
  post.recipientAnswer = '250 fine';
  skipTime(MINUTE_MS);
  assert.is(await run(), '');
  assert.is(new Set(recipients()).size, 5);
  assert.is(post.mails.length, 5);
});

test('recipients who always fail do not starve the others', async () => {
  const { run } = await start(['a', 'b', 'c', 'd']);
  post.recipientAnswer = '550 5.7.1 blocked';
  assert.match(await run(), 'blocked');
  for (const user of 'abcd') {
    post.answersByRecipient.set(`${user}@example.com`, '250 fine');
    for (const _ of [1, 2]) {
      skipTime(5 * MINUTE_MS);
      await run();
    }
    assert.is(recipients().at(-1), `${user}@example.com`);
  }
});

test('a reminder that cannot be recorded is not sent again', async () => {
  const { side, run } = await start(['a']);
  const command: OperatorSide['command'] = async (input) =>
    input.kind === 'note-reminder' ? undefined : side.command(input);
  assert.match(await run({ ...side, command }), 'cannot record');
  skipTime(MINUTE_MS);
  assert.is(await run(), '');
  assert.equal(recipients(), ['a@example.com']);
});

test.run();
