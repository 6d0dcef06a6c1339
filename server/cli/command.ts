// What a command of `akamu` is. The table of them is commands.ts; the parser, the help and the
// dispatcher read the table and nothing else.
// Invariant: a handler talks to the outside only through its `Context`, and answers an exit code.

import type { Config, LoadResult } from '../../io/config/index.ts';
import type { Log } from '../../io/log.ts';
import type { Ask } from './terminal.ts';

/** What a script can rely on. The simulator has codes of its own. */
export const EXIT = { ok: 0, failure: 1, usage: 2 } as const;
export type ExitCode = number;

export interface Option {
  readonly name: string;
  readonly short?: string;
  /** What the value is called in the help; an option without one is a flag. FILE is completed. */
  readonly value?: string;
  /** Values that a shell offers; what is taken is for the command to say. */
  readonly choices?: readonly string[];
  readonly doc: string;
}

/** The one thing a command is about; it has to be given. */
export interface Argument {
  /** In capitals, as the help shows it. */
  readonly name: string;
  readonly choices?: readonly string[];
  readonly doc: string;
}

/** Values by option name; a flag that was given is `true`; the argument under its name. */
export type OptionValues = ReadonlyMap<string, string | true>;

export interface Command {
  /** The words that call it: `['config', 'check']`. */
  readonly words: readonly string[];
  /** One line, for the list of commands. */
  readonly summary: string;
  /** More, for the help of the command itself. */
  readonly details: readonly string[];
  readonly argument?: Argument;
  readonly options: readonly Option[];
  /** All that stands behind its words is its own to read, `--help` included. */
  readonly readsItself?: true;
  /** `rest`: what it reads itself. */
  readonly run: (
    values: OptionValues,
    context: Context,
    rest: readonly string[],
  ) => Promise<ExitCode>;
}

/** The simulator, which is loaded only when somebody wants it. */
export interface Simulator {
  readonly options: readonly Option[];
  /** Runs it and answers its exit code. */
  readonly run: (args: readonly string[]) => Promise<number>;
}

/** All that a command may touch. */
export interface Context {
  /** Data, for programs to read. */
  readonly print: (text: string) => void;
  /** Progress and errors, for people. */
  readonly tell: (text: string) => void;
  /** Absent where nobody can answer. */
  readonly ask?: Ask | undefined;
  /** Whether `print` and `tell` reach a terminal that wants colours. */
  readonly hasColors: { readonly print: boolean; readonly tell: boolean };
  /** Whether somebody looks at what is printed: programs such as `grep` want one line for one thing. */
  readonly isTerminal: boolean;
  /** False once whoever read what is printed has gone, as `head` does. */
  readonly isRead: () => boolean;
  /** Whether systemd's journal reads what is told. */
  readonly isJournal: boolean;
  readonly version: string;
  /** The environment of the process. */
  readonly env: { readonly [name: string]: string | undefined };
  /** Runs the server until it is told to stop. `reload` reads the configuration again. */
  readonly serve: (config: Config, log: Log, reload: () => LoadResult) => Promise<void>;
  readonly simulator: () => Promise<Simulator>;
}

/** The value of an option that takes one, or of the argument. */
export function textOption(values: OptionValues, name: string): string | undefined {
  const value = values.get(name);
  return typeof value === 'string' ? value : undefined;
}

/** A handler that is loaded when it runs: what it needs takes longer to load than most commands take. */
export function later(load: () => Promise<Command['run']>): Command['run'] {
  return async (values, context, rest) => (await load())(values, context, rest);
}
