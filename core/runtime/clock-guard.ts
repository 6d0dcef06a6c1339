// Decides whether a node may do something irreversible because of the time, such as revoking at a
// deadline or pruning. docs/internals/node.md lists everything that depends on the clock.
// Invariant: after a jump, the clock is trusted only once it is corrected, peers agree with it, or
// it has been steady for an hour. It is never trusted while as many nodes disagree as agree.

import { ClockJumps, isLargeGap } from '../gossip/clocks/clock-jumps.ts';
import { formatOffset, formatTime, pluralize } from '../lib/time.ts';
import { type Context, slot } from './context.ts';
import type { App, RuntimeEffect } from './contract.ts';
import { type Refusal, refusal } from './result.ts';

export const CLOCK_FIX = 'check the time on each node; if it is correct, wait up to an hour';

const jumpsOf = slot((_: Context) => new ClockJumps());

/** Call at every step. Returns the log line for a jump, if there was one. */
export function watchClock<A extends App>(node: Context<A>): RuntimeEffect<A>[] {
  const jumpMs = jumpsOf(node).observe(node.now);
  if (jumpMs === undefined) return [];
  const { wallMs } = node.now;
  const fields = { by: jumpText(jumpMs), was: formatTime(wallMs - jumpMs) };
  return [{ kind: 'log', level: 'warn', target: 'node', message: 'the clock jumped', fields }];
}

/**
 * Why the clock cannot be trusted; undefined if it can. `skewedPeers` are those whose clocks the
 * host has found far from ours. The core cannot see them all, because their syncs may be rejected.
 */
export function clockDoubt(node: Context, skewedPeers: readonly string[] = []): string | undefined {
  const { gossip, now } = node;
  const skews = (gossip?.membership.peers ?? []).flatMap((peer) => {
    return skewedPeers.includes(peer) ? Infinity : (gossip!.skewMsOf(peer, now) ?? []);
  });
  const against = skews.filter(isLargeGap).length;
  const agreeing = skews.length - against;
  if (against > agreeing) return `the clock disagrees with ${pluralize(against, 'other node')}`;
  const { netMs } = jumpsOf(node);
  return agreeing === 0 && isLargeGap(netMs) ? `the clock jumped ${jumpText(netMs)}` : undefined;
}

/** The response to an irreversible command while the clock cannot be trusted. */
export function clockRefusal(node: Context, skewedPeers?: readonly string[]): Refusal | undefined {
  const doubt = clockDoubt(node, skewedPeers);
  return doubt === undefined ? undefined : refusal('conflict', doubt, CLOCK_FIX);
}

function jumpText(ms: number): string {
  return `${formatOffset(ms)} ${ms > 0 ? 'ahead' : 'back'}`;
}
