// `npm run release`: checks this build against earlier releases, or records its own fixture.

import { parseOptions } from '../chaos/options.ts';
import { Report } from '../chaos/report.ts';
import { runChaosTest } from '../chaos/setup.ts';
import { readCommandLine } from '../rig/command-line.ts';
import { PREVIOUS_RELEASE } from '../rig/releases.ts';
import { conclude } from '../rig/verdict.ts';
import { checkStoredData } from './open.ts';
import { readOptions, USAGE } from './options.ts';

/** The rolling upgrade is the cluster test without faults. */
const UPGRADE = 'cluster --seed 1 --flows 20 --clients 4 --seconds 0 --interval 2 --from';

const options = readCommandLine(USAGE, readOptions);
const report = new Report();
// Node.js would parse these certificates in each of the many child processes.
delete process.env['NODE_EXTRA_CA_CERTS'];

if (options.action === 'record') {
  const { recordFixture } = await import('./record/record.ts');
  await check(`record ${options.fixture.name}`, () => recordFixture(options.fixture));
} else if (options.action === 'upgrade') {
  const { version } = PREVIOUS_RELEASE;
  report.row('release', version);
  await runChaosTest(parseOptions([...UPGRADE.split(' '), version]), report);
} else {
  const run =
    options.action === 'open' ? checkStoredData : (await import('./interface.ts')).checkInterface;
  for (const fixture of options.fixtures) {
    const { name } = fixture;
    await run(fixture, (title, body) => check(`${name}: ${title}`, body)).catch((error: Error) => {
      report.result(`${name}: setup or cleanup`, [error]);
    });
  }
}
conclude(report.counts);

async function check(title: string, body: () => Promise<unknown>): Promise<void> {
  try {
    await body();
    report.result(title, []);
  } catch (error) {
    report.result(title, [error as Error]);
  }
}
