// The peers in the config file of each simulated node, and which machine a URL leads to.

import type { StartingNode } from '../../core/runtime/journal-ancestry.ts';
import { isJoiner } from '../plan/members.ts';
import type { Options } from '../plan/options.ts';
import type { Environment } from './environment.ts';

const SCHEME = 'http://';
const DOMAIN = '.internal';

/**
 * The peer URLs in a node's configuration. In runs with `rules`, all nodes share one configuration,
 * so each also finds its own URL there.
 */
export function peersOf(own: number, env: Environment, isReloaded = false): readonly string[] {
  const { options } = env;
  return Array.from({ length: options.nodes }, (_, index) => index)
    .filter((index) => {
      if (env.unlisted.has(index)) return false;
      if (index === own) return options.rules === 1;
      // Nodes that have joined are added at the next reload, or once their only peer is removed.
      return (
        mayCall(own, index, options) || ((isReloaded || env.isRetired(0)) && env.bootOf(index) > 0)
      );
    })
    .map((index) => `${SCHEME}${env.nodeName(index)}${options.shortNames === 1 ? DOMAIN : ''}`);
}

export function roleOf(own: number, env: Environment): StartingNode['role'] {
  if (env.options.nodes === 1) return 'single';
  return peersOf(own, env).length === 0 && !isJoiner(own, env.options) ? 'founder' : 'member';
}

/**
 * The machine at a URL; undefined if its name does not resolve. With `shortNames`, an advertised
 * name resolves only for a joining node, which its peers do not list before a reload.
 */
export function machineAt(url: string, env: Environment): number | undefined {
  const index = env.nodeIndex(url.slice(SCHEME.length).replace(DOMAIN, ''));
  const { options } = env;
  const resolves = options.shortNames === 0 || url.endsWith(DOMAIN) || isJoiner(index, options);
  return resolves ? index : undefined;
}

/** Whether `other` is a configured peer: a joining node lists only node 0, and none lists it. */
export function mayCall(own: number, other: number, options: Options): boolean {
  if (own === other || isJoiner(other, options)) return false;
  return other === 0 || !isJoiner(own, options);
}
