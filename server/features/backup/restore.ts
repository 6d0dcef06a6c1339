// `akamu restore`: brings back a node's database and, on an empty host, its files and its service.
// Invariant: nothing changes until the plan (restore-plan.ts) has passed its checks, and no file is
// overwritten. The records come after the files, so a node with its data never lacks its keys.

import { statSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname } from 'node:path';
import { summarize, withdrawalLines } from '../../../core/features/journal/withdrawals.ts';
import {
  distinctExplanations,
  type Explained,
  type Explanation,
  explainError,
  withContext,
  withDetails,
  withPrefix,
} from '../../../core/lib/explanation.ts';
import { pluralize } from '../../../core/lib/time.ts';
import { SCHEMA } from '../../../core/modules.ts';
import type { NewFile } from '../../../io/files/durable-files.ts';
import {
  createNodeDirectory,
  createNodeFile,
  type FormerPermissions,
  withoutPublicAccess,
} from '../../../io/files/ownership.ts';
import { makeDurable } from '../../../io/files/sync.ts';
import { describeError, OperatorError } from '../../../io/operator-error.ts';
import { formatSecond, truncateList } from '../../../io/printable.ts';
import type { Progress } from '../../../io/progress.ts';
import { backupFingerprint, copyRecords, finishCopy } from '../../../io/store/copy.ts';
import { readBackup } from '../../../io/store/sql/sqlite-backup.ts';
import { StoreError } from '../../../io/store/store.ts';
import {
  type Context,
  EXIT,
  type ExitCode,
  type OptionValues,
  textOption,
} from '../../cli/command.ts';
import { messageText } from '../../cli/layout.ts';
import { withProgress } from '../../cli/progress.ts';
import {
  confirm,
  note,
  requireConfig,
  requireLocalNode,
  show,
  warn,
} from '../../cli/server-command.ts';
import type { Config } from '../../config/config.ts';
import { fileSettings } from '../../config/file-settings.ts';
import { DEFAULT_CONFIG_FILE } from '../../config/load.ts';
import { ownUrl } from '../../config/peer-address.ts';
import { thisMachine } from '../../host/machine.ts';
import { expectJournal } from '../../node/journal/stamped-store.ts';
import { databaseLocation } from '../../node/store.ts';
import { installOn } from '../installation/service.ts';
import { planServiceAccess } from '../installation/service-access.ts';
import { InstalledService } from '../installation/systemd/installed-service.ts';
import { createUser } from '../installation/systemd/service.ts';
import { type System, servicePaths, thisSystem } from '../installation/systemd/system.ts';
import { describeLoss, lossLines } from '../journal/loss.ts';
import { passphraseOption } from './backup.ts';
import { emptyStore } from './backup-file.ts';
import { noteRestoredBackup } from './last-backup.ts';
import {
  allFiles,
  isCaSecret,
  missingCredentials,
  missingFiles,
  type SavedFiles,
  unsealFiles,
} from './node-files.ts';
import { planRestore, type RestorePlan, readTarget, type Target } from './restore-plan.ts';
import { resolvePermissions } from './saved-permissions.ts';

const WHAT_RETURNS =
  'withdrawals since the backup are undone, such as revoked certificates and CA keys, replaced ' +
  'tokens, EAB keys, deactivated accounts and removed nodes';
const IMPORT_CRL = {
  fix:
    "before you start the node, copy every CA's newest CRL from a server that fetches it, " +
    'because its next fetch overwrites it. Once the node runs, import each copy with',
  command: 'akamu cert import FILE',
};
const PEERS_HAVE_DATA =
  'if any node of the cluster is running, you need no backup: see "Replace a node" in docs/topics/nodes.md';
const START = 'akamu service install --now';
const MAX_LISTED = 20;
const QUESTION = 'Restore this backup anyway? Type yes to confirm: ';

export async function restoreBackup(values: OptionValues, context: Context): Promise<ExitCode> {
  requireLocalNode(values, context);
  const system = thisSystem();
  const schema = await context.schema();
  const configFile = textOption(values, 'config');
  const isForced = values.has('force');
  const passphrase = passphraseOption(values, context);
  return readBackup(textOption(values, 'FILE')!, async (backup) => {
    const saved = passphrase && unsealFiles(backup, passphrase);
    const plan = await planRestore(backup, { system, schema, saved, configFile, isForced });
    if (plan.refusal && !values.has('dry-run')) throw new OperatorError(plan.refusal);
    note(context, describeBackup(plan));
    const risks = describeRisks(plan);
    for (const risk of risks) warn(context, risk);
    if (plan.isJournalMissing || plan.isJournalOutdated)
      warn(context, describeMissingJournal(plan));
    if (plan.held.length > 0) warn(context, describeHeld(plan));
    if (values.has('dry-run')) {
      showPlan(plan, values, context);
      return EXIT.ok;
    }
    const mustAsk = risks.length > 0 && context.prompt !== undefined;
    if (mustAsk && !(await confirm(values, context, QUESTION, 'nothing was restored'))) {
      return EXIT.failure;
    }
    await applyPlan(system, plan, values, context);
    return EXIT.ok;
  });
}

function describeBackup({ backup, source, reapplied = [] }: RestorePlan): string {
  const { file, createdMs } = backup;
  const date =
    createdMs === undefined
      ? `the backup has no date; its file was last written on ${formatSecond(statSync(file).mtimeMs)}`
      : `the backup was made on ${formatSecond(createdMs)}`;
  const lines = [date, `it is a backup of ${source.name}`];
  if (source.hasPeers) lines.push(`the restored node takes that node's place; ${PEERS_HAVE_DATA}`);
  const forget = "to undo a thief's work instead, run akamu journal forget before that start";
  if (reapplied.length > 0)
    lines.push(`the next start will reapply ${summarize(reapplied)} from the journal; ${forget}`);
  return lines.join('\n');
}

function describeMissingJournal(plan: RestorePlan): Explanation {
  if (plan.journalError !== undefined) {
    return {
      problem: `cannot read the journal: ${plan.journalError}`,
      fix: `repair it before you start the node, or ${WHAT_RETURNS}`,
    };
  }
  const { journalDir } = plan.config.server;
  const where = journalDir === undefined ? '' : ` in ${journalDir} (is its volume mounted?)`;
  const state = plan.isJournalMissing
    ? 'this host has no journal of this database'
    : 'the backup is newer than the journal';
  return {
    problem: `${state}${where}, so ${WHAT_RETURNS}${unlessPeers(plan)}`,
    ...IMPORT_CRL,
  };
}

function describeHeld({ held }: RestorePlan): Explanation {
  const problem = `the next start will not apply ${summarize(held)} from a journal that may come from a rehearsal`;
  return { problem, fix: 'once the node runs, review them with', command: 'akamu journal held' };
}

function unlessPeers({ config }: RestorePlan): string {
  return config.gossip ? ', unless a peer still has the data' : '';
}

function describeRisks(plan: RestorePlan): readonly Explained[] {
  const { loss, newerCertificates, config, source } = plan;
  const unless = unlessPeers(plan);
  const risks: Explained[] = [];
  const url = config.gossip && ownUrl(config, hostname());
  if (source.hasPeers && url !== undefined && url !== source.url) {
    risks.push({
      problem: `this node is at ${url}, but would start as a copy of ${source.name}`,
      fix: 'unless that node has moved here or is permanently gone, start this one with an empty database instead',
    });
  }
  if (newerCertificates > 0) {
    const count = pluralize(newerCertificates, 'unexpired certificate');
    risks.push(
      `the backup is missing ${count}, which this node can then revoke only from a file or by serial number${unless}`,
    );
  }
  if (loss !== undefined) {
    risks.push(
      `the backup is missing ${describeLoss(loss)}; akamu status will report an error${unless}`,
    );
  }
  if (plan.isJournalDamaged)
    risks.push({
      problem: 'the journal is damaged, so some revocations may be lost',
      fix: 'check the CRL after the start',
    });
  return risks;
}

function showPlan(plan: RestorePlan, values: OptionValues, context: Context): void {
  const { backup, target, records, files, newerCertificates } = plan;
  const { hasChecksum, createdMs = null } = backup;
  const missing = plan.loss ? lossLines(plan.loss) : [];
  const reapplied = plan.reapplied ? withdrawalLines(plan.reapplied) : null;
  const held = withdrawalLines(plan.held);
  const result = {
    hasChecksum,
    createdMs,
    records,
    files,
    newerCertificates,
    missing,
    reapplied,
    held,
  };
  show(values, context, result, (shown) => {
    const lines = [
      `the backup is ${hasChecksum ? 'intact' : 'readable'}; nothing was changed`,
      `would restore ${records} records`,
      ...shown.files.map((file) => `would restore ${file}`),
      ...(target.needsService ? ['would install the service'] : []),
      ...shown.missing.map((entry) => `would lose ${entry}`),
      ...truncateList(shown.reapplied ?? [], MAX_LISTED, (entry) => `would reapply ${entry}`),
      ...truncateList(shown.held, MAX_LISTED, (entry) => `would hold ${entry}`),
    ];
    return messageText(lines.join('\n'), context.widths?.print);
  });
  for (const warning of plan.warnings) warn(context, warning);
  if (plan.refusal) warn(context, withContext('a restore would be refused', plan.refusal));
}

async function applyPlan(
  system: System,
  plan: RestorePlan,
  values: OptionValues,
  context: Context,
): Promise<void> {
  const warnings = [...plan.warnings];
  const former = resolvePermissions(system, plan.saved.permissions ?? [], (name) => {
    warnings.push({
      problem: `this host has no user or group ${name}`,
      fix: 'check who owns the restored files',
    });
  });
  if (plan.target.needsService) enterService(system, former);
  const { database, ...restored } = await withProgress(context, 'restoring', (progress) =>
    writeNode(plan, former, values.has('force'), progress),
  );
  await noteRestoredBackup(plan, restored.files).catch((error: unknown) => {
    warnings.push(withContext('cannot note this backup for akamu status', explainError(error)));
  });
  show(values, context, restored, ({ records, files, before }) => {
    const lines = [`restored ${records} records to ${databaseLocation(database)}`];
    for (const each of files) lines.push(`restored ${each}`);
    if (before !== undefined) lines.push(`the previous database was kept as ${before}`);
    return `${lines.join('\n')}\n`;
  });
  for (const warning of distinctExplanations(warnings)) warn(context, warning);
  if (!plan.target.needsService) return requireServiceAccess(system, plan, context);
  const options = new Map([['config', servicePaths(system).config]]);
  await installOn(system, options, context, START).catch((error) => {
    const cause = error instanceof OperatorError ? error : describeError(error);
    throw new OperatorError(
      withDetails(cause, `the data is restored, so correct that, and then run: ${START}`),
    );
  });
}

/** An installed service must be able to read what the operator has put back, such as the password. */
function requireServiceAccess(
  system: System,
  { config, target }: RestorePlan,
  context: Context,
): void {
  if (target.file === undefined || !InstalledService.find(target.file, system)) return;
  try {
    const loaded = requireConfig(config.schema, target.file, 'database');
    for (const { step, apply } of planServiceAccess(loaded, system)) {
      apply();
      context.stderr(`${step}\n`);
    }
  } catch (error) {
    if (!(error instanceof OperatorError)) throw error;
    throw new OperatorError(
      withDetails(withPrefix('the data is restored, but ', error), 'then run: akamu config check'),
    );
  }
}

async function writeNode(
  plan: RestorePlan,
  former: FormerPermissions,
  isForced: boolean,
  progress: Progress,
) {
  const { backup, target, saved } = plan;
  // The database URL may be in one of these files, and may name more of them.
  const files = [...writeFiles(plan.config, missingCredentials(plan.config, saved), former)];
  const config = readTarget(plan.config.schema, target, 'database');
  files.push(...writeFiles(config, missingCredentials(config, saved), former));
  const missing = missingFiles(config, saved);
  // The operator may have just copied the other files into place.
  for (const { path } of allFiles(config)) makeDurable(path);
  const mark = await backupFingerprint(backup);
  const opened = emptyStore(config.database, mark, isForced, former);
  const { store, before } = await opened.catch((error) => {
    if (!(target.isNew && error instanceof StoreError && error.fault === 'failed')) throw error;
    // The fix may be in the config file, which cannot be edited inside the backup.
    const file = writeConfig(config, target, saved, former);
    const next = `restored ${file}, but no keys or data; after the fix, run this command again`;
    throw new OperatorError(withDetails(error, next));
  });
  try {
    files.push(...writeFiles(config, missing, former));
    if (target.isNew) files.push(writeConfig(config, target, saved, former));
    const records = await copyRecords(SCHEMA, backup, store, (copied) =>
      progress(copied, plan.records),
    );
    if (plan.source.saved) await expectJournal(store, plan.source.saved);
    await finishCopy(backup, store);
    return { database: config.database, records, files, before };
  } finally {
    await store.close();
  }
}

/** Creates the service's user and its working directory, where relative paths start. */
function enterService(system: System, former: FormerPermissions): void {
  if (process.platform !== 'linux' || !thisMachine().isRoot) {
    throw new OperatorError({
      problem: 'this is the backup of a systemd service',
      fix: 'restore it as root on Linux, or pass a config file of your own with --config',
    });
  }
  createUser(system);
  createNodeDirectory(servicePaths(system).state, former);
  process.chdir(servicePaths(system).state);
}

/** Returns their paths. */
function writeFiles(
  config: Config,
  files: readonly NewFile[],
  former: FormerPermissions,
): readonly string[] {
  for (const file of files) {
    createNodeFile(file, (path) => {
      const permissions = former(path);
      return permissions && isCaSecret(config, path)
        ? withoutPublicAccess(permissions)
        : permissions;
    });
  }
  return files.map(({ path }) => path);
}

/** Also creates the directories that the server writes logs to. Returns the file's path. */
function writeConfig(
  config: Config,
  { file = DEFAULT_CONFIG_FILE, text }: Target,
  saved: SavedFiles,
  former: FormerPermissions,
): string {
  for (const setting of fileSettings(config)) {
    if (setting.use === 'output') createNodeDirectory(dirname(setting.file), former);
  }
  const content = Buffer.from(text).toString('latin1');
  createNodeFile({ path: file, content, mode: 0o600 }, (path) =>
    former(path === file ? saved.config!.file : path),
  );
  return file;
}
