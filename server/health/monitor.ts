// Runs the features' checks and keeps the one list of findings, with its metric and its log lines.
// Invariant: a check that fails or hangs neither blocks the others nor counts as passed.

import { errorMessage } from '../../core/lib/errors.ts';
import { adviceText } from '../../core/lib/explanation.ts';
import type { Log } from '../../io/log.ts';
import type { Metrics } from '../../io/metrics.ts';
import { within } from '../../io/timeout.ts';
import type { Task } from '../node/jobs.ts';
import {
  type Check,
  type CheckContext,
  type Finding,
  type FindingType,
  SEVERITIES,
} from './check.ts';

declare module '../node/jobs.ts' {
  interface JobContext {
    readonly health: HealthMonitor;
  }
}

export interface OpenFinding extends Finding, FindingType {
  /** The time between the first and the latest run that found it. */
  readonly lastedMs: number;
  /** The wall-clock time at which this process first found it. */
  readonly openedMs: number;
  /** The wall-clock time of the latest run that found it. */
  readonly asOfMs: number;
}

/** How current the list of errors and warnings is. */
export interface Coverage {
  /** When the oldest result was established that a paused or running check has yet to replace. */
  readonly asOfMs: number | undefined;
  /** The checks that are running, and have never had a result. */
  readonly unfinished: number;
}

export interface MonitorOptions {
  readonly checks: readonly Check[];
  readonly context: () => CheckContext;
  readonly log: Log;
  readonly monoMs?: () => number;
}

interface CheckState {
  readonly check: Check;
  findings: readonly Finding[];
  /** The wall-clock time of the last run; undefined if that had no result. */
  checkedMs?: number | undefined;
  /** When `findings` was last set, by the monotonic clock. */
  foundMs: number;
  /** The wall-clock time at which that run started. */
  asOfMs?: number;
  error?: string | undefined;
  running?: Promise<void> | undefined;
  /** When the last run started, by the monotonic clock, and how long until the next may. */
  startedMs: number;
  pauseMs: number;
}

interface Tracked {
  readonly finding: OpenFinding;
  readonly sinceMs: number;
}

const CHECK_FAILED: FindingType = {
  severity: 'warning',
  scope: 'node',
  canBeTransient: true,
  doc: 'A check failed or is taking minutes, so the list may be incomplete.',
};

/** How long a caller waits for a check before it gets the previous result. */
const WAIT_MS = 5_000;
const HUNG_MS = 5 * 60_000;
const ADVICE_EVERY_MS = 10 * 60_000;
/** A costly check that takes longer than `minMs` pauses for a multiple of its duration. */
const COSTLY = { minMs: 1_000, factor: 30, maxPauseMs: 5 * 60_000, maxRemotePauseMs: 20_000 };
/** Longer than a restart, and shorter than the interval between background runs. */
const TRANSIENT_MS = 25_000;
const LOG_LEVELS = { error: 'error', warning: 'warn', advice: 'info' } as const;

/** Everything that a monitor with these checks can find, by code. */
export function findingTypes(checks: readonly Check[]): ReadonlyMap<string, FindingType> {
  const declared = checks.flatMap(({ finds }) => Object.entries(finds));
  return new Map([...declared, ['check-failed', CHECK_FAILED]]);
}

export class HealthMonitor {
  readonly #options: Required<MonitorOptions>;
  readonly #types: ReadonlyMap<string, FindingType>;
  readonly #states: readonly CheckState[];
  #tracked = new Map<string, Tracked>();
  #isClosed = false;

  readonly task: Task = {
    what: 'run the health checks',
    runsOnEveryNode: true,
    run: () => this.#refresh(this.#states.filter((state) => this.#isDueInBackground(state))),
  };

  constructor(options: MonitorOptions) {
    this.#options = { monoMs: () => performance.now(), ...options };
    this.#types = findingTypes(options.checks);
    this.#states = options.checks.map((check) => {
      return { check, findings: [], foundMs: 0, startedMs: -Infinity, pauseMs: 0 };
    });
  }

  /** The most severe first. */
  get findings(): readonly OpenFinding[] {
    return [...this.#tracked.values()]
      .map(({ finding }) => finding)
      .sort((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity));
  }

  get coverage(): Coverage {
    // A result stays old after its pause has ended, until the next run resets `pauseMs`.
    const behind = this.#states.filter(({ check, running, pauseMs }) => {
      return !isAdvice(check) && (running !== undefined || pauseMs > 0);
    });
    const times = behind.flatMap(({ asOfMs }) => asOfMs ?? []);
    const asOfMs = times.length === 0 ? undefined : Math.min(...times);
    return { asOfMs, unfinished: behind.length - times.length };
  }

  get self(): CheckContext['self'] {
    return this.#options.context().self;
  }

  /** When the findings with this code were established. Undefined while they are unknown. */
  checkedMs(code: string): number | undefined {
    const state = this.#states.find(({ check }) => Object.hasOwn(check.finds, code));
    return state === undefined ? this.#options.context().nowMs : state.checkedMs;
  }

  /** Runs the checks now. Never rejects. */
  refresh(): Promise<void> {
    return this.#refresh(this.#states);
  }

  /** Leaves searches and advice for later, so that a start stays quick and quiet. */
  refreshUrgent(): Promise<void> {
    return this.#refresh(this.#states.filter(({ check }) => !check.isCostly && !isAdvice(check)));
  }

  /** Waits for the checks that are running. */
  async settled(): Promise<void> {
    await within(WAIT_MS, Promise.all(this.#states.map(({ running }) => running)));
  }

  /** Updates the metric, before a scrape. */
  measure(metrics: Metrics): void {
    const { findings } = this;
    for (const [code, { severity }] of this.#types) {
      const { length } = findings.filter((finding) => finding.code === code);
      metrics.set('akamu_findings', length, { code, severity });
    }
  }

  /** A shutdown is not a finding. */
  close(): void {
    this.#isClosed = true;
  }

  #isDueInBackground({ check, checkedMs, startedMs }: CheckState): boolean {
    const ageMs = this.#options.monoMs() - startedMs;
    return !isAdvice(check) || checkedMs === undefined || ageMs >= ADVICE_EVERY_MS;
  }

  async #refresh(states: readonly CheckState[]): Promise<void> {
    const context = this.#options.context();
    for (const state of states) {
      const ageMs = this.#options.monoMs() - state.startedMs;
      if (state.running === undefined && ageMs >= state.pauseMs) {
        state.running = this.#run(state, context).finally(() => {
          state.running = undefined;
        });
      } else if (state.running !== undefined && ageMs >= HUNG_MS) {
        state.error = 'it has not finished';
      }
    }
    await this.settled();
  }

  async #run(state: CheckState, context: CheckContext): Promise<void> {
    const { monoMs } = this.#options;
    state.startedMs = monoMs();
    state.pauseMs = 0;
    const hadFindings = state.findings.length > 0;
    try {
      const outcome = await state.check.run(context, state.findings);
      if (outcome !== 'unknown') {
        state.findings = outcome;
        state.foundMs = monoMs();
        state.asOfMs = context.nowMs;
      }
      state.checkedMs = outcome === 'unknown' ? undefined : context.nowMs;
      state.error = undefined;
      const tookMs = monoMs() - state.startedMs;
      const maxPauseMs = state.check.isRemote ? COSTLY.maxRemotePauseMs : COSTLY.maxPauseMs;
      if (state.check.isCostly && tookMs > COSTLY.minMs)
        state.pauseMs = Math.min(maxPauseMs, COSTLY.factor * tookMs);
    } catch (error) {
      state.checkedMs = undefined;
      state.error = errorMessage(error);
    }
    // Most runs find nothing, and rebuilding the list would cost more than they do.
    const isUnchanged = !hadFindings && state.findings.length === 0 && !this.#hasFailures;
    if (!this.#isClosed && !isUnchanged) this.#publish(context.nowMs);
  }

  /** Whether a check has failed, or the list still says so. */
  get #hasFailures(): boolean {
    const isListed = this.#tracked.has(keyOf({ code: 'check-failed' }));
    return isListed || this.#states.some(({ error }) => error !== undefined);
  }

  #publish(nowMs: number): void {
    const { log, monoMs } = this.#options;
    const before = this.#tracked;
    const failures = { findings: this.#failures(), foundMs: monoMs(), asOfMs: nowMs };
    this.#tracked = new Map();
    for (const { findings, foundMs, asOfMs = nowMs } of [...this.#states, failures]) {
      for (const found of findings) {
        const key = keyOf(found);
        const { finding: previous, sinceMs = foundMs } = before.get(key) ?? {};
        const finding = {
          ...this.#types.get(found.code)!,
          ...found,
          lastedMs: foundMs - sinceMs,
          openedMs: previous?.openedMs ?? nowMs,
          asOfMs,
        };
        if (isLogged(finding) && !isLogged(previous)) logFinding(log, finding);
        this.#tracked.set(key, { finding, sinceMs });
      }
    }
    for (const [key, { finding }] of before) {
      const { code, subject, message } = finding;
      if (isLogged(finding) && !this.#tracked.has(key))
        log.info('health', 'resolved', { code, subject, was: message });
    }
  }

  #failures(): readonly Finding[] {
    const details = this.#states
      .filter(({ error }) => error !== undefined)
      .map(({ check, error }) => `${Object.keys(check.finds).join(', ')}: ${error}`);
    if (details.length === 0) return [];
    const message = `Some health checks cannot run on ${this.self.name}`;
    return [
      {
        code: 'check-failed',
        message,
        details,
        fix: 'fix the error shown; the cause is often the database or its disk',
      },
    ];
  }
}

function keyOf({ code, subject }: Pick<Finding, 'code' | 'subject'>): string {
  return `${code}/${subject}`;
}

function isAdvice({ finds }: Check): boolean {
  return Object.values(finds).every(({ severity }) => severity === 'advice');
}

function isLogged(finding: OpenFinding | undefined): boolean {
  return finding !== undefined && (!finding.canBeTransient || finding.lastedMs >= TRANSIENT_MS);
}

function logFinding(log: Log, finding: OpenFinding): void {
  const { severity, message, code, subject, details } = finding;
  const fields = { code, subject, detail: details?.[0], fix: adviceText(finding) };
  log[LOG_LEVELS[severity]]('health', message, fields);
}
