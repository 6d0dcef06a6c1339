// Finds the failed properties in the output of a test file, and lays out their counterexamples.

import { stripVTControlCharacters } from 'node:util';
import { LABEL_WIDTH, listRow, row } from '../../sim/report/layout.ts';
import type { FileResult } from './batch.ts';
import { isLawFile } from './files.ts';

export interface Evidence {
  /** The arguments of the property, after shrinking. */
  readonly inputs: readonly string[];
  readonly error: string;
  readonly actual?: string;
  readonly expected?: string;
  /** As `file:line`, the innermost call first. */
  readonly stack: readonly string[];
}

export interface Counterexample extends Evidence {
  readonly file: string;
  readonly test: string;
}

const FAILURE = /^ {3}FAIL [^"\n]*"(.*)"\n {4}counterexample: ([^\n]*)\n+/gm;

export function counterexamplesIn({ file, output }: FileResult): readonly Counterexample[] {
  return [...stripVTControlCharacters(output).matchAll(FAILURE)].map(([, test, json]) => {
    return { file, test, ...JSON.parse(json!) };
  });
}

export function withoutCounterexamples(output: string): string {
  const plain = stripVTControlCharacters(output);
  return plain.search(FAILURE) < 0 ? output : plain.replace(FAILURE, '');
}

/** Laws come first, because the other properties build on them. */
export function smallest(all: readonly Counterexample[]): Counterexample | undefined {
  const laws = all.filter(({ file }) => isLawFile(file));
  const size = ({ inputs }: Counterexample): number => inputs.join().length;
  return (laws.length > 0 ? laws : all).toSorted((a, b) => size(a) - size(b))[0];
}

/** With `maxLines`, only the innermost call is named, and the longest values are cut to fit. */
export function counterexampleLines(found: Counterexample, maxLines?: number): readonly string[] {
  const { test, inputs, error, actual = '', expected = '', stack } = found;
  const rows = [
    row('FAIL', test),
    ...inputs.map((input, index) => valueRow(`Input ${index + 1}`, input)),
    row('Error', error),
    valueRow('Actual', actual),
    valueRow('Expected', expected),
    listRow('At', maxLines === undefined ? stack : stack.slice(0, 1)),
  ];
  if (maxLines === undefined) return rows.flat();
  const cutTo = (height: number) => rows.flatMap((lines) => cut(lines, height));
  let height = Math.max(2, maxLines);
  while (height > 2 && cutTo(height).length > maxLines) height--;
  return cutTo(height);
}

function valueRow(label: string, value: string): readonly string[] {
  return listRow(label, value.split(','), ',');
}

function cut(lines: readonly string[], height: number): readonly string[] {
  if (lines.length <= height) return lines;
  const note = `… ${lines.length - height + 1} more lines with --verbose`;
  return [...lines.slice(0, height - 1), ' '.repeat(LABEL_WIDTH) + note];
}
