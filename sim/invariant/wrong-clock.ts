// With the option `clockCheck`, compares each node's verdict on its own clock with the true clocks.
// Until the first jump, no request may be refused wrongly. Otherwise, requests are judged once the
// clocks have been steady and all nodes ready for a while. A fault other than a jump or a restart
// can hide a peer's clock, which excuses a wrong verdict until the nodes have synced again.

import type { Now } from '../../core/lib/time.ts';
import type { Checker, Finding } from '../check/checker.ts';
import { nodeFinding } from '../check/explanation.ts';
import type { Invariant } from '../check/invariants.ts';
import { MS } from '../lib/clock.ts';
import { CLIENTS, endUs } from '../plan/plan.ts';
import type { Observation } from '../world/observation.ts';
import { WRONG_CLOCK } from '../world/shell.ts';
import type { WorldView } from '../world/world.ts';

/** The gap from which a clock is wrong. */
const LIMIT_MS = 600_000;
/** The time that a response may spend on the network. */
const TRANSIT_MS = 30_000;
/** Clocks this close agree, and a gap must exceed the tolerance by this much to count. */
const SLACK_MS = 5_000;
/** A verdict may take this many gossip intervals, or this many checks of the host. */
const STEADY_INTERVALS = 4;
const CHECK_MS = 2_000;

/** Faults that leave nothing behind once they have ended. */
const TRANSIENT: ReadonlySet<string> = new Set(['partition', 'link', 'message', 'pause', 'disk']);
/** A clock that has drifted less than this changes no verdict. */
const DRIFT_MS = 1000;

/** What has happened to the clocks and their reports. */
class Past {
  /** The peers that each process has synced with. */
  readonly synced: Set<string>[] = [];
  readonly jumped = new Set<number>();
  /** Each machine's clocks when the run began. */
  first: readonly Now[] | undefined;
  steadyFromUs = 0;
  hiddenUntilUs = -Infinity;
  /** When a message between two nodes was last lost. */
  lostUs = -Infinity;
}

export function wrongClock(): Checker {
  const past = new Past();
  return {
    name: 'wrong-clock',
    watches: ['start', 'step', 'note', 'fault', 'dropped'],
    observe: (seen, world) => {
      if (world.options.clockCheck === 0 || world.phase !== 'safety') return undefined;
      follow(past, seen, world);
      if (seen.kind === 'note' && seen.text === WRONG_CLOCK)
        return judge(past, seen.node, false, world);
      if (seen.kind !== 'step' || seen.input.kind !== 'request') return undefined;
      return seen.input.via === undefined ? judge(past, seen.node, true, world) : undefined;
    },
  };
}

function follow(past: Past, seen: Observation, { nodes }: WorldView): void {
  const isUnready = nodes.some(({ isReady }) => !isReady);
  if (seen.kind === 'start' || seen.kind === 'fault' || isUnready) past.steadyFromUs = seen.atUs;
  if (seen.kind === 'start') {
    past.first ??= nodes.map((node) => node.now());
    past.synced[seen.node] = new Set();
  } else if (seen.kind === 'dropped') {
    if (seen.message.from < CLIENTS && seen.message.to < CLIENTS) past.lostUs = seen.atUs;
  } else if (seen.kind === 'fault') {
    const { decision } = seen;
    const isJump = decision.kind === 'clock' && decision.monoByUs === 0 && !decision.wallPpm;
    const untilUs = TRANSIENT.has(decision.kind) ? Math.max(seen.atUs, endUs(decision)) : Infinity;
    if (isJump) past.jumped.add(decision.node);
    else if (decision.kind !== 'crash') past.hiddenUntilUs = Math.max(past.hiddenUntilUs, untilUs);
  } else if (seen.kind === 'step') {
    const { node, input, effects } = seen;
    if (input.kind === 'sync-response') past.synced[node]!.add(input.from);
    const isRemoval = effects.some((one) => {
      return one.kind === 'members' && one.removed.length + one.leaving.length > 0;
    });
    if (isRemoval || (input.kind === 'command' && input.command.kind === 'confirm-clock'))
      past.hiddenUntilUs = Infinity;
  }
}

function judge(past: Past, node: number, isServed: boolean, world: WorldView): Finding | undefined {
  const times = world.nodes.map((each) => each.now().wallMs);
  const gaps = times.filter((_, index) => index !== node).map((ms) => ms - times[node]!);
  const isSteady = world.nowUs >= past.steadyFromUs + steadyUs(world);
  if (isServed && !isSteady) return undefined;
  // After a jump, a node also goes by whose clock it was, so a single peer is enough.
  const outvoted =
    past.jumped.size > 0 ? undefined : isOutvoted(gaps, past.synced[node]!.size, world);
  const cutOff = isSteady ? isCutOff(node, gaps, past, world) : undefined;
  if (gaps.length > 0 && (outvoted ?? cutOff) !== undefined) world.judged();
  if (outvoted !== isServed && cutOff !== isServed) return undefined;
  if (world.excused('clock-doubt', mayBeMisled(past, isServed, world))) return undefined;
  const [ifServed, ifRejected]: [Invariant, Invariant] =
    outvoted === isServed
      ? [
          'a node with a wrong clock serves no clients',
          'one peer cannot take a node out of service',
        ]
      : [
          'a node isolated by its clock serves no clients',
          'a node with the right clock keeps serving',
        ];
  const what = `${isServed ? 'serves' : 'rejects'} a client; peers are ${gaps} ms ahead`;
  return nodeFinding(world, isServed ? ifServed : ifRejected, node, what);
}

function steadyUs({ options }: WorldView): number {
  return STEADY_INTERVALS * Math.max(options.gossipIntervalMs, CHECK_MS) * MS;
}

/** Whether a clock has drifted, or the nodes may not have synced since a fault hid their clocks. */
function mayBeMisled(past: Past, isServed: boolean, world: WorldView): boolean {
  const { nodes, nowUs, options } = world;
  const hasDrifted = nodes.some((node) => {
    return Math.abs(node.now().monoMs - past.first![node.index]!.monoMs - nowUs / MS) > DRIFT_MS;
  });
  // A node serves with a wrong clock unless it has lately heard that a peer can.
  const untilUs = Math.max(past.hiddenUntilUs, isServed ? past.lostUs : -Infinity);
  const intervals = 1 + 2 * nodes.length;
  const resyncMs = intervals * options.gossipIntervalMs + options.exchangeTimeoutMs;
  return hasDrifted || nowUs < untilUs + resyncMs * MS + steadyUs(world);
}

/** False unless two peers are far off in one direction. True if all agree, and two have synced. */
function isOutvoted(gaps: number[], synced: number, { options }: WorldView): boolean | undefined {
  const farMs = Math.min(LIMIT_MS - TRANSIT_MS, options.clockToleranceSecs * 500);
  if ([1, -1].every((sign) => gaps.filter((ms) => sign * ms > farMs).length < 2)) return false;
  const peersAgree = Math.max(...gaps) - Math.min(...gaps) < LIMIT_MS - TRANSIT_MS;
  const isFar = gaps.every((ms) => Math.abs(ms) >= LIMIT_MS + TRANSIT_MS);
  return (synced >= 2 && peersAgree && isFar) || undefined;
}

/**
 * False if the clock agrees with a majority. True if it is far from all others or beyond their
 * tolerance, and they agree. Of two nodes that started with the same time, it is the one whose clock has jumped.
 */
function isCutOff(node: number, gaps: number[], past: Past, world: WorldView) {
  const { nodes, clockToleranceSecs } = world.options;
  const { jumped, first } = past;
  if (2 * (gaps.filter((ms) => Math.abs(ms) < SLACK_MS).length + 1) > nodes) return false;
  const wrongMs = Math.min(clockToleranceSecs * 1000 + SLACK_MS, LIMIT_MS + TRANSIT_MS);
  if (gaps.some((ms) => Math.abs(ms) < wrongMs)) return undefined;
  if (gaps.length > 1) return Math.max(...gaps) - Math.min(...gaps) < SLACK_MS || undefined;
  const hasWitness =
    jumped.size === 1 && world.nodes.some(({ index, boot }) => boot === 1 && !jumped.has(index));
  const hadSameTime = first![0]!.wallMs === first![1]!.wallMs;
  return hasWitness && hadSameTime ? jumped.has(node) : undefined;
}
