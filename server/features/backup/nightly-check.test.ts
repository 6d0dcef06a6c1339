import { rmSync, symlinkSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../core/lib/time.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { configAt, put } from '../../cli/testing/node-directory.ts';
import { codesOf } from '../../testing/checks.ts';
import { saveBackupTime } from '../installation/backup-time.ts';
import { nightlyCheck } from './nightly-check.ts';
import { hostWithTimer } from './testing/timer.ts';

const FAILING = ['backup-failing'];

/** Days count from when the timer was enabled. */
function installed() {
  const directory = tempDir();
  const file = `${directory}/akamu.toml`;
  put({ [file]: `[[ca]]\nkey_file = "${directory}/ca/key.pem"\n` });
  const config = configAt(file);
  const { system, units } = hostWithTimer(file);
  const startMs = Date.now();
  return {
    units,
    backUp: (day: number, contents: 'keys' | 'data' = 'keys') =>
      saveBackupTime(config, contents, startMs + day * DAY_MS),
    codesOn: (day: number) =>
      codesOf([nightlyCheck(system)], { config, node: {}, nowMs: startMs + day * DAY_MS }),
  };
}

test('a job that fails from its first night is reported after two days, and from then on', async () => {
  for (const hasFirstBackup of [true, false]) {
    const { backUp, codesOn } = installed();
    if (hasFirstBackup) backUp(0);
    assert.equal(await Promise.all([1.9, 2.1, 400].map(codesOn)), [[], FAILING, FAILING]);
  }
});

test('a backup of either kind ends the warning, but not one from a wrong clock', async () => {
  const { backUp, codesOn } = installed();
  backUp(5);
  assert.equal(await codesOn(6), []);
  backUp(10, 'data');
  assert.equal(await codesOn(11), []);
  backUp(1_000);
  assert.equal(await codesOn(13), FAILING);
});

test('there is no warning if the timer is disabled or masked, or the service is another node', async () => {
  for (const change of [
    (units: string) => rmSync(`${units}/timers.target.wants/akamu-backup.timer`),
    (units: string) => {
      rmSync(`${units}/akamu-backup.timer`);
      symlinkSync('/dev/null', `${units}/akamu-backup.timer`);
    },
    (units: string) => put({ [`${units}/akamu.service`]: 'ExecStart=akamu serve -c /dev/null' }),
  ]) {
    const { units, codesOn } = installed();
    change(units);
    assert.equal(await codesOn(20), []);
  }
});

test("an operator's own schedule counts only if it runs every day", async () => {
  const daily = ['hourly', '03:30', '*-*-* 00/6:00:00', 'daily\nOnCalendar=Sun 12:00'];
  for (const calendar of [...daily, 'weekly', 'monthly', 'Mon..Fri 02:00', '*-*-01,15', '']) {
    const { units, codesOn } = installed();
    put({ [`${units}/akamu-backup.timer.d/own.conf`]: `OnCalendar=\nOnCalendar=${calendar}` });
    assert.equal(await codesOn(3), daily.includes(calendar) ? FAILING : [], calendar);
  }
});

test.run();
