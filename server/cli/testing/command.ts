// Runs a command line in this process and captures its output.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { reportWarning } from '../../../io/testing/warnings.ts';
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
  assert.equal(await commandErrors(err), [], 'every command in a message must parse');
  // A terminal wraps a warning onto indented lines.
  for (const [warning] of err.matchAll(/\bwarning: .*(?:\n +.*)*/g))
    reportWarning(warning.replace(/\s+/g, ' '));
  return { code, out, err };
}

/** Runs a command that must exit with `code`. */
export async function runExpecting(
  code: number,
  args: readonly string[],
  options?: RunOptions,
): Promise<CommandRun> {
  const run = await runCommand(args, options);
  assert.is(run.code, code, `${args.join(' ')}: ${run.out}${run.err}`);
  return run;
}

/** Returns the stdout and then the stderr of a command that must exit with `code`. */
export async function outputOf(args: readonly string[], code = 0): Promise<string> {
  const { out, err } = await runExpecting(code, args);
  return out + err;
}

/**
 * Writes a config file that sends commands to this admin port, and returns its path. The commands
 * derive the cluster secret from the CA key of the members in `directory`.
 */
export function adminConfig(directory: string, port: number): string {
  const file = join(directory, `${port}.toml`);
  const ca = `[[ca]]\nkey_file = ${JSON.stringify(join(directory, 'ca', 'key.pem'))}\n`;
  writeFileSync(file, `${ca}[admin]\nlisten_addr = "127.0.0.1:${port}"\n`);
  return file;
}

/** The options of which a command has warned that they have no effect. */
export function ignoredOptions(err: string): readonly string[] {
  return [...err.matchAll(/warning: --([a-z-]+) has no effect/g)].map(([, name]) => name!);
}
