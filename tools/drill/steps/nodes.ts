// The steps that restart, rename, add, replace and remove nodes (docs/topics/nodes.md).
// Never here: copies of a node, or changes that a node misses while it is down.

import { renameSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Model } from '../model.ts';
import { KEY_PASSWORD_FILE, type Node } from '../node.ts';
import { clusterStatus } from '../site.ts';
import { eventually, expect } from '../violation.ts';
import { settleJournals } from './journals.ts';
import { saveRootKey } from './root-key.ts';
import type { Context, Step } from './step.ts';

const MAX_NODES = 3;

export const NODE_STEPS: readonly Step[] = [
  { name: 'restart', isHarmless: true, weight: 2, run: ({ node }) => node.restart() },
  { name: 'crash', isHarmless: true, run: ({ node }) => node.kill().then(() => node.start()) },
  { name: 'change the host name', isHarmless: true, weight: 4, run: changeHostname },
  { name: 'move into containers', isHarmless: true, weight: 3, run: moveIntoContainers },
  { name: 'rejoin with an empty database', weight: 3, isPossible: hasPeers, run: rejoin },
  {
    name: 'join',
    weight: 2,
    isPossible: canGrow,
    run: joinNode,
  },
  { name: 'replace', weight: 2, isPossible: hasPeers, run: replaceNode },
  { name: 'remove', weight: 2, isPossible: hasPeers, run: removeNode },
];

export function hasPeers({ nodeNames }: Model): boolean {
  return nodeNames.length > 1;
}

/**
 * The model follows a loss only on a single node. And no node of a cluster reports a closed port,
 * because another one may serve it.
 */
export function canGrow({ nodeNames, hasDataLoss, hasUsedCrlPort }: Model): boolean {
  return nodeNames.length < MAX_NODES && !hasDataLoss && !hasUsedCrlPort;
}

function changeHostname({ node }: Context): Promise<void> {
  node.changeHostname();
  return node.restart();
}

function moveIntoContainers({ node }: Context): Promise<void> {
  node.usesContainers = true;
  return node.restart();
}

export async function joinNode(context: Context, address?: string): Promise<void> {
  const { site } = context;
  const invitation = await invite(context);
  const node = site.addNode(site.createNode(address));
  await acceptInvitation({ ...context, node }, invitation);
  await node.start();
}

/** With strict durability, a node cannot confirm a change alone. */
export async function joinPeerIfStrict(context: Context): Promise<void> {
  const { durability, nodes } = context.site;
  if (durability === 'strict' && nodes.length === 1)
    await joinNode({ ...context, node: nodes[0]! });
}

/** Returns the arguments that open the invitation. */
export async function invite({ model, site, node }: Context): Promise<string> {
  const invitation = `${site.safe.path(site.uniqueName('invitation'))} --passphrase-file ${site.passphraseFile}`;
  const isSingle = node.settings.gossip === undefined;
  // The command would choose the default port, which other tests may be using.
  if (isSingle) node.configureGossip({ listen_addr: new URL(node.gossipUrl).host });
  await node.run(`cluster invite --output ${invitation}`);
  if (isSingle) await node.restart();
  model.isClustered = true;
  return invitation;
}

export async function acceptInvitation(
  { model, node }: Context,
  invitation: string,
): Promise<void> {
  await node.run(`cluster join ${invitation} --address ${node.address}`);
  node.configureGossip({});
  if (!model.protection.passwordFile) return;
  // The command says to move it out of data/.
  renameSync(
    resolve(node.path('.'), `${node.settings.ca[0]['key_password_file']}`),
    node.path(KEY_PASSWORD_FILE),
  );
  node.configureCa({ key_password_file: KEY_PASSWORD_FILE });
}

/** An empty node crashes while it waits for the cluster's data, and restarts once it has that. */
export async function startWithInterruptions(node: Node): Promise<void> {
  node.setIsolated(true);
  await node.startListening();
  await node.kill();
  node.setIsolated(false);
  await node.start();
  await node.restart();
}

async function rejoin(context: Context): Promise<void> {
  const { model, site, node } = context;
  await node.stop();
  node.deleteDatabase();
  const peers = site.peersOf(node).map(({ gossipUrl }) => gossipUrl);
  const knowsPeer = node.settings.gossip?.peers?.some((url) => peers.includes(url));
  if (!knowsPeer) node.configureGossip({ peers });
  await startWithInterruptions(node);
  await settleJournals(context);
  await removeLostMembers(context);
  // The backup has the node's former ID, which is now removed.
  if (model.backup?.nodeName === node.name) model.backup = undefined;
}

/** Removes the members that no longer exist, once they count as unreachable. */
export async function removeLostMembers({ model, site }: Context): Promise<void> {
  const node = site.nodes[0]!;
  if (node.settings.gossip === undefined) return;
  const statuses = await Promise.all(site.nodes.map(clusterStatus));
  for (const member of statuses[0]!.members) {
    if (statuses.some((status) => status.node === member.node)) continue;
    expect(!model.revoked.has(`node ${member.node}`), 'a removed node is no member', member.node);
    await eventually(() => node.run(`node remove -- ${member.node}`));
    model.revoke(`node ${member.node}`);
  }
}

async function replaceNode(context: Context): Promise<void> {
  const { site, node } = context;
  saveRootKey(context);
  await site.destroyNode(node);
  await joinNode({ ...context, node: site.nodes[0]! }, node.address);
  await removeLostMembers(context);
}

async function removeNode(context: Context): Promise<void> {
  const { site, node } = context;
  await site.peersOf(node)[0]!.refuse(`node remove ${node.name}`, /stop/i);
  await node.stop();
  saveRootKey(context);
  await site.destroyNode(node);
  await joinPeerIfStrict(context);
  await removeLostMembers(context);
}
