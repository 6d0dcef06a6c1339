// The steps that rehearse a recovery on an isolated standby (docs/guide/backup.md), and then reuse that host.
// Invariant: the model never learns of a rehearsal's withdrawals, so the judge fails on any that spread.

import { readdirSync, rmSync } from 'node:fs';
import type { Model } from '../model.ts';
import type { Node } from '../node.ts';
import { clusterStatus } from '../site.ts';
import { eventually } from '../violation.ts';
import { addMissingCredentials, WITHDRAW } from './access.ts';
import { backUp, bringKeptFiles, FULL_RESTORE, hasFullBackup, startFromBackup } from './backups.ts';
import { settleJournals } from './journals.ts';
import { acceptInvitation, canGrow, invite, startWithInterruptions } from './nodes.ts';
import { currentIssuer, revocationLine, validLeaves } from './revocation.ts';
import { saveRootKey } from './root-key.ts';
import type { Context, Step } from './step.ts';

export const STANDBY_STEPS: readonly Step[] = [
  { name: 'rehearse on a standby', isHarmless: true, weight: 6, run: rehearse },
  {
    name: 'join the standby',
    weight: 5,
    isPossible: canJoin,
    run: (context) => joinStandby(context, (node) => node.start()),
  },
  {
    name: 'join the standby with restarts',
    weight: 5,
    isPossible: canJoin,
    run: (context) => joinStandby(context, startWithInterruptions),
  },
  {
    name: 'restore on the standby',
    isUnplanned: true,
    weight: 8,
    isPossible: (model) => model.hasStandby && hasFullBackup(model),
    run: restoreOnStandby,
  },
];

function canJoin(model: Model): boolean {
  return model.hasStandby && canGrow(model);
}

async function rehearse(context: Context): Promise<void> {
  const { model, site } = context;
  await addMissingCredentials(context);
  await backUp(context);
  site.standby ??= site.createNode();
  model.hasStandby = true;
  const node = site.standby;
  node.setIsolated(true);
  await restoreBackup({ model, site, node });
  // With strict durability, it could withdraw nothing.
  if (node.settings.gossip) node.configureGossip({ durability: 'replicated' });
  await node.start();
  await settleJournals({ model, site, node });
  await withdrawEachKind({ model, site, node });
  await node.stop();
  node.rehearsalEndMs = Date.now();
  cleanUp(node);
  node.setIsolated(false);
}

async function withdrawEachKind(context: Context): Promise<void> {
  const { model, node } = context;
  const members = node.settings.gossip ? (await clusterStatus(node)).members : [];
  for (const member of members) await eventually(() => node.run(`node remove -- ${member.node}`));
  for (const credential of model.credentials.filter((each) => model.accepts(each))) {
    await WITHDRAW[credential.type](context, credential);
  }
  const leaf = validLeaves(model).findLast(({ parentKeyId }) => {
    return parentKeyId === model.hierarchy.issuer.keyId;
  });
  if (leaf) await node.run(`revoke ${leaf.serial} --reason keyCompromise`);
  const issuer = currentIssuer(model);
  if (issuer) await node.run(`${revocationLine(context, issuer)} --reason cACompromise`);
}

/** The operator deletes the database, the keys and the config file, but overlooks the journal. */
function cleanUp(node: Node): void {
  node.deleteDatabase();
  for (const file of readdirSync(node.path('.'), { recursive: true, encoding: 'utf8' })) {
    if (/\.(?:pem|toml|json)$/.test(file)) rmSync(node.path(file));
  }
}

async function restoreBackup(context: Context): Promise<void> {
  bringKeptFiles(context);
  await context.node.run(FULL_RESTORE);
  context.node.replaceAddress(context.model.backup!.address);
}

/** Makes the standby one of the site's nodes. */
function promote({ model, site }: Context): Node {
  const node = site.addNode(site.standby);
  site.standby = undefined;
  model.hasStandby = false;
  return node;
}

async function joinStandby(
  context: Context,
  start: (node: Node) => Promise<unknown>,
): Promise<void> {
  const invitation = await invite(context);
  const node = promote(context);
  await acceptInvitation({ ...context, node }, invitation);
  await start(node);
  await settleJournals({ ...context, node });
}

/** All nodes are lost, so the only journal left is the rehearsal's. */
async function restoreOnStandby(context: Context): Promise<void> {
  const { model, site } = context;
  const backup = model.backup!;
  for (const node of site.nodes) {
    saveRootKey({ model, site, node });
    await site.destroyNode(node);
  }
  const node = promote(context);
  await restoreBackup({ model, site, node });
  model.backup = { ...backup, nodeName: node.name };
  await startFromBackup({ model, site, node });
}
