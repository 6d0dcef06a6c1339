// Decides whether a node may do something irreversible because of the time, such as revoking at a
// deadline or pruning. docs/internals/reference/clocks.md lists what depends on the clock.
// Invariant: after a jump, the clock is trusted only once it is corrected, peers agree with it, an
// operator confirms it, or it has run steadily for an hour. A restart does not end the doubt. Unless
// it was confirmed, the clock is never trusted while as many nodes disagree as agree.

import { ClockJumps, isLargeGap } from '../gossip/clocks/clock-jumps.ts';
import type { OwnClock } from '../gossip/clocks/peer-health.ts';
import { formatOffset, formatTime, pluralize } from '../lib/time.ts';
import { type Context, slot } from './context.ts';
import type { App, Persist, RuntimeEffect } from './contract.ts';
import { type Refusal, refusal } from './result.ts';

/** The metadata key of a stored doubt. Its value is passed back as the option `clockDoubt`. */
export const CLOCK_DOUBT = 'clock/doubt';

export const CLOCK_FIX = {
  fix: "correct the node's clock or, if it is right, run",
  command: 'akamu node confirm-clock',
};

const clockOf = slot(({ options }: Context): { jumps: ClockJumps; confirmedMonoMs?: number } => {
  return { jumps: new ClockJumps(options.clockDoubt) };
});

/**
 * Call at every step. Logs a jump, and stores the doubt when it begins or ends. `isOverruled`: the
 * host has stopped serving because of the peers' clocks.
 */
export function watchClock<A extends App>(
  node: Context<A>,
  isOverruled: boolean,
): RuntimeEffect<A>[] {
  const clock = clockOf(node);
  const { jumps, confirmedMonoMs } = clock;
  const jumpMs = jumps.observe(node.now);
  if (confirmedMonoMs !== undefined) {
    if (jumpMs !== undefined || haveAllAgreed(node, confirmedMonoMs)) delete clock.confirmedMonoMs;
  } else if (isOverruled) jumps.overrule(node.now.monoMs);
  if (jumps.isInDoubt) {
    const { agreeing, against } = countVotes(node, []);
    if (agreeing > 0 && agreeing >= against) jumps.forget();
  }
  const effects = storeDoubt(node);
  if (jumpMs === undefined) return effects;
  const fields = { by: jumpText(jumpMs), was: formatTime(node.now.wallMs - jumpMs) };
  const message = 'the clock jumped';
  return [...effects, { kind: 'log', level: 'warn', target: 'node', message, fields }];
}

/** Trusts the clock until it jumps again, the node restarts, or no peer disagrees any more. */
export function trustClock(node: Context): Persist[] {
  const clock = clockOf(node);
  clock.jumps.forget();
  clock.confirmedMonoMs = node.now.monoMs;
  return storeDoubt(node);
}

/** What the node knows of its clock without its peers' current times. */
export function ownClock(node: Context): OwnClock {
  const { jumps, confirmedMonoMs } = clockOf(node);
  if (confirmedMonoMs !== undefined) return 'confirmed';
  return jumps.isInDoubt ? 'doubted' : 'steady';
}

/**
 * Why the clock cannot be trusted; undefined if it can. `skewedPeers` are those whose clocks the
 * host has found far from ours. The core cannot see them all, because their syncs may be rejected.
 */
export function clockDoubt(node: Context, skewedPeers: readonly string[] = []): string | undefined {
  const own = ownClock(node);
  if (own === 'confirmed') return undefined;
  const { agreeing, against } = countVotes(node, skewedPeers);
  if (against > agreeing) return `the clock disagrees with ${pluralize(against, 'other node')}`;
  if (own === 'steady') return undefined;
  const { netMs } = clockOf(node).jumps;
  return isLargeGap(netMs)
    ? `the clock jumped ${jumpText(netMs)}`
    : 'other nodes have disagreed with the clock';
}

/** The response to an irreversible command while the clock cannot be trusted. */
export function clockRefusal(node: Context, skewedPeers?: readonly string[]): Refusal | undefined {
  const doubt = clockDoubt(node, skewedPeers);
  return doubt === undefined ? undefined : refusal('conflict', doubt, CLOCK_FIX);
}

function countVotes({ gossip, now }: Context, skewedPeers: readonly string[]) {
  const skews = (gossip?.membership.peers ?? []).flatMap((peer) => {
    return skewedPeers.includes(peer) ? Infinity : (gossip!.skewMsOf(peer, now) ?? []);
  });
  const against = skews.filter(isLargeGap).length;
  return { agreeing: skews.length - against, against };
}

/** Whether every peer has synced since this time, with a clock that is close to ours. */
function haveAllAgreed(node: Context, sinceMonoMs: number): boolean {
  const { gossip } = node;
  const peers = gossip?.membership.peers ?? [];
  const haveSynced = peers.every((peer) => gossip!.clockOf(peer, sinceMonoMs) !== undefined);
  return haveSynced && countVotes(node, []).against === 0;
}

function storeDoubt(node: Context): Persist[] {
  const text = clockOf(node).jumps.takeChange(node.now.wallMs);
  if (text === undefined) return [];
  return [{ kind: 'persist', records: [], forget: [], metadata: new Map([[CLOCK_DOUBT, text]]) }];
}

function jumpText(ms: number): string {
  return `${formatOffset(ms)} ${ms > 0 ? 'ahead' : 'back'}`;
}
