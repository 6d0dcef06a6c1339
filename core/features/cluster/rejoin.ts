// Decides whether a stopped node may take a new ID and keep its data, which is how a removed node
// returns. Its data includes the removals that it knows of, and those then replicate.
// Invariant: it is refused if it would stop a node that is known to run, or merge a forked issuance log.

import { done, type Result, refusal } from '../../runtime/result.ts';

export interface KnownNode {
  readonly node: string;
  /** Its last URL; null if only its removal is known. */
  readonly url: string | null;
}

/** Why it is unknown whether a node runs at a URL. */
export interface ProbeFailure {
  readonly reason: string;
  /** Something accepted the connection. */
  readonly isListening: boolean;
}

export interface RejoinState {
  readonly self: string;
  /** By its database and its journal. Either list may include this node. */
  readonly members: readonly KnownNode[];
  readonly removed: readonly KnownNode[];
  /** The URLs at which nodes respond now, by node ID. */
  readonly running: ReadonlyMap<string, string>;
  /** By URL. */
  readonly failures: ReadonlyMap<string, ProbeFailure>;
  /** The operator has made sure that no unidentified server is a removed node. */
  readonly isForced: boolean;
  readonly peers: readonly string[];
  readonly discovery: boolean;
  /** Undefined without an issuance log. */
  readonly voters: readonly string[] | undefined;
}

export interface RejoinPlan {
  readonly former: string;
  /** The other nodes whose removal it will pass on. */
  readonly removed: readonly KnownNode[];
  /** Those of them that may still be running. */
  readonly unchecked: readonly (KnownNode & ProbeFailure)[];
}

const NO_URL: ProbeFailure = { reason: 'its URL is unknown', isListening: false };

const NOT_REMOVED = refusal(
  'conflict',
  'this node is still a member of its cluster, as far as it knows',
  'start it. If it then reports that it was removed, stop it and try again',
);

const LOG_ENDS = refusal(
  'conflict',
  'the issuance log cannot continue, because it may have forked or has too few voters left',
  'set [mtc] enabled = false on every node, and try again. Then see “Start a new log” in ' +
    'docs/topics/issuance-log.md',
);

export function planRejoin(state: RejoinState): Result<RejoinPlan> {
  const { self, running, peers, discovery, voters } = state;
  const members = state.members.filter(({ node }) => node !== self);
  const removed = state.removed.filter(({ node }) => node !== self);
  const isRunning = ({ node }: KnownNode): boolean => running.has(node);
  if (running.has(self)) {
    const error = `a copy of this node is running at ${running.get(self)}`;
    return refusal('conflict', error, 'stop it first');
  }
  // A node gets no removal notice from nodes that it has removed, so it may not know.
  const mayBeRemoved = removed.length > 0 && !members.some(isRunning);
  if (!mayBeRemoved && !state.removed.some(({ node }) => node === self)) return NOT_REMOVED;
  const atRisk = removed.find(isRunning);
  if (atRisk !== undefined) {
    return refusal(
      'conflict',
      `rejoining would stop the node at ${running.get(atRisk.node)}, which this node has removed`,
      'stop that node too, and run akamu node rejoin on both before you start them',
    );
  }
  if (peers.length === 0 && !(discovery && members.length > 0)) {
    const fix = "add another node's URL to [gossip] peers, and try again";
    return refusal('conflict', 'this node has no peer to rejoin', fix);
  }
  if (voters !== undefined && !canLogContinue(voters, members)) return LOG_ENDS;
  const unchecked = removed.flatMap((each) => {
    const failure = each.url === null ? NO_URL : state.failures.get(each.url);
    return failure === undefined ? [] : { ...each, ...failure };
  });
  const unidentified = unchecked.filter(({ isListening }) => isListening);
  if (unidentified.length > 0 && !state.isForced) {
    const urls = new Set(unidentified.map(({ url, reason }) => `${url} (${reason})`));
    return refusal(
      'conflict',
      `cannot identify the server at ${[...urls].join(' or ')}`,
      'if it is a node that this one has removed, stop it and run akamu node rejoin there too. ' +
        'Otherwise pass --force',
    );
  }
  return done({ former: self, removed, unchecked });
}

/** A new ID has no vote, so the other members must be a majority, or the last of two voters. */
function canLogContinue(voters: readonly string[], members: readonly KnownNode[]): boolean {
  const { length } = members.filter(({ node }) => voters.includes(node));
  return 2 * length > voters.length || (voters.length === 2 && length === 1);
}
