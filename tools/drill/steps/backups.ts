// The steps that back up and restore a node (docs/guide/backup.md), and the loss of a database.

import { cpSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import type { Model } from '../model.ts';
import { CERT_FILE, KEY_FILE, KEY_PASSWORD_FILE, type Node, PASSPHRASE_FILE } from '../node.ts';
import { eventually } from '../violation.ts';
import { settleJournals } from './journals.ts';
import { hasPeers, joinPeerIfStrict, removeLostMembers } from './nodes.ts';
import { awaitSameKey } from './rollover.ts';
import { isOnline, saveRootKey } from './root-key.ts';
import type { Context, Step } from './step.ts';

const BACKUP_FILE = 'akamu.backup';
export const FULL_RESTORE: string = `restore ${BACKUP_FILE} --ca-files ${PASSPHRASE_FILE}`;

export const BACKUP_STEPS: readonly Step[] = [
  { name: 'back up', weight: 5, run: backUp },
  { name: 'back up the database', weight: 2, run: (context) => backUp(context, false) },
  { name: 'back up while stopped', run: backUpWhileStopped },
  {
    name: 'back up without the key file',
    isPossible: ({ protection }) => !protection.isInToken,
    run: backUpWithoutKey,
  },
  {
    name: 'back up over another file',
    run: ({ node }) => node.refuse(`backup ${CERT_FILE} --force`, /another name/),
  },
  {
    name: 'restore the database',
    isUnplanned: true,
    weight: 8,
    isPossible: hasBackedUpNode,
    run: onBackedUpNode(restoreDatabase),
  },
  {
    name: 'restore and forget',
    isUnplanned: true,
    weight: 3,
    isPossible: (model) =>
      hasBackedUpNode(model) && !hasPeers(model) && model.hasSameCa(model.backup!),
    run: onBackedUpNode(restoreAndForget),
  },
  {
    name: 'restore while running',
    isUnplanned: true,
    isPossible: hasBackedUpNode,
    run: onBackedUpNode(restoreWhileRunning),
  },
  {
    name: 'restore a damaged backup',
    weight: 2,
    isPossible: hasBackedUpNode,
    run: onBackedUpNode(restoreDamaged),
  },
  {
    name: 'restore on an empty host',
    isUnplanned: true,
    weight: 5,
    isPossible: hasFullBackup,
    run: restoreOnEmptyHost,
  },
  {
    name: 'lose the database',
    isUnplanned: true,
    isPossible: (model) => !hasPeers(model) && !model.isEdited,
    run: loseDatabase,
  },
];

export function hasFullBackup({ backup }: Model): boolean {
  return backup?.hasCaFiles === true;
}

function hasBackedUpNode({ backup, nodeNames }: Model): boolean {
  return backup !== undefined && nodeNames.includes(backup.nodeName);
}

function onBackedUpNode(run: Step['run']): Step['run'] {
  return ({ model, site }) => {
    return run({
      model,
      site,
      node: site.nodes.find(({ name }) => name === model.backup!.nodeName)!,
    });
  };
}

/** Each backup replaces the one before, like the nightly command in the manual. */
function backupFile({ site }: Context): string {
  return site.safe.path(BACKUP_FILE);
}

/** Copies what the guide says to keep to a host. Only the contents survive the trip. */
export function bringKeptFiles({ model, site, node }: Context, hasKeyPassword = true): void {
  const bring = (kept: string, file: string) => writeFileSync(node.path(file), readFileSync(kept));
  const { passwordFile } = model.backup!.protection;
  bring(site.safe.path(BACKUP_FILE), BACKUP_FILE);
  bring(site.safe.path(PASSPHRASE_FILE), PASSPHRASE_FILE);
  if (passwordFile && hasKeyPassword) bring(passwordFile, KEY_PASSWORD_FILE);
}

function fullBackupLine(context: Context): string {
  const file = context.node.path(PASSPHRASE_FILE);
  // Each node has its own.
  if (!existsSync(file)) cpSync(context.site.newPassword(), file);
  return `backup ${backupFile(context)} --force --ca-files ${PASSPHRASE_FILE}`;
}

export async function backUp(context: Context, hasCaFiles = true): Promise<void> {
  const { model, site, node } = context;
  await node.run(hasCaFiles ? fullBackupLine(context) : `backup ${backupFile(context)} --force`);
  if (hasCaFiles) cpSync(node.path(PASSPHRASE_FILE), site.safe.path(PASSPHRASE_FILE));
  model.backup = {
    administrator: context.site.administrator,
    nodeName: node.name,
    address: node.address,
    hasCaFiles,
    hasDataLoss: model.hasDataLoss,
    hierarchy: model.hierarchy,
    protection: model.protection,
    stored: new Set(model.stored),
    revoked: new Set(model.revoked),
  };
}

async function backUpWhileStopped(context: Context): Promise<void> {
  await context.node.stop();
  await backUp(context);
  await context.node.start();
}

async function backUpWithoutKey(context: Context): Promise<void> {
  const { node } = context;
  renameSync(node.path(KEY_FILE), node.path('misplaced.pem'));
  await node.refuse(fullBackupLine(context), /key\.pem/);
  renameSync(node.path('misplaced.pem'), node.path(KEY_FILE));
  await backUp(context);
}

/** Leaves the node stopped. */
export async function restoreFile(node: Node, file: string): Promise<void> {
  const line = `restore ${file} --force`;
  const previous = node.path('data/akamu.db.before-restore');
  await node.stop();
  if (existsSync(previous)) {
    await node.refuse(line, /move it away/);
    rmSync(previous);
  }
  await node.dryRun(line);
  await node.run(line);
}

/**
 * The model knows only of lost certificates, so it has any other loss accepted at once. Peers must make
 * up for a loss, unless it is older than the backup.
 */
export async function settleLoss({ model, node }: Context, isInBackup: boolean): Promise<void> {
  const mayBeReported = hasPeers(model) ? isInBackup : !model.hasDataLoss;
  if (mayBeReported) await node.run('node accept-loss --yes');
}

async function restoreDatabase(context: Context): Promise<void> {
  await restoreFile(context.node, backupFile(context));
  await startRestored(context);
}

async function restoreAndForget(context: Context): Promise<void> {
  const { model, node } = context;
  await node.refuse('journal forget --yes', /stop it/);
  await restoreFile(node, backupFile(context));
  // Held withdrawals cannot be forgotten, so the operator then settles them as after any restore.
  if (!(await node.attempt('journal forget --dry-run')).text.includes('cannot forget')) {
    await node.dryRun('journal forget');
    await node.run('journal forget --yes');
    model.forget(model.backup!);
  }
  await startRestored(context);
}

async function startRestored(context: Context): Promise<void> {
  const { model, site, node } = context;
  const backup = model.backup!;
  await node.start();
  if (!hasPeers(model)) {
    model.rollBack(backup.stored);
    site.administrator = backup.administrator;
  }
  await settleJournals(context);
  if (!hasPeers(model)) await removeLostMembers(context);
  await settleLoss(context, backup.hasDataLoss);
  await awaitSameKey(context);
}

async function restoreWhileRunning(context: Context): Promise<void> {
  await context.node.refuse(`restore ${backupFile(context)} --force`, /stop/i);
  await restoreDatabase(context);
}

/** Flips a bit inside a record, where SQLite itself does not notice. */
async function restoreDamaged(context: Context): Promise<void> {
  const { node } = context;
  const bytes = readFileSync(backupFile(context));
  bytes[bytes.lastIndexOf('drill.test')]! ^= 1;
  writeFileSync(node.path('damaged.backup'), bytes);
  await node.stop();
  await node.refuse('restore damaged.backup --force', /is damaged|checksum/);
  await node.start();
}

/** All nodes are lost, and with them every trace of what happened after the backup. */
async function restoreOnEmptyHost(context: Context): Promise<void> {
  const { model, site } = context;
  const backup = model.backup!;
  const { passwordFile } = backup.protection;
  for (const node of site.nodes) {
    if (node.name !== backup.nodeName) saveRootKey({ model, site, node });
    await site.destroyNode(node);
  }
  const node = site.addNode(site.createNode(backup.address, backup.nodeName));
  if (passwordFile) {
    bringKeptFiles({ model, site, node }, false);
    await node.refuse(FULL_RESTORE, /key-password/);
  }
  bringKeptFiles({ model, site, node });
  await node.run(FULL_RESTORE);
  if (isOnline(model.first.root)) model.first.root.passwordFile = passwordFile;
  await startFromBackup({ model, site, node });
}

/** Starts the only node, on a host that has none of the cluster's journals. */
export async function startFromBackup(context: Context): Promise<void> {
  const { model, site, node } = context;
  const backup = model.backup!;
  // The config file may have another node's name.
  if (node.settings.gossip) node.configureGossip({});
  await (site.durability === 'strict' ? node.startListening() : node.start());
  model.startOver(backup);
  site.administrator = backup.administrator;
  await joinPeerIfStrict(context);
  await settleJournals(context);
  await removeLostMembers(context);
  await awaitSameKey(context);
}

async function loseDatabase(context: Context): Promise<void> {
  const { model, site, node } = context;
  await node.stop();
  node.deleteDatabase();
  // An empty node would wait for the peers that it once had.
  if (node.settings.gossip) node.configureGossip({ peers: [], existing_cluster: false });
  if ((await node.attempt('config check')).text.includes('stop-waiting')) {
    // Its journal is from another host name, so it is only held.
    node.configureGossip({ existing_cluster: true });
    await node.startListening();
    await eventually(() => node.run('node stop-waiting --yes'));
    await eventually(() => node.run('ready'));
  } else await node.start();
  await site.addAdministrator(node);
  await settleJournals(context);
  model.rollBack(new Set());
  await removeLostMembers(context);
  await settleLoss(context, false);
  await awaitSameKey(context);
}
