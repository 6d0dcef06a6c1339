// `--exhaustive`: visits every state of each small model and prints the state counts. Exits with 0
// only if every model was fully explored without a violation.

import { EXIT_CODES, USAGE_CODE } from '../check/verdict.ts';
import { ALL_MODELS } from '../exhaustive-models.ts';
import { threadCount } from './command/arguments.ts';
import { interruptedVerdict, signalCode } from './command/interruption.ts';
import type { Command } from './command/session.ts';
import { inOrder } from './jobs/jobs.ts';

/** The search of a model is abandoned after this many states. */
const MAX_STATES = 3_000_000;

export const runExhaustive: Command = async (session) => {
  const { values } = session.arguments;
  const { only = '' } = values;
  const chosen = ALL_MODELS.filter(({ name }) => name.includes(only));
  if (chosen.length === 0) {
    session.print(`no model has "${only}" in its name`);
    return USAGE_CODE;
  }
  session.print(`${'states'.padStart(9)} ${'steps'.padStart(9)} depth  model`);
  let failures = 0;
  let total = 0;
  const startMs = performance.now();
  const tasks = chosen.map(({ name }) => ({ name, maxStates: MAX_STATES }));
  let done = 0;
  session.progress(`0/${chosen.length} small worlds`);
  for await (const [explored, index] of inOrder(threadCount(values), 'smallWorld', tasks)) {
    const { states, steps, depth, isComplete, broken } = explored;
    const small = chosen[index]!;
    session.progress('');
    total += states;
    const columns = [String(states).padStart(9), String(steps).padStart(9), `${depth}`.padStart(5)];
    const verdict =
      broken === undefined ? (isComplete ? 'all hold' : 'not visited whole') : 'broken';
    session.print(`${columns.join(' ')}  ${small.name}: ${verdict}`);
    if (broken !== undefined) {
      session.print(`broken: ${broken.invariant}`);
      for (const line of broken.explanation) session.print(`  ${line}`);
    }
    if (broken !== undefined || !isComplete) failures++;
    session.progress(`${++done}/${chosen.length} small worlds`);
  }
  session.progress('');
  const secs = ((performance.now() - startMs) / 1000).toFixed(1);
  session.print(`${done} of ${chosen.length} models, ${total} distinct states in ${secs} s`);
  if (done < chosen.length) session.print(interruptedVerdict(failures));
  else session.print(failures === 0 ? 'verdict pass' : 'verdict safety');
  return failures === 0 ? signalCode() : EXIT_CODES.safety;
};
