// The reference model for the cluster's commands.
// The status is compared with the node's view of its peers, which the checkers of gossip judge.

import { vectorOf } from '../../../core/crdt/replica.ts';
import { LIMITS } from '../../../core/lib/limits.ts';
import { ANYTHING, SOME_TEXT } from '../../check/difference.ts';
import { bodyOf } from '../../check/response-body.ts';
import type { Answered } from '../outcome.ts';
import { type CommandModels, type Expected, refused } from '../results.ts';

const SINGLE_NODE = refused('not_enabled');

export const CLUSTER_MODELS: CommandModels = {
  status: (_, answered) => {
    if (answered.world.nodes.length === 1) return SINGLE_NODE;
    // The node is read after the step.
    const hasMoved = answered.step.effects.some(({ kind }) => kind === 'persist');
    return hasMoved ? undefined : status(answered);
  },

  remove: ({ node: id }, { world, node, before }) => {
    if (world.nodes.length === 1) return SINGLE_NODE;
    const { isStopped, isRemoved } = node.node!.context.gossip!.membership;
    if (isStopped && !isRemoved) return refused('conflict', '.', { isDuplicate: true });
    if (isStopped || id === node.id) return refused('conflict');
    const record = before('node', id);
    if (record === undefined) return refused('not_found');
    const result = { node: id, status: 'removed', successor: ANYTHING };
    if (record.fields['status'] === 'removed') return { result };
    const events = [{ event: 'node-removed', node: id }];
    return { result, writes: { [`node/${id}`]: { status: 'removed' } }, events };
  },

  'confirm-clock': ({ timeMs }, { nowMs }) => {
    if (Math.abs(timeMs - nowMs) > LIMITS.clockGapMs) return refused('conflict');
    return { result: { timeMs: nowMs }, events: [{ event: 'clock-confirmed' }] };
  },

  // exclusion.ts checks that every other node is removed.
  rekey: ({ fingerprint, generation, shares }, { response, records }) => {
    if (response.status === 409) return refused('conflict');
    const removed = records.filter(({ kind }) => kind === 'node').map(({ id }) => id);
    const writes = [
      ...removed.map((id) => [`node/${id}`, { status: 'removed' }]),
      ...Object.entries(shares).map(([id, sealed]) => {
        return [`secret-share/${id}/${fingerprint}`, { sealed }];
      }),
    ];
    const result = { fingerprint, generation };
    // The network may have delivered the command twice.
    if (!records.some(({ kind }) => kind === 'secret-share')) return undefined;
    const removals = removed.map((id) => ({ event: 'node-removed', node: id }));
    const events = [...removals, { event: 'secret-rotated', ...result }];
    return { result, writes: Object.fromEntries(writes), events };
  },

  'confirm-secret': ({ fingerprint }, { node, before, nowMs }) => {
    const id = `${node.id}/${fingerprint}`;
    const share = before('secret-share', id);
    const isNew = share !== undefined && !('confirmed' in share.fields);
    const writes = isNew ? { [`secret-share/${id}`]: { confirmed: nowMs } } : {};
    return { result: { fingerprint }, writes };
  },

  'rekey-progress': ({ fingerprint }, { response, before }) => {
    const listed = bodyOf(response)['members'] as readonly { readonly node: string }[];
    const members = listed.map(({ node }) => {
      const fields = before('secret-share', `${node}/${fingerprint}`)?.fields;
      const share = fields === undefined ? 'none' : 'confirmed' in fields ? 'confirmed' : 'pending';
      return { node, url: SOME_TEXT, share };
    });
    return { result: { members } };
  },
};

function status(answered: Answered): Expected {
  const { node, response } = answered;
  const { gossip, replica } = node.node!.context;
  const { present, removed, self } = gossip!.membership;
  const body = bodyOf(response);
  const result = {
    ...body,
    node: node.id,
    url: self.url,
    names: namesOf(answered),
    incarnation: replica.origin.split('.').at(-1),
    ready: body['reason'] === null,
    position: replica.seq,
    members: present
      .map((each) => each.node)
      .sort()
      .map((id) => member(id, answered)),
    removed: [...removed].sort(),
    protocol: node.protocol,
  };
  return { result };
}

function member(id: string, { node, step }: Answered): object {
  const { gossip, replica } = node.node!.context;
  const link = gossip!.links.to(id);
  const { responseMonoMs, directResponseMonoMs, agrees, origin } = link.history;
  const ago = (monoMs?: number) => (monoMs === undefined ? null : step.now.monoMs - monoMs);
  const lag = (all: ReadonlyMap<string, number>, held: ReadonlyMap<string, number>): number =>
    [...all].reduce((sum, [each, seq]) => sum + Math.max(0, seq - (held.get(each) ?? 0)), 0);
  const { seen, otherProtocol } = link;
  const ours = vectorOf(replica);
  const isEqual = agrees && responseMonoMs !== undefined && link.isUp();
  return {
    node: id,
    url: SOME_TEXT,
    status: 'member',
    version: ANYTHING,
    protocol: ANYTHING,
    ...(otherProtocol !== undefined && { otherProtocol }),
    reachable: otherProtocol === undefined && responseMonoMs === undefined ? null : link.canCall(),
    blocked: ANYTHING,
    lastExchangeMs: ago(responseMonoMs),
    lastCallMs: ago(directResponseMonoMs),
    lagEvents: seen ? { there: lag(ours, seen), here: lag(seen, ours) } : null,
    digest: isEqual ? 'equal' : agrees === false ? 'different' : 'unknown',
    incarnation: origin?.split('.').at(-1) ?? null,
  };
}

/** A current member is named by its label if that is unique. A former member never is. */
function namesOf({ node }: Answered): object {
  const { self, present, removed, replaced, announcements } = node.node!.context.gossip!.membership;
  const members = [self, ...present].map((each) => each.node);
  const labels = members.map((id) => announcements.labelOf(id)?.name);
  const former = [...removed, ...replaced.keys()].map((id) => [id, new RegExp(`/|^${id}$`)]);
  const current = members.map((id, at) => {
    const isUnique = labels.filter((label) => label === labels[at]).length === 1;
    const isAnId =
      members.includes(labels[at]!) || removed.has(labels[at]!) || replaced.has(labels[at]!);
    return [id, (isUnique && !isAnId && labels[at]) || SOME_TEXT];
  });
  return Object.fromEntries([...former, ...current]);
}
