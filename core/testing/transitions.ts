// Checks a running state machine against its transition table.

import * as assert from 'uvu/assert';
import type { Transitions } from '../lib/transitions.ts';

/**
 * Calls `run` with every sequence of up to `depth` events, and expects the state that the table
 * predicts. Fails unless that has tried every event in every state.
 */
export function checkTransitions<State extends string, Event extends string>(
  table: Transitions<State, Event>,
  depth: number,
  run: (events: readonly Event[]) => State,
): void {
  const states = Object.keys(table) as State[];
  const events = new Set(states.flatMap((state) => Object.keys(table[state]) as Event[]));
  const tried = new Set<State>();
  const visit = (path: readonly Event[], state: State): void => {
    assert.is(run(path), state, path.join(', '));
    if (path.length === depth) return;
    tried.add(state);
    for (const event of events) visit([...path, event], table[state][event] ?? state);
  };
  visit([], states[0]!);
  assert.equal([...tried].sort(), states.toSorted());
}
