// The test runner behind `npm test`, `npm run test:all` and `npm run test:laws`. It uses more
// processes than there are cores, because many tests wait for servers.

import { availableParallelism } from 'node:os';
import { runBatch } from './batch.ts';
import { readOptions } from './options.ts';
import { Report } from './report.ts';
import { readTimes, recordTimes, schedule } from './schedule.ts';

if (process.platform === 'win32') {
  console.error('The tests need Linux or macOS. On Windows, run them in WSL.');
  process.exit(2);
}

const options = readOptions();
const report = new Report(options);
const batches = schedule(options.files, readTimes(), availableParallelism() + 2);
await Promise.all(batches.map((batch) => runBatch(batch, options, (result) => report.add(result))));
if (options.isRecording) recordTimes(new Map(report.results.map(({ file, secs }) => [file, secs])));
report.summarize();
