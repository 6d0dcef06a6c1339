// With the option `clockCheck`, compares each node's verdict on its own clock with the true clocks.
// Until the first fault, no request may be refused wrongly. Otherwise, requests are judged once the
// clocks have been steady and all nodes ready for a while. A fault other than a jump or a restart
// can hide a peer's clock, so the checker stops there.

import type { Checker } from '../check/checker.ts';
import { nodeFinding } from '../check/explanation.ts';
import type { Invariant } from '../check/invariants.ts';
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

export function wrongClock(): Checker {
  /** The peers that each process has synced with. */
  const synced: Set<string>[] = [];
  const jumped = new Set<number>();
  let steadyFromUs = 0;
  let hasFault = false;
  let isHidden = false;
  return {
    name: 'wrong-clock',
    watches: ['start', 'step', 'note', 'fault'],
    observe: (seen, world) => {
      const { clockCheck, driftPpm, gossipIntervalMs } = world.options;
      if (clockCheck === 0 || driftPpm > 0 || isHidden || world.phase !== 'safety') return;
      if (seen.kind === 'start') synced[seen.node] = new Set();
      const isUnready = world.nodes.some(({ isReady }) => !isReady);
      if (seen.kind === 'start' || seen.kind === 'fault' || isUnready) steadyFromUs = seen.atUs;
      if (seen.kind === 'fault') {
        const { decision } = seen;
        hasFault = true;
        const isJump = decision.kind === 'clock' && decision.monoByUs === 0 && !decision.wallPpm;
        if (isJump) jumped.add(decision.node);
        else isHidden = decision.kind !== 'crash';
      }
      const isServed = seen.kind === 'step';
      if (isServed) {
        const { input } = seen;
        if (input.kind === 'sync-response') synced[seen.node]!.add(input.from);
        isHidden = seen.effects.some(
          (one) => one.kind === 'members' && one.removed.length + one.leaving.length > 0,
        );
        isHidden ||= input.kind === 'command' && input.command.kind === 'confirm-clock';
        if (input.kind !== 'request' || input.via !== undefined) return;
      } else if (seen.kind !== 'note' || seen.text !== WRONG_CLOCK) return;
      const { node } = seen;
      const times = world.nodes.map((each) => each.now().wallMs);
      const gaps = times.filter((_, index) => index !== node).map((ms) => ms - times[node]!);
      const steadyUs = STEADY_INTERVALS * Math.max(gossipIntervalMs, CHECK_MS) * 1000;
      const isSteady = seen.atUs >= steadyFromUs + steadyUs;
      // A node serves with a wrong clock unless it has lately heard that a peer can.
      const mayHaveMissed = !isSteady || world.options.lossPpm + world.options.corruptPpm > 0;
      if (isServed && mayHaveMissed) return;
      const outvoted = hasFault ? undefined : isOutvoted(gaps, synced[node]!.size, world);
      const cutOff = isSteady ? isCutOff(node, gaps, jumped, world) : undefined;
      if (gaps.length > 0 && (outvoted ?? cutOff) !== undefined) world.judged();
      if (outvoted !== isServed && cutOff !== isServed) return;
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
    },
  };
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
function isCutOff(node: number, gaps: number[], jumped: Set<number>, world: WorldView) {
  const { nodes, clockToleranceSecs, skewMs, older } = world.options;
  if (2 * (gaps.filter((ms) => Math.abs(ms) < SLACK_MS).length + 1) > nodes) return false;
  const wrongMs = Math.min(clockToleranceSecs * 1000 + SLACK_MS, LIMIT_MS + TRANSIT_MS);
  if (gaps.some((ms) => Math.abs(ms) < wrongMs)) return undefined;
  if (gaps.length > 1) return Math.max(...gaps) - Math.min(...gaps) < SLACK_MS || undefined;
  const hasWitness =
    jumped.size === 1 && world.nodes.some(({ index, boot }) => boot === 1 && !jumped.has(index));
  return hasWitness && skewMs === 0 && older === 0 ? jumped.has(node) : undefined;
}
