// Writes lines to stdout. If the reader closes the pipe, as `head -1` does, the command exits
// silently, with a nonzero code so that it does not appear to have passed.

/** The status that a shell reports for a broken pipe (128 + SIGPIPE). */
const LEFT_CODE = 141;

process.stdout.on('error', leave);

export function printLine(line: string): void {
  process.stdout.write(`${line}\n`);
  // A run is synchronous, so the error event would not fire until it ends.
  if (process.stdout.errored !== null) leave(process.stdout.errored);
}

function leave(error: NodeJS.ErrnoException): never {
  if (error.code !== 'EPIPE') throw error;
  process.exit(LEFT_CODE);
}
