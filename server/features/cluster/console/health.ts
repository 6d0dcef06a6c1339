// Judges the cluster from this node's status: the state of each node, and the problems in words.
// Invariant: the cluster counts as healthy only if there is no problem to report. The console, the
// CLI and the findings (../checks.ts) report the same problems, but the findings excuse a restart.
// Never here: the cluster's rules (core/features/cluster/commands.ts says what the answer holds).

import { DUPLICATE_FIX, DUPLICATE_REASON } from '../../../../core/gossip/members/duplicates.ts';
import { explainOtherProtocol } from '../../../../core/gossip/versions/protocol.ts';
import type { Advice, NextStep } from '../../../../core/lib/explanation.ts';
import { formatDuration, formatOffset, pluralize } from '../../../../core/lib/time.ts';
import { OUTDATED_PEER, OUTDATED_SECRET } from '../../../../io/peer/contact-errors.ts';
import { ONE_WAY_FIX, oneWayText } from '../../../../io/peer/one-way-links.ts';
import { hostOf, type Tone } from '../../../console/format.ts';
import { nodeName, removalCommand } from '../../../health/check.ts';
import type { ClusterStatus, MemberStatus } from '../schemas.ts';
import { driftText, oddNodes } from './drift.ts';

export type ProblemCode =
  | 'not-ready'
  | 'node-unreachable'
  | 'peer-never-reached'
  | 'peer-name-shared'
  | 'removed-node-serving'
  | 'one-way-link'
  | 'secret-outdated'
  | 'data-differs'
  | 'peer-unconfirmed'
  | 'own-url-broken'
  | 'strict-without-peer'
  | 'clock-skew'
  | 'settings-differ';

export interface Problem {
  readonly code: ProblemCode;
  /** The ID or URL of a node, or the name of a setting. */
  readonly subject: string;
  readonly text: string;
  readonly details?: readonly string[];
  readonly fix?: string;
  /** Completes the fix. */
  readonly command?: string;
}

interface Condition {
  readonly text: string;
  readonly tone: Tone;
  readonly problem?: Problem;
}

export interface NodeState extends Condition {
  readonly name: string;
  readonly url: string;
  readonly version?: string | null | undefined;
  /** Missing for this node, and for a peer that it has not reached yet. */
  readonly member?: MemberStatus;
}

export interface Health {
  /** `unconfirmed`: no fault is known, but some nodes have not been checked lately. */
  readonly verdict: 'healthy' | 'unconfirmed' | 'degraded';
  readonly reachable: number;
  /** This node, then the members, then the peers that it has not reached yet. */
  readonly nodes: readonly NodeState[];
  /** URLs of the members that were reachable at their last sync, which is overdue. */
  readonly unconfirmed: readonly string[];
  readonly problems: readonly Problem[];
}

export const DRIFT_FIX =
  'use the same value on every node, then reload or restart the changed nodes';

export const REMOVED_FIX: NextStep = {
  fix: 'to bring it back with its data, stop it and run',
  command: 'akamu node rejoin',
};

const SHARED_NAME_FIX: NextStep = {
  fix: "list each node's own address in [gossip] peers, instead of a name that nodes share, then run",
  command: 'akamu reload',
};

const NO_SOURCE_FIX: NextStep = {
  fix: 'start its peers. If they are lost or never had data, run',
  command: 'akamu node stop-waiting',
};

const COPY_FIX = 'run only one copy of it, and restart that one unless it serves within a minute';

const START_PEER: NextStep = {
  fix: 'start that node, or correct [gossip] peers and run',
  command: 'akamu reload',
};

const SETTINGS_DIFFER: Condition = { text: 'settings differ', tone: 'bad' };
/** The problem is this node's. */
const REFUSING: Condition = { text: 'refuses this node', tone: 'warn' };

const MAX_SKEW_SECS = 5;

export function healthOf(status: ClusterStatus): Health {
  const { members, strangers } = status;
  const answered = members.filter(({ reachable }) => reachable === true);
  const unconfirmed = answered.filter(({ syncOverdue }) => syncOverdue).map(({ url }) => url);
  const peers = members.map((member): NodeState => {
    const { node, url, version } = member;
    return {
      name: nodeName(status.names, node),
      url,
      version,
      member,
      ...judgeMember(status, member),
    };
  });
  const self = ownState(status);
  const nodes = [
    self,
    ...peers.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true })),
    ...strangers.map((url) => unknownPeerState(status, url)),
  ];
  // To a node that has cut its own links, healthy peers look unreachable.
  const reported = isolationFix(status) === undefined ? nodes : [self];
  const others = setupProblems(status);
  const isDegraded = others.length > 0 || nodes.some(({ tone }) => tone === 'bad');
  return {
    verdict: isDegraded ? 'degraded' : unconfirmed.length > 0 ? 'unconfirmed' : 'healthy',
    reachable: 1 + answered.length - unconfirmed.length,
    nodes,
    unconfirmed,
    problems: [...reported.flatMap(({ problem }) => problem ?? []), ...others],
  };
}

/** Advice for a node that has not synced. It is `stop-waiting` only if no other cause is known. */
export function adviseWait(
  wait: Pick<ClusterStatus, 'sharedNames' | 'secretRefusedBy' | 'awaitsData' | 'source'>,
  protocolMismatch: Advice | undefined,
): Advice | undefined {
  if (wait.sharedNames.length > 0) return SHARED_NAME_FIX;
  if (wait.secretRefusedBy.length > 0) return OUTDATED_SECRET;
  return wait.awaitsData && wait.source === null ? (protocolMismatch ?? NO_SOURCE_FIX) : undefined;
}

export function reachableText({ reachable, nodes }: Health): string {
  return `${reachable} of ${pluralize(nodes.length, 'node')} reachable`;
}

export function lastSyncText({ lastExchangeMs }: MemberStatus): string {
  if (lastExchangeMs === null) return 'not yet';
  return lastExchangeMs < 1000 ? 'just now' : `${formatDuration(lastExchangeMs)} ago`;
}

export function skewText(secs: number): string {
  return secs === 0 ? 'no skew' : `${formatOffset(secs * 1000)} ${secs > 0 ? 'ahead' : 'behind'}`;
}

function ownState(status: ClusterStatus): NodeState {
  const { node, url, version, ready, reason } = status;
  const self = { name: nodeName(status.names, node), url, version };
  if (status.secretRefusedBy.length > 0 && !isolationFix(status))
    return { ...self, ...outdatedSecret(node, OUTDATED_SECRET.problem, OUTDATED_SECRET.fix) };
  if (ready && hasOddSetting(status, node)) return { ...self, ...SETTINGS_DIFFER };
  if (ready) return { ...self, text: 'ready', tone: 'good' };
  const refused = status.members.find(({ otherProtocol }) => otherProtocol !== undefined);
  const mismatch = refused && judgeMember(status, refused).problem;
  // Any other advice comes with a problem of its own.
  const hasNoSource = adviseWait(status, mismatch) === NO_SOURCE_FIX;
  const awaited = hasNoSource ? status.missingPeers.join(', ') : undefined;
  const text = `this node is not ready${reason === null ? '' : `: ${reason}`}${awaited ? ` (${awaited})` : ''}`;
  const cutOffFix = status.isCutOff && { fix: 'start or reconnect a peer' };
  const next = isolationFix(status) ?? (hasNoSource ? NO_SOURCE_FIX : cutOffFix);
  return { ...self, ...bad('not ready', { code: 'not-ready', subject: node, text, ...next }) };
}

function bad(text: string, problem: Problem): Condition {
  return { text, tone: 'bad', problem };
}

function outdatedSecret(subject: string, text: string, fix: string): Condition {
  return bad('outdated secret', { code: 'secret-outdated', subject, text, fix });
}

/** The next step for a removed or duplicate node. Undefined for any other node. */
function isolationFix({ node, ready, removed, isDuplicate }: ClusterStatus): NextStep | undefined {
  if (ready) return undefined;
  if (removed.includes(node)) return REMOVED_FIX;
  return isDuplicate ? { fix: DUPLICATE_FIX } : undefined;
}

function unknownPeerState(status: ClusterStatus, url: string): NodeState {
  if (status.secretRefusedBy.includes(url)) return { name: hostOf(url), url, ...REFUSING };
  const problem: Problem = {
    code: 'peer-never-reached',
    subject: url,
    text: `${url} has not been reached yet${because(status, url)}`,
    ...(reportsDuplicate(status.reasons[url]) ? { fix: COPY_FIX } : START_PEER),
  };
  return { name: hostOf(url), url, text: 'no contact yet', tone: 'bad', problem };
}

function judgeMember(status: ClusterStatus, member: MemberStatus): Condition {
  const { node, url, blocked, reachable, lagEvents, otherProtocol } = member;
  const name = nodeName(status.names, node);
  if (status.secretRefusedBy.includes(url)) return REFUSING;
  if (member.hasOutdatedSecret)
    return outdatedSecret(
      node,
      `${name}, or a copy of it, ${OUTDATED_PEER.problem}`,
      OUTDATED_PEER.fix,
    );
  if (otherProtocol !== undefined) {
    const { problem: text, fix } = explainOtherProtocol(
      withUrl(name, url),
      status.protocol,
      otherProtocol,
    );
    return bad('incompatible', { code: 'node-unreachable', subject: node, text, fix });
  }
  if (reachable !== true && !blocked) {
    return bad(
      reachable === null ? 'no contact since start' : 'unreachable',
      outage(status, member),
    );
  }
  if (member.digest === 'different') {
    const text = `${name} has the same events, but different data`;
    const fix = 'wait for the nodes to repair this, and check their logs for disk errors';
    return bad('data differs', { code: 'data-differs', subject: node, text, fix });
  }
  if (blocked) {
    const text = oneWayText(withUrl(name, url), blocked, status.reasons[url]);
    return bad('one-way link', { code: 'one-way-link', subject: node, text, fix: ONE_WAY_FIX });
  }
  if (hasOddSetting(status, node)) return SETTINGS_DIFFER;
  if (member.syncOverdue) {
    const problem: Problem = {
      code: 'peer-unconfirmed',
      subject: node,
      text: `${name} may be down: this node has not checked it lately`,
      fix: "list the other nodes in this node's [gossip] peers, then run",
      command: 'akamu reload',
    };
    return { text: 'unconfirmed', tone: 'warn', problem };
  }
  if (isSkewed(member)) return { text: 'clock skew', tone: 'warn' };
  const isInSync = lagEvents !== null && lagEvents.there + lagEvents.here === 0;
  return { text: isInSync ? 'in sync' : 'syncing', tone: 'good' };
}

function outage(
  status: ClusterStatus,
  { node, url, lastExchangeMs, hasCopy }: MemberStatus,
): Problem {
  const period =
    lastExchangeMs === null ? 'since this node started' : `for ${formatDuration(lastExchangeMs)}`;
  const state = `${withUrl(nodeName(status.names, node), url)} has been unreachable ${period}`;
  const problem = { code: 'node-unreachable', subject: node } as const;
  // Removing it would also stop the copy that is to stay.
  if (hasCopy)
    return { ...problem, text: `${state}: a copy of it is or was running`, fix: COPY_FIX };
  const text = state + because(status, url);
  if (status.awaitsData)
    return { ...problem, text, fix: 'start it, or check the network; this node may need its data' };
  // Otherwise both sides of a partition might remove each other.
  const isAlone = status.members.length > 1 && status.members.every((each) => !each.reachable);
  const first = isAlone
    ? "check this node's own network first, because it reaches no peer"
    : 'start it, or check the network';
  return {
    ...problem,
    text,
    fix: `${first}. If that node is permanently gone, run`,
    command: removalCommand(status.names, node),
  };
}

/** The problems that a node can have on top of its condition: its URLs, clock and settings. */
function setupProblems(status: ClusterStatus): readonly Problem[] {
  const { url, members, sharedNames, stillServing, settingsDrift } = status;
  const urlError = because(status, url);
  const brokenUrl: Problem = {
    code: 'own-url-broken',
    subject: url,
    text: `this node's URL ${url} does not work${urlError}`,
    fix: 'set [gossip] advertise_url to an address of this node, and restart it',
  };
  const alone: Problem = {
    code: 'strict-without-peer',
    subject: status.node,
    text: 'this node cannot issue or revoke, because strict durability needs a second node',
    fix: 'add a node (see docs/guide/cluster.md), or set [gossip] durability = "replicated" and restart',
  };
  return [
    ...(status.ready && status.needsPeer ? [alone] : []),
    ...(urlError === '' ? [] : [brokenUrl]),
    ...sharedNames.map((subject): Problem => {
      const text = `${subject} has several addresses, but has led only to this node, so others may be serving with separate data`;
      return { code: 'peer-name-shared', subject, text, ...SHARED_NAME_FIX };
    }),
    ...stillServing.map((subject): Problem => {
      const text = `the removed node at ${subject} is still serving, with separate data`;
      const fix =
        'stop it but keep its database, and see "If two nodes have removed each other" in docs/topics/nodes.md';
      return { code: 'removed-node-serving', subject, text, fix };
    }),
    ...members.filter(isSkewed).map(({ node, clockSkewSecs }): Problem => {
      const text = `the clock of ${nodeName(status.names, node)} is ${skewText(clockSkewSecs!)}`;
      const fix = 'check time synchronization (NTP) on that node and on this one';
      return { code: 'clock-skew', subject: node, text, fix };
    }),
    ...settingsDrift.map((drift): Problem => {
      const words = driftText(drift, status.node, (node) => nodeName(status.names, node));
      return { code: 'settings-differ', subject: drift.setting, ...words, fix: DRIFT_FIX };
    }),
  ];
}

function hasOddSetting({ settingsDrift }: ClusterStatus, node: string): boolean {
  return settingsDrift.some((drift) => oddNodes(drift).includes(node));
}

function withUrl(name: string, url: string): string {
  return name === hostOf(url) ? url : `${name} at ${url}`;
}

function because({ reasons }: ClusterStatus, url: string): string {
  return reasons[url] === undefined ? '' : `: ${reasons[url]}`;
}

function isSkewed({ clockSkewSecs }: MemberStatus): boolean {
  return Math.abs(clockSkewSecs ?? 0) > MAX_SKEW_SECS;
}

/** A peer's 503 response has only text to show that it is a duplicate. */
export function reportsDuplicate(reason: string | null | undefined): boolean {
  return reason?.includes(DUPLICATE_REASON) ?? false;
}
