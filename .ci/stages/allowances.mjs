// Fails if the simulator has an allowance that no run needed. Takes the logs of earlier stages.

import { readFileSync } from 'node:fs';
import { ALLOWANCES } from '../../sim/world/allowances.ts';

const logs = process.argv.slice(2).map((file) => readFileSync(file, 'utf8'));
for (const name of ALLOWANCES) {
  if (logs.some((log) => log.includes(`  excused by ${name}\n`))) continue;
  console.log(`no run needed the allowance ${name}: delete it, or add a scenario that needs it`);
  process.exitCode = 1;
}
