// Sets up the cluster or the single node that the options describe, and runs the test on it.

import { openTestbed } from '../rig/testbed.ts';
import { Cluster } from './cluster.ts';
import type { Options } from './options.ts';
import type { Report } from './report.ts';
import { run } from './run.ts';
import { SingleNode } from './single-node.ts';

export async function runChaosTest(options: Options, report: Report): Promise<void> {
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
}
