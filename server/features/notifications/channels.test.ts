import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { MailServer } from '../acme/validate/testing/mail-server.ts';
import { configOf } from '../own-tls/testing/destinations.ts';
import { createChannels, testChannels, testedChannels } from './channels.ts';

const tlsFor = () => async () => ({});

test('without mail_to, the test mails the sender, and notifications mail no one', async () => {
  const post = new MailServer();
  const server = `[notices]\nsmtp_url = "${await post.listen()}"\n`;
  try {
    assert.equal(testedChannels(configOf(server), tlsFor), []);
    const sender = `${server}mail_from = "ca@ca.test"\n`;
    assert.equal(createChannels(configOf(sender).notices, tlsFor), []);
    for (const text of [sender, `${sender}mail_to = ["ops@ca.test"]`])
      await testChannels(testedChannels(configOf(text), tlsFor), 'https://ca.test', 'test');
    assert.equal(
      post.mails.map(({ to }) => to),
      [['ca@ca.test'], ['ops@ca.test']],
    );
  } finally {
    await post.close();
  }
});

test.run();
