// `--replay FILE --undo`: shows a kept bug happening again, by running its scenario without the fix.

import { shellWord } from '../../../io/printable.ts';
import { EXIT_CODES, USAGE_CODE } from '../../check/verdict.ts';
import type { Plan } from '../../plan/plan.ts';
import { row } from '../../report/layout.ts';
import { hasViolated } from '../../scenario/run.ts';
import { UNDO_SEEDS, type Undo } from '../../scenario/undo.ts';
import { UsageError } from '../command/output-file.ts';
import type { Command, Session } from '../command/session.ts';
import { attended } from '../run/progress.ts';
import { runPlan } from '../setup.ts';
import { type BrokenBuild, withBrokenBuild } from './broken-build.ts';
import { loadScenario } from './replay.ts';

export const replayUndone: Command = (session) => {
  const file = session.arguments.values.replay;
  if (file === undefined) throw new UsageError('--undo needs --replay FILE');
  const scenario = loadScenario(session, file);
  if (scenario === undefined) return USAGE_CODE;
  const { why, undo } = scenario;
  if (undo === undefined) {
    throw new UsageError({
      problem: `${file} has no [undo] table`,
      fix: 'choose a file in scenarios/bugs',
    });
  }
  return withBrokenBuild(undo.edits, (broken) => {
    const plan = withSeeds(scenario.plan, UNDO_SEEDS).find((candidate) => {
      return reproduces(broken, candidate, undo.violates, session);
    });
    if (plan === undefined) {
      session.print(driftText(file, undo));
      return EXIT_CODES.safety;
    }
    const files = [...new Set(undo.edits.map((edit) => edit.file))].join(', ');
    for (const line of [...row('Bug', why), ...row('Undone', files)]) session.print(line);
    const expectation = { kind: 'violates', invariant: undo.violates } as const;
    return broken.replayScenario(session, { why, plan, expectation, shows: [] });
  });
};

/** The same options and decisions under `count` consecutive seeds. */
export function withSeeds(plan: Plan, count: number): readonly Plan[] {
  return Array.from({ length: count }, (_, offset) => ({ ...plan, seed: plan.seed + offset }));
}

/** Whether a plan violates the invariant without the fix, and passes with it. */
export function reproduces(
  broken: BrokenBuild,
  plan: Plan,
  invariant: string,
  session?: Session,
): boolean {
  const setup = (build: string) => session && attended(session, plan, `Seed ${plan.seed} ${build}`);
  return (
    hasViolated(broken.runPlan(plan, setup('without the fix')), invariant) &&
    runPlan(plan, setup('with the fix')).verdict === 'pass' &&
    !session?.isInterrupted?.()
  );
}

export function driftText(file: string, { violates }: Undo): string {
  return [
    `the bug did not reproduce in ${UNDO_SEEDS} seeds`,
    `  expected to violate: ${violates}`,
    '  to find a new run:',
    `  npm run sim -- --keep ${shellWord(file)}`,
  ].join('\n');
}
