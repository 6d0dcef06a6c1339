// `akamu serve`: reads the configuration, opens the log and starts the server.
// Invariant: nothing starts with an invalid configuration.

import { errorMessage } from '../../core/lib/errors.ts';
import { createProcessLog, type Log, withPriority } from '../../io/log.ts';
import { isExpectedError } from '../../io/operator-error.ts';
import { renderErrors } from '../config/error.ts';
import { type LoadedConfig, type LoadResult, loadConfig } from '../config/load.ts';
import { collectWarnings } from '../config/warnings.ts';
import { type Context, EXIT, type ExitCode, type OptionValues, textOption } from './command.ts';
import { reportFailure } from './run.ts';

export async function startServer(values: OptionValues, context: Context): Promise<ExitCode> {
  const schema = await context.schema();
  let known = textOption(values, 'config');
  // Once a file has been read, its absence is an error: the defaults might open up access.
  const load = (): LoadResult => {
    const loaded = loadConfig(schema, known);
    if (loaded.ok) known ??= loaded.file;
    return loaded;
  };
  const loaded = load();
  if (!loaded.ok) {
    const text = renderErrors(loaded.errors, 'error', context.widths?.stderr);
    context.stderr(context.isJournal ? withPriority('error', text) : text);
    return EXIT.failure;
  }
  const { config, file } = loaded;
  const log = createProcessLog(config.log, context.isJournal, context.stderr);
  log.info('node', 'starting', { version: context.version, config: file ?? 'built-in defaults' });
  logWarnings(loaded, log);
  try {
    await context.serve(loaded, log, ({ isQuiet } = {}) => {
      const again = load();
      if (again.ok && !isQuiet) logWarnings(again, log);
      return again;
    });
  } catch (error) {
    const stack = error instanceof Error ? error.stack : undefined;
    const isUnexpected = !isExpectedError(error);
    // A container may have a terminal although a program reads its JSON log.
    if (context.widths?.stderr !== undefined && config.log.format !== 'json') {
      reportFailure(['serve'], error, context);
    } else {
      log.error('node', 'exiting after a fatal error', {
        error: errorMessage(error),
        ...(isUnexpected && { stack }),
      });
    }
    if (!isUnexpected) log.debug('node', 'stack trace', { stack });
    return EXIT.failure;
  }
  return EXIT.ok;
}

/** Logs the same warnings as `akamu config check`. */
function logWarnings(loaded: LoadedConfig, log: Log): void {
  for (const { file, line, message, fix } of collectWarnings(loaded)) {
    log.warn('config', message, { at: `${file}:${line}`, fix });
  }
}
