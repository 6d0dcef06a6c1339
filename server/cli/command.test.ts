import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { subsets } from '../../core/testing/combinations.ts';
import { type Context, systemUser } from './command.ts';

test('the audit log gets the user in SUDO_USER, or else in LOGNAME, or else the user ID', () => {
  for (const names of subsets(['SUDO_USER', 'LOGNAME'])) {
    const env = Object.fromEntries(names.map((name) => [name, name]));
    assert.is(systemUser({ env } as Context), names[0] ?? `uid ${process.getuid?.()}`);
  }
});

test.run();
