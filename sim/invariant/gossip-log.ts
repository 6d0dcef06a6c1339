// Checks that gossip's log tells operators the truth: each warning and error has a cause that has
// occurred, and the lines that they wait for appear once, when they are due.
// Misses: lines that are not listed here, such as those of repairs (self-repair.ts) and of drift
// (member-status.ts); most fields.

import { MAX_RESENDS } from '../../core/gossip/sync/vector-codec.ts';
import { LIMITS } from '../../core/lib/limits.ts';
import type { Checker, Finding, Observed } from '../check/checker.ts';
import { nodeFinding } from '../check/explanation.ts';
import { type Judge, perTraffic, RESENT, type Traffic } from '../check/traffic.ts';
import type { Effect } from '../world/types.ts';
import type { WorldView } from '../world/world.ts';

const INVARIANT = 'the log reports what has happened';

const READY = 'node is ready to serve requests';
const UNCONFIRMED = 'writes that no peer has stored';

type Line = Extract<Effect, { kind: 'log' }>;

/** The events in a process that can justify a log line. */
class Past {
  steps = 0;
  resends = 0;
  wasReady = false;
  /** By peer, the last step before which a response from it was outstanding. */
  readonly awaited = new Map<string, number>();
  /** By URL, the handshakes that have ended there. */
  readonly handshakes = new Map<string, number>();
  /** The source of its download before this step, and when that was chosen. */
  source: { readonly peer: string; readonly monoMs: number } | undefined;
  /** By request, when each answer was held. */
  readonly held = new Map<number, number>();
  /** The answers that no peer has confirmed since the last warning, and its time. */
  unconfirmed = 0;
  warnedMonoMs = -Infinity;
  /** The peers whose first sync it has logged since the members last changed. */
  readonly merged = new Set<unknown>();
  hasLoggedMerge = false;
}

interface Case {
  readonly line: Line;
  readonly peer: string;
  readonly past: Past;
  readonly step: Observed<'step'>;
  readonly traffic: Traffic;
  readonly world: WorldView;
  /** The IDs of the nodes that have run an earlier release. */
  readonly older: ReadonlySet<string>;
}

const hasClone = ({ world, step }: Case) => world.ledger.wasDisplaced(world.nodes[step.node]!.id);

/** By the start of the message, whether its cause has occurred. */
const CAUSES: readonly (readonly [message: string, hasOccurred: (given: Case) => boolean])[] = [
  // The line follows the end of the barrier by a step.
  [
    'slow peer is delaying requests',
    ({ past, peer, traffic }) =>
      (past.awaited.get(peer) ?? -Infinity) >= past.steps - 1 ||
      !traffic.links.includes(traffic.to(peer)),
  ],
  [
    'no KEM key for peer',
    ({ past, peer }) => (past.handshakes.get(peer) ?? 0) >= LIMITS.handshakesBeforeWarning,
  ],
  [
    'download stalled',
    ({ past: { source }, peer, step }) =>
      source?.peer === peer && step.now.monoMs >= source.monoMs + LIMITS.downloadStallMs,
  ],
  ['unexpected sync message from peer', ({ past }) => past.resends > MAX_RESENDS],
  ['rejected invalid data from peer', mayReject],
  ['peer sent an invalid record', mayReject],
  ['peer speaks an older protocol', ({ older, peer }) => older.has(peer)],
  ['peer handshake rejected: this node was removed', isRemoved],
  ['peer handshake rejected', () => false],
  ['too many nodes', () => false],
  ['peer reported too many origins', () => false],
  ['this node was removed', ({ traffic }) => traffic.gossip.membership.isRemoved],
  [
    'this peer is the node itself',
    ({ peer, traffic }) => peer !== traffic.gossip.membership.self.url,
  ],
  ['another node has the same node ID', hasClone],
  ['another copy of this node is running', hasClone],
  ['serving without peers', ({ world, step }) => world.nodes[step.node]!.startedEmpty === true],
];

/** A handshake can arrive before the node has loaded its members from disk. */
function isRemoved({ line, step, traffic, world }: Case): boolean {
  const id = line.fields['node'] as string;
  const stored = world.nodes[step.node]!.disk.get('node', id);
  return traffic.gossip.membership.removed.has(id) || stored?.fields['status'] === 'removed';
}

class Process implements Judge {
  readonly #traffic: Traffic;
  readonly #past = new Past();
  readonly #older: ReadonlySet<string>;

  constructor(traffic: Traffic, older: ReadonlySet<string>) {
    this.#older = older;
    this.#traffic = traffic;
  }

  judge(step: Observed<'step'>, world: WorldView): Finding | undefined {
    const { node, input, effects, now } = step;
    const traffic = this.#traffic;
    const past = this.#past;
    past.steps++;
    if ((input.kind === 'handshake' || input.kind === 'handshake-failed') && input.url !== null)
      past.handshakes.set(input.url, (past.handshakes.get(input.url) ?? 0) + 1);
    if (traffic.hasNewMembers) past.merged.clear();
    let error = this.#readinessError(effects);
    for (const [at, effect] of effects.entries()) {
      if (effect.kind === 'mark' && effect.name === RESENT) past.resends++;
      else if ('isHeld' in effect && effect.isHeld) past.held.set(effect.request, now.monoMs);
      else if (effect.kind === 'release') error = this.#releaseError(step, at) ?? error;
      else if (effect.kind === 'log' && effect.target === 'gossip') {
        world.judged();
        const peer = effect.fields['peer'] as string;
        error ??= lineError({ line: effect, peer, past, step, traffic, world, older: this.#older });
      }
    }
    // A node that is downloading or has yielded holds its syncs back.
    const holdsBack = traffic.isLoading || !traffic.hasRounds;
    for (const link of traffic.allLinks) {
      if (link.inFlight > 0 || (holdsBack && traffic.links.includes(link)))
        past.awaited.set(link.peer, past.steps + 1);
    }
    error ??= this.#firstContactError();
    const { source } = traffic.gossip;
    if (source !== past.source?.peer)
      past.source = source === undefined ? undefined : { peer: source, monoMs: now.monoMs };
    return error === undefined ? undefined : nodeFinding(world, INVARIANT, node, error);
  }

  #readinessError(effects: readonly Effect[]): string | undefined {
    const { wasReady } = this.#past;
    const isReady = (this.#past.wasReady = this.#traffic.context.unready === undefined);
    const isLogged = effects.some((one) => one.kind === 'log' && one.message === READY);
    if (isLogged && wasReady) return 'logs again that it is ready';
    return isReady && !wasReady && !isLogged ? 'becomes ready without logging it' : undefined;
  }

  #firstContactError(): string | undefined {
    const { answered, links, gossip } = this.#traffic;
    const { wasReady, hasLoggedMerge } = this.#past;
    if (hasLoggedMerge || !wasReady || !answered?.isExhausted || !links.includes(answered))
      return undefined;
    if (gossip.missingPeers.length > 0) return undefined;
    return `has all the data of ${answered.peer} and is ready, but has not logged its first contact`;
  }

  /** An answer that no peer has confirmed needs a reason, and a warning unless one is recent. */
  #releaseError({ effects, now: { monoMs } }: Observed<'step'>, at: number): string | undefined {
    const { request, outcome } = effects[at] as Extract<Effect, { kind: 'release' }>;
    const { links, gossip, hasNewMembers } = this.#traffic;
    const past = this.#past;
    const heldMs = monoMs - past.held.get(request)!;
    past.held.delete(request);
    if (outcome === 'replicated') return undefined;
    const isUp = !hasNewMembers && links.some(({ peer }) => gossip.links.to(peer).isUp());
    if (isUp && heldMs < LIMITS.acknowledgeMs)
      return `stops waiting for a second disk after ${heldMs} ms, although a peer is up`;
    past.unconfirmed++;
    if (monoMs < past.warnedMonoMs + LIMITS.acknowledgeWarningMs) return undefined;
    const warning = effects.find((one) => one.kind === 'log' && one.message.endsWith(UNCONFIRMED));
    const requests = (warning as Line | undefined)?.fields['requests'] ?? 0;
    const { unconfirmed } = past;
    past.unconfirmed = 0;
    past.warnedMonoMs = monoMs;
    if (requests === unconfirmed) return undefined;
    return `warns of ${requests} answers without a second disk, instead of ${unconfirmed}`;
  }
}

export function gossipLog(): Checker {
  const older = new Set<string>();
  const hooks = perTraffic((traffic, { nodes }, node) => {
    const { id, release } = nodes[node]!;
    if (release !== undefined) older.add(id);
    return new Process(traffic, older);
  });
  return { name: 'gossip-log', assumesHonestPeers: true, ...hooks };
}

function lineError(given: Case): string | undefined {
  const { level, message, fields } = given.line;
  return (level === 'info' ? isTrue(given) : hasCause(given))
    ? undefined
    : `logs "${message}" ${JSON.stringify(fields)} without a cause`;
}

/** A node accepts all data of an honest peer, unless one of the two is damaged or older. */
function mayReject({ peer, step, world, older }: Case): boolean {
  const { ledger, nodes } = world;
  const ends = nodes.filter(({ index, id, ownId, formerIds }) => {
    return index === step.node || id === peer || ownId === peer || formerIds?.has(peer);
  });
  const isDamaged = ends.some(({ index }) => ledger.mayBeDamaged(index));
  const isOlder = older.has(peer) || older.has(nodes[step.node]!.id);
  return world.excused('disk-repair', isDamaged) || world.excused('earlier-release', isOlder);
}

function isTrue({ line, peer, past, traffic }: Case): boolean {
  if (line.message !== 'first-contact merge complete') return true;
  // Two members can share a URL for a while.
  const { members, peers } = traffic.gossip.membership;
  const isRepeat = past.merged.has(peer) && members.size === peers.length;
  past.merged.add(peer);
  past.hasLoggedMerge = true;
  return !isRepeat && traffic.gossip.isSynced;
}

function hasCause(given: Case): boolean {
  const { line, past, step } = given;
  if (line.message.endsWith(UNCONFIRMED)) return past.warnedMonoMs === step.now.monoMs;
  return CAUSES.find(([start]) => line.message.startsWith(start))?.[1](given) ?? true;
}
