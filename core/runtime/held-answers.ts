// The answers that wait for a peer's disk, and the errors that replace them in strict mode.
// Never here: when a wait ends (core/gossip/consistency/acknowledgements.ts).

import type { Release } from '../gossip/contract.ts';
import { assert } from '../lib/assert.ts';
import type { Context } from './context.ts';
import type { Answer, App } from './contract.ts';
import type { Registry } from './registry.ts';
import { throttleOf } from './throttle.ts';

export class HeldAnswers<A extends App> {
  readonly #registry: Registry<A>;
  /** By request, since when each answer is held, and its input. A command has none. */
  readonly #held = new Map<number, { sinceMonoMs: number; input: A['input'] | undefined }>();

  constructor(registry: Registry<A>) {
    this.#registry = registry;
  }

  hold(node: Context<A>, answer: Answer<A>, input: A['input'] | undefined): Answer<A> {
    assert(!this.#held.has(answer.request), 'a request must have only one held answer');
    this.#held.set(answer.request, { sinceMonoMs: node.now.monoMs, input });
    return { ...answer, isHeld: true };
  }

  /** Returns the error to send in place of the answer, if it was rejected. */
  release(node: Context<A>, { request, outcome }: Release): readonly Answer<A>[] {
    const held = this.#held.get(request);
    assert(held !== undefined, 'an answer must be held when it is released');
    const { sinceMonoMs, input } = held;
    this.#held.delete(request);
    throttleOf(node).noteRelease(node.now.monoMs - sinceMonoMs);
    if (outcome !== 'rejected') return [];
    if (input === undefined)
      return [{ kind: 'result', request, result: this.#registry.errors.notReplicated }];
    const response = this.#registry.errorResponse(node, input, 'unreplicated');
    return [{ kind: 'respond', request, response }];
  }
}
