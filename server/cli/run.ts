// Runs a command line: parse, dispatch, exit code.
// Invariant: it never throws or calls exit. Every outcome is an exit code, and every failure also
// prints a reason.

import { existsSync, statSync } from 'node:fs';
import { ExplainedError, toExplanation } from '../../core/lib/explanation.ts';
import { describeError, OperatorError } from '../../io/operator-error.ts';
import { wasPasswordRead } from '../../io/pki/signer/password.ts';
import { problemText } from '../../io/problem-text.ts';
import { renderErrors } from '../config/error.ts';
import {
  type Command,
  type Context,
  EXIT,
  type ExitCode,
  findCommand,
  InvalidConfig,
  type Invocation,
  type OptionValues,
  textOption,
  UsageError,
} from './command.ts';
import { type CommandLine, parseCommandLine } from './command-line.ts';
import { helpText } from './help.ts';
import { painter } from './layout.ts';
import { SERVER_CONFIG } from './options.ts';
import { callsNodeByUrl } from './remote.ts';
import { warnIfGiven } from './server-command.ts';

/** These look like regular files when the shell redirects to one. */
const DESCRIPTOR = /^(?:\/dev\/std(?:in|out|err)|\/(?:dev|proc\/self)\/fd\/\d+)$/;

/** `args` without the interpreter and the program. */
export async function runCommandLine(
  args: readonly string[],
  context: Context,
  commands: readonly Command[],
): Promise<ExitCode> {
  const parsed = await parseCommandLine(args, commands);
  switch (parsed.kind) {
    case 'help':
      context.print(await helpText(parsed.words, commands, painter(context.hasColors.print)));
      return EXIT.ok;
    case 'version':
      context.print(`akamu ${context.version}\n`);
      return EXIT.ok;
    case 'mistake':
      context.stderr(await usageErrorText(parsed, commands, context));
      return EXIT.usage;
    case 'run':
      return runCommand(parsed, context);
  }
}

/** The error comes last, where the user looks first. Any list of commands goes above it. */
async function usageErrorText(
  { words, error }: CommandLine & { readonly kind: 'mistake' },
  commands: readonly Command[],
  context: Context,
): Promise<string> {
  const help = await helpText(words, commands, painter(context.hasColors.stderr));
  const usage = `${help.split('\n', 1)}\nHelp:  ${['akamu', ...words, '--help'].join(' ')}\n`;
  const isLost = error.fix === undefined && findCommand(words, commands) === undefined;
  return `${isLost ? help : usage}\n${errorText(words, error, context)}`;
}

function errorText(words: readonly string[], error: unknown, context: Context): string {
  const explanation = toExplanation(error instanceof ExplainedError ? error : describeError(error));
  const where = ['akamu', ...words].join(' ');
  const text = problemText({ severity: 'error', where, ...explanation }, context.widths?.stderr);
  return text.replace('error:', painter(context.hasColors.stderr)('trouble', 'error:'));
}

async function runCommand(
  { command, values, rest }: CommandLine & { readonly kind: 'run' },
  context: Context,
): Promise<ExitCode> {
  try {
    refuseStreams(command, values);
    const given = { command, values, context };
    warnOfUnusedConfig(given);
    const needsNode = command.options.includes(SERVER_CONFIG);
    const found = needsNode && context.findNode ? await context.findNode(given) : given;
    const code = await command.run(found.values, found.context, rest);
    warnOfUnusedPasswords(found);
    return code ?? EXIT.ok;
  } catch (error) {
    reportFailure(command.words, error, context);
    return error instanceof UsageError ? EXIT.usage : EXIT.failure;
  }
}

/** Call it before `findNode`, which fills in --config. */
function warnOfUnusedConfig(invocation: Invocation): void {
  if (!callsNodeByUrl(invocation)) return;
  const { values, context } = invocation;
  const source = values.has('server') ? '--server' : 'AKAMU_SERVER';
  warnIfGiven(values, context, ['config'], `${source} selects the node`);
}

/** This is known only at the end, because a password that opens no key may encrypt a new one. */
function warnOfUnusedPasswords({ command, values, context }: Invocation): void {
  for (const { name, isKeyPassword } of command.options) {
    const file = textOption(values, name);
    if (isKeyPassword && file !== undefined && !wasPasswordRead(file))
      warnIfGiven(values, context, [name], 'no key needed this password');
  }
}

/** The command would otherwise create a file named `-`, or replace a device or a link in /dev. */
function refuseStreams({ argument, options }: Command, values: OptionValues): void {
  for (const { name, writes } of [...(argument ? [argument] : []), ...options]) {
    const file = textOption(values, name);
    if (writes === undefined || file === undefined) continue;
    // A file that exists is only read with `if-missing`, so it may be a pipe.
    if (file !== '-' && (writes === 'if-missing' || !isStream(file))) continue;
    const label = name === argument?.name ? name : `--${name}`;
    throw new OperatorError({
      problem: `"${file}" is not a regular file, and ${label} cannot be a pipe or device`,
      fix: 'specify a file name',
    });
  }
}

function isStream(file: string): boolean {
  if (DESCRIPTOR.test(file)) return true;
  if (!existsSync(file)) return false;
  const stats = statSync(file);
  return !stats.isFile() && !stats.isDirectory();
}

export function reportFailure(words: readonly string[], error: unknown, context: Context): void {
  context.stderr(
    error instanceof InvalidConfig
      ? renderErrors(error.errors, 'error', context.widths?.stderr)
      : errorText(words, error, context),
  );
}
