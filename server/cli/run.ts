// Runs a command line: parse, dispatch, exit code.
// Invariant: it never throws or calls exit. Every outcome is an exit code, and every failure also
// prints a reason.

import { readFileSync } from 'node:fs';
import { describeError } from '../../io/operator-error.ts';
import {
  type Command,
  type Context,
  EXIT,
  type ExitCode,
  InvalidConfig,
  UsageError,
} from './command.ts';
import { type CommandLine, findCommand, parseCommandLine } from './command-line.ts';
import { helpText, usageOf } from './help.ts';
import { messageText, painter } from './layout.ts';
import { SERVER_CONFIG } from './options.ts';

/** `args` without the interpreter and the program. */
export async function runCommandLine(
  args: readonly string[],
  context: Context,
  commands: readonly Command[],
): Promise<ExitCode> {
  const parsed = parseCommandLine(args, commands);
  switch (parsed.kind) {
    case 'help':
      context.print(helpText(parsed.words, commands, painter(context.hasColors.print)));
      return EXIT.ok;
    case 'version':
      context.print(`akamu ${context.version}\n`);
      return EXIT.ok;
    case 'mistake':
      context.stderr(usageErrorText(parsed, commands, context));
      return EXIT.usage;
    case 'run':
      return runCommand(parsed, context);
  }
}

/** The error comes last, where the user looks first. Any list of commands goes above it. */
function usageErrorText(
  { words, message, isGuessed }: CommandLine & { readonly kind: 'mistake' },
  commands: readonly Command[],
  { hasColors, isTerminal }: Context,
): string {
  const paint = painter(hasColors.stderr);
  const isLost = !isGuessed && findCommand(words, commands) === undefined;
  const help = isLost
    ? helpText(words, commands, paint)
    : `Usage: ${usageOf(words, commands)}\nHelp:  ${['akamu', ...words, '--help'].join(' ')}\n`;
  return `${help}\n${messageText(`${paint('trouble', 'akamu:')} ${message}`, isTerminal)}`;
}

async function runCommand(
  { command, values, rest }: CommandLine & { readonly kind: 'run' },
  context: Context,
): Promise<ExitCode> {
  try {
    const given = { command, values, context };
    const needsNode = command.options.includes(SERVER_CONFIG);
    const found = needsNode && context.findNode ? await context.findNode(given) : given;
    const code = await command.run(found.values, found.context, rest);
    return code ?? EXIT.ok;
  } catch (error) {
    reportFailure(command.words, error, context);
    return error instanceof UsageError ? EXIT.usage : EXIT.failure;
  }
}

export function reportFailure(words: readonly string[], error: unknown, context: Context): void {
  const message = messageText(
    `akamu ${words.join(' ')}: ${describeError(error)}`,
    context.isTerminal,
  );
  context.stderr(error instanceof InvalidConfig ? error.message : message);
}

/** The version and, if the build knew it, the commit: `0.6.0+1a2b3c4`. */
export function programVersion(): string {
  const read = (path: string): string => readFileSync(new URL(path, import.meta.url), 'utf8');
  const { version } = JSON.parse(read('../../../package.json')) as { version: string };
  const commit = read('../commit.txt');
  return commit === '' ? version : `${version}+${commit}`;
}
