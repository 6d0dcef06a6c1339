// Entry point of the benchmarks: reads the command line, runs one, prints, sets the exit code.
// Invariant: standard output carries the result only; progress goes to standard error.

import { readCommandLine } from '../rig/command-line.ts';
import { type Invocation, parseInvocation, USAGE } from './command-line.ts';

const EXIT_FAILURE = 1;

// Every Node.js process that a benchmark starts would parse these certificates first.
delete process.env['NODE_EXTRA_CA_CERTS'];
const invocation = readCommandLine(USAGE, parseInvocation);
if (invocation === undefined) console.log(USAGE);
else process.exitCode = await run(invocation);

async function run({ benchmark, options }: Invocation): Promise<number> {
  try {
    const result = await benchmark.run(options, (line) => console.error(line));
    if (options.asJson) {
      console.log(JSON.stringify(benchmark.json?.(result, options) ?? result, null, 2));
    } else process.stdout.write(benchmark.render(result));
    return benchmark.hasFailed?.(result) ? EXIT_FAILURE : 0;
  } catch (error) {
    console.error(`FAILURE ${(error as Error).stack}`);
    return EXIT_FAILURE;
  }
}
