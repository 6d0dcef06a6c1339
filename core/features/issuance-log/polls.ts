// Sends the issuance log's requests, responds to those of peers, and processes their responses.
// Invariant: a vote is on disk before it is sent, nodes with conflicting entries never vote
// together, and a response applies only to its own request.

import type { Gossip } from '../../gossip/gossip.ts';
import { toBase64 } from '../../lib/bytes.ts';
import type { Json } from '../../lib/json.ts';
import type { CallEnded, IncomingCall } from '../../runtime/peer-call.ts';
import type { PollCall, Transaction } from './app.ts';
import type { IssuanceLog } from './issuance-log.ts';
import { Learner } from './learner.ts';
import { LOG_LIMITS } from './limits.ts';
import {
  answerToJson,
  type LogAnswer,
  type LogQuestion,
  NO_ANSWER,
  questionToJson,
  readAnswer,
  readQuestion,
} from './message.ts';
import { advance } from './paxos-step.ts';
import { batchKey } from './rows.ts';
import { type Batch, hasAllVotes, type Question } from './votes.ts';
import type { SlotEffect } from './write-slot.ts';

function sendPoll(tx: Transaction, cluster: Gossip, to: string, question: LogQuestion): void {
  const url = cluster.membership.urlOf(to);
  // The peer may not have seen a sync message of this process yet.
  const { protocol } = cluster.membership.announcements.own;
  const body = { question: { ...questionToJson(question), protocol } };
  tx.emit({ kind: 'call', method: 'poll', peer: to, url, body });
}

/** Sends the requests that a Paxos step has produced. */
export function pollVoters(
  tx: Transaction,
  cluster: Gossip,
  log: IssuanceLog,
  effects: readonly SlotEffect[],
): void {
  const { head } = log.durable!;
  for (const effect of effects) {
    if (effect.kind !== 'ask' || !cluster.membership.members.has(effect.to)) continue;
    const { to, question } = effect;
    const { place } = question;
    sendPoll(tx, cluster, to, { log: log.policy.id, place, head, kind: 'vote', question });
  }
}

/**
 * Asks the reachable members which batch was chosen at this node's index. Runs periodically, and at
 * once when a peer reports a longer log.
 */
export function pollForChosenBatch(
  tx: Transaction,
  cluster: Gossip,
  log: IssuanceLog,
  peers: readonly string[],
): void {
  const { votes, head } = log.durable!;
  const { place, accepted } = votes;
  const have = accepted && digestOf(tx, accepted.batch);
  for (const to of peers) {
    sendPoll(tx, cluster, to, { log: log.policy.id, place, head, kind: 'learn', have });
  }
  log.inquiry = peers.length === 0 ? undefined : new Learner(place, peers);
  log.catchUpMonoMs = tx.now.monoMs + log.catchUpIntervalMs(tx.now.monoMs);
  // The membership may have changed.
  log.hasPendingWork = true;
}

/** Responds to a request, or returns `wait` if this node must catch up first. */
export function answerPoll(
  tx: Transaction,
  log: IssuanceLog | undefined,
  input: IncomingCall<PollCall>,
  isReady: boolean,
): 'wait' | undefined {
  const { exchange, from } = input;
  const reply = (answer: LogAnswer): undefined => {
    tx.emit({ kind: 'reply', exchange, page: answerToJson(answer) });
  };
  const request = readQuestion(input.body.question, from);
  if (log?.durable === undefined || request === undefined) return reply(NO_ANSWER);
  if (request.log !== log.policy.id) {
    noteOther(tx, log, from);
    return reply(NO_ANSWER);
  }
  const { size } = log;
  log.notePeerSize(request.place, tx.now.monoMs);
  if (isReady && log.absent.delete(from)) {
    log.catchUpBy(tx.now.monoMs + LOG_LIMITS.logPauseMs);
    log.schedule(log.catchUpMonoMs);
  }
  // A node that reports a replica is made a voter, and could not vote until it is ready.
  const isJoining = !isReady && !log.durable.votes.voters.includes(log.slot!.node);
  if (isJoining && request.kind === 'learn' && request.place >= size) return reply(NO_ANSWER);
  if (request.place > size) {
    return tx.memory.waited || request.kind === 'learn' ? reply({ ...NO_ANSWER, size }) : 'wait';
  }
  if (request.place === size && request.head !== log.durable.head)
    return reply(fork(tx, log, from));
  if (request.place < size) return reply(chosenAt(tx, log, from, request));
  const isSure = isReady && !log.mayHaveLostVotes && log.durable.votes.voters.includes(from);
  const mayVote = isSure && request.kind === 'vote' && isEpochInRange(log, request.question);
  if (!mayVote) {
    const { votes } = log.durable;
    const hasForgotten = request.kind === 'learn' && !hasAllVotes(votes);
    return reply({ ...NO_ANSWER, size, votes: hasForgotten ? votes : null });
  }
  advance(tx, log, { kind: 'asked', from, question: request.question });
  return reply({ ...NO_ANSWER, size, votes: log.durable.votes });
}

/** The response for an index that is already in this node's log. */
function chosenAt(
  tx: Transaction,
  log: IssuanceLog,
  from: string,
  request: LogQuestion,
): LogAnswer {
  const { size } = log;
  const { kind, id } = batchKey(log.policy.id, request.place);
  const found = tx.get(kind, id);
  // If no batch begins here with that root hash, the peer's log has forked.
  if (found?.fields['before'] !== request.head) return fork(tx, log, from);
  if (request.kind !== 'learn') return { ...NO_ANSWER, size };
  const batch = found.fields as unknown as Batch;
  const isSame = request.have === digestOf(tx, batch);
  return { ...NO_ANSWER, size, batch: isSame ? 'same' : batch };
}

/** Processes a peer's response. */
export function takeAnswer(
  tx: Transaction,
  cluster: Gossip,
  log: IssuanceLog,
  input: Extract<CallEnded<PollCall, Json>, { answer: Json }>,
): void {
  const { from } = input;
  const { place } = log.durable!.votes;
  const request = readQuestion(input.body.question, cluster.membership.self.node)!;
  const answer = readAnswer(input.answer, request);
  if (answer === undefined) {
    tx.log('error', 'gossip', 'peer sent an invalid issuance log response', {
      peer: from,
    });
  }
  if (answer?.isFork) fork(tx, log, from);
  if (answer?.size === null) log.absent.add(from);
  else log.absent.delete(from);
  if (answer === undefined || answer.size === null || answer.isFork) {
    log.replicas.delete(from);
    learn(tx, log, request, from);
    return;
  }
  const hasLostVotes = answer.votes !== null && !hasAllVotes(answer.votes);
  log.replicas.set(from, { size: answer.size, hasLostVotes });
  log.notePeerSize(answer.size, tx.now.monoMs);
  if (request.kind === 'vote') {
    const { votes } = answer;
    if (votes === null || request.place !== place) return;
    pollVoters(tx, cluster, log, advance(tx, log, { kind: 'told', from, votes }));
  } else {
    const batch = answer.batch === 'same' ? acceptedBatch(tx, log, request.have) : answer.batch;
    learn(tx, log, request, from, batch ?? undefined);
  }
}

/** The accepted batch with this digest. This node may have accepted another since it asked. */
function acceptedBatch(
  tx: Transaction,
  log: IssuanceLog,
  digest: string | null,
): Batch | undefined {
  const batch = log.durable!.votes.accepted?.batch;
  return batch && digestOf(tx, batch) === digest ? batch : undefined;
}

/** Notes the batch that a peer returned, if any, and appends it once all requests have ended. */
export function learn(
  tx: Transaction,
  log: IssuanceLog,
  { kind, place }: LogQuestion,
  from: string,
  logged?: Batch,
): void {
  const { inquiry } = log;
  if (kind !== 'learn' || inquiry?.index !== place) return;
  inquiry.receive(from, logged);
  if (!inquiry.isOver) return;
  const batch = place === log.size ? inquiry.chosen : undefined;
  if (batch) {
    advance(tx, log, { kind: 'learned', place, batch });
    tx.mark('a log replica caught up');
  } else if (inquiry.isDisputed) {
    const message = 'peers disagree about the issuance log; waiting';
    tx.log('error', 'gossip', message, { peer: from, place });
  }
  log.concludeInquiry(batch !== undefined, tx.now.monoMs);
}

/** Warns, once per peer, that its log has a different key or name. */
function noteOther(tx: Transaction, { others }: IssuanceLog, peer: string): void {
  if (others.has(peer)) return;
  others.add(peer);
  const message =
    'peer has a different issuance log; give both nodes the same log-key.pem and trust_anchor_id';
  tx.log('warn', 'mtc', message, { peer });
}

/** Reports, once per peer, that it has conflicting entries. */
function fork(tx: Transaction, log: IssuanceLog, peer: string): LogAnswer {
  if (!log.forkedPeers.has(peer)) {
    log.forkedPeers.add(peer);
    tx.log('error', 'gossip', 'peer has conflicting issuance log entries', { peer });
  }
  return { ...NO_ANSWER, size: log.size, isFork: true };
}

/** Keeps our next epoch far from the largest integer that a message can carry. */
function isEpochInRange({ durable }: IssuanceLog, question: Question): boolean {
  return (
    question.kind === 'recall' || question.ballot.epoch <= durable!.epoch + LOG_LIMITS.logEpochs
  );
}

function digestOf(tx: Transaction, { entries, voters }: Batch): string {
  return toBase64(tx.primitives.sha256(JSON.stringify([entries, voters])));
}
