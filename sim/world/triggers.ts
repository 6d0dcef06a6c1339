// Holds back the decisions that have a `when` until a node's step opens their window.
// Invariant: a decision fires at most once, and only in the safety phase.

import { SECOND } from '../lib/clock.ts';
import { CLIENTS, type Decision, type Endpoint } from '../plan/plan.ts';
import type { Observation } from './observation.ts';
import type { NodeView, WorldView } from './world.ts';

/** Whether this step of a node opens a window. */
export type Opener = (step: Extract<Observation, { kind: 'step' }>, node: NodeView) => boolean;

/** A decision is dropped if its window does not open within this time. */
const WAIT_US = 10 * SECOND;

interface Trigger {
  readonly decision: Decision;
  readonly opens: Opener;
  /** Gets the decision with the time and the node at which the window opened. */
  readonly fire: (due: Decision) => void;
}

export class Triggers {
  readonly #armed = new Set<Trigger>();

  arm(trigger: Trigger): void {
    this.#armed.add(trigger);
  }

  observe(seen: Observation, world: WorldView): void {
    if (seen.kind !== 'step' || world.phase !== 'safety') return;
    const { node, atUs } = seen;
    for (const trigger of this.#armed) {
      const { decision, opens, fire } = trigger;
      if (atUs >= decision.atUs + WAIT_US) {
        this.#armed.delete(trigger);
        continue;
      }
      const targets = targetsOf(decision);
      const isWatched = targets.length === 0 || targets.includes(node);
      const canMove = 'anyNode' in decision && decision.anyNode;
      if ((isWatched || canMove) && opens(seen, world.nodes[node]!)) {
        this.#armed.delete(trigger);
        fire({ ...(isWatched ? decision : swapped(decision, targets[0]!, node)), atUs });
      }
    }
  }
}

/** The nodes that a decision watches. One that has none, such as a client's, watches them all. */
function targetsOf(decision: Decision): readonly Endpoint[] {
  if (decision.kind === 'partition') return decision.from;
  if ('to' in decision) return decision.to < CLIENTS ? [decision.to] : [];
  return 'node' in decision ? [decision.node] : [];
}

/** The decision with two nodes in each other's place. */
function swapped(decision: Decision, one: Endpoint, other: Endpoint): Decision {
  const swap = (end: Endpoint): Endpoint => (end === one ? other : end === other ? one : end);
  switch (decision.kind) {
    case 'client':
      return decision;
    case 'partition':
      return { ...decision, from: decision.from.map(swap), to: decision.to.map(swap) };
    case 'link':
    case 'message':
      return { ...decision, from: swap(decision.from), to: swap(decision.to) };
    case 'clone':
      return { ...decision, node: swap(decision.node), source: swap(decision.source) };
    default:
      return { ...decision, node: swap(decision.node) };
  }
}
