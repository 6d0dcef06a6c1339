// Runs one step of the Paxos state machine and persists its results.
// Invariant: votes, and any batch that they choose, are written in one transaction before they are
// revealed. A step that misses the cache has no effect.

import { sameJson } from '../../crdt/canonical.ts';
import type { RecordKey } from '../../crdt/record.ts';
import { assert } from '../../lib/assert.ts';
import type { Transaction } from './app.ts';
import { append } from './append.ts';
import type { DurableVotes, IssuanceLog } from './issuance-log.ts';
import { readLogged, votesKey } from './rows.ts';
import { saveBacklog } from './scan.ts';
import { voteFileText } from './vote-file.ts';
import type { Ballot } from './votes.ts';
import { type SlotEffect, type SlotInput, step } from './write-slot.ts';

/** The key that is notified when the log grows. */
export function growthKey({ policy }: IssuanceLog): RecordKey {
  return { kind: 'log.batch', id: policy.id };
}

/** Returns the effects, which include the messages to send. */
export function advance(
  tx: Transaction,
  log: IssuanceLog,
  input: SlotInput,
): readonly SlotEffect[] {
  const { slot, durable } = log;
  assert(
    slot !== undefined && durable !== undefined,
    'the issuance log must be initialized before a Paxos step',
  );
  const [after, effects] = step(slot, input);
  let { head } = durable;
  for (const effect of effects) {
    if (effect.kind !== 'append') continue;
    head = append(tx, log.policy.id, effect.place, effect.batch, head);
  }
  // There are no cache misses from here on, so memory may change.
  const left = input.kind === 'left' ? { left: after.votes.place } : {};
  if (after.votes !== durable.votes)
    persistVotes(tx, log, { ...durable, ...left, votes: after.votes, head });
  log.slot = after;
  for (const effect of effects) {
    if (effect.kind === 'outvoted') log.outvoted(effect.epoch, tx.now.monoMs);
    if (effect.kind !== 'append') continue;
    log.noteAppended(effect.place, effect.batch.entries.map(readLogged), tx.now.monoMs);
    saveBacklog(tx, log);
    tx.notify(growthKey(log));
    if (input.kind === 'learned' || sameJson(effect.batch.voters, slot.votes.voters)) continue;
    // The change protects the log only once the new voters know of it.
    log.beginRollCall(tx.now.monoMs);
    tx.mark('the log changed its voters');
  }
  return effects;
}

/** Persists changed votes, and counts the write. */
export function persistVotes(tx: Transaction, log: IssuanceLog, next: DurableVotes): void {
  const { votes } = next;
  const epoch = Math.max(next.epoch, epochOf(votes.promised), epochOf(votes.accepted?.ballot));
  save(tx, log, { ...next, epoch, count: next.count + 1 });
}

/** Writes the votes to the database and to the vote file. */
export function save(tx: Transaction, log: IssuanceLog, durable: DurableVotes): void {
  log.durable = durable;
  tx.write(votesKey(log.policy.id), { ...durable, votes: durable.votes as never });
  tx.sidecar = voteFileText(durable);
}

function epochOf(ballot: Ballot | null | undefined): number {
  return ballot?.epoch ?? 0;
}
