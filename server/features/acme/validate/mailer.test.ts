// Sending through a mail server that offers STARTTLS, or rejects the login or the sender.

import { createSecureContext } from 'node:tls';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type MailError, sendMail } from './mailer.ts';
import { makeChallengeCertificate } from './testing/certificate.ts';
import { MailServer } from './testing/mail-server.ts';

const MAIL = { from: 'ca@a.test', to: 'ops@a.test', subject: 'x', text: 'x' };
const SELF_SIGNED = makeChallengeCertificate({ names: [{ type: 'dns', value: 'mail.test' }] });

/** `edit` changes the server's URL. Resolves to the outcome. */
async function send(server: MailServer, edit = (url: string) => url): Promise<string> {
  const url = edit(await server.listen());
  return sendMail({ url, tls: () => ({ secureContext: createSecureContext({ ca: [] }) }) }, MAIL)
    .then(
      () => `sent ${server.mails.length}`,
      ({ kind, message }: MailError) => `${kind}: ${message}`,
    )
    .finally(() => server.close());
}

test('a server on this host may offer STARTTLS with a self-signed certificate', async () => {
  const named = (url: string) => url.replace('127.0.0.1', 'localhost');
  assert.is(await send(new MailServer(SELF_SIGNED), named), 'sent 1');
});

test('under any other name, its certificate is verified', async () => {
  // The same socket, at an address that does not count as loopback.
  const unspecified = (url: string) => url.replace('127.0.0.1', '0.0.0.0');
  const outcome = await send(new MailServer(SELF_SIGNED), unspecified);
  assert.match(outcome, /^connection: .*certificate; add the server's CA to the system trust/);
});

test("a wrong password is the operator's error, and is not repeated", async () => {
  const outcome = await send(new MailServer(), (url) => url.replace('//', '//ca:hunter2@'));
  assert.match(outcome, /^setup: .*535 5\.7\.8.*password in smtp_url/);
  assert.not.match(outcome, 'hunter2');
});

test('only a reply about the mailbox is blamed on the recipient', async () => {
  for (const [reply, kind] of [
    ['550 5.1.1 <ops@a.test>: Recipient address rejected: User unknown', 'recipient'],
    ['552 5.2.2 Mailbox full', 'recipient'],
    ['554 5.7.1 <ops@a.test>: Relay access denied', 'setup'],
    ['550 5.1.8 <ca@a.test>: Sender address rejected', 'setup'],
    ['550 relay not permitted', 'setup'],
    ['530 Authentication required', 'setup'],
    ['450 4.2.0 Greylisted', 'connection'],
  ] as const) {
    const server = new MailServer();
    server.recipientAnswer = reply;
    assert.match(await send(server), new RegExp(`^${kind}: `), reply);
  }
});

test.run();
