// Parses a command line against a table of commands. It finds the command's words, which options
// may precede, and commander parses the rest for that command alone.
// Invariant: an option is never taken for a value, and a misspelled option never for another one.

import { ExplainedError } from '../../core/lib/explanation.ts';
import { quote } from '../../io/printable.ts';
import {
  type Command,
  commandsBelow,
  findCommand,
  nextWords,
  type Option,
  type OptionValues,
  spellings,
} from './command.ts';
import { intendedWord } from './intended-word.ts';
import { GLOBAL_OPTIONS, HELP, VERSION } from './options.ts';
import { parseArguments } from './parser.ts';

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

/** Hashes and older releases' IDs can start with a dash. Options are lowercase words. */
const GENERATED_ID = /^(?!--[a-z]+-[a-z-]+$)[\w-]{22,}$/;
/** Includes the dashes that word processors substitute. */
const OPTION = /^[-\u2013\u2014]./s;

export async function parseCommandLine(
  args: readonly string[],
  commands: readonly Command[],
): Promise<CommandLine> {
  const words: string[] = [];
  try {
    const { options, operands, rest } = splitArguments(args, commands, words);
    const command = findCommand(words, commands);
    if (command !== undefined || operands.length === 0) {
      if (options.some((arg) => isSpelled(HELP, arg))) return { kind: 'help', words };
      if ([...options, ...rest].some((arg) => isSpelled(VERSION, arg))) return { kind: 'version' };
    }
    if (command === undefined) throw unknownCommand(operands[0], nextWords(words, commands));
    return { kind: 'run', command, values: await parseArguments(command, options, operands), rest };
  } catch (error) {
    if (!(error instanceof ExplainedError)) throw error;
    return { kind: 'mistake', error, words };
  }
}

/** Adds the command's words to `words`, so that an error can point to the right help. */
function splitArguments(args: readonly string[], commands: readonly Command[], words: string[]) {
  const options: string[] = [];
  const operands: string[] = [];
  const queue = args.values();
  let isOver = false;
  for (const arg of queue) {
    if (arg === '--' && !isOver) isOver = true;
    else if (!isOver && OPTION.test(arg) && !GENERATED_ID.test(arg))
      options.push(...takeOption(arg, queue, commandsBelow(words, commands)));
    else if (operands.length > 0 || findCommand(words, commands)) operands.push(arg);
    else if (arg === 'help' || (arg === 'version' && words.length === 0)) options.push(`--${arg}`);
    else if (!nextWords(words, commands).includes(arg)) operands.push(arg);
    else {
      words.push(arg);
      if (findCommand(words, commands)?.readsItself) break;
    }
  }
  return { options, operands, rest: [...queue] };
}

/** The option, followed by its value if that is the next argument. `commands` may still be meant. */
function takeOption(
  arg: string,
  queue: Iterator<string, undefined>,
  commands: readonly Command[],
): readonly string[] {
  const known = [...commands.flatMap(({ options }) => options), ...GLOBAL_OPTIONS];
  const spelled = arg.split('=', 1)[0]!;
  const option = known.find((each) => isSpelled(each, spelled));
  // commander would read `-out` as `-o ut`, and would not know whether a value follows.
  if (option === undefined) {
    const names = known.map(({ name }) => `--${name}`);
    const mayBeArgument = commands.every(({ argument }) => argument !== undefined);
    const advice = mayBeArgument ? 'if it is an argument, put -- before it' : undefined;
    const fix = suggestion(spelled, names) ?? advice;
    throw new ExplainedError({ problem: `unknown option ${quote(spelled)}`, fix });
  }
  if (option.value === undefined) {
    if (spelled === arg) return [arg];
    throw new ExplainedError(`${spelled} does not take a value`);
  }
  if (spelled !== arg) return [arg.replace(spelled, `--${option.name}`)];
  const { value = '' } = queue.next();
  // commander would take `--dry-run` for the file in `--out $UNSET --dry-run`.
  const isLong = value.startsWith('--') && !GENERATED_ID.test(value);
  if (isLong || known.some((each) => isSpelled(each, value))) {
    throw new ExplainedError({
      problem: `--${option.name} needs a value: ${option.value}`,
      fix: `if ${quote(value)} is the value, use ${quote(`--${option.name}=${value}`)}`,
    });
  }
  return [arg, value];
}

function unknownCommand(typed: string | undefined, known: readonly string[]): ExplainedError {
  if (typed === undefined) return new ExplainedError('missing command');
  const problem = `unknown command ${quote(typed)}`;
  return new ExplainedError({ problem, fix: suggestion(typed, known) });
}

function suggestion(typed: string, known: readonly string[]): string | undefined {
  const word = intendedWord(typed, known);
  return word && `did you mean ${quote(word)}?`;
}

function isSpelled(option: Option, arg: string): boolean {
  return spellings(option).includes(arg);
}
