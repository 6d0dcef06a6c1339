// `--keep FILE`: saves a fixed bug as a scenario that passes with the fix and fails without it.
// Unless the file already has an undo, the fix is the uncommitted change to core/.

import { existsSync } from 'node:fs';
import { readTextFile } from '../../../io/files/operator-file.ts';
import { shellWord } from '../../../io/printable.ts';
import { EXIT_CODES, USAGE_CODE } from '../../check/verdict.ts';
import type { Plan } from '../../plan/plan.ts';
import { commandRow, row } from '../../report/layout.ts';
import type { Setup } from '../../run.ts';
import { hasViolated, outcomeOf } from '../../scenario/run.ts';
import { type Scenario, writeScenario, writeSeed, writeUndo } from '../../scenario/scenario.ts';
import { shrunkText, WHY_PLACEHOLDER } from '../../scenario/shrink.ts';
import type { PlanResult } from '../../scenario/shrink-search.ts';
import {
  applyEdits,
  type Edit,
  revertingEdits,
  UNDO_SEEDS,
  type Undo,
} from '../../scenario/undo.ts';
import { defaultPlan } from '../../workloads.ts';
import { replayFile } from '../command/command-lines.ts';
import { UsageError } from '../command/output-file.ts';
import type { Command, Session } from '../command/session.ts';
import { git, ROOT } from '../revision.ts';
import { saveScenario, shrinkAttended } from '../run/shrink.ts';
import { runPlan } from '../setup.ts';
import { type BrokenBuild, readSource, requireCheckout, withBrokenBuild } from './broken-build.ts';
import { loadScenario } from './replay.ts';
import { reproduces, withSeeds } from './undo.ts';

const DEFAULT_SEEDS = 100;
const MAX_SEEDS = 100_000;
const SHRINK_MS = 60_000;
const CLEANUP_RUNS = 16;
const MAX_CONTEXT_LINES = 20;
const NOT_FOUND =
  'no run fails without the fix and passes with it; ' +
  'try more --seeds, or options that make the bug more likely';
const INTERRUPTED = 'interrupted before a run had shown the bug; repeat the command to start again';

interface KeptBug extends Pick<Scenario, 'why' | 'plan'> {
  readonly undo: Undo;
  readonly text: string;
}

interface Found {
  readonly plan: Plan;
  readonly violates: string;
  /** The new contents of the file. */
  readonly text: string;
}

export const keep: Command = (session) => {
  const { values } = session.arguments;
  const file = values.keep!;
  requireCheckout();
  if (seedCount(session) > MAX_SEEDS) throw new UsageError(`--seeds must be at most ${MAX_SEEDS}`);
  const isNew = !existsSync(file);
  if (isNew && values.seed === undefined && values.seeds === undefined) {
    throw new UsageError({
      problem: `${file} does not exist`,
      fix: 'to create it, add the --seed that failed',
    });
  }
  const scenario = isNew ? undefined : loadScenario(session, file);
  if (!isNew && scenario === undefined) return USAGE_CODE;
  const kept = scenario && asKeptBug(file, scenario);
  const edits = kept?.undo.edits ?? uncommittedFix();
  return withBrokenBuild(edits, (broken) => {
    const found = reseed(session, broken, kept) ?? search(session, broken, edits, kept);
    if (found === undefined) {
      print(session, row('Not kept', session.isInterrupted?.() ? INTERRUPTED : NOT_FOUND));
      return EXIT_CODES.safety;
    }
    const { plan, violates, text } = found;
    saveScenario(session, '--keep', file, text);
    const isUnfinished = session.isInterrupted?.();
    const hits = withSeeds(plan, UNDO_SEEDS).filter((one) =>
      reproduces(broken, one, violates, session),
    );
    const rate = session.isInterrupted?.() ? '' : `, in ${hits.length} of ${UNDO_SEEDS} seeds`;
    const reminder = text.includes(WHY_PLACEHOLDER) ? '; describe the bug in its "why"' : '';
    const again = [session.called, `--keep ${shellWord(file)}`, '--shrink'];
    print(session, [
      ...row('Violated', violates + rate),
      ...row('Scenario', `saved to ${file}${reminder}`),
      ...commandRow('Replay', [...replayFile(session.called, file), '--undo']),
      ...(isUnfinished ? commandRow('Continue', again) : []),
    ]);
    return 0;
  });
};

/** Adds an undo to a scenario that still expects its failure, as those from `--shrink` do. */
function asKeptBug(file: string, scenario: Scenario): KeptBug {
  const { why, plan, expectation } = scenario;
  const text = readTextFile(file);
  if (scenario.undo !== undefined) return { why, plan, undo: scenario.undo, text };
  if (expectation.kind === 'pass') {
    throw new UsageError({
      problem: `${file} has no [undo] table`,
      fix: 'add one, or give --keep a new file name',
    });
  }
  const undo = { violates: expectation.invariant, edits: uncommittedFix() };
  return { why, plan, undo, text: writeUndo(text, undo) };
}

/** Tries the file's own decisions under later seeds, which is much cheaper than a search. */
function reseed(session: Session, broken: BrokenBuild, kept?: KeptBug): Found | undefined {
  const { values, flags } = session.arguments;
  if (kept === undefined || values.seed !== undefined || flags.has('shrink')) return undefined;
  const { violates } = kept.undo;
  const plan = withSeeds(kept.plan, seedCount(session)).find((candidate) => {
    if (session.isInterrupted?.()) return false;
    session.progress(`The same decisions with seed ${candidate.seed}`);
    return reproduces(broken, candidate, violates, session);
  });
  return plan && { plan, violates, text: writeSeed(kept.text, plan.seed) };
}

/** Shrinks the first run that fails only without the fix. */
function search(
  session: Session,
  broken: BrokenBuild,
  edits: readonly Edit[],
  kept?: KeptBug,
): Found | undefined {
  const execute = (plan: Plan, setup: Partial<Setup>): PlanResult => {
    const result = broken.runPlan(plan, setup);
    const isFailure =
      kept === undefined ? result.verdict !== 'pass' : hasViolated(result, kept.undo.violates);
    const isBug = isFailure && runPlan(plan, { ...setup, maxEvents: Infinity }).verdict === 'pass';
    return { ...outcomeOf(result), ...(!isBug && { invariants: [] }) };
  };
  for (const candidate of candidates(session, kept)) {
    if (session.isInterrupted?.()) break;
    const deadlineMs = performance.now() + SHRINK_MS;
    const isOutOfTime = (): boolean => performance.now() > deadlineMs;
    const limits = { isOutOfTime, cleanupRuns: CLEANUP_RUNS };
    const shrunk = shrinkAttended(session, candidate, execute, limits);
    if (shrunk === undefined) continue;
    print(session, row('Shrunk', shrunkText(shrunk, '--keep')));
    const { plan, invariant: violates } = shrunk;
    const why = kept?.why ?? WHY_PLACEHOLDER;
    const undo = { violates, edits };
    const text = writeScenario({ why, plan, expectation: { kind: 'pass' }, shows: [], undo });
    return { plan, violates, text };
  }
  return undefined;
}

/** With `--shrink`, the file's own decisions come before the random runs. */
function* candidates(session: Session, kept?: KeptBug): Generator<Plan> {
  const { values, flags, overrides, workload } = session.arguments;
  if (kept !== undefined && flags.has('shrink')) yield* withSeeds(kept.plan, UNDO_SEEDS);
  const first = Number(values.seed ?? values.from ?? 1);
  for (let offset = 0; offset < seedCount(session); offset++) {
    yield defaultPlan(first + offset, overrides, workload);
  }
}

function seedCount({ arguments: { values } }: Session): number {
  return Number(values.seeds ?? (values.seed === undefined ? DEFAULT_SEEDS : 1));
}

/** Reverts the uncommitted changes to core/, with just enough context to make each edit unique. */
function uncommittedFix(): readonly Edit[] {
  const format = ['--patch', '--no-prefix', '--diff-filter=M'];
  const paths = ['core/*.ts', ':!*.test.ts', ':!*/testing/*'];
  for (let context = 0; context <= MAX_CONTEXT_LINES; context++) {
    const diff = git(ROOT, 'diff-index', ...format, `-U${context}`, 'HEAD', '--', ...paths);
    const edits = revertingEdits(diff ?? '');
    if (edits.length === 0) break;
    if (typeof applyEdits(edits, readSource) !== 'string') return edits;
  }
  throw new UsageError({
    problem: 'found no uncommitted fix in core/',
    fix: 'run --keep before you commit the fix, or write the [undo] table yourself (see scenarios/README.md)',
  });
}

function print(session: Session, lines: readonly string[]): void {
  for (const line of lines) session.print(line);
}
