// The steps that restart, add, replace and remove nodes (docs/nodes.md).
// Never here: copies of a node, or changes that a node misses while it is down.

import type { Model } from '../model.ts';
import { clusterStatus } from '../site.ts';
import { eventually, expect } from '../violation.ts';
import { saveRootKey } from './root-key.ts';
import type { Context, Step } from './step.ts';

const MAX_NODES = 3;

export const NODE_STEPS: readonly Step[] = [
  { name: 'restart', isHarmless: true, weight: 2, run: ({ node }) => node.restart() },
  { name: 'crash', isHarmless: true, run: ({ node }) => node.kill().then(() => node.start()) },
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
function canGrow({ nodeNames, hasDataLoss, hasUsedCrlPort }: Model): boolean {
  return nodeNames.length < MAX_NODES && !hasDataLoss && !hasUsedCrlPort;
}

export async function joinNode({ model, site, node }: Context, address?: string): Promise<void> {
  const invitation = `${site.safe.path(site.uniqueName('invitation'))} --passphrase-file ${site.passphraseFile}`;
  const isSingle = node.settings.gossip === undefined;
  // The command would choose the default port, which other tests may be using.
  if (isSingle) node.configureGossip({ listen_addr: new URL(node.gossipUrl).host });
  await node.run(`cluster invite --output ${invitation}`);
  if (isSingle) await node.restart();
  model.isClustered = true;
  const joiner = site.addNode(address);
  await joiner.run(`cluster join ${invitation} --address ${joiner.address}`);
  joiner.configureGossip({});
  if (model.protection.passwordFile)
    joiner.configureCa({ key_password_file: site.keyPasswordFile });
  await joiner.start();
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
  const { removed } = await clusterStatus(node);
  for (const id of [...model.revoked].filter((each) => each.startsWith('node '))) {
    expect(removed.includes(id.slice('node '.length)), 'a removed node stays removed', id);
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
  await removeLostMembers(context);
}
