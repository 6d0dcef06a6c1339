// Sends more orders at once than a node can queue, or its peers can watch, if a seed has lowered
// one of those limits.

import { SECOND } from '../lib/clock.ts';
import { stream } from '../lib/prng.ts';
import type { Planner } from '../plan/plan.ts';
import { drawCast, order, scheduled } from './script.ts';

const BURST = stream('burst');
const ORDERS = 7;

export const planBurst: Planner = (draws, options) => {
  const { clients, flowsPerHour, safetySecs, throttleBurst, watchedLeases } = options;
  if (clients * flowsPerHour === 0 || Math.min(throttleBurst, watchedLeases) >= ORDERS) return [];
  const draw = draws.sequence(BURST, 0);
  const startUs = (draw.between(30, 70) * safetySecs * SECOND) / 100;
  const cast = drawCast(draw, options, startUs);
  const orders = Array.from({ length: ORDERS }, () => {
    return order(0, drawCast(draw, options, startUs), { node: cast.node });
  });
  return scheduled(orders, cast) ?? [];
};
