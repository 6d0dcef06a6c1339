// The steps of the runbooks in docs/topics/security.md: rotating the cluster secret, and undoing changes.

import type { Model } from '../model.ts';
import { clusterStatus } from '../site.ts';
import { eventually, expect } from '../violation.ts';
import { restoreFile, settleLoss } from './backups.ts';
import { hasPeers } from './nodes.ts';
import { awaitSameKey } from './rollover.ts';
import type { Context, Step } from './step.ts';

const REKEY = 'cluster rekey --yes';

export const INCIDENT_STEPS: readonly Step[] = [
  { name: 'rekey', weight: 3, run: rekey },
  { name: 'rekey while a peer is stopped', isPossible: hasPeers, run: rekeyWithoutPeer },
  { name: 'undo', weight: 3, run: undoOwnChanges },
  { name: "undo a thief's credentials", run: undoCredentials },
  { name: "undo a thief's key", isPossible: acceptsReplicatedKeys, run: undoForeignKey },
  {
    name: "restore a backup with a thief's key",
    isPossible: (model) => acceptsReplicatedKeys(model) && !model.hasDataLoss,
    run: restoreForeignKey,
  },
];

function acceptsReplicatedKeys({ protection }: Model): boolean {
  return !protection.isInToken && !protection.usesNextKeyFiles && !protection.passwordFile;
}

/** It also removes the nodes that others have replaced. */
async function rekey({ model, site, node }: Context): Promise<void> {
  await node.run(REKEY);
  const current = node.settings.gossip ? await Promise.all(site.nodes.map(clusterStatus)) : [];
  for (const fact of [...model.stored].filter((each) => each.startsWith('node ')))
    if (!current.some((each) => fact === `node ${each.node}`)) model.revoke(fact);
}

async function rekeyWithoutPeer(context: Context): Promise<void> {
  const { site, node } = context;
  const peer = site.peersOf(node)[0]!;
  await peer.stop();
  await eventually(async () => {
    expect((await node.attempt('cluster status')).code === 1, 'a stopped peer is reported');
  });
  await node.refuse(REKEY, /start/i);
  await peer.start();
  await eventually(() => rekey(context));
}

/** The period covers all earlier steps. Nodes, and keys that our own roots certified, must stay. */
async function undoOwnChanges(context: Context): Promise<void> {
  const { model, site } = context;
  await undoSince(context, site.administrator.since);
  for (const each of model.credentials) {
    if (each.type !== 'account key' && model.knowsHolderOf(each)) model.revoke(each.id);
  }
  for (const id of model.revoked) if (id.startsWith('recall of')) model.revoked.delete(id);
  // Their EAB keys are revoked too.
  for (const { kind, id } of model.holders)
    if (kind === 'EST device') model.revoke(`access of ${id}`);
}

async function undoCredentials(context: Context): Promise<void> {
  const { site, node } = context;
  const since = new Date().toISOString();
  const line = `operator create ${site.uniqueName('thief')} --role administrator --json`;
  const { token } = JSON.parse((await node.run(line)).stdout);
  const { kid } = JSON.parse((await node.run('eab create --json')).stdout);
  await undoSince(context, since);
  for (const each of site.nodes) {
    const { status } = await each.admin('/admin/config', token);
    expect(status === 401, "the thief's token is rejected", `HTTP ${status}`);
    const { items } = (await (await each.admin('/admin/eab')).json()) as {
      items: { kid: string; state: string }[];
    };
    const key = items.find((item) => item.kid === kid);
    expect(key?.state === 'revoked', "the thief's EAB key is revoked", JSON.stringify(key));
  }
}

async function undoForeignKey(context: Context): Promise<void> {
  const since = new Date().toISOString();
  await installForeignKey(context);
  await undoSince(context, since);
}

/** The backup lacks only the withdrawal, so the model does not go back. */
async function restoreForeignKey(context: Context): Promise<void> {
  const { site, node } = context;
  const since = new Date().toISOString();
  const file = site.safe.path(`${site.uniqueName('stolen')}.backup`);
  await installForeignKey(context);
  await node.run(`backup ${file}`);
  await undoSince(context, since);
  await restoreFile(node, file);
  await node.start();
  await settleLoss(context, false);
  await awaitSameKey(context);
}

/** The thief stores a key for later, and installs another under a root of their own. */
async function installForeignKey({ site, node }: Context): Promise<void> {
  const root = site.uniqueName('foreign');
  const issuer = site.uniqueName('foreign');
  site.safe.certify(root);
  site.safe.certify(issuer, { by: root });
  const file = site.safe.path(issuer);
  await node.run('ca csr --new-key');
  await node.run(
    `ca import ${file}.pem --key ${file}.key --chain ${site.safe.path(root)}.pem --new-root --delay 0`,
  );
}

async function undoSince(context: Context, since: string): Promise<void> {
  await context.node.run(`cluster changes --undo --yes --since ${since}`);
  await context.site.converge();
  await awaitSameKey(context);
}
