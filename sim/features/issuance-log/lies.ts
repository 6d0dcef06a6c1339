// Byzantine messages about the issuance log: denied votes, batches that were never chosen, and one
// ballot with a different batch for each receiver.
// The rules in sim/world/byzantine-messages.ts apply.

import { toBase64 } from '../../../core/lib/bytes.ts';
import { isJsonObject, type Json } from '../../../core/lib/json.ts';
import type { Lie, Members, PollLies } from '../../world/byzantine-messages.ts';

/** The hash of a log that no node has. */
const OTHER_HEAD = toBase64(new Uint8Array(32));

const LIES: readonly Lie[] = [
  {
    name: 'a vote for the log is denied',
    page: (answer) => {
      const { votes } = answer;
      if (!isJsonObject(votes) || votes['accepted'] === null) return undefined;
      return { ...answer, votes: { ...votes, accepted: null } };
    },
  },
  {
    name: 'a batch that was never chosen',
    page: (answer) => withBatch(answer, (entries) => entries.toReversed()),
  },
  {
    name: 'a log longer than anybody has',
    page: (answer, { draw }) => ({ ...answer, size: draw.below(1_000_000) }),
  },
  {
    name: 'another log of the same name',
    page: (answer) => ({ ...answer, isFork: true }),
    ask: (question) => ({ ...question, head: OTHER_HEAD }),
  },
  {
    name: 'a place where no batch begins',
    ask: (question, { draw }) => {
      return { ...question, place: Math.max(0, Number(question['place']) - 1 - draw.below(3)) };
    },
  },
  {
    name: 'an answer about the log without sense',
    page: (answer) => ({ ...answer, size: -1 }),
  },
  {
    name: 'an epoch far ahead',
    ask: (question) =>
      question['epoch'] === undefined ? undefined : { ...question, epoch: 2 ** 40 },
  },
  {
    name: 'a certificate with the entry of another',
    ask: (question) => withBatch(question, exchanged),
  },
  {
    name: 'one ballot for two batches',
    ask: (question, { reader }) => {
      return reader % 2 === 0 ? undefined : withBatch(question, (entries) => entries.toReversed());
    },
  },
];

export const LOG_LIES: PollLies = { lies: LIES, isAnswer: (response) => 'isFork' in response };

function withBatch(
  message: Members,
  change: (entries: readonly Json[]) => readonly Json[],
): Members | undefined {
  const { batch } = message;
  if (!isJsonObject(batch)) return undefined;
  const entries = batch['entries'] as readonly Json[];
  if (entries.length < 2) return undefined;
  return { ...message, batch: { ...batch, entries: change(entries) } };
}

/** Gives each certificate the entry of the next one. */
function exchanged(entries: readonly Json[]): readonly Json[] {
  const parts = entries.map((entry) => String(entry).split(' '));
  return parts.map(([serial], at) => `${serial} ${parts[(at + 1) % parts.length]![1]}`);
}
