// The steps that back up and restore a node (docs/backup.md), and the loss of a database.

import { cpSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import type { Model } from '../model.ts';
import { CERT_FILE, KEY_FILE } from '../node.ts';
import { expect } from '../violation.ts';
import { hasPeers, removeLostMembers } from './nodes.ts';
import { awaitSameKey } from './rollover.ts';
import { isOnline, saveRootKey } from './root-key.ts';
import type { Context, Step } from './step.ts';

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
    isPossible: ({ backup }) => backup?.hasCaFiles === true,
    run: restoreOnEmptyHost,
  },
  {
    name: 'lose the database',
    isUnplanned: true,
    isPossible: (model) =>
      !hasPeers(model) &&
      !model.isEdited &&
      !model.first.root.isImported &&
      !losesRetirement(model, model.first),
    run: loseDatabase,
  },
  {
    name: 'accept the loss',
    weight: 3,
    isPossible: (model) => model.hasLosses,
    run: acceptLoss,
  },
];

function hasBackedUpNode(model: Model): boolean {
  const { backup, nodeNames } = model;
  if (backup === undefined || losesRetirement(model, backup.hierarchy)) return false;
  return nodeNames.includes(backup.nodeName);
}

/** The model cannot follow that. server/features/ca/cli/plan.slow.test.ts covers it. */
function losesRetirement(model: Model, { root, oldRoot = root }: Model['hierarchy']): boolean {
  return !hasPeers(model) && [root, oldRoot].some((each) => model.retiredRoots.has(each));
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
  return site.safe.path('akamu.backup');
}

function caFilesOption({ site }: Context): string {
  return `--ca-files ${site.passphraseFile}`;
}

async function backUp(context: Context, hasCaFiles = true): Promise<void> {
  const { model, node } = context;
  await node.run(
    `backup ${backupFile(context)} --force ${hasCaFiles ? caFilesOption(context) : ''}`,
  );
  model.backup = {
    administrator: context.site.administrator,
    nodeName: node.name,
    address: node.address,
    hasCaFiles,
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
  await node.refuse(`backup ${backupFile(context)} --force ${caFilesOption(context)}`, /key\.pem/);
  renameSync(node.path('misplaced.pem'), node.path(KEY_FILE));
  await backUp(context);
}

async function restoreDatabase(context: Context): Promise<void> {
  const { model, site, node } = context;
  const line = `restore ${backupFile(context)} --force`;
  const previous = node.path('data/akamu.db.before-restore');
  await node.stop();
  if (existsSync(previous)) {
    await node.refuse(line, /move it away/);
    rmSync(previous);
  }
  await node.dryRun(line);
  await node.run(line);
  await node.start();
  if (!hasPeers(model)) {
    model.rollBack(model.backup!);
    site.administrator = model.backup!.administrator;
    await removeLostMembers(site);
  }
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
  const node = site.addNode(backup.address, backup.nodeName);
  const line = `restore ${backupFile(context)} ${caFilesOption(context)}`;
  if (passwordFile) {
    rmSync(site.keyPasswordFile);
    await node.refuse(line, /key-password/);
    cpSync(passwordFile, site.keyPasswordFile);
  }
  await node.run(line);
  await node.start();
  model.startOver(backup);
  site.administrator = backup.administrator;
  if (isOnline(model.first.root)) model.first.root.passwordFile = passwordFile;
  await removeLostMembers(site);
  await awaitSameKey({ model, site, node });
}

async function loseDatabase(context: Context): Promise<void> {
  const { model, site, node } = context;
  await node.stop();
  rmSync(node.path('data/akamu.db'));
  // An empty node would wait for the peers that it once had.
  if (node.settings.gossip) node.configureGossip({ peers: [] });
  await node.start();
  const { status } = await node.admin('/admin/config', '');
  expect(status === 401, 'the admin API still needs a token', `HTTP ${status}`);
  await site.addAdministrator(node);
  model.rollBack({ hierarchy: model.first, stored: new Set() });
  await awaitSameKey(context);
}

async function acceptLoss({ model, site }: Context): Promise<void> {
  for (const node of site.nodes) await node.run('node accept-loss --yes');
  model.acceptLosses();
}
