// Writes a file that the user asked for with a flag such as `--html`.

import { existsSync, writeFileSync } from 'node:fs';
import { ExplainedError } from '../../../core/lib/explanation.ts';
import { printable } from '../../../io/printable.ts';

const MAX_NUMBERED_FILES = 1000;

/** A usage error that shows only once the command runs. */
export class UsageError extends ExplainedError {
  override readonly name = 'UsageError';
}

/** An error from another thread or build keeps its name and members, but not its class. */
export function restoreUsageError(error: unknown): unknown {
  const isUsage = error instanceof Error && error.name === UsageError.name;
  return isUsage ? new UsageError(error as UsageError) : error;
}

/** A file name to suggest, such as `failure-2.toml` if `failure.toml` exists. */
export function unusedName(stem: string, extension: string): string {
  let name = stem + extension;
  for (let number = 2; number <= MAX_NUMBERED_FILES && existsSync(name); number++) {
    name = `${stem}-${number}${extension}`;
  }
  return name;
}

export function writeOutput(flag: string, file: string, text: string): void {
  try {
    writeFileSync(file, text);
  } catch (error) {
    const reason = printable((error as Error).message);
    throw new UsageError(`cannot write the ${flag} file: ${reason}`);
  }
}
