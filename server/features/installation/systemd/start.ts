// Starts the installed node and its nightly backup, for `akamu service install --now`.
// Invariant: it succeeds only if the node is ready and has a backup from today. A failure leaves it running.

import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { DAY_MS } from '../../../../core/lib/time.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { printable } from '../../../../io/printable.ts';
import type { Context } from '../../../cli/command.ts';
import { withProgress, withStatusLine } from '../../../cli/progress.ts';
import { pollReadiness, readinessWarnings } from '../../../cli/ready.ts';
import { localServer, note, requireConfig, warn } from '../../../cli/server-command.ts';
import type { Config } from '../../../config/config.ts';
import type { LoadedConfig } from '../../../config/load.ts';
import { hasNotedBackup } from '../backup-time.ts';
import { type BackupJob, installBackupJob } from './backup-job.ts';
import { BACKUP_TIMER, InstalledService } from './installed-service.ts';
import { isCredential, lookUp, mustRun, type System, servicePaths } from './system.ts';

/** How long a new node may take to copy its cluster's data. */
const DOWNLOAD_MS = 600_000;
const LOG_LINES = 12;
const REPEAT = 'akamu service install --now';

export async function startWithBackups(system: System, context: Context): Promise<void> {
  const { config: file, state, unit } = servicePaths(system);
  // Relative paths in the config file start there.
  process.chdir(InstalledService.find(file, system)?.directory ?? state);
  const loaded = requireConfig(await context.schema(), file, 'none');
  const enable = (...args: readonly string[]): void => {
    mustRun(system, 'systemctl', 'enable', ...args);
    mustRun(system, 'sync', '-f', dirname(unit));
  };

  enable('akamu');
  const starting = startNode(system, loaded, context);
  // Even after a failure, the node may come up by itself, and must then have backups.
  await Promise.allSettled([starting]);
  const job = installBackupJob(system, context);
  mustRun(system, 'systemctl', 'daemon-reload');
  enable('--now', BACKUP_TIMER);
  note(context, `enabled ${BACKUP_TIMER}`);
  await starting;
  await backUp(system, job, loaded.config, context);
  reportBackup(job, loaded.config, context);
}

async function startNode(system: System, loaded: LoadedConfig, context: Context): Promise<void> {
  await withProgress(context, 'starting', async () => {
    runUnit(system, 'restart', 'akamu', 'the service has not started');
  });
  const server = localServer(loaded, { ...context, isService: true });
  const readiness = await withStatusLine(context, (draw) =>
    pollReadiness(server, draw, undefined, DOWNLOAD_MS),
  );
  if (readiness.state !== 'ready') {
    throw new OperatorError({
      problem: 'the node is not ready, so no backup was made',
      details: [`  ${readiness.text}`],
      fix: 'once akamu ready succeeds, run',
      command: REPEAT,
    });
  }
  const warnings = readinessWarnings(readiness);
  note(context, `the service is running${warnings.length === 0 ? ' and ready' : ''}`);
  for (const warning of warnings) warn(context, warning);
}

async function backUp(
  system: System,
  job: BackupJob,
  config: Config,
  context: Context,
): Promise<void> {
  const startedMs = Date.now();
  // Each run deletes the oldest backup, so repeated ones would replace those of all earlier days.
  if (job.hasHistory && hasNotedBackup(config, startedMs - (startedMs % DAY_MS)))
    return note(context, 'the node has been backed up today');
  await withProgress(context, 'backing up', async () => {
    runUnit(system, 'start', 'akamu-backup', 'the node is running, but its backup has failed');
  });
  // systemctl reports success for a unit that it has skipped.
  if (job.hasCondition && job.passphraseFile && !hasNotedBackup(config, startedMs)) {
    throw new OperatorError({
      problem: 'the node is running, but systemd has skipped its backup',
      fix: 'meet the condition that systemctl status akamu-backup shows, then run',
      command: REPEAT,
    });
  }
  note(context, 'made a backup');
}

/** systemctl only says that a unit has failed, so the error also has the end of its log. */
function runUnit(system: System, verb: 'start' | 'restart', unit: string, problem: string): void {
  const since = `--since=@${Math.floor(Date.now() / 1000)}`;
  const failure = system.run('systemctl', verb, unit);
  // After a timeout of ours, the service is still starting.
  if (failure === undefined || failure.endsWith('ETIMEDOUT')) return;
  system.run('journalctl', '--sync');
  const query = ['--quiet', '--output=cat', `--lines=${LOG_LINES}`, `--identifier=${unit}`, since];
  const lines = (lookUp('journalctl', ...query) || failure).split('\n');
  throw new OperatorError({
    problem,
    details: [`  from journalctl -u ${unit}:`, ...lines.map((line) => `    ${printable(line)}`)],
    fix: 'correct the error below, then run',
    command: REPEAT,
  });
}

function reportBackup(job: BackupJob, { ca }: Config, context: Context): void {
  if (job.passphraseFile && ca.some(({ rootKeyFile }) => existsSync(rootKeyFile))) {
    warn(context, {
      problem: 'the backups contain the root key for as long as it is on this host',
      fix: 'take it offline, then delete the earlier backups, as docs/guide/keys.md describes',
    });
  }
  const passwords = new Set(ca.flatMap(({ keyPasswordFile }) => keyPasswordFile ?? []));
  const copies = [
    `${job.directory ?? 'the files that akamu-backup.service writes'} (after each backup)`,
    ...(job.passphraseFile ? [`${job.passphraseFile} (once, apart from the backups)`] : []),
    ...[...passwords].map((file) => {
      return `${isCredential(file) ? 'the key password' : resolve(file)} (once; no backup has it)`;
    }),
  ];
  context.stderr(
    `next: copy these off this host:\n${copies.map((each) => `  ${each}\n`).join('')}`,
  );
}
