// `npm run cluster` and `npm run crash`: inject faults into real processes under client load, and
// check after each fault that the nodes still show everything that they have acknowledged.

import { readCommandLine } from '../rig/command-line.ts';
import { conclude } from '../rig/verdict.ts';
import { parseOptions, usageOf } from './options.ts';
import { Report } from './report.ts';
import { runChaosTest } from './setup.ts';

const options = readCommandLine(usageOf(process.argv[2]), parseOptions);
const report = new Report();
await runChaosTest(options, report);
conclude(report.counts);
