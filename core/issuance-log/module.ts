// The inputs that are about the issuance log, each to its handler.
// Invariant: a member's question is always answered, or its host would wait.

import { type Input, type JobInput, LOG_CHORES } from '../contract/input.ts';
import { LIMITS } from '../contract/limits.ts';
import type { Metadata } from '../crdt/metadata.ts';
import type { RecordKey } from '../crdt/record.ts';
import type { Gossip } from '../gossip/gossip.ts';
import type { Leases } from '../lease/leases.ts';
import type { Transaction } from '../runtime/transaction.ts';
import { readQuestion } from './message.ts';
import { answerPoll, missAnswer, takeAnswer } from './polls.ts';
import { checkpointKey } from './rows.ts';
import { seizeSlot, slotKey } from './slot-lease.ts';
import { growthKey } from './steps.ts';
import { beginWalk, walk } from './walk.ts';
import { type LogReplica, work } from './work.ts';

export type LogInput = Extract<
  Input,
  { kind: 'poll-asked' | 'polled' | 'unpolled' | 'log-signed' }
>;

export function isLogChore({ job: chore }: JobInput): boolean {
  return LOG_CHORES.some((name) => name === chore);
}

/** `wait`: run it again when that changes, or the time is over. */
export function handleLog(
  tx: Transaction,
  keeper: LogReplica | undefined,
  cluster: Gossip | undefined,
  input: LogInput,
  isReady: boolean,
): { readonly wait?: { readonly key: RecordKey; readonly ms: number } } {
  const log = keeper?.log;
  if (input.kind === 'poll-asked') {
    const isRemoved = cluster?.membership.removed.has(input.from) === true;
    const after = isRemoved ? undefined : answerPoll(tx, log, input, isReady);
    return after === 'wait' ? { wait: { key: growthKey(log!), ms: LIMITS.logRetryMs } } : {};
  }
  // What was asked for under another configuration is of no use to a log that has yet to begin.
  if (log?.durable === undefined) return {};
  if (input.kind === 'log-signed') {
    const { order, signed } = input;
    const { kind, id } = checkpointKey(order.log);
    tx.create(kind, id, { size: order.size, note: signed.note, atMs: tx.now.wallMs });
    log.signed = order.size;
    log.isSigning = false;
    log.hurry(tx.now.monoMs);
  } else if (input.kind === 'polled') takeAnswer(tx, cluster!, log, input);
  else {
    if (input.why === 'not understood') cluster!.noteOlder(input.peer);
    const asked = readQuestion(input.question, log.slot!.node);
    missAnswer(tx, cluster!, log, asked!, input.peer);
  }
  return {};
}

/** The node's own work on the log. Returns what is to follow. */
export function doLogChore(
  tx: Transaction,
  keeper: LogReplica | undefined,
  chore: JobInput,
  isReady: boolean,
): JobInput | undefined {
  if (keeper === undefined) return undefined;
  const { log } = keeper;
  if (chore.job === 'log-walk') return walk(tx, log, chore);
  if (work(tx, keeper, isReady)) return chore;
  if (log.takeLeftOutOrders()) return { ...chore, job: 'reissue', afterId: '' };
  return beginWalk(log, chore);
}

/** The lease on the write slot has lapsed; other records of that kind mean nothing. */
export function lapseSlot(
  tx: Transaction,
  keeper: LogReplica | undefined,
  leases: Leases | undefined,
  record: RecordKey,
): boolean {
  if (record.kind !== 'lease') return false;
  const { log, cluster } = keeper ?? {};
  if (log !== undefined && slotKey(log).id === record.id) seizeSlot(tx, log, cluster!);
  else leases?.forget(record);
  return true;
}

/**
 * A peer has told of events that an earlier process of this node has made, and its database does not
 * have: it is an older one, and so are the votes in it.
 */
export function noticeLoss({ log, node }: LogReplica, facts: Metadata): void {
  const own = `replica/seen/${node}.`;
  for (const name of facts.keys()) if (name.startsWith(own)) log.doubt();
}
