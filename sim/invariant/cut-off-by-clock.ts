// With the option `clockCheck`, follows clocks through jumps and restarts, and judges each node
// once they have been steady for a while. A node must reject clients if its clock is beyond the
// tolerance of all others, which agree. It must serve them if its clock agrees with a majority.
// Of two nodes that start with the same time, the one whose clock was never set must serve, and the
// other must not. Any other fault can hide a peer's clock, so the checker stops there.

import type { Checker, Finding } from '../check/checker.ts';
import { nodeHistory } from '../check/explanation.ts';
import { WRONG_CLOCK } from '../world/shell.ts';
import type { WorldView } from '../world/world.ts';

/** Clocks this close agree, and a gap must exceed the tolerance by this much to count. */
const SLACK_MS = 5_000;
/** A verdict may take this many gossip intervals. */
const STEADY_INTERVALS = 4;

export function cutOffByClock(): Checker {
  let steadyFromUs = 0;
  let isJudged = true;
  /** The nodes whose clocks have jumped, and those that have restarted. */
  const [jumped, restarted] = [new Set<number>(), new Set<number>()];
  const started = new Set<number>();

  /** Whether a node should reject clients; undefined if the nodes cannot tell. */
  const isWrong = (node: number, world: WorldView): boolean | undefined => {
    const gaps = gapsMs(node, world);
    const agreeing = gaps.filter((ms) => Math.abs(ms) < SLACK_MS).length + 1;
    if (2 * agreeing > world.nodes.length) return false;
    const toleranceMs = world.options.clockToleranceSecs * 1000;
    if (gaps.some((ms) => Math.abs(ms) < toleranceMs + SLACK_MS)) return undefined;
    if (gaps.length > 1) return Math.max(...gaps) - Math.min(...gaps) < SLACK_MS || undefined;
    const hasWitness = jumped.size === 1 && [...restarted].every((each) => jumped.has(each));
    const { skewMs, older } = world.options;
    return hasWitness && skewMs === 0 && older === 0 ? jumped.has(node) : undefined;
  };

  return {
    name: 'cut-off-by-clock',
    watches: ['start', 'step', 'note', 'fault'],
    observe: (seen, world) => {
      const { clockCheck, driftPpm, removals, gossipIntervalMs } = world.options;
      if (clockCheck === 0 || driftPpm > 0 || removals > 0 || world.phase !== 'safety') return;
      if (seen.kind === 'start') (started.has(seen.node) ? restarted : started).add(seen.node);
      if (seen.kind === 'start' || seen.kind === 'fault') steadyFromUs = seen.atUs;
      if (seen.kind === 'fault') {
        const { decision } = seen;
        const isJump = decision.kind === 'clock' && decision.monoByUs === 0 && !decision.wallPpm;
        if (isJump) jumped.add(decision.node);
        else if (decision.kind !== 'crash') isJudged = false;
      }
      const isRejected = seen.kind === 'note' && seen.text === WRONG_CLOCK;
      const isServed =
        seen.kind === 'step' && seen.input.kind === 'request' && seen.input.via === undefined;
      if (!isJudged || !(isRejected || isServed)) return;
      if (seen.atUs < steadyFromUs + STEADY_INTERVALS * gossipIntervalMs * 1000) return;
      if (world.nodes.some(({ isUp }) => !isUp)) return;
      const mustReject = isWrong(seen.node, world);
      if (mustReject !== undefined) world.judged();
      return mustReject === isServed ? finding(seen.node, isServed, world) : undefined;
    },
  };
}

function finding(node: number, isServed: boolean, world: WorldView): Finding {
  const invariant = isServed
    ? 'a node that its clock has cut off serves no clients'
    : 'a node with the right clock keeps serving';
  const what = `n${node} ${isServed ? 'serves' : 'rejects'} a client`;
  const explanation = nodeHistory(
    world,
    node,
    `${what}; peers are ${gapsMs(node, world)} ms ahead`,
  );
  return { invariant, nodes: [node], explanation };
}

/** How far each other node is ahead of `node`. */
export function gapsMs(node: number, { nodes }: WorldView): readonly number[] {
  const ownMs = nodes[node]!.now().wallMs;
  return nodes.filter(({ index }) => index !== node).map((other) => other.now().wallMs - ownMs);
}
