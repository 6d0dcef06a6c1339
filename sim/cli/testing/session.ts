// Runs simulator commands in the test's own process, and collects what they print.

import { ExplainedError } from '../../../core/lib/explanation.ts';
import type { Mutant } from '../../check/mutant.ts';
import { mutantPlan, runDefective } from '../../mutants/prove.ts';
import { readArguments } from '../command/arguments.ts';
import type { Session } from '../command/session.ts';
import { runAndReport } from '../run/single-run.ts';

export interface Printed {
  readonly code: number;
  readonly lines: readonly string[];
  readonly text: string;
}

/** `command` must be synchronous. */
export function printedBy(
  args: readonly string[],
  command: (session: Session) => unknown,
): Printed {
  const parsed = readArguments(args);
  if ('problem' in parsed) throw new ExplainedError(parsed);
  const lines: string[] = [];
  const print = (line: string): void => void lines.push(line);
  const code = command({ called: 'akamu sim', arguments: parsed, print, progress: () => {} });
  return { code: code as number, lines, text: lines.join('\n') };
}

/** Reports a short run of a mutant with seed 1. */
export function reportOf(mutant: Mutant, ...args: readonly string[]): Printed {
  const plan = mutantPlan(
    { ...mutant, options: { clients: 1, safetySecs: 8, ...mutant.options } },
    1,
  );
  return printedBy(['--seed', '1', ...args], (session) => {
    return runAndReport(session, plan, (setup) => ({ result: runDefective(mutant, plan, setup) }));
  });
}
