// `npm run cluster` and `npm run crash`: inject faults into real processes under client load, and
// check after each fault that the nodes still show everything that they have acknowledged.

import { readCommandLine } from '../rig/command-line.ts';
import { openTestbed } from '../rig/testbed.ts';
import { conclude } from '../rig/verdict.ts';
import { Cluster } from './cluster.ts';
import { parseOptions, usageOf } from './options.ts';
import { Report } from './report.ts';
import { run } from './run.ts';
import { SingleNode } from './single-node.ts';

const options = readCommandLine(usageOf(process.argv[2]), parseOptions);
const report = new Report();
const testbed = await openTestbed();
try {
  const target = await (options.test === 'cluster'
    ? Cluster.start(options, testbed, report)
    : SingleNode.start(options, testbed, report));
  await run(target, options, testbed.responder.keyAuthorizations, report);
} catch (error) {
  report.result('setup or cleanup', [error as Error]);
}
testbed.close();
conclude(report.counts);
