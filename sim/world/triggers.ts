// Holds back the decisions that have a `when` until a node's step opens their window.
// Invariant: a decision fires at most once, and only in the safety phase.

import { SECOND } from '../lib/clock.ts';
import type { Decision } from '../plan/plan.ts';
import type { Observation } from './observation.ts';
import type { Effect } from './types.ts';
import type { NodeView, WorldView } from './world.ts';

/** Whether this effect of a node opens the window. */
export type Window = (effect: Effect, node: NodeView) => boolean;

/** A decision is dropped if its window does not open within this time. */
const WAIT_US = 10 * SECOND;

interface Trigger {
  readonly decision: Decision;
  readonly opens: Window;
  readonly fire: () => void;
}

export class Triggers {
  readonly #armed = new Set<Trigger>();

  arm(trigger: Trigger): void {
    this.#armed.add(trigger);
  }

  observe(seen: Observation, world: WorldView): void {
    if (seen.kind !== 'step' || world.phase !== 'safety') return;
    const node = world.nodes[seen.node]!;
    for (const trigger of this.#armed) {
      const { decision, opens, fire } = trigger;
      if (seen.atUs >= decision.atUs + WAIT_US) this.#armed.delete(trigger);
      else if (watches(decision, seen.node) && seen.effects.some((effect) => opens(effect, node))) {
        this.#armed.delete(trigger);
        fire();
      }
    }
  }
}

/** A client does not know which node does its work, so it watches all of them. */
function watches(decision: Decision, node: number): boolean {
  if (decision.kind === 'partition') return decision.from.includes(node);
  return !('node' in decision) || decision.node === node;
}
