// Writes a file that the user asked for with a flag such as `--html`.

import { writeFileSync } from 'node:fs';
import { printable } from '../../../io/printable.ts';

/** A usage error that shows only once the command runs. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

export function writeOutput(flag: string, file: string, text: string): void {
  try {
    writeFileSync(file, text);
  } catch (error) {
    const reason = printable((error as Error).message);
    throw new UsageError(`cannot write the ${flag} file: ${reason}`);
  }
}
