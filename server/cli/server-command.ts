// What all commands share that ask the running server: they find it by its configuration, tell what
// went wrong, and show the answer.
// Invariant: what a server answers stays text, whatever characters it holds.
// Never here: a particular command, HTTP (admin-client.ts).

import {
  type Config,
  loadConfig,
  renderErrors,
  type WantedSecrets,
} from '../../io/config/index.ts';
import { plainJson, printableData } from '../../io/printable.ts';
import { AdminFailure, type AskedServer } from './admin-client.ts';
import { type Context, EXIT, type ExitCode, type OptionValues, textOption } from './command.ts';
import { remoteOf } from './remote.ts';

/** Runs with the configuration; failures that name their fix are told, not thrown. */
export async function withConfig(
  command: string,
  values: OptionValues,
  context: Context,
  run: (config: Config) => Promise<void>,
  secrets: WantedSecrets = 'none',
): Promise<ExitCode> {
  const loaded = loadConfig(textOption(values, 'config'), secrets);
  if (!loaded.ok) {
    context.tell(renderErrors(loaded.errors));
    return EXIT.failure;
  }
  try {
    const asked: AskedServer = { ...loaded.config, remote: remoteOf(values, context.env) };
    await run(asked);
    return EXIT.ok;
  } catch (error) {
    if (!(error instanceof AdminFailure)) throw error;
    context.tell(`${command}: ${error.message}\n`);
    return EXIT.failure;
  }
}

/** Prints an answer: as data with --json, else as `textOf` has it. */
export function show<T>(
  values: OptionValues,
  context: Context,
  answer: T,
  textOf: (answer: T) => string,
  write: Context['print'] = context.print,
): void {
  if (values.has('json')) context.print(`${plainJson(answer)}\n`);
  else write(textOf(printableData(answer)));
}

/** An answer that has this member, as all of its kind have. */
export function read<T>(answer: unknown, member: string): T {
  if (typeof answer === 'object' && answer !== null && member in answer) return answer as T;
  throw new AdminFailure('unexpected response from the server; it may be running another version');
}
