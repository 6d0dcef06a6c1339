// The warning of a backup whose user may not read the journal.

import { chmodSync, writeFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Explained } from '../../../core/lib/explanation.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { unprivileged } from '../../../io/testing/unprivileged.ts';
import { ownFile } from '../../node/journal/sources.ts';
import { readConfig } from '../../testing/config.ts';
import { journalLocation } from '../ca/journal.ts';
import { prepareLossCheck } from './history.ts';

test('an unreadable journal or directory is a warning with a fix', async () => {
  // TMPDIR may be private to root.
  const directory = tempDir('/tmp');
  const text = `[ca]\nkey_file = "${directory}/key.pem"\ncert_file = "${directory}/cert.pem"`;
  const read = readConfig(text, 'akamu.toml');
  assert.ok(read.ok);
  const file = ownFile(journalLocation(read.config)!);
  writeFileSync(file, '', { mode: 0 });
  for (const [mode, path] of [
    [0o111, directory],
    [0o755, file],
  ] as const) {
    chmodSync(directory, mode);
    const warnings: Explained[] = [];
    await unprivileged(() => prepareLossCheck(read.config, (each) => warnings.push(each)));
    const problem = `cannot check the journal for lost data: ${path}: permission denied`;
    assert.equal(warnings, [{ problem, fix: 'give the user that runs akamu read access' }]);
  }
});

test.run();
