// `akamu service install`: finds the node's config file, installs it as a systemd service, and with
// --now starts it.
// Never here: the steps of the installation (server/features/installation/systemd/service.ts).

import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { explainError } from '../../../core/lib/explanation.ts';
import { parseDatabaseUrl } from '../../../io/address.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import { type Context, type OptionValues, textOption } from '../../cli/command.ts';
import { requireConfig, warn } from '../../cli/server-command.ts';
import { DEFAULT_CONFIG_FILE, type LoadedConfig, loadConfig } from '../../config/load.ts';
import { thisMachine } from '../../host/machine.ts';
import { isAbsent, missingCa } from '../ca/existing.ts';
import { installService } from './systemd/service.ts';
import { startWithBackups } from './systemd/start.ts';
import {
  hasSystemd,
  isCredential,
  type System,
  servicePaths,
  thisSystem,
} from './systemd/system.ts';

export async function installAsService(values: OptionValues, context: Context): Promise<void> {
  if (process.platform !== 'linux') throw new OperatorError('this needs Linux with systemd');
  if (!thisMachine().isRoot)
    throw new OperatorError({ problem: 'this needs root', fix: 'run it with sudo' });
  return installOn(thisSystem(), values, context);
}

export async function installOn(
  system: System,
  values: OptionValues,
  context: Context,
  next?: string,
): Promise<void> {
  if (values.has('now') && !hasSystemd(system)) {
    throw new OperatorError({
      problem: 'systemd is not running here, so it cannot start the service',
      fix: 'leave out --now to install it for the next boot, or run the node with akamu serve',
    });
  }
  const paths = servicePaths(system);
  const usual = [DEFAULT_CONFIG_FILE, paths.config].find((path) => existsSync(path));
  const file = textOption(values, 'config') ?? usual;
  if (file === undefined) {
    throw new OperatorError({
      problem: 'there is no akamu.toml here',
      fix: 'create one with akamu init or akamu cluster join first',
    });
  }
  const loaded = requireConfig(await context.schema(), file, 'none');
  requireVisibleDatabase(loaded);
  const isEnabled = existsSync(join(dirname(paths.unit), 'multi-user.target.wants/akamu.service'));
  const report = (line: string): void => context.stderr(`${line}\n`);
  await installService(system, {
    loaded: { ...loaded, file },
    isForced: values.has('force'),
    report,
  });
  for (const { path, source } of loaded.config.externalSecrets) {
    if (!('env' in source)) continue;
    report(`set ${source.env} for the service with: systemctl edit akamu`);
    if (path[0] === 'database') report('and for its backups with: systemctl edit akamu-backup');
  }
  const { config } = requireConfig(loaded.config.schema, paths.config, 'none');
  const missing = config.ca.find((ca) => !isCredential(ca.certFile) && isAbsent(ca));
  if (missing !== undefined && values.has('now')) throw missingCa(config, missing);
  if (missing !== undefined) warn(context, explainError(missingCa(config, missing)));
  if (values.has('now')) return startWithBackups(system, context);
  report(
    `${missing ? 'then' : 'next'}: ${next ?? `systemctl ${isEnabled ? 'restart' : 'enable --now'} akamu`}`,
  );
}

/** An SQLite path in a secret cannot be rewritten, so the service would start a new database. */
function requireVisibleDatabase({ config, file }: LoadedConfig): void {
  if (!config.externalSecrets.some(({ path }) => path.join('.') === 'database.url')) return;
  const read = loadConfig(config.schema, file, 'database');
  if (!read.ok || parseDatabaseUrl(read.config.database.url)?.kind !== 'sqlite') return;
  throw new OperatorError({
    problem: 'an SQLite [database] url is no secret',
    fix: `write it directly in ${file}`,
  });
}
