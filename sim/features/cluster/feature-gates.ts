// Checks feature gates against the releases that the machines really run.
// Detects: a first opening while a member or configured peer runs an earlier release; a gated record
// that is created before any opening, or although the node has stored that a member is older; gates
// that stay closed although every node has their version. Misses: gated messages, unnoticed rollbacks.

import { registerMember, storedStatus } from '../../../core/crdt/fields.ts';
import { keyText, type StoredRecord } from '../../../core/crdt/record.ts';
import { CERTIFICATE } from '../../../core/features/acme/records/kinds.ts';
import { isImported } from '../../../core/features/ca/imported.ts';
import { FEATURES, type Feature } from '../../../core/gossip/versions/protocol.ts';
import { type Checker, type Finding, on } from '../../check/checker.ts';
import { recordFinding } from '../../check/explanation.ts';
import { storedBy } from '../../check/writes.ts';
import { mayCall } from '../../world/peer-urls.ts';
import { protocolOf } from '../../world/release.ts';
import type { NodeView, WorldView } from '../../world/world.ts';
import { isIdentity } from '../acme/model/identities.ts';

const INVARIANT = 'a gated feature is used only when every member supports it';

/** By record kind: its feature, and the members of `made` that need it, unless the whole kind does. */
const GATED = new Map<string, { readonly feature: Feature; readonly members?: readonly string[] }>([
  ['eab', { feature: 'eab-policy', members: ['grants', 'profile'] }],
  ['authorization', { feature: 'eab-policy', members: ['grantedBy'] }],
  ['operator', { feature: 'single-sign-on', members: ['issuer'] }],
  ['revoked-serial', { feature: 'certificate-import' }],
  ['ca-subordinate', { feature: 'subordinate-cas' }],
]);

export function featureGates(): Checker {
  /** The highest protocol version whose gates have opened. */
  let opened = 0;
  const created = new Set<string>();
  const removed = new Set<string>();

  const judge = (record: StoredRecord, writer: NodeView, world: WorldView): Finding | undefined => {
    if (record.kind === 'node' && storedStatus(record, 'status') === 'removed')
      removed.add(record.id);
    const opens = openedIn(record) > opened;
    const needed = opens ? openedIn(record) : protocolFor(record);
    if (!opens && (needed === 0 || created.has(keyText(record)))) return undefined;
    if (opens) opened = needed;
    created.add(keyText(record));
    world.judged();
    const older = world.cluster.find((peer) => {
      if (protocolOf(peer) >= needed || removed.has(peer.id)) return false;
      const known = writer.disk.get('node', peer.id);
      const isListed =
        writer.peerList === 'all' && mayCall(writer.index, peer.index, world.options);
      const announced = Number(known && registerMember(known, 'announcement', 'protocol'));
      // A peer that was rolled back keeps its announcement until a sync shows its version.
      if (announced >= needed) return false;
      const mustKnow = opens ? known !== undefined || isListed : announced < needed;
      if (!mustKnow) return false;
      // Another machine that has or had the same ID may have announced a different release.
      const isShared = world.nodes.some(({ id, index }) => id === peer.id && index !== peer.index);
      return !world.excused('displaced-member', isShared || world.ledger.wasDisplaced(peer.id));
    });
    if (opened >= needed && older === undefined) return undefined;
    const what = opens ? 'opens the gates' : `creates ${keyText(record)}`;
    const why = older ? `n${older.index} runs an earlier release` : 'its gate has not opened';
    return recordFinding(world, INVARIANT, writer.index, record, `${what}, but ${why}`);
  };

  return {
    name: 'feature-gates',
    skipsIdleSteps: true,
    assumesHonestPeers: true,
    ...on({
      // A lost revocation returns as its serial number whatever the gates say. Earlier releases
      // store that record and pass it on.
      replayed: (seen) => {
        for (const record of storedBy(seen))
          if (record.kind === 'revoked-serial') created.add(keyText(record));
      },
      step: (seen, world) => {
        const { input } = seen;
        if (input.kind === 'command' && input.command.kind === 'apply-entries')
          for (const { id } of input.command.entries) created.add(`revoked-serial/${id}`);
        const records = world.options.nodes > 1 ? storedBy(seen) : [];
        return records.map((record) => judge(record, world.nodes[seen.node]!, world)).find(Boolean);
      },
    }),
    unsettled: (world) => {
      const { nodes, cluster } = world;
      if (nodes.length < 2) return undefined;
      const common = Math.min(...cluster.map(protocolOf));
      const closed = cluster.filter(({ disk, id }) => openedIn(disk.get('node', id)) < common);
      if (closed.length === 0) return undefined;
      // A configured peer that is gone may never have answered, which blocks the first opening.
      const isBlocked = closed.length === cluster.length && cluster.length < nodes.length;
      if (world.excused('unreachable-member', isBlocked)) return undefined;
      return {
        reason: `the gates of n${closed[0]!.index} are closed, although all speak protocol ${common}`,
        records: cluster.map(({ id }) => `node/${id}`),
      };
    },
  };
}

function openedIn(record: StoredRecord | undefined): number {
  return record?.kind === 'node'
    ? Number(registerMember(record, 'announcement', 'opened') ?? 0)
    : 0;
}

/** The protocol version that every member needs before this record may be created. */
function protocolFor(record: StoredRecord): number {
  if (isImported(record)) return FEATURES['certificate-import'];
  const certificate = record.kind === 'certificate' ? CERTIFICATE.read(record, 'made') : undefined;
  if (certificate?.identifiers.some(isIdentity)) return FEATURES['identity-names'];
  const { feature, members } = GATED.get(record.kind) ?? {};
  const isGated = members?.some((name) => registerMember(record, 'made', name) !== undefined);
  return feature === undefined || isGated === false ? 0 : FEATURES[feature];
}
