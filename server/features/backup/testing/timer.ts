// A host on which the nightly backup is enabled, as every release since 0.9 installs it.

import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { put } from '../../../cli/testing/node-directory.ts';
import { type System, thisSystem } from '../../installation/systemd/system.ts';

const TIMER = readFileSync(
  new URL('../../../../deploy/akamu-backup.timer', import.meta.url),
  'utf8',
);

export function hostWithTimer(configFile: string): { system: System; units: string } {
  const root = tempDir();
  const units = `${root}/etc/systemd/system`;
  put({
    [`${units}/akamu.service`]: `[Service]\nExecStart=akamu serve --config ${configFile}\n`,
    [`${units}/akamu-backup.timer`]: TIMER,
  });
  mkdirSync(`${units}/timers.target.wants`);
  symlinkSync('../akamu-backup.timer', `${units}/timers.target.wants/akamu-backup.timer`);
  return { system: { ...thisSystem(), root }, units };
}
