// The small file beside the log's key, which no restore of the database takes back: who votes there,
// and how often the votes were written; and at which size of the log this node went on alone, if it did.
// Where it and the database disagree, votes were lost.
// Invariant: the database is written first and the file before anybody hears of a vote. So after a
// crash the file may be a little behind, and is never ahead.

import type { DurableVotes } from './issuance-log.ts';
import { remembers } from './votes.ts';

/** Votes that one commit can hold: so far the file may be behind. */
const MAX_AT_ONCE = 64;

type Written = Pick<DurableVotes, 'voter' | 'count' | 'left'>;

export function voteFileText({ voter, count, left }: Written): string {
  return `${voter}${left === undefined ? '' : `+${left}`} ${count}\n`;
}

/** Who votes, and how often the votes were written; NaN where the text says nothing of it. */
function readText(text = ''): {
  readonly owner: string | undefined;
  readonly written: number;
  readonly left: number;
} {
  const [who = '', written] = text.trim().split(' ');
  const [owner, left = -1] = who.split('+');
  return { owner, written: Number(written), left: Number(left) };
}

/** Whether this node may have voted what its database does not know. `text`: without a file, none. */
export function hasLostVotes(
  { voter, count }: Pick<DurableVotes, 'voter' | 'count'>,
  text: string | undefined,
): boolean {
  const { owner, written } = readText(text);
  // Copied with the key from another node, it says nothing of this one.
  if (owner !== voter) return count > 0;
  return !(written <= count && count <= written + MAX_AT_ONCE);
}

/**
 * Whether the file has to catch up before there are more votes. Where it cannot be written, each start may
 * leave it one behind, until the votes would count as lost.
 */
export function isFarBehind(
  { count }: Pick<DurableVotes, 'count'>,
  text: string | undefined,
): boolean {
  return count - readText(text).written > MAX_AT_ONCE / 2;
}

/**
 * The count to go on with when votes are lost: more than there can ever have been. With less in the file,
 * the next old database that is put back would pass for the newest.
 */
export function countBeyond(
  { voter, count }: Pick<DurableVotes, 'voter' | 'count'>,
  text: string | undefined,
): number {
  const { owner, written } = readText(text);
  return owner === voter && written > count ? written + MAX_AT_ONCE : count;
}

/** Where this node went on alone the last time, also if its database is from before that. */
export function leftAt({ voter, left = -1 }: Written, text: string | undefined): number {
  const beside = readText(text);
  return beside.owner === voter ? Math.max(left, beside.left) : left;
}

/**
 * Whether nobody can tell how this node has voted: it went on alone here or later, and has forgotten that.
 * Then only the log of another node, which has followed it, leads on.
 */
export function isBeyondRecall({
  votes,
  left = -1,
}: Pick<DurableVotes, 'votes' | 'left'>): boolean {
  return !remembers(votes) && (votes.place <= left || votes.voters.length === 1);
}
