// Writes lines to stdout. If the reader closes the pipe, as `head -1` does, the command exits
// silently, with a nonzero code so that it does not appear to have passed. But Ctrl-C also ends a
// reader such as `tee`, so the report of an interrupted command then goes to stderr.

import { interruption } from './interruption.ts';

/** The status that a shell reports for a broken pipe (128 + SIGPIPE). */
const LEFT_CODE = 141;

process.stdout.on('error', onWriteError);
process.stderr.on('error', onWriteError);

export function printLine(line: string): void {
  process.stdout.write(`${line}\n`);
  // A run is synchronous, so the error event would not fire until it ends.
  if (process.stdout.errored === null) return;
  onWriteError(process.stdout.errored);
  process.stderr.write(`${line}\n`);
}

function onWriteError(error: NodeJS.ErrnoException): void {
  if (error.code !== 'EPIPE') throw error;
  if (!interruption.aborted) process.exit(LEFT_CODE);
}
