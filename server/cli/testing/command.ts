// Runs a command line in this process and captures its output.

import * as assert from 'uvu/assert';
import { COMMANDS, hostProof, previewCa } from '../../commands.ts';
import { SCHEMA } from '../../testing/config.ts';
import type { Context } from '../command.ts';
import { WIDTH } from '../layout.ts';
import { runCommandLine } from '../run.ts';
import { commandErrors } from './printed-commands.ts';

export interface CommandRun {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

interface RunOptions extends Partial<Context> {
  /** Whether stdout and stderr are terminals of the default width. */
  readonly isTerminal?: boolean;
}

/** `context` overrides the defaults. Its `print` sees each write, and can throw to stop the run. */
export async function runCommand(
  args: readonly string[],
  { print = () => {}, isTerminal, ...context }: RunOptions = {},
): Promise<CommandRun> {
  let out = '';
  let err = '';
  const fullContext: Context = {
    stderr: (text) => {
      err += text;
    },
    hasColors: { print: false, stderr: false },
    ...(isTerminal && { widths: { print: WIDTH, stderr: WIDTH } }),
    isRead: () => true,
    isJournal: false,
    version: '1.2.3',
    env: {},
    schema: async () => SCHEMA,
    serve: async () => {},
    simulator: async () => (await import('../../../sim/cli/simulator.ts')).simulator('akamu sim'),
    hostProof,
    previewCa,
    ...context,
    print: (text) => {
      out += text;
      print(text);
    },
  };
  const code = await runCommandLine(args, fullContext, COMMANDS);
  assert.equal(commandErrors(err), [], 'every command in a message must parse');
  return { code, out, err };
}

/** The options of which a command has warned that they have no effect. */
export function ignoredOptions(err: string): readonly string[] {
  return [...err.matchAll(/warning: --([a-z-]+) has no effect/g)].map(([, name]) => name!);
}
