// `akamu serve`: reads the configuration, opens the log, hands over to the server.
// Invariant: nothing starts with a configuration that has a mistake.

import { errorMessage } from '../../core/lib/errors.ts';
import {
  type LoadedConfig,
  type LoadResult,
  loadConfig,
  renderErrors,
  warningsOf,
} from '../../io/config/index.ts';
import { createProcessLog, type Log, withPriority } from '../../io/log.ts';
import { isForeseen } from '../../io/operator-error.ts';
import { type Context, EXIT, type ExitCode, type OptionValues, textOption } from './command.ts';

export async function startServer(values: OptionValues, context: Context): Promise<ExitCode> {
  let known = textOption(values, 'config');
  // A file that was read once is missed when it is gone: the defaults might let everybody in.
  const load = (): LoadResult => {
    const loaded = loadConfig(known);
    if (loaded.ok) known ??= loaded.file;
    return loaded;
  };
  const loaded = load();
  if (!loaded.ok) {
    const text = renderErrors(loaded.errors);
    context.tell(context.isJournal ? withPriority('error', text) : text);
    return EXIT.failure;
  }
  const { config, file } = loaded;
  const log = createProcessLog(config.log, context.isJournal, context.tell);
  log.info('node', 'starting', { version: context.version, config: file ?? 'built-in defaults' });
  tellWarnings(loaded, log);
  try {
    await context.serve(config, log, () => {
      const again = load();
      if (again.ok) tellWarnings(again, log);
      return again;
    });
  } catch (error) {
    const reason = errorMessage(error);
    const stack = error instanceof Error ? error.stack : undefined;
    const isUnforeseen = !isForeseen(error);
    log.error('node', 'exiting after a fatal error', {
      error: reason,
      ...(isUnforeseen && { stack }),
    });
    if (!isUnforeseen) log.debug('node', 'stack trace', { stack });
    return EXIT.failure;
  }
  return EXIT.ok;
}

/** What `akamu config check` says as well. */
function tellWarnings(loaded: LoadedConfig, log: Log): void {
  for (const { file, line, message, fix } of warningsOf(loaded)) {
    log.warn('config', message, { at: `${file}:${line}`, fix });
  }
}
