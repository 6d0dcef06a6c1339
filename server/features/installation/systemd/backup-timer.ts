// Whether systemd is set to back up the installed service every day. It reads only files, because the
// service must not depend on systemctl.

import { existsSync, lstatSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { InstalledService, readUnit } from './installed-service.ts';
import { type System, servicePaths } from './system.ts';

export const BACKUP_TIMER = 'akamu-backup.timer';

/** A word of OnCalendar that selects weekdays, dates or longer periods: systemd.time(7). */
const SKIPS_DAYS = /^(?:mon|tue|wed|thu|fri|sat|sun|weekly|quarterly|yearly|\w*annually)|[-~]\d/i;

/** When the timer was enabled. Undefined unless it runs daily, for the node with this config file. */
export function nightlySinceMs(system: System, configFile: string): number | undefined {
  const units = dirname(servicePaths(system).unit);
  const link = join(units, 'timers.target.wants', BACKUP_TIMER);
  if (!existsSync(link) || !InstalledService.find(configFile, system)) return undefined;
  const settings = readUnit(join(units, BACKUP_TIMER), readFileSync(link, 'utf8'));
  const calendar = settings.get('OnCalendar') ?? [];
  const skipsDays = calendar.length === 0 || calendar.some((word) => SKIPS_DAYS.test(word));
  return calendar.includes('daily') || !skipsDays ? lstatSync(link).mtimeMs : undefined;
}
