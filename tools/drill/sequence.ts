// A sequence of operator procedures as data: how the CA is set up, and the steps that follow.
// Invariant: a file that the search saves can be replayed, and kept in sequences/, as it is.

import { readFileSync } from 'node:fs';
import { parse } from 'smol-toml';

/** The first choice of each is the default, and the one that a failure shrinks to. */
export const SETUP_CHOICES = {
  nodes: [1, 2, 3],
  keys: ['plain', 'encrypted', 'token', 'adopted token', 'sign-only token'],
  root: ['own', 'company', 'pathlen:1', 'self-signed'],
  /** Those of Akamu's own roots. A company always sets some. */
  name_constraints: [false, true],
  /** With `strict`, there are always at least two nodes. */
  durability: ['replicated', 'strict', 'local'],
} as const;

export type Setup = {
  readonly [name in keyof typeof SETUP_CHOICES]: (typeof SETUP_CHOICES)[name][number];
};

export interface Sequence {
  readonly why: string;
  readonly setup: Setup;
  /** Each is the name of a step, and ends in `on node N` unless it runs on the first node. */
  readonly steps: readonly string[];
}

export function readSequence(file: string): Sequence {
  const { why, steps, ...given } = parse(readFileSync(file, 'utf8'));
  if (typeof why !== 'string' || !Array.isArray(steps)) {
    throw new Error(`${file}: set why to a sentence, and steps to a list`);
  }
  const unknown = Object.keys(given).find((name) => !Object.hasOwn(SETUP_CHOICES, name));
  if (unknown !== undefined) throw new Error(`${file}: unknown key ${unknown}`);
  const setup = Object.entries(SETUP_CHOICES).map(([name, choices]) => {
    const value = given[name] ?? choices[0];
    if (choices.some((choice) => choice === value)) return [name, value];
    throw new Error(`${file}: ${name} must be one of: ${choices.join(', ')}`);
  });
  return { why, setup: Object.fromEntries(setup), steps: steps.map(String) };
}

export function formatSequence({ why, setup, steps }: Sequence): string {
  const settings = Object.entries({ why, ...setup }).map(([name, value]) => {
    return `${name} = ${JSON.stringify(value)}\n`;
  });
  return `${settings.join('')}steps = [\n${steps.map((step) => `  "${step}",\n`).join('')}]\n`;
}
