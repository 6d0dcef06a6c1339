// Parses a command line against a table of commands. Options may appear anywhere, even before the
// command; `--` ends them. util.parseArgs supports neither subcommands nor ids that start with a
// dash.
// Invariant: pure; every argument is accounted for, and an error names the argument, the closest
// valid one, and the help to read.

import { ExplainedError } from '../../core/lib/explanation.ts';
import { ownValue } from '../../core/lib/json.ts';
import { nearest } from '../../core/lib/suggest.ts';
import { quote } from '../../io/printable.ts';
import type { Command, Option, OptionValues } from './command.ts';
import { intendedWord } from './intended-word.ts';

export type CommandLine =
  /** `rest`: the remaining arguments, for a command that parses its own. */
  | {
      readonly kind: 'run';
      readonly command: Command;
      readonly values: OptionValues;
      readonly rest: readonly string[];
    }
  /** Help for the commands that begin with `words`. */
  | { readonly kind: 'help'; readonly words: readonly string[] }
  | { readonly kind: 'version' }
  | {
      readonly kind: 'mistake';
      readonly error: ExplainedError;
      readonly words: readonly string[];
    };

const HELP: Option = { name: 'help', short: 'h', doc: 'Show this help.' };
const VERSION: Option = { name: 'version', short: 'V', doc: 'Show the version.' };

/** Includes the dashes that word processors substitute. */
const DASHES = /^[-\u2013\u2014]+/;

/** Hashes and older releases' IDs can start with a dash. Options are lowercase words. */
const GENERATED_ID = /^(?!--[a-z]+-[a-z-]+$)[\w-]{22,}$/;
/** EAB key ids are short enough to be mistaken for options. */
const GENERATED_KID = /^[\w-]{12}$/;

/** Options accepted at every level. */
export const GLOBAL_OPTIONS: readonly Option[] = [HELP, VERSION];

export function parseCommandLine(
  args: readonly string[],
  commands: readonly Command[],
): CommandLine {
  const reader = new Reader(commands);
  try {
    return reader.read(args);
  } catch (error) {
    if (!(error instanceof Misuse)) throw error;
    return { kind: 'mistake', error, words: reader.words };
  }
}

/** The words that may come after `words`. */
export function nextWords(
  words: readonly string[],
  commands: readonly Command[],
): readonly string[] {
  const next = commands
    .filter((command) => words.every((word, index) => command.words[index] === word))
    .flatMap((command) => command.words[words.length] ?? []);
  return [...new Set(next)];
}

/** The command with exactly these words. */
export function findCommand(
  words: readonly string[],
  commands: readonly Command[],
): Command | undefined {
  return commands.find((each) => each.words.join(' ') === words.join(' '));
}

class Misuse extends ExplainedError {
  /** `close`: the suggested correction, if any. */
  constructor(problem: string, close?: string) {
    super({ problem, fix: close && `did you mean ${quote(close)}?` });
  }
}

class Reader {
  readonly words: string[] = [];
  readonly #commands: readonly Command[];
  readonly #values = new Map<string, string | true>();
  #command: Command | undefined;

  constructor(commands: readonly Command[]) {
    this.#commands = commands;
  }

  read(args: readonly string[]): CommandLine {
    let isOver = false;
    for (let at = 0; at < args.length; at++) {
      const argument = args[at]!;
      if (argument === '--' && !isOver) isOver = true;
      else if (!isOver && this.#isOption(argument)) at += this.#takeOption(argument, args[at + 1]);
      else if (this.#command === undefined) this.#takeWord(argument, args[at + 1]);
      else this.#takeArgument(this.#command, argument);
      if (this.#command?.readsItself && !this.#values.has('help')) {
        return this.#handOn(this.#command, args.slice(at + 1));
      }
    }
    return this.#end();
  }

  #isOption(argument: string): boolean {
    if (argument === '-' || GENERATED_ID.test(argument) || this.#isKid(argument)) return false;
    return argument.startsWith('-') || (DASHES.test(argument) && !this.#isWanted());
  }

  #isKid(argument: string): boolean {
    if (!this.#isWanted() || this.#command!.argument!.name !== 'KID') return false;
    const options = this.#options().map(({ name }) => `--${name}`);
    return GENERATED_KID.test(argument) && nearest(argument, options) === undefined;
  }

  /** Whether a positional argument is still expected. */
  #isWanted(): boolean {
    const wanted = this.#command?.argument?.name;
    return wanted !== undefined && !this.#values.has(wanted);
  }

  #takeWord(argument: string, next: string | undefined): void {
    const { words } = this;
    if (argument === 'help' || (argument === 'version' && words.length === 0)) {
      this.#values.set(argument, true);
      return;
    }
    const known = nextWords(words, this.#commands);
    if (!known.includes(argument)) {
      const scope = words.length === 0 ? '' : ` for ${quote(words.join(' '))}`;
      const close = intendedWord(argument, known) ?? this.#turnedRound(argument, next);
      throw new Misuse(`unknown command ${quote(argument)}${scope}`, close);
    }
    words.push(argument);
    this.#command = findCommand(words, this.#commands);
  }

  /** Suggests a command for swapped words (`list cert`), or the only one with this last word. */
  #turnedRound(last: string, first: string | undefined): string | undefined {
    if (this.words.length > 0) return undefined;
    const ending = this.#commands.filter(({ words }) => words.length > 1 && words.at(-1) === last);
    const heads = ending.map(({ words }) => words[0]!);
    const head = first && intendedWord(first, heads);
    const suggestion =
      ending.length === 1 ? ending[0] : ending.find(({ words }) => words[0] === head);
    return suggestion?.words.join(' ');
  }

  #takeArgument(command: Command, argument: string): void {
    if (this.#values.has('help')) return;
    const wanted = command.argument;
    const isSecond = wanted !== undefined && !wanted.isList && this.#values.has(wanted.name);
    if (wanted === undefined || isSecond) {
      const called = quote(this.words.join(' '));
      const what = isSecond ? 'a second argument' : 'the argument';
      const option = optionFor(argument, command.options, isSecond);
      const close = option === undefined ? undefined : `--${option.name} ${argument}`;
      throw new Misuse(`${called} does not take ${what} ${quote(argument)}`, close);
    }
    if (argument === '') throw new Misuse(`${wanted.name} is empty: ${wanted.doc}`);
    this.#add(wanted.name, argument);
  }

  /** The values of a list are joined with NUL, which no argument can contain. */
  #add(name: string, value: string): void {
    const before = this.#values.get(name);
    this.#values.set(name, before === undefined ? value : `${before}\0${value}`);
  }

  /** Returns how many following arguments were consumed as the value. */
  #takeOption(argument: string, next: string | undefined): 0 | 1 {
    const [, spelled = argument, inline] = /^(--?[^=]*)=([\s\S]*)$/.exec(argument) ?? [];
    const option = this.#options().find((each) => isSpelled(each, spelled));
    if (option === undefined) throw this.#unknown(spelled);
    const { name, value: wanted } = option;
    if (this.#values.has(name) && wanted !== undefined && !option.isList)
      throw new Misuse(`--${name} was given more than once`);
    if (wanted === undefined) {
      if (inline !== undefined) throw new Misuse(`--${name} does not take a value`);
      this.#values.set(name, true);
      return 0;
    }
    const value = inline ?? next;
    const needs = `--${name} needs a value: ${wanted}`;
    if (value === undefined || value === '') throw new Misuse(needs);
    if (inline === undefined && this.#looksForgotten(value)) {
      throw new Misuse(
        `${needs}. If ${quote(value)} is the value, use ${quote(`--${name}=${value}`)}`,
      );
    }
    this.#add(name, value);
    return inline === undefined ? 1 : 0;
  }

  /** Whether the supposed value is more likely the next option. */
  #looksForgotten(value: string): boolean {
    if (GENERATED_ID.test(value)) return false;
    return value.startsWith('--') || this.#options().some((option) => isSpelled(option, value));
  }

  /** The options of all commands, until the command is known. */
  #options(): readonly Option[] {
    const commands = this.#command === undefined ? this.#commands : [this.#command];
    return [...commands.flatMap(({ options }) => options), ...GLOBAL_OPTIONS];
  }

  #unknown(spelled: string): Misuse {
    const message = `unknown option ${quote(spelled)}`;
    const options = this.#options();
    const close = closestOption(spelled, options);
    if (close !== undefined) return new Misuse(message, close);
    if (!this.#isWanted()) return new Misuse(message);
    const wanted = this.#command!.argument!.name;
    return new Misuse(`${message}. If this is the ${wanted}, put -- before it`);
  }

  #handOn(command: Command, rest: readonly string[]): CommandLine {
    const isRequested = rest.some((argument) => isSpelled(VERSION, argument));
    if (isRequested || this.#values.has(VERSION.name)) return { kind: 'version' };
    this.#refuseForeign(command);
    return { kind: 'run', command, values: this.#values, rest };
  }

  #end(): CommandLine {
    const command = this.#command;
    const { words } = this;
    if (this.#values.has('help')) return { kind: 'help', words };
    if (this.#values.has('version')) return { kind: 'version' };
    if (command === undefined) {
      const called = quote(words.join(' '));
      throw new Misuse(words.length === 0 ? 'no command given' : `${called} needs a subcommand`);
    }
    this.#refuseForeign(command);
    const { argument: wanted } = command;
    if (wanted !== undefined && !wanted.isOptional && !this.#values.has(wanted.name)) {
      throw new Misuse(`${quote(words.join(' '))} needs ${wanted.name}: ${wanted.doc}`);
    }
    return { kind: 'run', command, values: this.#values, rest: [] };
  }

  /** Options given before the command may belong to a different command. */
  #refuseForeign({ argument, options }: Command): void {
    for (const name of this.#values.keys()) {
      if (name === argument?.name || options.some((option) => option.name === name)) continue;
      const close = closestOption(`--${name}`, options);
      throw new Misuse(`${quote(this.words.join(' '))} has no option "--${name}"`, close);
    }
  }
}

function isSpelled({ name, short }: Option, spelled: string): boolean {
  return spelled === `--${name}` || (short !== undefined && spelled === `-${short}`);
}

/** Patterns for values with a recognizable shape, by their placeholder in the help. */
const SHAPES: { readonly [value: string]: RegExp } = {
  FILE: /[./]/,
  URL: /^https?:/,
  SERIAL: /^[0-9a-f]{12,40}$/i,
};
/** Values that can be any word. */
const WORDS: ReadonlySet<string | undefined> = new Set(['NAME', 'TEXT', 'WORDS', 'KID', 'ID']);

/** The option that a stray argument was probably meant for. */
function optionFor(
  argument: string,
  options: readonly Option[],
  isSecond: boolean,
): Option | undefined {
  const isShaped = ({ value = '', choices }: Option): boolean => {
    return choices?.includes(argument) ?? ownValue(SHAPES, value)?.test(argument) ?? false;
  };
  const named = options.find(({ value }) => WORDS.has(value));
  return options.find(isShaped) ?? (isSecond ? undefined : named);
}

/** What was probably meant by `--conf`, `-config`, `-v` or `-cakamu.toml`. */
function closestOption(spelled: string, options: readonly Option[]): string | undefined {
  const bare = spelled.replace(DASHES, '');
  const begun =
    bare === '' ? [] : options.filter(({ name }) => name.startsWith(bare.toLowerCase()));
  if (begun.length > 0) return `--${begun[0]!.name}`;
  const close = nearest(
    spelled,
    options.map(({ name }) => `--${name}`),
  );
  if (close !== undefined) return close;
  const glued = options.find(({ short, value }) => value !== undefined && short === bare[0]);
  return glued === undefined || spelled.startsWith('--')
    ? undefined
    : `-${glued.short} ${bare.slice(1)}`;
}
