// The peers in the config file of each simulated node.

import { isJoiner } from '../plan/members.ts';
import type { Options } from '../plan/options.ts';
import type { Environment } from './environment.ts';

/**
 * The peer URLs in a node's configuration. In runs with `rules`, all nodes share one configuration,
 * so each also finds its own URL there.
 */
export function peersOf(own: number, env: Environment, isReloaded = false): readonly string[] {
  const { options } = env;
  return Array.from({ length: options.nodes }, (_, index) => index)
    .filter((index) => {
      if (index === own) return options.rules === 1;
      // Nodes that have joined are added at the next configuration reload.
      return mayCall(own, index, options) || (isReloaded && env.bootOf(index) > 0);
    })
    .map((index) => `http://${env.nodeName(index)}`);
}

/** Whether `other` is a configured peer: a joining node lists only node 0, and none lists it. */
export function mayCall(own: number, other: number, options: Options): boolean {
  if (own === other || isJoiner(other, options)) return false;
  return other === 0 || !isJoiner(own, options);
}
