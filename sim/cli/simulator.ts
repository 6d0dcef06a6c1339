// The simulator as a command: `npm run sim --` in a checkout, or `akamu sim` when installed. A run
// sees nothing of the host but the arguments. The host's clock only measures its speed.

import { setFlagsFromString } from 'node:v8';
import { type Explained, toExplanation } from '../../core/lib/explanation.ts';
import { printableData } from '../../io/printable.ts';
import { problemText } from '../../io/problem-text.ts';
import type { Simulator } from '../../server/cli/command.ts';
import { widthOf } from '../../server/cli/layout.ts';
import { USAGE_CODE } from '../check/verdict.ts';
import { type Arguments, OPTIONS, readArguments } from './command/arguments.ts';
import { commandFor, ignoredFlags, isInterruptible, isSweep } from './command/commands.ts';
import { helpText } from './command/help.ts';
import { runInterruptibly } from './command/interruptible.ts';
import { catchSignals } from './command/interruption.ts';
import { printLine } from './command/output.ts';
import { UsageError } from './command/output-file.ts';
import { terminal } from './command/terminal.ts';

const CRASH_CODE = 2;
/** A single run ends before inlining larger functions has repaid the time to compile them. */
const SHORT_RUN_FLAG = '--max-inlined-bytecode-size=100';

/** `called` is the command that runs it, for use in help and suggested command lines. */
export function simulator(called: string): Simulator {
  return { options: OPTIONS, run: (args) => simulate(args, called) };
}

async function simulate(args: readonly string[], called: string): Promise<number> {
  const parsed = readArguments(args);
  if ('problem' in parsed) return usageError(called, parsed);
  const listsAll = parsed.flags.has('help-all');
  if (!listsAll && !parsed.flags.has('help')) return start(parsed, called);
  printLine(helpText(called, listsAll));
  return 0;
}

function usageError(called: string, cause: Explained): number {
  const where = called.replace(/ --$/, '');
  const report = { severity: 'error', where, ...printableData(toExplanation(cause)) } as const;
  process.stderr.write(
    `Help:  ${called} --help\n\n${problemText(report, widthOf(process.stderr))}`,
  );
  return USAGE_CODE;
}

/** Catches errors, so that a crash does not exit with the code for a usage error. */
async function start(parsed: Arguments, called: string): Promise<number> {
  for (const flag of ignoredFlags(parsed)) {
    const warning = { problem: `${flag} has no effect here`, fix: `see ${called} --help-all` };
    process.stderr.write(problemText({ severity: 'warning', ...warning }, widthOf(process.stderr)));
  }
  if (isInterruptible(parsed) || isSweep(parsed)) catchSignals();
  else setFlagsFromString(SHORT_RUN_FLAG);
  const command = isInterruptible(parsed) ? runInterruptibly : commandFor(parsed);
  const output = terminal(printLine, process.stderr, process.env['TERM']);
  const width = widthOf(process.stdout);
  try {
    const code = await command({ called, arguments: parsed, width, ...output });
    output.progress('');
    return code;
  } catch (error) {
    output.progress('');
    if (error instanceof UsageError) return usageError(called, error);
    process.stderr.write(`${error instanceof Error ? error.stack : String(error)}\n`);
    return CRASH_CODE;
  }
}
