// The property that all limits on concurrent work share: after any mix of work, failures and
// refusals, the whole capacity is free again, and no more than that. It observes only behavior.

import { setImmediate as nextTurn } from 'node:timers/promises';
import * as fc from 'fast-check';
import * as assert from 'uvu/assert';
import { errorMessage } from '../../core/lib/errors.ts';
import { runs } from '../../core/testing/property-runs.ts';

/** Stands in for what the work waits for. The property decides when it resolves or rejects. */
export type Hold = () => Promise<void>;

export interface Budget<Shape> {
  /** How many pieces of plain work are admitted at a time. Infinite if there is no limit. */
  readonly limit: number;
  /** How many of them reach `hold` while the others are queued. Default: all. */
  readonly running?: number;
  /** The outcome of one more. Without it, that one waits, or ends without an outcome. */
  readonly refusal?: RegExp;
  /** Starts a piece of work, or causes an event such as a timeout. Settles when that has ended. */
  start(shape: Shape | 'plain'): unknown;
  /** Ends waits that do not go through `hold`. Called while work is left at the end. */
  hurry?(): void;
  /** Checks anything else that must have been given back once all work has ended. */
  assertIdle?(): unknown;
  close?(): unknown;
}

type Step<Shape> =
  | { readonly start: Shape | 'plain' }
  | { readonly end: number; readonly fails: boolean }
  | 'overload';

/** How long work may take to reach the expected state. Only a failing test waits this long. */
const PATIENCE_MS = 30_000;
/** Enough turns of the event loop for work that does no I/O. */
const TURNS = 3;

/** Besides `numRuns` random cases, every shape is tried with both endings, and at the limit. */
export async function assertBudgetIsRestored<const Shape>(
  shapes: readonly Shape[],
  open: (hold: Hold) => Budget<Shape> | Promise<Budget<Shape>>,
  numRuns = 20,
): Promise<void> {
  const starts = ['plain' as const, ...shapes].map((start) => ({ start }));
  const step = fc.oneof(
    { weight: 10, arbitrary: fc.constantFrom(...starts) },
    { weight: 10, arbitrary: fc.record({ end: fc.nat(7), fails: fc.boolean() }) },
    { weight: 1, arbitrary: fc.constant('overload' as const) },
  );
  const examples: [Step<Shape>[]][] = [
    [starts.flatMap((start) => [start, { end: 0, fails: false }, start, { end: 0, fails: true }])],
    [['overload', ...starts]],
  ];
  let patienceMs = PATIENCE_MS;
  const steps = fc.array<Step<Shape>>(step, { maxLength: 30, size: 'max' });
  const property = fc.property(steps, async (steps) => {
    const trial = new Trial<Shape>(patienceMs);
    const budget = await open(trial.hold);
    try {
      for (const each of steps) await trial.take(budget, each);
      await trial.finish(budget);
      await trial.assertCapacity(budget);
      await trial.finish(budget);
    } catch (error) {
      // Shrinking repeats the failure many times.
      patienceMs = 0;
      trial.releaseAll();
      throw error;
    } finally {
      await budget.close?.();
    }
  });
  await fc.assert(property, { examples, ...runs(examples.length + numRuns) });
}

/** The property for work that runs one at a time. Callers wait, share the run, or skip theirs. */
export function assertRunsAgain(open: (hold: Hold) => () => unknown): Promise<void> {
  return assertBudgetIsRestored(
    [],
    (hold) => {
      const run = open(hold);
      return { limit: 1, start: async () => void (await run()) };
    },
    5,
  );
}

/** Also returns a function that counts the entries of all Maps and Sets that `create` has made. */
export function withEntryCount<T>(create: () => T): readonly [T, () => number] {
  const created: { readonly size: number }[] = [];
  const real = { Map, Set };
  for (const [name, type] of Object.entries(real)) {
    const construct = (_: unknown, values: unknown[]): object => {
      created.push(Reflect.construct(type, values));
      return created.at(-1)!;
    };
    Object.assign(globalThis, { [name]: new Proxy(type, { construct }) });
  }
  try {
    return [create(), () => created.reduce((sum, { size }) => sum + size, 0)];
  } finally {
    Object.assign(globalThis, real);
  }
}

function overloadOf({ limit }: { readonly limit: number }): number {
  return Number.isFinite(limit) ? limit + 1 : 4;
}

class Trial<Shape> {
  readonly #patienceMs: number;
  readonly #held: ((fails: boolean) => void)[] = [];
  #isHolding = true;
  #unfinished = 0;
  #outcomes: unknown[] = [];

  constructor(patienceMs: number) {
    this.#patienceMs = patienceMs;
  }

  readonly hold: Hold = () =>
    new Promise((resolve, reject) => {
      if (!this.#isHolding) resolve();
      else this.#held.push((fails) => (fails ? reject(new Error('it failed')) : resolve()));
    });

  async take(budget: Budget<Shape>, step: Step<Shape>): Promise<void> {
    if (step === 'overload') this.#overload(budget);
    else if ('start' in step) this.#start(budget, step.start);
    else this.#held.splice(step.end % Math.max(1, this.#held.length), 1)[0]?.(step.fails);
    await this.#until(() => true);
  }

  async finish(budget: Budget<Shape>): Promise<void> {
    this.releaseAll();
    await this.#until(() => {
      if (this.#unfinished > 0) budget.hurry?.();
      return this.#unfinished === 0;
    });
    // Work that has responded may release its slot a little later.
    await nextTurn();
    assert.is(this.#unfinished, 0, 'all work must end');
    await budget.assertIdle?.();
  }

  async assertCapacity(budget: Budget<Shape>): Promise<void> {
    const { limit, running = Math.min(limit, overloadOf(budget)), refusal } = budget;
    const refused = refusal === undefined ? 0 : 1;
    this.#isHolding = true;
    this.#outcomes = [];
    this.#overload(budget);
    await this.#until(() => this.#held.length + this.#outcomes.length >= running + refused);
    assert.equal(
      { running: this.#held.length, refused: this.#outcomes.length },
      { running, refused },
      'the whole capacity must be free again, and no more',
    );
    if (refusal !== undefined) assert.match(String(this.#outcomes[0]), refusal);
  }

  releaseAll(): void {
    this.#isHolding = false;
    for (const end of this.#held.splice(0)) end(false);
  }

  #overload(budget: Budget<Shape>): void {
    for (let count = 0; count < overloadOf(budget); count++) this.#start(budget, 'plain');
  }

  #start(budget: Budget<Shape>, shape: Shape | 'plain'): void {
    const end = (outcome: unknown): void => {
      this.#unfinished--;
      if (outcome !== undefined) this.#outcomes.push(outcome);
    };
    this.#unfinished++;
    Promise.resolve(budget.start(shape)).then(end, (error) => end(errorMessage(error)));
  }

  async #until(isReached: () => boolean): Promise<void> {
    const endMs = Date.now() + this.#patienceMs;
    for (let turn = 0; turn < TURNS || (!isReached() && Date.now() < endMs); turn++)
      await nextTurn();
  }
}
