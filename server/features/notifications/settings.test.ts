import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { readConfig } from '../../testing/config.ts';
import { sectionWarnings } from '../enrollment/settings.ts';
import { peopleSettings } from '../enrollment/testing/person.ts';
import { reminderDays, settings } from './settings.ts';

test('the URLs of channels can come from a file or an environment variable', () => {
  const file = join(tempDir(), 'smtp');
  writeFileSync(file, 'smtp://a:hunter2@h');
  process.env['AKAMU_TEST_WEBHOOK'] = 'https://hooks.test/hunter2';
  try {
    const text = `notices.webhook_url = { env = "AKAMU_TEST_WEBHOOK" }
notices.smtp_url = { file = '${file}' }`;
    const read = readConfig(text, 'test');
    assert.ok(read.ok);
    assert.is(read.config.notices.webhookUrl, 'https://hooks.test/hunter2');
    assert.is(read.config.notices.smtpUrl, 'smtp://a:hunter2@h');
  } finally {
    delete process.env['AKAMU_TEST_WEBHOOK'];
  }
});

const REMINDERS = `base_url = "https://ca.test"
${peopleSettings('https://login.test')}remind_days = 15
[notices]
smtp_url = "smtp://localhost"
mail_from = "akamu@ca.test"`;

test('remind_days may be half the lifetime, and needs no mail_to', () => {
  const read = readConfig(REMINDERS, 'test');
  assert.ok(read.ok);
  assert.equal(
    settings.warnings?.flatMap((check) => check(read.config)),
    [],
  );
});

test('remind_days fails config check where reminders could not work, but the file loads', () => {
  const mistakes = [
    ['remind_days = 15', 'remind_days = 16', 'more than half'],
    ['validity_days = 30', 'validity_secs = 86400', 'more than half'],
    [/smtp_url.*/, '', 'need a mail server'],
    [/mail_from.*/, '', 'need a mail server'],
    [/client_secret.*/, '', 'need a login'],
    [/email:(\.\+|\{email:user\})@/g, 'dns:www.', 'certifies an email address'],
  ] as const;
  for (const [right, wrong, message] of mistakes) {
    const read = readConfig(REMINDERS.replace(right, wrong), 'test');
    assert.ok(read.ok, message);
    const failures = sectionWarnings(read.config).filter((each) => each.blocksClients);
    assert.match(JSON.stringify(failures), message);
    if (message.startsWith('need')) assert.equal(reminderDays(read.config), []);
  }
});

test.run();
