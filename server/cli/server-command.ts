// Shared code for commands that call the running server: finds it from its configuration, reports
// errors, and prints the response.
// Invariant: a response is printed as plain text, whatever control characters it contains.
// Never here: individual commands, or HTTP (admin-client.ts).

import { plainJson, printableData } from '../../io/printable.ts';
import { loadConfig, renderErrors, type WantedSecrets } from '../config/index.ts';
import type { Config } from '../config/setting/config.ts';
import { AdminFailure, type AskedServer } from './admin-client.ts';
import { type Context, EXIT, type ExitCode, type OptionValues, textOption } from './command.ts';
import { messageText } from './layout.ts';
import { remoteOf } from './remote.ts';

/** Runs with the configuration. Failures that name their fix are printed, not thrown. */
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
    context.tell(messageText(`${command}: ${error.message}`, context.isTerminal));
    return EXIT.failure;
  }
}

/** Prints a response: as JSON with --json, otherwise formatted by `textOf`. */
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

/** Casts a response after checking that it has the expected member. */
export function read<T>(answer: unknown, member: string): T {
  if (typeof answer === 'object' && answer !== null && member in answer) return answer as T;
  throw new AdminFailure('unexpected response from the server; it may be running another version');
}
