// What both tests print: their settings, one line for each round, and a summary.
// Invariant: a part that did not take place is counted as skipped, never as passed. A failed
// round is transient only if all its violations are.

import type { AkamuProcess } from '../rig/akamu-process.ts';
import { areTransient } from '../rig/failures.ts';
import { type Counts, TransientError } from '../rig/verdict.ts';
import type { Ledger } from './ledger.ts';

export interface Totals {
  readonly ledger: Ledger;
  readonly flows: number;
  readonly replays: number;
}

/** For each round. */
const MAX_SHOWN = 20;
const LABEL_WIDTH = 16;

export class Report {
  readonly #print: (line: string) => void;
  #startedMs: number = performance.now();
  readonly #counts = { passed: 0, failed: 0, skipped: 0, transient: 0 };
  readonly #tallies = new Map<string, Map<string, number>>();
  readonly #timesMs = new Map<string, number[]>();

  constructor(print: (line: string) => void = console.log) {
    this.#print = print;
  }

  get counts(): Counts {
    return this.#counts;
  }

  row(label: string, text: string): void {
    this.#print(`${label.padEnd(LABEL_WIDTH)}${text}`);
  }

  skip(part: string): void {
    this.#counts.skipped++;
    this.row('skipped', part);
  }

  /** Counts one test, which passed if it has no violations. */
  result(description: string, violations: readonly Error[]): void {
    const hasPassed = violations.length === 0;
    this.#counts[hasPassed ? 'passed' : 'failed']++;
    if (areTransient(violations)) this.#counts.transient++;
    this.#print(`${hasPassed ? '  ok  ' : 'FAILED'} ${description}`);
    // Hard failures come first, so that the limit cannot hide them.
    const hard = violations.filter((error) => !(error instanceof TransientError));
    const transient = violations.filter((error) => error instanceof TransientError);
    const lines = [
      ...hard.map(({ message }) => `  VIOLATION ${message}`),
      ...transient.map(({ message }) => `  transient ${message}`),
    ];
    for (const line of lines.slice(0, MAX_SHOWN)) this.#print(line);
    if (violations.length > MAX_SHOWN) this.#print(`  and ${violations.length - MAX_SHOWN} more`);
  }

  excuse(observations: readonly string[]): void {
    this.count('excused', 'stale reads or failed flows in partitions', observations.length);
    for (const text of observations.slice(0, MAX_SHOWN)) this.#print(`  excused: ${text}`);
  }

  logs(nodes: readonly Pick<AkamuProcess, 'logTail'>[]): void {
    for (const [index, node] of nodes.entries()) {
      this.#print(`log of node ${index}:\n${node.logTail()}`);
    }
  }

  /** Adds to a count in the summary's row with this label. */
  count(label: string, name: string, count: number = 1): void {
    if (count === 0) return;
    const tally = this.#tallies.getOrInsert(label, new Map());
    tally.set(name, (tally.get(name) ?? 0) + count);
  }

  /** Adds a duration to the summary's row with this label. */
  time(label: string, ms: number): void {
    const timesMs = this.#timesMs.get(label) ?? [];
    timesMs.push(ms);
    this.#timesMs.set(label, timesMs);
  }

  /** Ends a run. Only the counts carry over to the next. */
  summary({ ledger, flows, replays }: Totals): void {
    for (const { kind } of ledger.resources.values()) this.count('acknowledged', `${kind}s`);
    this.count('acknowledged', 'accounts', ledger.accounts.size);
    for (const { revocation } of ledger.certificates.values()) {
      this.count('acknowledged', 'certificates');
      if (revocation === 'acknowledged') this.count('acknowledged', 'revocations');
    }
    this.count('signed twice', 'certificates', ledger.signedTwice);
    this.row('flows finished', String(flows));
    for (const [label, tally] of this.#tallies) {
      this.row(label, [...tally].map(([name, count]) => `${count} ${name}`).join(', '));
    }
    this.row('checks', `${ledger.checks}, including ${replays} replayed requests`);
    for (const [label, timesMs] of this.#timesMs) this.row(label, percentiles(timesMs));
    this.row('time', `${((performance.now() - this.#startedMs) / 1000).toFixed(1)} s`);
    this.#tallies.clear();
    this.#timesMs.clear();
    this.#startedMs = performance.now();
  }
}

function percentiles(timesMs: readonly number[]): string {
  const sorted = timesMs.toSorted((left, right) => left - right);
  const at = (part: number): number => Math.round(sorted[Math.floor((sorted.length - 1) * part)]!);
  return `median ${at(0.5)} ms, 95 % ${at(0.95)} ms, at most ${at(1)} ms`;
}
