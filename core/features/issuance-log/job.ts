// The log's background job: loads the saved state, learns batches that others have chosen, writes
// while this node has the writer lease, and has the log signed.
// Invariant: no order blocks on this job, and every step is idempotent.

import { fromBase64, toBase64 } from '../../lib/bytes.ts';
import { watch } from '../../runtime/leases.ts';
import type { Transaction } from './app.ts';
import { tilesOf } from './append.ts';
import { composeBatch } from './compose-batch.ts';
import type { LogSubtree } from './contract.ts';
import type { DurableVotes, IssuanceLog } from './issuance-log.ts';
import { LOG_LIMITS } from './limits.ts';
import { advance, persistVotes, save } from './paxos-step.ts';
import { pollForChosenBatch, pollVoters } from './polls.ts';
import type { LogReplica } from './replica.ts';
import { checkpointKey, knownKey, votesKey } from './rows.ts';
import { resumeBacklog } from './scan.ts';
import { holdsSlot, renewSlot, slotKey, standsInForHolder } from './slot-lease.ts';
import { coveringSubtrees } from './subtree.ts';
import { subtreeHash } from './tiles.ts';
import { emptyHash } from './tree-hash.ts';
import {
  countBeyond,
  hasLostVotes,
  isFarBehind,
  isUnrecoverable,
  soleVoterSince,
} from './vote-file.ts';
import { awaitsResponses, callablePeers, isLeftAlone, isWriteUrgent, peersOf } from './voters.ts';
import { firstVotes, hasAllVotes, markVotesLost } from './votes.ts';

/**
 * Performs one step that is due, and returns true if it should be called again. `isReady`: this
 * node may serve, and so may vote. A read may restart the transaction, so each call does only one
 * step and changes memory only after its last read.
 */
export function runJob(tx: Transaction, logReplica: LogReplica, isReady: boolean): boolean {
  const { log, cluster, node } = logReplica;
  const { monoMs } = tx.now;
  const retryMonoMs = monoMs + LOG_LIMITS.logRetryMs;
  const peers = peersOf(logReplica);
  log.notePeers(peers, monoMs);
  if (awaitsResponses(logReplica)) log.catchUpBy(retryMonoMs);
  if (log.durable !== undefined && isWriteUrgent(logReplica)) log.skipInterval(monoMs);
  if (log.durable === undefined) begin(tx, logReplica);
  else if (log.mayHaveLostVotes) forget(tx, log, node);
  else if (isLeftAlone(logReplica)) advance(tx, log, { kind: 'left' });
  else if (log.isUnsigned && monoMs >= log.signMonoMs) sign(tx, log);
  else if (cluster !== undefined && log.inquiry === undefined && monoMs >= log.catchUpMonoMs) {
    pollForChosenBatch(tx, cluster, log, callablePeers(logReplica));
  } else if (isReady && monoMs >= log.writeMonoMs && log.hasPendingWork) write(tx, logReplica);
  else {
    log.planNext(cluster !== undefined, isReady ? monoMs : retryMonoMs);
    // No event reports that a peer has become reachable.
    if (!peers.every((peer) => log.hasResponded(peer))) log.schedule(retryMonoMs);
    return false;
  }
  return true;
}

/** Loads the state from before startup. */
function begin(tx: Transaction, { log, node, cluster }: LogReplica): void {
  const { id, founder } = log.policy;
  const votes = votesKey(id);
  const checkpoint = checkpointKey(id);
  const known = knownKey(id);
  tx.need([votes, checkpoint, known]);
  const found = tx.get(votes.kind, votes.id)?.fields as DurableVotes | undefined;
  const head = toBase64(emptyHash(tx.primitives.sha256));
  const first = { votes: firstVotes([founder]), head, epoch: 0, voter: node, count: 0 };
  const durable = found === undefined ? first : asVoter(found, node);
  const signed = tx.get(checkpoint.kind, checkpoint.id)?.fields['size'] ?? 0;
  if (cluster !== undefined) watch(tx.node, tx.stored(slotKey(log)));
  log.begin(node, durable, signed as number);
  resumeBacklog(tx, log, tx.get(known.kind, known.id)?.fields);
  const isLost = hasLostVotes(durable, log.policy.voteFile, founder);
  if (isLost && cluster === undefined) {
    // Write nothing, so that restoring the latest database and vote file resumes the log.
    log.begin(node, { ...durable, votes: markVotesLost(durable.votes) }, log.signed);
    reportStall(tx, log);
  } else if (isLost) forget(tx, log, node);
  // The log was founded with another database, and only that one knows its contents.
  else if (cluster === undefined && !durable.votes.voters.includes(node)) reportStall(tx, log);
  else if (isFarBehind(durable, log.policy.voteFile)) save(tx, log, durable);
}

/** Entries that were signed since are lost, and cannot be reconstructed. */
function reportStall(tx: Transaction, { size }: IssuanceLog): void {
  const message =
    'issuance log stalled: the database is older than the log, ' +
    'or log-votes does not match it; restore the latest copy of both, or start a new log';
  tx.log('error', 'log', message, { size });
}

/**
 * A node gets a new id when it leaves single-node mode for a cluster. If it was the sole voter, it
 * remains so under the new id.
 */
function asVoter(found: DurableVotes, node: string): DurableVotes {
  const { votes, voter } = found;
  const isRenamed = votes.voters.length === 1 && votes.voters[0] === voter && voter !== node;
  return isRenamed ? { ...found, votes: { ...votes, voters: [node] } } : found;
}

/** Marks the votes as possibly lost. This node abstains until all other voters report theirs. */
function forget(tx: Transaction, log: IssuanceLog, node: string): void {
  const durable = log.durable!;
  const count = countBeyond(durable, log.policy.voteFile);
  const left = soleVoterSince(durable, log.policy.voteFile);
  const votes = markVotesLost(durable.votes);
  persistVotes(tx, log, { ...durable, count, votes, ...(left >= 0 && { left }) });
  log.begin(node, log.durable!, log.signed);
  log.mayHaveLostVotes = false;
  const fields = { size: log.size };
  if (!isUnrecoverable(log.durable!) || !votes.voters.includes(node)) {
    tx.log(
      'warn',
      'mtc',
      'issuance log votes may have been lost; recovering them from the other voters',
      fields,
    );
    return;
  }
  reportStall(tx, log);
}

/** Proposes the next batch, or starts recovery if this voter has lost its votes. */
function write(tx: Transaction, replica: LogReplica): void {
  const { log, node, cluster } = replica;
  const { votes, asking } = log.slot!;
  const isVoter = votes.voters.includes(node);
  const isSure = hasAllVotes(votes);
  const { pendingCount } = log;
  const batch = isVoter && isSure ? (asking?.wish ?? composeBatch(tx, replica)) : undefined;
  const isWriter = batch !== undefined && (cluster === undefined || holdsSlot(tx, log));
  const mayWrite =
    batch !== undefined &&
    (isWriter || tx.now.monoMs < log.overdueUntilMonoMs || standsInForHolder(tx, replica));
  if (mayWrite || (isVoter && !isSure && !isUnrecoverable(log.durable!))) {
    const effects = advance(
      tx,
      log,
      mayWrite ? { kind: 'write', epoch: log.epoch, batch } : { kind: 'recall' },
    );
    if (cluster !== undefined) pollVoters(tx, cluster, log, effects);
    if (cluster !== undefined && isWriter) renewSlot(tx, log);
    // Schedule a retry in case the responses are lost.
    if (log.size === votes.place) log.writeMonoMs = tx.now.monoMs + LOG_LIMITS.logRetryMs;
  } else {
    // The rest of a long backlog takes another turn, because one input may only load so often.
    log.hasPendingWork =
      batch === undefined && log.pendingCount > 0 && log.pendingCount < pendingCount;
  }
}

function sign(tx: Transaction, log: IssuanceLog): void {
  const { size, signFrom: start, policy } = log;
  const tiles = tilesOf(tx, policy.id);
  const fresh = coveringSubtrees({ start, end: size }).filter(({ start, end }) => {
    return start < end;
  });
  const subtrees = fresh.map((subtree): LogSubtree => {
    return { ...subtree, hash: subtreeHash(tiles, subtree) };
  });
  const hash = fromBase64(log.durable!.head)!;
  tx.emit({ kind: 'sign-log', order: { log: policy.id, size, hash, subtrees } });
  log.isSigning = true;
  log.signMonoMs = tx.now.monoMs + LOG_LIMITS.logSignPauseMs;
}
