// The latest outcome of each recent client, for one kind of request or validation.
// Invariant: a client counts once however often it tries, and memory is bounded.

import { putLatest } from '../../../../core/lib/bounded-map.ts';
import { sanitizeLine } from '../../../../io/printable.ts';

export interface ClientFailure {
  readonly atMs: number;
  /** The same for failures that are alike. */
  readonly cause: string;
  /** The error as the client got it. It can contain text that the client chose. */
  readonly text: string;
  /** The names that the client wanted, if they are known. */
  readonly names?: string;
  /** A 503, which asks the client to try again. */
  readonly isTemporary?: boolean;
}

/** How many clients must have failed, and what share of the latest clients they must be. */
export interface Threshold {
  readonly clients: number;
  readonly share: number;
}

/** The latest clients, of which enough have failed. */
export interface FailingRun {
  readonly clients: number;
  /** The newest first. */
  readonly failures: readonly ClientFailure[];
  readonly firstMs: number;
  readonly lastMs: number;
}

interface Outcome {
  readonly atMs: number;
  readonly failure?: ClientFailure;
  /** Other clients have succeeded since, so this failure was the client's own, or is over. */
  isSettled?: boolean;
}

/** Long enough for several clients of a quiet CA. Successes end a finding sooner. */
export const WINDOW_MS = 3_600_000;
export const MAX_CLIENTS = 50;
/** The successes in a row that end a total outage. A partial one takes proportionally more. */
export const RECOVERY = 5;
const MAX_CHARACTERS = 300;

export class ClientTally {
  /** By client, the oldest first. */
  readonly #outcomes = new Map<string, Outcome>();
  /** Successes since the last failure. */
  #streak = 0;
  #failingSinceMs: number | undefined;

  /** When the first of the failures occurred that are not over yet. */
  get failingSinceMs(): number | undefined {
    return this.#failingSinceMs;
  }

  pass(client: string, atMs: number): void {
    this.#streak++;
    putLatest(this.#outcomes, client, { atMs }, MAX_CLIENTS);
  }

  fail(client: string, failure: ClientFailure): void {
    this.#streak = 0;
    this.#failingSinceMs ??= failure.atMs;
    putLatest(this.#outcomes, client, { atMs: failure.atMs, failure }, MAX_CLIENTS);
  }

  /** Like `fail`, but a client that keeps failing does not count as a new failure. */
  failOnce(client: string, failure: ClientFailure): void {
    const known = this.#outcomes.get(client);
    if (known?.failure === undefined) this.fail(client, failure);
    else {
      this.#outcomes.set(client, { ...known, atMs: failure.atMs, failure });
      if (!known.isSettled) this.#failingSinceMs ??= failure.atMs;
    }
  }

  /** The numbers of clients whose latest outcome is from `sinceMs` or later. */
  countSince(sinceMs: number): { readonly passed: number; readonly failed: number } {
    const outcomes = [...this.#outcomes.values()].filter(({ atMs }) => atMs >= sinceMs);
    const failed = outcomes.filter(({ failure }) => failure !== undefined).length;
    return { passed: outcomes.length - failed, failed };
  }

  /** The longest run that meets the threshold, so that earlier successes do not hide an outage. */
  failingRun(threshold: Threshold, nowMs: number): FailingRun | undefined {
    const failures: ClientFailure[] = [];
    let run: FailingRun | undefined;
    for (const [index, { failure }] of this.#current(nowMs).entries()) {
      if (failure === undefined) continue;
      failures.push(failure);
      const clients = index + 1;
      if (distinctClients(failures) < threshold.clients) continue;
      if (failures.length < threshold.share * clients) continue;
      const times = failures.map(({ atMs }) => atMs);
      const firstMs = Math.min(...times);
      run = { clients, failures: [...failures], firstMs, lastMs: Math.max(...times) };
    }
    return run;
  }

  /** Stops counting the failures so far, once they are old or enough successes have followed. */
  settle(nowMs: number): void {
    const hasFailed = this.#current(nowMs).map(({ failure }) => failure !== undefined);
    const failed = hasFailed.filter(Boolean).length;
    const spread = hasFailed.lastIndexOf(true) - hasFailed.indexOf(true) + 1;
    const clientsPerFailure = failed === 0 ? 1 : spread / failed;
    const hasRecovered = this.#streak >= RECOVERY * clientsPerFailure;
    if (hasRecovered) for (const outcome of this.#outcomes.values()) outcome.isSettled = true;
    if (hasRecovered || failed === 0) this.#failingSinceMs = undefined;
  }

  /** The newest first. */
  #current(nowMs: number): readonly Outcome[] {
    return [...this.#outcomes.values()]
      .filter(({ atMs, isSettled }) => !isSettled && isRecent(atMs, nowMs))
      .reverse();
  }
}

/** A client that keeps no state registers a new account for each attempt, but wants the same names. */
function distinctClients(failures: readonly ClientFailure[]): number {
  return new Set(failures.map((failure) => failure.names ?? failure)).size;
}

export function shorten(text: string): string {
  return sanitizeLine(text, MAX_CHARACTERS);
}

/** The clock may have been set back since. */
export function isRecent(atMs: number, nowMs: number): boolean {
  return Math.abs(nowMs - atMs) < WINDOW_MS;
}

/** The first failure with the most common cause. */
export function mostCommon<T extends { readonly cause: string }>(failures: readonly T[]): T {
  const groups = [...Map.groupBy(failures, ({ cause }) => cause).values()];
  return groups.sort((a, b) => b.length - a.length)[0]![0]!;
}
