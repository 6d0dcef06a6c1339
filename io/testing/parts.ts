// Tests code that splits its work into parts: the sizes to try, and a failure in each part.

import * as assert from 'uvu/assert';

/** One full part, one item more, and three parts. */
export function countsAround(partSize: number): readonly [number, number, number] {
  return [partSize, partSize + 1, 2 * partSize + 1];
}

/** The first index of each part, and the last of all. */
export function indexesToFail(count: number, partSize: number): readonly number[] {
  const starts = Array.from({ length: Math.ceil(count / partSize) }, (_, at) => at * partSize);
  return [...new Set([...starts, count - 1])];
}

/** Distinct IDs in ascending order. Without a prefix, they are serial numbers. */
export function numberedIds(count: number, prefix = ''): string[] {
  return Array.from({ length: count }, (_, at) => prefix + (0x100000 + at).toString(16));
}

/** Throws if it is this call's turn to fail. */
export type Step = () => void;

export const INJECTED = 'injected failure';
const MAX_STEPS = 200;

/**
 * Runs `work` with a failure at its first step, then at its second, and so on. Each of these runs
 * must reject with that failure. Returns the result of the first run that has too few steps to fail.
 */
export async function failEachStep<T>(
  what: string,
  work: (step: Step) => Promise<T>,
  afterFailure: () => unknown = () => {},
): Promise<T> {
  for (let failing = 1; failing <= MAX_STEPS; failing++) {
    let steps = 0;
    const running = work(() => {
      if (++steps === failing) throw new Error(INJECTED);
    });
    const [outcome] = await Promise.allSettled([running]);
    if (steps < failing) {
      const result = await running;
      assert.ok(failing > 1, `${what} must have a step`);
      return result;
    }
    const reason = outcome.status === 'rejected' ? String(outcome.reason) : '';
    assert.match(reason, INJECTED, `${what} must report a failure of step ${failing}: ${reason}`);
    await afterFailure();
  }
  throw new Error(`${what} has over ${MAX_STEPS} steps`);
}

/** These asynchronous methods of `target`, each of which takes a step first. */
export function withSteps<T, Name extends keyof T>(
  target: T,
  names: readonly Name[],
  step: Step,
): Pick<T, Name> {
  const methods = names.map((name) => {
    const method = (target[name] as (...args: unknown[]) => unknown).bind(target);
    const stepping = async (...args: unknown[]) => {
      step();
      return method(...args);
    };
    return [name, stepping];
  });
  return Object.fromEntries(methods);
}

/** Like `assert.equal`, whose diff of long lists would take minutes. */
export function assertSameList(
  actual: readonly unknown[],
  expected: readonly unknown[],
  what: string,
): void {
  const at = expected.findIndex((each, index) => actual[index] !== each);
  const detail = `${actual.length} of ${expected.length} items, first difference at ${at}`;
  assert.ok(at < 0 && actual.length === expected.length, `${what}: ${detail}`);
}
