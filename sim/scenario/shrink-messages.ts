// Shrinks the faults of single messages. It replaces the rates (`lossPpm` and so on) with one
// decision for each message that they affected, which reproduces the run, and then removes those
// decisions by delta debugging.

import type { Decision, Plan } from '../plan/plan.ts';
import { dropChunks } from './shrink-passes.ts';
import type { Search } from './shrink-search.ts';

/** A rate is easier to read than a longer list. */
const MAX_LISTED = 50;
/** A message that is no longer lost causes more events, which the other passes then reduce. */
const GROWTH = 2;
const NO_RATES = { lossPpm: 0, duplicatePpm: 0, corruptPpm: 0 } as const;

/** Leaves the search at its current plan if too many of the messages are needed. */
export function shrinkMessages(search: Search): void {
  const { plan, outcome } = search;
  const { messageFaults = [] } = outcome;
  if (messageFaults.length === 0) return;
  // Each decision adds a `fault` event to the trace.
  const maxEvents = GROWTH * outcome.events + messageFaults.length;
  if (search.try(withoutRates(plan, []), maxEvents)) return;
  if (!search.try(withoutRates(plan, messageFaults), maxEvents)) return;
  dropChunks(search, isMessage, maxEvents);
  if (search.plan.decisions.filter(isMessage).length > MAX_LISTED) search.restore(plan, outcome);
}

/** Turns off every rate of message faults, in the options and on links, and adds `faults`. */
export function withoutRates(plan: Plan, faults: readonly Decision[]): Plan {
  const { options } = plan;
  const decisions = plan.decisions.map((decision) => {
    return decision.kind === 'link' ? { ...decision, ...NO_RATES } : decision;
  });
  return {
    ...plan,
    options: {
      ...options,
      ...NO_RATES,
      reorderPpm: 0,
      replayPpm: 0,
      ...(options.liars > 0 && { liesPpm: 0 }),
    },
    decisions: [...decisions, ...faults],
  };
}

function isMessage({ kind }: Decision): boolean {
  return kind === 'message';
}
