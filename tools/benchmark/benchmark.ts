// What each benchmark exports. command-line.ts lists them, and derives the usage and the parser.

import type { OptionTable, Values } from './options.ts';

export interface Benchmark<Table extends OptionTable = OptionTable, Result = unknown> {
  readonly name: string;
  /** One line for the usage. */
  readonly summary: string;
  readonly options: Table;
  /** Throws if the options conflict with each other. */
  check?(options: Values<Table>): void;
  /** `print` reports progress. */
  run(options: Values<Table>, print: (line: string) => void): Result | Promise<Result>;
  render(result: Result): string;
  /** The output of `--json`. Default: the result itself. */
  json?(result: Result, options: Values<Table>): unknown;
  /** Whether the exit code must be 1 even though `run` returned. */
  hasFailed?(result: Result): boolean;
}
