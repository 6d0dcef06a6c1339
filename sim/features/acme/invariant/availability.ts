// With the option `availableFromSecs`, checks that the cluster gives full service from then on,
// although its faults last. The standard is a client like certbot, which retries only badNonce,
// and only once.
// Detects: a 5xx response; badNonce for the retry after a badNonce; an answer that no peer confirms.

import type { Checker, Finding } from '../../../check/checker.ts';
import { nodeFinding } from '../../../check/explanation.ts';
import { SECOND } from '../../../lib/clock.ts';
import type { WorldView } from '../../../world/world.ts';
import { headerOf, metadataOf, problemOf } from '../client/exchange-metadata.ts';

export function availability(): Checker {
  /** The nonces that came with a badNonce and are still unused. */
  const retryNonces = new Set<string | undefined>();
  /** The calls that used one. */
  const retries = new Set<number>();
  return {
    name: 'availability',
    skipsIdleSteps: true,
    watches: ['call', 'reply', 'step'],
    observe: (seen, world) => {
      const fromUs = world.options.availableFromSecs * SECOND;
      if (fromUs === 0 || seen.atUs < fromUs || world.phase !== 'safety') return undefined;
      if (seen.kind === 'call' && retryNonces.delete(metadataOf(seen.web).nonce))
        retries.add(seen.call);
      if (seen.kind === 'step') {
        const isUnconfirmed = seen.effects.some((effect) => {
          return effect.kind === 'release' && effect.outcome !== 'replicated';
        });
        if (isUnconfirmed) return finding(seen.node, 'finds no peer to confirm a write', world);
      }
      if (seen.kind !== 'reply' || seen.reply.kind !== 'response') return undefined;
      world.judged();
      const { response } = seen.reply;
      if (response.status >= 500) return finding(seen.node, `returns ${response.status}`, world);
      if (problemOf(response) !== 'badNonce') return undefined;
      if (retries.has(seen.call)) return finding(seen.node, 'returns a second badNonce', world);
      retryNonces.add(headerOf(response, 'Replay-Nonce'));
      return undefined;
    },
  };
}

function finding(node: number, what: string, world: WorldView): Finding {
  return nodeFinding(world, 'a node that reports ready serves its clients', node, what);
}
