// Checks that a strict node stores a manual certificate only if a peer has synced with it since the
// command arrived. Without a peer, the operator gets an error in place of the certificate and its key.
// Misses: a command that arrives while the node is reading, perhaps for a sync, or in the millisecond
// in which a sync has ended. The node's clock cannot tell which came first.

import type { Checker, Finding, Observed } from '../../../check/checker.ts';
import { nodeFinding } from '../../../check/explanation.ts';
import { type Judge, perTraffic, type Traffic } from '../../../check/traffic.ts';
import { durabilityOf } from '../../../world/build.ts';
import type { WorldView } from '../../../world/world.ts';

const INVARIANT = 'a strict node issues for an operator only while it has a peer';

class Process implements Judge {
  readonly #traffic: Traffic;
  /** By request, whether a sync message has come since. */
  readonly #open = new Map<number, boolean>();
  #wasLoading = false;
  #syncedMonoMs: number | undefined;

  constructor(traffic: Traffic) {
    this.#traffic = traffic;
  }

  judge({ node, input, effects, now }: Observed<'step'>, world: WorldView): Finding | undefined {
    if (durabilityOf(world.options) !== 'strict') return undefined;
    if (input.kind === 'command' && input.command.kind === 'issue-manually')
      this.#open.set(input.request, this.#wasLoading || this.#syncedMonoMs === now.monoMs);
    this.#wasLoading = this.#traffic.isLoading;
    if (input.kind === 'sync-response') this.#syncedMonoMs = now.monoMs;
    if (input.kind === 'sync-request' || input.kind === 'sync-response')
      for (const request of this.#open.keys()) this.#open.set(request, true);
    for (const effect of effects) {
      if (effect.kind !== 'respond' || !this.#open.has(effect.request)) continue;
      const hasSynced = this.#open.get(effect.request);
      this.#open.delete(effect.request);
      world.judged();
      if (effect.response.status === 200 && !hasSynced)
        return nodeFinding(
          world,
          INVARIANT,
          node,
          'stores a certificate before any peer has synced',
        );
    }
    return undefined;
  }
}

export function loneIssuance(): Checker {
  return { name: 'lone-issuance', ...perTraffic((traffic) => new Process(traffic)) };
}
