// Adds up the outcomes of a swarm, and summarizes them on one screen. `--verbose` adds the table of
// probes, checkers and allowances, and every failing seed.

import { MARKS } from '../../check/marks.ts';
import { commandRow, countText, listRow, numberText, row } from '../../report/layout.ts';
import { roughDuration } from '../../report/time-axis.ts';
import { add } from '../../trace/recorder.ts';
import { seedCommand } from '../command/command-lines.ts';
import type { Session } from '../command/session.ts';
import type { SeedOutcome } from './seed.ts';
import { Totals } from './totals.ts';

/** What fits on the screen: distinct failures, and the seeds of each. */
const MAX_FAILURES = 2;
const MAX_SEEDS = 8;

type Failed = Pick<SeedOutcome, 'seed' | 'why' | 'symptom'>;

export class SwarmReport {
  readonly marks: Totals = new Totals();
  readonly judged: Totals = new Totals();
  readonly failed: Failed[] = [];
  readonly #excused = new Totals();
  readonly #verdicts = new Map<string, number>([['pass', 0]]);
  /** The minimum of each figure, and the seed that produced it. */
  readonly #figures = new Map<string, { readonly figure: number; readonly seed: number }>();
  #events = 0;
  #virtualUs = 0;

  add(outcome: SeedOutcome): void {
    const { seed, why, symptom } = outcome;
    this.#events += outcome.events;
    this.#virtualUs += outcome.virtualUs;
    this.marks.add(outcome.marks);
    this.judged.add(outcome.judged);
    this.#excused.add(outcome.excused);
    for (const [name, figure] of Object.entries(outcome.figures)) {
      const smallest = this.#figures.get(name)?.figure ?? Number.POSITIVE_INFINITY;
      if (figure < smallest) this.#figures.set(name, { figure, seed });
    }
    add(this.#verdicts, outcome.verdict, 1);
    if (outcome.code !== 0) this.failed.push({ seed, why, symptom });
  }

  lines(session: Session, hostMs: number): readonly string[] {
    const isVerbose = session.arguments.flags.has('verbose');
    const verdicts = [...this.#verdicts].map(([verdict, count]) => {
      return `${numberText(count)} ${verdict === 'pass' ? 'passed' : `failed (${verdict})`}`;
    });
    const time = `${roughDuration(this.#virtualUs)} of virtual time`;
    const probes = Object.keys(MARKS);
    const missed = this.marks.missing(probes);
    const reached = `${probes.length - missed.length} of ${probes.length} reached`;
    return [
      ...(isVerbose ? this.#table(missed) : []),
      ...listRow('Seeds', verdicts),
      ...row(
        'Simulated',
        `${countText(this.#events, 'event')} and ${time} in ${(hostMs / 1000).toFixed(1)} s`,
      ),
      ...listRow('Checked', [
        countText(this.judged.size, 'invariant checker'),
        `${countText(this.#excused.size, 'allowance')} used`,
      ]),
      ...row('Probes', isVerbose ? reached : `${reached}; --verbose lists them`),
      ...this.#failures(session, isVerbose),
    ];
  }

  #table(missed: readonly string[]): readonly string[] {
    return [
      Totals.row('seeds', 'times', 'probe'),
      ...this.marks.rows(),
      ...missed.map((name) => Totals.row(0, 0, name)),
      ...this.judged.rows('judged by '),
      ...this.#excused.rows('excused by '),
      ...[...this.#figures].map(([name, { figure, seed }]) => `${name}: ${figure} (seed ${seed})`),
    ];
  }

  #failures(session: Session, isVerbose: boolean): readonly string[] {
    const causes = [...new Set(this.failed.map(({ why }) => why))];
    const shown = isVerbose ? causes : causes.slice(0, MAX_FAILURES);
    const lines = shown.flatMap((cause) => {
      const failed = this.failed.filter(({ why }) => why === cause);
      const { seed, symptom } = failed[0]!;
      return [
        '',
        ...row('Failure', symptom),
        ...row('Violated', cause),
        ...row('Seeds', seedsText(failed, isVerbose)),
        ...commandRow('Replay', seedCommand(session, seed)),
      ];
    });
    const others = this.failed.filter(({ why }) => !shown.includes(why));
    if (others.length === 0) return lines;
    return [...lines, '', ...row('Also', `other failures in seeds ${seedsText(others, false)}`)];
  }
}

function seedsText(failed: readonly Failed[], isVerbose: boolean): string {
  const seeds = (isVerbose ? failed : failed.slice(0, MAX_SEEDS)).map(({ seed }) => seed);
  const more = failed.length - seeds.length;
  return seeds.join(', ') + (more > 0 ? ` and ${more} more with --verbose` : '');
}
