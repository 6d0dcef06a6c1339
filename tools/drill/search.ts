// Generates a sequence from a seed, and shrinks it if it fails.
// Invariant: a shrunk sequence has been run, and failed in the same way as the original.

import * as fc from 'fast-check';
import { type Result, type Runner, STEPS, toCommand } from './run.ts';
import { SETUP_CHOICES, type Setup } from './sequence.ts';

export interface Trial extends Result {
  readonly setup: Setup;
}

/** About a third of them are not possible when their turn comes. */
const MAX_COMMANDS = 36;

const setups: fc.Arbitrary<Setup> = fc.record({
  nodes: favoringFirst(SETUP_CHOICES.nodes),
  keys: favoringFirst(SETUP_CHOICES.keys),
  root: favoringFirst(SETUP_CHOICES.root),
  name_constraints: favoringFirst(SETUP_CHOICES.name_constraints),
  durability: favoringFirst(SETUP_CHOICES.durability),
});

const commands = STEPS.flatMap((step) => {
  const command = fc.constantFrom(...SETUP_CHOICES.nodes).map((node) => toCommand(step, node));
  return Array.from({ length: step.weight ?? 1 }, () => command);
});

/** Returns the smallest failure that `maxShrinkRuns` more runs find, or else the run that passed. */
export async function trySeed(run: Runner, seed: number, maxShrinkRuns: number): Promise<Trial> {
  let best: Trial | undefined;
  const tried = new Set<string>();
  const sequences = fc.commands(commands, { maxCommands: MAX_COMMANDS, size: 'max' });
  const property = fc.property(setups, sequences, async (setup, sequence) => {
    // fast-check proposes some candidates again after each success.
    const candidate = JSON.stringify([setup, [...sequence].map(String)]);
    if (tried.size > maxShrinkRuns || tried.has(candidate)) return true;
    tried.add(candidate);
    const trial = { setup, ...(await run(setup, sequence)) };
    if (best !== undefined && trial.failure?.kind !== best.failure?.kind) return true;
    best = trial;
    return trial.failure === undefined;
  });
  const parameters = { seed, numRuns: 1, plugins: [fc.unbiased()] };
  const failure = await fc.assert(property, parameters).catch((error: Error) => error);
  // The first run threw, so there is no result to report.
  if (best === undefined) throw failure?.cause;
  return best;
}

/** The default is the most common in the field, and the cheapest to run. */
function favoringFirst<T>(choices: readonly T[]): fc.Arbitrary<T> {
  return fc.constantFrom(choices[0]!, choices[0]!, ...choices);
}
