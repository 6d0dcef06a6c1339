import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { readConfig } from '../../testing/config.ts';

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

test.run();
