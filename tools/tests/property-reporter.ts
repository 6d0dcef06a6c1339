// Replaces fast-check's report of a failed property with one line of JSON. uvu prints that line under
// the name of the test, where counterexample.ts finds it.

import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type RunDetails, stringify } from 'fast-check';
import { Assertion } from 'uvu/assert';
import { errorMessage } from '../../core/lib/errors.ts';
import type { Evidence } from './counterexample.ts';

const FRAME = /(file:\S+):(\d+):\d+/g;
const LIBRARY = /\/node_modules\/|\/assert\.ts$/;

export function reportProperty(details: RunDetails<unknown>): void {
  const { counterexample, errorInstance: error } = details;
  // The property holds, or fast-check's own report says that too many cases were skipped.
  if (!Array.isArray(counterexample)) return;
  const isComparison = error instanceof Assertion && ['is', 'equal'].includes(error.operator);
  const evidence: Evidence = {
    inputs: counterexample.map(valueText),
    error: errorMessage(error),
    ...(isComparison && { actual: valueText(error.actual), expected: valueText(error.expects) }),
    stack: error instanceof Error ? sourceLines(error) : [],
  };
  throw Object.assign(new Error(`counterexample: ${JSON.stringify(evidence)}`), { stack: '' });
}

function valueText(value: unknown): string {
  return stringify(value).replace(/\{__proto__:null,?/g, '{');
}

function sourceLines({ stack = '' }: Error): readonly string[] {
  const frames = [...stack.matchAll(FRAME)].filter(([, url]) => !LIBRARY.test(url!));
  return frames.map(([, url, line]) => `${relative('.', fileURLToPath(url!))}:${line}`);
}
