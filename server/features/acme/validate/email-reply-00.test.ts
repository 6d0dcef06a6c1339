// The challenge email of email-reply-00 (RFC 8823 §3.1), as a test mail server receives it.

import { createSecureContext } from 'node:tls';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type {
  ValidationRequest,
  ValidationResult,
} from '../../../../core/features/acme/contract/validation.ts';
import { ATTEMPT } from '../../../../core/testing/attempt.ts';
import { messageIdOf } from './email-reply-00.ts';
import { headerValues, readMail } from './mail-message.ts';
import { MailServer } from './testing/mail-server.ts';
import { createValidator } from './validator.ts';

const TOKEN = 'kJ3b0aTq9dXw2LmNzR5v7YcUe1HsGfPi8oKtBnQx4ZrW';
const REQUEST: ValidationRequest = {
  ...ATTEMPT,
  type: 'email-reply-00',
  identifier: { type: 'email', value: "o'neil+acme@example.com" },
  mailToken: TOKEN,
};
const post = new MailServer();
const validator = createValidator({ allowPrivateIps: false, dnsServers: ['127.0.0.1:9'] });
const reported: string[] = [];
let smtpUrl = '';

test.before(async () => {
  smtpUrl = await post.listen();
});
test.after(() => {
  validator.close();
  post.close();
});

function send(replyTo?: string): Promise<ValidationResult> {
  validator.sendBy({
    server: { url: smtpUrl, tls: () => ({ secureContext: createSecureContext({ ca: [] }) }) },
    report: (reason) => void reported.push(reason),
    from: 'acme@ca.test',
    ...(replyTo !== undefined && { replyTo }),
  });
  return validator.validate(REQUEST);
}

test('§3.1: the email has the token in its subject, and is marked as auto-generated', async () => {
  assert.equal(await send('answers@ca.test'), { ok: true });
  const { to, text } = post.mails.at(-1)!;
  assert.equal(to, ["o'neil+acme@example.com"]);
  const mail = readMail(Buffer.from(text, 'latin1'));
  if (typeof mail === 'string') throw new Error(mail);
  const header = (name: string): string => headerValues(mail, name).join('|');
  assert.is(header('subject'), `ACME: ${TOKEN}`);
  assert.is(header('from'), 'acme@ca.test');
  assert.is(header('to'), "o'neil+acme@example.com");
  assert.is(header('reply-to'), 'answers@ca.test');
  assert.is(header('auto-submitted'), 'auto-generated; type=acme');
  assert.is(header('message-id'), messageIdOf(TOKEN, 'acme@ca.test'));
  assert.not.match(header('message-id'), TOKEN, 'logs show it');
  assert.match(
    mail.body,
    new RegExp(`^${TOKEN}\r$`, 'm'),
    'for those whose program knows nothing of it',
  );
});

test('a wrong SMTP password is reported to the operator, and the client may retry', async () => {
  const before = smtpUrl;
  smtpUrl = before.replace('//', '//ca:old@');
  const result = await send();
  smtpUrl = before;
  assert.match(JSON.stringify(result), /serverInternal.*operator must fix.*"mayPass":true/);
  assert.match(reported.join(), /535 .*smtp_url/);
});

test('an unknown mailbox is a permanent failure, and an unreachable mail server a temporary one', async () => {
  post.recipientAnswer = '550 no such user here';
  const gone = await send();
  assert.is(gone.ok, false);
  assert.match(
    JSON.stringify(gone),
    /rejectedIdentifier.*did not accept the email.*no such user here/,
  );
  assert.not('mayPass' in gone);
  post.recipientAnswer = '451 try again';
  assert.is(((await send()) as { mayPass?: true }).mayPass, true);
  post.recipientAnswer = '250 fine';
  post.close();
  const away = await send();
  assert.match(JSON.stringify(away), /connection.*did not accept the email.*"mayPass":true/);
});

test('a node without email configured says so', async () => {
  validator.sendBy(undefined);
  assert.match(JSON.stringify(await validator.validate(REQUEST)), /not configured to send email/);
});

test.run();
