// Counts work without a clock: the blocks of code that V8 executes, plus the elements that built-in
// functions handle. It changes the built-ins permanently, so use it in a process of its own.
// V8 counts blocks only in modules that are loaded after `startMeter`.
// Never here: backtracking within one match; see backtracking.ts.

import type { Profiler } from 'node:inspector';
import { Session } from 'node:inspector/promises';

interface Sized {
  readonly length: number;
}

type Method = (this: unknown, ...args: unknown[]) => unknown;
type Cost = (self: Sized, args: readonly unknown[], result: unknown) => number;

export interface Meter {
  /** The work since the last call. */
  readonly take: () => Promise<number>;
  /** Every function that has run, as `URL#name`. */
  readonly called: ReadonlySet<string>;
}

const TYPED_ARRAY = Object.getPrototypeOf(Uint8Array.prototype);
const SEQUENCES = [String.prototype, Array.prototype, TYPED_ARRAY, Buffer.prototype];

let elements = 0;
/** Numbers converted to BigInt. */
let digits = 0;

export async function startMeter(): Promise<Meter> {
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
  chargeBuiltIns();
  const called = new Set<string>();
  const blocksIn = ({ url, functions }: Profiler.ScriptCoverage): number => {
    if (!url.startsWith('file:') || url === import.meta.url) return 0;
    return functions.reduce((sum, { functionName, ranges }) => {
      if (ranges[0]!.count > 0) called.add(`${url}#${functionName}`);
      return ranges.reduce((all, { count }) => all + count, sum);
    }, 0);
  };
  const take = async (): Promise<number> => {
    const handled = elements;
    const { result } = await session.post('Profiler.takePreciseCoverage');
    const work = result.reduce((sum, script) => sum + blocksIn(script), handled);
    [elements, digits] = [0, 0];
    return work;
  };
  return { take, called };
}

/** Methods that take a callback need no entry, because its blocks are counted. */
function chargeBuiltIns(): void {
  const ofSelf: Cost = (self) => sizeOf(self);
  const ofArgument: Cost = (_, args) => sizeOf(args[0]);
  const ofResult: Cost = (_self, _args, result) => sizeOf(result);
  const forward: Cost = (self, args, at) =>
    (at === -1 ? self.length : Number(at)) - Number(args[1] ?? 0);
  charge(SEQUENCES, ['indexOf'], forward);
  charge(
    SEQUENCES,
    ['lastIndexOf'],
    (self, args, at) => Number(args[1] ?? self.length) - Number(at),
  );
  charge(
    SEQUENCES,
    ['includes', 'split', 'replaceAll', 'splice', 'unshift', 'reverse', 'sort', Symbol.iterator],
    ofSelf,
  );
  charge(
    SEQUENCES,
    ['concat', 'join', 'flat', 'with', 'toSorted', 'toLowerCase', 'toUpperCase', 'normalize'],
    ofResult,
  );
  // A slice of a string shares its characters.
  charge([Array.prototype, TYPED_ARRAY], ['slice'], ofResult);
  charge(
    [TYPED_ARRAY],
    ['fill'],
    (self, args) => Number(args[2] ?? self.length) - Number(args[1] ?? 0),
  );
  charge(
    [Map.prototype, Set.prototype, URLSearchParams.prototype],
    ['keys', 'values', 'getAll', Symbol.iterator],
    ofSelf,
  );
  charge(
    [Object, Array, Buffer, Buffer.prototype, JSON],
    ['keys', 'values', 'entries', 'from', 'concat', 'toString', 'stringify'],
    ofResult,
  );
  charge([TYPED_ARRAY, JSON], ['set', 'parse'], ofArgument);
  chargeRegExps();
  chargeBigInts();
}

function charge(owners: readonly object[], names: readonly PropertyKey[], cost: Cost): void {
  for (const owner of owners) {
    for (const name of names.filter((each) => Object.hasOwn(owner, each))) {
      const original: Method = Reflect.get(owner, name);
      Reflect.set(owner, name, function (this: Sized, ...args: unknown[]) {
        const result = Reflect.apply(original, this, args);
        elements += Math.max(0, cost(this, args, result)) || 0;
        return result;
      });
    }
  }
}

/** A search costs the text that it passes. `test`, `replace` and the others all call `exec`. */
function chargeRegExps(): void {
  const { exec } = RegExp.prototype;
  RegExp.prototype.exec = function (text) {
    const from = this.lastIndex;
    const match = exec.call(this, text);
    if (match !== null) elements += match.index + match[0].length - from;
    else if (!this.sticky) elements += String(text).length - from;
    return match;
  };
}

/** Operators cannot be observed, so this charges for the conversions that go with slow arithmetic. */
function chargeBigInts(): void {
  globalThis.BigInt = new Proxy(BigInt, {
    apply(convert, _, [value]) {
      // A number that is built digit by digit is copied for each digit.
      if (typeof value === 'number') elements += ++digits;
      else if (typeof value === 'string')
        elements += value.length ** (value.startsWith('0x') ? 1 : 2);
      return convert(value);
    },
  });
}

function sizeOf(value: unknown): number {
  const { length, size } = (value ?? {}) as { length?: number; size?: number };
  return length ?? size ?? 0;
}
