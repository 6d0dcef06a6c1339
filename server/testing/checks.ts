// Runs checks on as much of a context as they need.

import { done } from '../../core/runtime/result.ts';
import { createMetrics } from '../../io/metrics.ts';
import type { Check, CheckContext, Finding } from '../health/check.ts';
import { Slots } from '../node/slots.ts';

/** Any part of a `T`, at any depth. */
type Stub<T> = T extends (...args: never) => unknown
  ? T
  : T extends ReadonlyMap<infer Key, infer Value>
    ? ReadonlyMap<Key, Stub<Value>>
    : { readonly [Key in keyof T]?: Stub<T[Key]> };

export function checkContext(parts: Stub<CheckContext>): CheckContext {
  const self = { name: 'alpha', host: 'ca.test' };
  const metrics = createMetrics();
  return {
    nowMs: Date.now(),
    engine: {},
    self,
    metrics,
    slots: new Slots(),
    ...(parts as object),
  } as CheckContext;
}

export async function runChecks(
  checks: readonly Check[],
  parts: Stub<CheckContext>,
  previous: readonly Finding[] = [],
): Promise<readonly Finding[]> {
  const outcomes = await Promise.all(
    checks.map((check) => check.run(checkContext(parts), previous)),
  );
  return outcomes.flatMap((outcome) => {
    if (outcome === 'unknown') throw new Error('a check had no result');
    return outcome;
  });
}

export async function codesOf(
  checks: readonly Check[],
  parts: Stub<CheckContext>,
): Promise<readonly string[]> {
  return (await runChecks(checks, parts)).map(({ code }) => code);
}

/** A node whose core gives this response to every command. */
export function nodeResponding(value: object): object {
  return { command: async () => done(value) };
}
