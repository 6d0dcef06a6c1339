// The entry point of `npm run scenarios`.

import { runThread } from '../command/interruptible.ts';
import { catchSignals, signalCode } from '../command/interruption.ts';
import { printLine } from '../command/output.ts';
import { terminal } from '../command/terminal.ts';

const THREAD = new URL('./replay-all.ts', import.meta.url);

catchSignals();
const output = terminal(printLine, process.stderr, process.env['TERM']);
process.exitCode = (await runThread(THREAD, process.argv.slice(2), output)) || signalCode();
