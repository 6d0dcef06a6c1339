// Formats and parses times: RFC 3339, UTC. It uses Date, since some builds of Node.js lack Temporal.
// Invariant: parse(format(ms)) is ms rounded down to the second. Never here: the current time.

/** The two clocks that come with every input. Neither has to agree with another node's. */
export interface Now {
  /** Unix time, milliseconds. May jump either way. */
  readonly wallMs: number;
  /** Monotonic milliseconds since an arbitrary start. */
  readonly monoMs: number;
}

export interface DayRange {
  readonly min: number;
  readonly max: number;
}

/**
 * The allowance for clock skew. What we sign is backdated by this much, or a client with a slow
 * clock would reject it. Times that clients request may exceed their limits by as much.
 */
export const CLOCK_GRACE_MS = 3_600_000;

export const DAY_MS = 86_400_000;
const UNITS = [
  [DAY_MS, 'day'],
  [3_600_000, 'hour'],
  [60_000, 'minute'],
  [1000, 'second'],
] as const;
/** Date.parse accepts much more than RFC 3339 does, but no leap second. */
const PATTERN =
  /^(\d{4}-\d\d-\d\d)T((?:[01]\d|2[0-3]):[0-5]\d):([0-5]\d|60)(?:\.\d+)?(Z|[+-](?:[01]\d|2[0-3]):[0-5]\d)$/i;

/** The backdating for a certificate: less if it is short-lived, or it would expire before use. */
export function backdatingMs(validityMs: number = Infinity): number {
  return Math.min(CLOCK_GRACE_MS, Math.floor(validityMs / 10_000) * 1000);
}

/** A duration in whole days, hours, minutes, seconds or milliseconds, such as "3 days". */
export function formatDuration(ms: number): string {
  if (ms > 0 && ms < 1000) return `${Math.floor(ms)} ms`;
  const [unitMs, unit] = UNITS.find(([each]) => ms >= each) ?? UNITS[3];
  return pluralize(Math.floor(ms / unitMs), unit);
}

/** A measured difference between clocks. It is rounded, so just under 8 days reads "8 days". */
export function formatOffset(ms: number): string {
  const size = Math.abs(ms);
  const [unitMs, unit] = UNITS.find(([each]) => size >= 2 * each) ?? UNITS[3];
  return pluralize(Math.round(size / unitMs), unit);
}

/** `1 day`, `2 days`. */
export function pluralize(count: number, unit: string): string {
  return `${count} ${unit}${count === 1 ? '' : 's'}`;
}

/** RFC 3339 in UTC with whole seconds, as in the examples of RFC 8555. */
export function formatTime(unixMs: number): string {
  const at = new Date(unixMs);
  // A client or a peer can send a time beyond the range of Date.
  if (Number.isNaN(at.getTime())) return 'an invalid time';
  // toISOString takes three times as long, and each certificate needs dozens of calls.
  const date = `${pad(at.getUTCFullYear(), 4)}-${pad(at.getUTCMonth() + 1)}-${pad(at.getUTCDate())}`;
  return `${date}T${pad(at.getUTCHours())}:${pad(at.getUTCMinutes())}:${pad(at.getUTCSeconds())}Z`;
}

/** Parses RFC 3339 to Unix ms, dropping fractions of a second; undefined if it is malformed. */
export function parseTime(text: string): number | undefined {
  const [, date, minute, second, zone] = PATTERN.exec(text) ?? [];
  // Date.parse turns February 30 into a day in March.
  if (date === undefined || !formatTime(Date.parse(date)).startsWith(date)) return undefined;
  return Date.parse(`${date}T${minute}${zone}`) + Number(second) * 1000;
}

/** Parses `30` or `30d`; undefined if the text is malformed, or the number is out of range. */
export function parseDays(text: string, { min, max }: DayRange): number | undefined {
  const days = Number(/^(\d+)d?$/.exec(text)?.[1]);
  return min <= days && days <= max ? days : undefined;
}

function pad(value: number, width = 2): string {
  return String(value).padStart(width, '0');
}
