// Presents a crash of the core as a violation, so that reports and diagrams treat both alike.

import type { Violation } from '../check/checker.ts';
import type { CrashSite, Result } from '../check/verdict.ts';
import type { Input } from '../world/types.ts';
import { inputText } from './line.ts';
import type { Tracer } from './tracer.ts';

/** The invariant that is violated when the core throws. */
export const THROWS = 'the core never throws';

/** A run's violations, including a crash, in the order of their events. */
export function failuresOf({ violations, crash, failure = '' }: Result): readonly Violation[] {
  if (crash === undefined) return violations;
  const { node, input, ...site } = crash;
  const [head = '', ...stack] = failure.split('\n').map((line) => line.trim());
  const error = head.slice(head.indexOf(': ') + 2);
  const explanation = [`n${node} threw on the input "${input}"`, error, ...stack];
  const thrown: Violation = {
    ...site,
    invariant: THROWS,
    checker: 'assertion',
    nodes: [node],
    explanation,
  };
  return [...violations, thrown].sort((a, b) => a.event - b.event);
}

/** The event that a report quotes: after a missed deadline, the last progress of what is stuck. */
export function quotedEvent({ deadline, event }: Violation): number {
  return deadline?.stuck?.event ?? event;
}

/** Describes the input that the core threw on, with its record if it refers to a single one. */
export function crashInput(
  input: Input | undefined,
  tracers: readonly Tracer[],
): Pick<CrashSite, 'input' | 'record'> {
  if (input === undefined) return { input: 'boot' };
  const record = tracers.map((tracer) => tracer.record?.(input)).find(Boolean);
  return { input: inputText(input, tracers), ...(record !== undefined && { record }) };
}
