// Whom a node asks for what it cannot do itself: the internet, which shows whether a challenge was
// answered and whether the CA may certify a name, and the CA, which signs.
// Invariant: each answer becomes one input. Never here: what the internet says (sim/actor).

import type { Effect } from '../../core/contract/effect.ts';
import type { Input } from '../../core/contract/input.ts';
import type { Environment } from './environment.ts';

/** `answer` gets what makes the input: that runs code of the product, which may throw. */
export function consult(
  env: Environment,
  node: number,
  effect: Extract<Effect, { kind: 'issue' | 'validate' }>,
  answer: (result: () => Input) => void,
): void {
  if (effect.kind === 'validate') {
    const { authorization, request: attempt } = effect;
    env.internet().validate(node, attempt, (result) => {
      // A turn later: an answer at once would come in the middle of a step.
      env.queue.add(0, () => answer(() => ({ kind: 'validated', authorization, attempt, result })));
    });
    return;
  }
  const { order, csr } = effect.request;
  env.internet().permit(node, order, (refusal) => {
    answer(() => {
      const result = refusal ?? env.build.issue(effect.request, node);
      return { kind: 'issued', order, csr, result };
    });
  });
}
