// Rollback detection for Paxos acceptor state. The vote file is next to the log's key, so a
// database restore does not rewind it. It holds the voter id, a count of writes and the log size at
// which this node became the sole voter, if it did. A mismatch means that votes were lost.
// Invariant: the database is written first, then the file, and only then is a vote sent. So after a
// crash the file may be slightly behind, but never ahead.

import type { DurableVotes } from './issuance-log.ts';
import { hasAllVotes } from './votes.ts';

/** The most vote writes in one commit, and so how far the file may be behind. */
const MAX_AT_ONCE = 64;

type Written = Pick<DurableVotes, 'voter' | 'count' | 'left'>;

export function voteFileText({ voter, count, left }: Written): string {
  return `${voter}${left === undefined ? '' : `+${left}`} ${count}\n`;
}

/** Parses the vote file. `written` is NaN if the count is missing. */
function readText(text = ''): {
  readonly owner: string | undefined;
  readonly written: number;
  readonly left: number;
} {
  const [voter = '', written] = text.trim().split(' ');
  const [owner, left = -1] = voter.split('+');
  return { owner, written: Number(written), left: Number(left) };
}

/** Whether this node may have cast votes that its database lacks. `text` is the vote file. */
export function hasLostVotes(
  { voter, count }: Pick<DurableVotes, 'voter' | 'count'>,
  text: string | undefined,
  founder: string,
): boolean {
  const { owner, written } = readText(text);
  // A file that was copied from another node with the key says nothing about this one. The
  // founder's file is created with the key, so without it the founder could begin the log twice.
  if (owner !== voter) return count > 0 || voter === founder;
  return !(written <= count && count <= written + MAX_AT_ONCE);
}

/**
 * Whether the file must be rewritten before any more votes. If it is not writable, each restart may
 * leave it one further behind, until the votes would count as lost.
 */
export function isFarBehind(
  { count }: Pick<DurableVotes, 'count'>,
  text: string | undefined,
): boolean {
  return count - readText(text).written > MAX_AT_ONCE / 2;
}

/**
 * The count to continue with after votes were lost: higher than any that can have been written.
 * Otherwise the next old backup to be restored could pass for the latest.
 */
export function countBeyond(
  { voter, count }: Pick<DurableVotes, 'voter' | 'count'>,
  text: string | undefined,
): number {
  const { owner, written } = readText(text);
  return owner === voter && written > count ? written + MAX_AT_ONCE : count;
}

/** The log size at which this node last became the sole voter, even if its database is older. */
export function soleVoterSince({ voter, left = -1 }: Written, text: string | undefined): number {
  const beside = readText(text);
  return beside.owner === voter ? Math.max(left, beside.left) : left;
}

/**
 * Whether lost votes are unrecoverable, because this node was the sole voter at this index or
 * later. It can then only continue from the log of another node that followed it.
 */
export function isUnrecoverable({
  votes,
  left = -1,
}: Pick<DurableVotes, 'votes' | 'left'>): boolean {
  return !hasAllVotes(votes) && (votes.place <= left || votes.voters.length === 1);
}
