// Which files of deploy/ are written by this program.

import { alertsYaml } from './alerts.ts';
import { dashboardJson } from './dashboard.ts';

export const DEPLOYED: ReadonlyMap<string, () => string> = new Map([
  ['alerts.yaml', alertsYaml],
  ['dashboard.json', dashboardJson],
]);
