// A hybrid logical clock (Kulkarni et al. 2014), whose timestamps break ties between concurrent
// writes. A timestamp is a string of the form `mmmmmmmmmmmm-cccc-node`. The milliseconds and the
// counter are fixed-width lowercase hexadecimal, so strings sort by (ms, counter, node).
// Invariant: a new timestamp is at most `timestampLeadMs` ahead of the wall clock, so it can serve
// as a date. Within that lead, it is later than all that the node has issued or merged. Beyond it, a
// write still replaces the value that it saw: `last` registers count versions (lattice.ts), and a
// transaction keeps the value of a `first` register (core/runtime/transaction.ts).
// Never here: clamping. Timestamps are stored unchanged, or nodes would disagree about them.

import { assert } from '../lib/assert.ts';
import { isJsonObject, type Json } from '../lib/json.ts';
import { LIMITS } from '../lib/limits.ts';
import type { StoredRecord } from './record.ts';

/** `mmmmmmmmmmmm-cccc-node`; sorts by code unit as (ms, counter, node). */
export type Timestamp = string;

/** The latest time that a node has issued or observed. */
export interface HlcState {
  readonly ms: number;
  readonly counter: number;
}

export const HLC_ZERO: HlcState = { ms: 0, counter: 0 };

/** The latest time that a timestamp can hold: 48 bits of milliseconds, in the year 10889. */
export const MAX_TIMESTAMP_MS: number = 2 ** 48 - 1;

const MAX_COUNTER = 0xffff;
const MS_DIGITS = 12;
const COUNTER_DIGITS = 4;
const STAMP = /^[0-9a-f]{12}-[0-9a-f]{4}-[A-Za-z0-9_-]{1,64}$/;

/** A new timestamp, and the advanced clock. That starts over if the wall clock was set back. */
export function nextTimestamp(
  clock: HlcState,
  wallMs: number,
  node: string,
): readonly [stamp: Timestamp, clock: HlcState] {
  const wall = Math.min(Math.max(Math.trunc(wallMs), 0), MAX_TIMESTAMP_MS);
  const isAhead = wall <= clock.ms && !isTooFarAhead(clock.ms, wall);
  const next = isAhead ? successor(clock) : { ms: wall, counter: 0 };
  const stamp = `${textOf(next)}-${node}`;
  assert(isTimestamp(stamp), `a timestamp must end in a valid node id, not "${node}"`);
  return [stamp, next];
}

/** Sorts before the timestamps of this millisecond, and after all earlier ones. */
export function timestampBound(ms: number): string {
  return textOf({ ms: Math.min(ms, MAX_TIMESTAMP_MS), counter: 0 });
}

/** Advances the clock to a timestamp, unless that is too far ahead of `wallMs`. */
export function observe(clock: HlcState, stamp: Timestamp, wallMs: number): HlcState {
  const ms = timestampMs(stamp);
  if (isTooFarAhead(ms, wallMs)) return clock;
  const counter = Number.parseInt(stamp.slice(MS_DIGITS + 1, MS_DIGITS + 1 + COUNTER_DIGITS), 16);
  const isLater = ms > clock.ms || (ms === clock.ms && counter > clock.counter);
  return isLater ? { ms, counter } : clock;
}

/** Advances the clock to the timestamps in the registers and leases of these records. */
export function follow(
  before: HlcState,
  records: readonly Pick<StoredRecord, 'fields'>[],
  wallMs: number,
): HlcState {
  let clock = isTooFarAhead(before.ms, wallMs) ? HLC_ZERO : before;
  let latest = textOf(clock);
  for (const { fields } of records) {
    for (const field in fields) {
      const stamp = stampIn(fields[field]!);
      // Most timestamps are old, which a string comparison shows without parsing.
      if (stamp === undefined || stamp <= latest || !isTimestamp(stamp)) continue;
      clock = observe(clock, stamp, wallMs);
      latest = textOf(clock);
    }
  }
  return clock;
}

function stampIn(value: Json): string | undefined {
  if (!isJsonObject(value)) return undefined;
  const { at, claimedAt } = value;
  const stamp = at ?? claimedAt;
  return typeof stamp === 'string' ? stamp : undefined;
}

/** The time in a timestamp, Unix ms. */
export function timestampMs(stamp: Timestamp): number {
  return Number.parseInt(stamp.slice(0, MS_DIGITS), 16);
}

export function timestampNode(stamp: Timestamp): string {
  return stamp.slice(MS_DIGITS + COUNTER_DIGITS + 2);
}

/** True for exactly the strings that `nextTimestamp` can return. */
export function isTimestamp(json: unknown): json is Timestamp {
  return typeof json === 'string' && STAMP.test(json);
}

function isTooFarAhead(ms: number, wallMs: number): boolean {
  return ms > wallMs + LIMITS.timestampLeadMs;
}

function successor(clock: HlcState): HlcState {
  if (clock.counter < MAX_COUNTER) return { ms: clock.ms, counter: clock.counter + 1 };
  assert(
    clock.ms < MAX_TIMESTAMP_MS,
    'the hybrid logical clock must not pass its maximum timestamp',
  );
  return { ms: clock.ms + 1, counter: 0 };
}

function textOf({ ms, counter }: HlcState): string {
  return `${hex(ms, MS_DIGITS)}-${hex(counter, COUNTER_DIGITS)}`;
}

function hex(value: number, digits: number): string {
  return value.toString(16).padStart(digits, '0');
}
