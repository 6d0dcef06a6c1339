// The context of a simulator command: its arguments and its output functions. Commands write all
// their output through it.

import type { Arguments } from './arguments.ts';

export interface Session {
  /** The command that runs the simulator, for use in suggested command lines. */
  readonly called: string;
  readonly arguments: Arguments;
  /** The columns of the terminal that `print` writes to; undefined for a file or a pipe. */
  readonly width?: number | undefined;
  print(line: string): void;
  /** Replaces the progress line, which `print` erases. Does nothing unless stderr is a terminal. */
  progress(text: string): void;
  /** Whether a signal has asked the command to save its work and stop (interruptible.ts). */
  readonly isInterrupted?: () => boolean;
}

/** Returns the exit code. */
export type Command = (session: Session) => number | Promise<number>;
