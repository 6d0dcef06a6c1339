// Command line parsing and usage errors for the test programs.
// Invariant: nothing is guessed.

/** Parses the command line with `read`. Exits on `--help` or a bad option. */
export function readCommandLine<T>(usage: string, read: (args: readonly string[]) => T): T {
  const args = process.argv.slice(2);
  if (args.includes('--help') || args.includes('-h')) {
    console.log(usage);
    process.exit(0);
  }
  try {
    return read(args);
  } catch (error) {
    console.error(`${(error as Error).message}\nfor the usage, pass --help`);
    process.exit(2);
  }
}

/** Throws unless the value is an integer within the bounds. */
export function integerOption(name: string, text: string, low: number, high: number): number {
  const value = Number(text);
  if (/^\d+$/.test(text) && value >= low && value <= high) return value;
  throw new Error(`--${name} must be an integer from ${low} to ${high}, not "${text}"`);
}
