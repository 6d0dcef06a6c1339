// Reads the issuance log from simulated disks, for the log checkers.
// Invariant: reads only durable state.

import type { StoredRecord } from '../../../core/crdt/record.ts';
import type { DurableVotes } from '../../../core/features/issuance-log/issuance-log.ts';
import { tileHashes, tileKey } from '../../../core/features/issuance-log/rows.ts';
import type { Tiles } from '../../../core/features/issuance-log/tiles.ts';
import type { Sha256 } from '../../../core/features/issuance-log/tree-hash.ts';
import { hasLostVotes, soleVoterSince } from '../../../core/features/issuance-log/vote-file.ts';
import {
  type Batch,
  firstVotes,
  hasAllVotes,
  type Votes,
} from '../../../core/features/issuance-log/votes.ts';
import type { Changes, DiskView } from '../../world/observation.ts';
import type { NodeView, WorldView } from '../../world/world.ts';
import { withVoteFile } from './policy.ts';

/** The id of the only log in the simulated `POLICY`. */
export const LOG = 'log';

export interface IndexedBatch {
  readonly place: number;
  readonly batch: Batch;
}

/** The batches that these changes append to the log. */
export function batchesIn(changes: readonly Changes[]): readonly IndexedBatch[] {
  return changes.flatMap(({ local = [] }) => local.flatMap((record) => batchOf(record) ?? []));
}

function batchOf({ kind, id, fields }: StoredRecord): IndexedBatch | undefined {
  if (kind !== 'log.batch') return undefined;
  return { place: Number(id.slice(LOG.length + 1)), batch: fields as unknown as Batch };
}

/** The acceptor states that these changes store, oldest first. */
export function votesIn(changes: readonly Changes[]): readonly Votes[] {
  return changes.flatMap(({ local = [] }) => {
    return local.flatMap(({ kind, fields }) => (kind === 'log.votes' ? votesOf({ fields }) : []));
  });
}

/** The batches that these changes record as accepted by a voter. */
export function acceptedIn(changes: readonly Changes[]): readonly IndexedBatch[] {
  return votesIn(changes).flatMap(({ place, accepted }) =>
    accepted ? [{ place, batch: accepted.batch }] : [],
  );
}

function votesOf({ fields }: Pick<StoredRecord, 'fields'>): Votes {
  return fields['votes'] as unknown as Votes;
}

/** A canonical text for comparing batches. */
export function batchText({ entries, voters }: Batch): string {
  return JSON.stringify([entries, voters]);
}

export function votesOn(disk: DiskView): Votes | undefined {
  const row = disk.get('log.votes', LOG);
  return row && votesOf(row);
}

export function tilesOn(disk: DiskView, sha256: Sha256): Tiles {
  const read = (level: number, index: number): Uint8Array => {
    const { kind, id } = tileKey(LOG, level, index);
    return tileHashes(disk.get(kind, id)!);
  };
  return { sha256, read };
}

/** The nodes configured to replicate the log. */
export function logReplicasOf({ cluster }: WorldView): readonly NodeView[] {
  return cluster.filter(({ policy }) => policy.log !== undefined);
}

/**
 * Whether enough voters still know their votes for the log to grow: either a majority does, or a
 * single voter with amnesia can recover its state from all the others.
 */
export function canGrow(world: WorldView): boolean {
  const replicas = logReplicasOf(world);
  const [first] = replicas;
  if (first === undefined) return false;
  const begun = firstVotes([first.policy.log!.founder]);
  const all = replicas.map(({ disk }) => votesOn(disk) ?? begun);
  const latest = all.sort((a, b) => b.place - a.place)[0]!;
  const { voters } = latest;
  const present = replicas.filter(({ id }) => voters.includes(id));
  const sure = present.filter((node) => {
    const { forgottenFrom } = votesOn(node.disk) ?? begun;
    return hasAllVotes({ ...latest, forgottenFrom }) && !isOlderThanFile(node);
  });
  const isMajority = sure.length * 2 > voters.length;
  const canPoll = present.every((node) => sure.includes(node) || latest.place > leftBy(node));
  return (
    isMajority ||
    (canPoll &&
      sure.length === voters.length - 1 &&
      present.length === voters.length &&
      sure.length > 0)
  );
}

/** The log size at which a node became the sole voter. No peer knows its votes up to there. */
function leftBy({ id, disk, sidecar }: NodeView): number {
  const row = disk.get('log.votes', LOG)?.fields as DurableVotes | undefined;
  return soleVoterSince(row ?? { voter: id, count: 0 }, sidecar);
}

/** If so, a single node stops writing, so that the newest database can still be restored. */
function isOlderThanFile({ id, disk, sidecar, policy }: NodeView): boolean {
  const row = disk.get('log.votes', LOG)?.fields as DurableVotes | undefined;
  const { voteFile, founder } = withVoteFile(policy, sidecar).log!;
  return hasLostVotes(row ?? { voter: id, count: 0 }, voteFile, founder);
}
