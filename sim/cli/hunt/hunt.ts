// `--hunt`: searches fresh seeds on all cores until the time is up, and saves each distinct failure
// as a shrunk scenario. sim/hunt/chooser.ts picks the seeds. Runs and shrinks that are in progress
// at the deadline are finished; Ctrl-C abandons them. The exit code is that of the first failure.

import { EXIT_CODES, USAGE_CODE } from '../../check/verdict.ts';
import { Chooser, featuresOf } from '../../hunt/chooser.ts';
import { Tally, type Trial } from '../../hunt/tally.ts';
import { interruption, signalCode } from '../command/interruption.ts';
import type { Command, Session } from '../command/session.ts';
import {
  failureLines,
  indented,
  openingLines,
  type Progress,
  progressLine,
  summaryLines,
} from './report.ts';
import { ScenarioWriter } from './scenarios.ts';
import { type HuntSettings, huntSettings } from './settings.ts';
import { type HuntTask, planFor } from './work.ts';
import { HuntWorker } from './worker.ts';

const MINUTE_MS = 60_000;

export const runHunt: Command = (session) => {
  const settings = huntSettings(session.arguments);
  if (typeof settings !== 'string') return new Hunt(session, settings).run();
  for (const line of indented(settings)) session.print(line);
  return USAGE_CODE;
};

export class Hunt {
  readonly #session: Session;
  readonly #settings: HuntSettings;
  readonly #workers: readonly HuntWorker[];
  readonly #chooser: Chooser;
  readonly #scenarios: ScenarioWriter;
  readonly #tally = new Tally();
  readonly #startMs = performance.now();
  #started = 0;

  constructor(
    session: Session,
    settings: HuntSettings,
    newWorker: () => HuntWorker = () => new HuntWorker(),
  ) {
    this.#session = session;
    this.#settings = settings;
    this.#workers = Array.from({ length: settings.jobs }, newWorker);
    this.#chooser = new Chooser(settings.from, settings.maxEvents, (seed) => this.#features(seed));
    this.#scenarios = new ScenarioWriter(settings.directory);
  }

  /** Returns the exit code. */
  async run(): Promise<number> {
    interruption.addEventListener('abort', () => this.#stop());
    const ticker = process.stderr.isTTY
      ? setInterval(() => this.#session.progress(this.#status()), 1000)
      : setInterval(() => this.#session.print(this.#status()), MINUTE_MS);
    try {
      this.#print(openingLines(this.#session, this.#settings));
      await Promise.all(this.#workers.map((worker) => this.#search(worker)));
      await this.#scenarios.drained();
      this.#print(summaryLines(this.#session, this.#progress()));
    } finally {
      clearInterval(ticker);
      this.#stop();
    }
    if (this.#tally.code !== 0) return this.#tally.code;
    if (interruption.aborted) return signalCode();
    return this.#tally.outcomes.has('pass') ? 0 : USAGE_CODE;
  }

  async #search(worker: HuntWorker): Promise<void> {
    while (this.#mayStart()) {
      this.#started++;
      const candidate = this.#chooser.pick();
      const task = this.#task(candidate.seed);
      const result = await worker.trial(task);
      if (interruption.aborted) return;
      if (!(result instanceof Error)) this.#chooser.record(candidate, result);
      const trial = result instanceof Error ? simulatorError(task.seed, result) : result;
      if (!this.#tally.add(trial)) continue;
      const { cause, canShrink } = trial.failure!;
      this.#print(failureLines(task.seed, cause));
      if (canShrink) this.#scenarios.add(cause, task);
    }
  }

  #mayStart(): boolean {
    const { maxRuns, minutes } = this.#settings;
    const hasTime = performance.now() - this.#startMs < minutes * MINUTE_MS;
    return this.#started === 0 || (hasTime && this.#started < maxRuns);
  }

  #task(seed: number): HuntTask {
    const { overrides, workload, flags } = this.#session.arguments;
    const { maxEvents } = this.#settings;
    return { seed, overrides, workload, maxEvents, isChecked: flags.has('check') };
  }

  #features(seed: number): readonly string[] {
    try {
      return featuresOf(planFor(this.#task(seed)));
    } catch {
      // The chooser picks a seed without features at once, and its worker reports the error.
      return [];
    }
  }

  #progress(): Progress {
    return {
      tally: this.#tally,
      saved: this.#scenarios.saved,
      elapsedMs: performance.now() - this.#startMs,
      isInterrupted: interruption.aborted,
    };
  }

  #status(): string {
    const { pending } = this.#scenarios;
    return progressLine(this.#progress()) + (pending > 0 ? `, ${pending} to shrink` : '');
  }

  #print(lines: readonly string[]): void {
    this.#session.progress('');
    for (const line of lines) this.#session.print(line);
  }

  #stop(): void {
    for (const worker of this.#workers) worker.stop();
    this.#scenarios.stop();
  }
}

function simulatorError(seed: number, { message }: Error): Trial {
  const failure = { cause: `simulator: ${message}`, code: EXIT_CODES.crash, canShrink: false };
  return { seed, outcome: 'simulator error', events: 0, probes: [], failure };
}
