// What a command of the simulator works with: the arguments, and places to write to.
// Invariant: all output goes through here.

import type { Arguments } from './arguments.ts';

export interface Session {
  /** The words that run the simulator, for lines that are to be typed. */
  readonly called: string;
  readonly arguments: Arguments;
  /** A line of output. */
  print(line: string): void;
  /** Replaces the progress line; nothing when nobody watches. */
  progress(text: string): void;
}

/** A command: returns the exit code. */
export type Command = (session: Session) => number | Promise<number>;
