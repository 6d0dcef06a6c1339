// Declares a command of the table to commander, and turns its errors into ours.
// Invariant: commander prints nothing and never exits. It is loaded on demand, and is given only
// the command that was typed, because both add to the startup time.

import type { CommanderError, Command as Parser } from 'commander';
import { ExplainedError } from '../../core/lib/explanation.ts';
import { quote, sanitizeLine } from '../../io/printable.ts';
import type { Argument, Command, Option, OptionValues } from './command.ts';
import { HELP, VERSION } from './options.ts';

const MAX_ERROR_LENGTH = 300;

/** Without `command`, the parser is for the group of commands that begin with `words`. */
export async function createParser(words: readonly string[], command?: Command): Promise<Parser> {
  const commander = await import('commander');
  const parser = new commander.Command(['akamu', ...words].join(' '))
    .helpCommand(false)
    .allowExcessArguments()
    .helpOption(flagsOf(HELP), HELP.doc)
    .configureOutput({ outputError: () => {} })
    .exitOverride((error) => {
      throw explain(error, command?.argument);
    });
  for (const option of [...(command?.options ?? []), VERSION])
    parser.option(flagsOf(option), option.doc);
  if (command?.argument !== undefined) {
    const { name, isList, isOptional, doc } = command.argument;
    const term = isList ? `${name}...` : name;
    parser.argument(isOptional ? `[${term}]` : `<${term}>`, doc);
  }
  return parser;
}

/** Throws an ExplainedError. The values of a list are joined with NUL, which no argument contains. */
export async function parseArguments(
  command: Command,
  options: readonly string[],
  operands: readonly string[],
): Promise<OptionValues> {
  const parser = await createParser(command.words, command);
  const values = new Map<string, string | true>();
  for (const { name, value: placeholder, isList } of command.options) {
    parser.on(`option:${name}`, (value?: string) => {
      // An unset variable in a script must not widen a filter.
      if (value === '') throw new ExplainedError(`--${name} needs a value: ${placeholder}`);
      const before = values.get(name);
      if (value === undefined || before === undefined) values.set(name, value ?? true);
      else if (isList) values.set(name, `${before}\0${value}`);
      else throw new ExplainedError(`--${name} was given more than once`);
    });
  }
  // commander overflows the stack on a very long list after `--`, so add that only if needed.
  const separator = operands.some((each) => each.startsWith('-')) ? ['--'] : [];
  const { args } = parser.parse([...options, ...separator, ...operands], { from: 'user' });
  const { argument } = command;
  const extra = argument?.isList ? undefined : args[argument ? 1 : 0];
  if (extra !== undefined) throw new ExplainedError(`unexpected argument ${quote(extra)}`);
  if (argument === undefined || args.length === 0) return values;
  if (args.includes('')) throw new ExplainedError(`${argument.name} is empty: ${argument.doc}`);
  return values.set(argument.name, args.join('\0'));
}

function flagsOf({ name, short, value }: Option): string {
  return `${short ? `-${short}, ` : ''}--${name}${value ? ` <${value}>` : ''}`;
}

function explain({ code, message }: CommanderError, argument?: Argument): ExplainedError {
  if (code === 'commander.missingArgument')
    return new ExplainedError(`missing argument ${argument!.name}: ${argument!.doc}`);
  const text = message.replace('error: ', '').replaceAll('\n', ' ');
  return new ExplainedError(sanitizeLine(text, MAX_ERROR_LENGTH));
}
