// Formats and parses times without the host's calendar: RFC 3339, proleptic Gregorian, UTC. The day
// arithmetic is from Howard Hinnant's "chrono-compatible low-level date algorithms".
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
const WEEKDAYS = ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat'];
const MONTHS = 'Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec'.split(' ');
const PATTERN =
  /^(\d{4})-(\d{2})-(\d{2})[Tt](\d{2}):(\d{2}):(\d{2})(?:\.\d+)?(?:[Zz]|([+-])(\d{2}):(\d{2}))$/;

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
  const days = Math.floor(unixMs / DAY_MS);
  const [year, month, day] = civilFromDays(days);
  const second = Math.floor((unixMs - days * DAY_MS) / 1000);
  const clock = [Math.floor(second / 3600), Math.floor(second / 60) % 60, second % 60];
  const date = `${pad(year, 4)}-${pad(month, 2)}-${pad(day, 2)}`;
  return `${date}T${clock.map((part) => pad(part, 2)).join(':')}Z`;
}

/** HTTP-date (RFC 9110 §5.6.7), such as `Sun, 06 Nov 1994 08:49:37 GMT`. */
export function formatHttpDate(unixMs: number): string {
  const days = Math.floor(unixMs / DAY_MS);
  const [year, month, day] = civilFromDays(days);
  const weekday = WEEKDAYS[(((days + 4) % 7) + 7) % 7];
  const clock = formatTime(unixMs).slice(11, 19);
  return `${weekday}, ${pad(day, 2)} ${MONTHS[month - 1]} ${pad(year, 4)} ${clock} GMT`;
}

/** Parses RFC 3339 to Unix ms, dropping fractions of a second; undefined if it is malformed. */
export function parseTime(text: string): number | undefined {
  const match = PATTERN.exec(text);
  if (match === null) return undefined;
  const [year, month, day, hour, minute, second] = match.slice(1, 7).map(Number) as Civil;
  const days = daysFromCivil(year, month, day);
  const [, realMonth, realDay] = civilFromDays(days);
  if (realMonth !== month || realDay !== day) return undefined;
  const offsetHour = Number(match[8] ?? 0);
  const offsetMinute = Number(match[9] ?? 0);
  if (hour > 23 || minute > 59 || second > 60) return undefined;
  if (offsetHour > 23 || offsetMinute > 59) return undefined;
  const offset = offsetHour * 60 + offsetMinute;
  const utcMinutes = hour * 60 + minute - (match[7] === '-' ? -offset : offset);
  return days * DAY_MS + (utcMinutes * 60 + second) * 1000;
}

/** Parses `30` or `30d`; undefined if the text is malformed, or the number is out of range. */
export function parseDays(text: string, { min, max }: DayRange): number | undefined {
  const days = Number(/^(\d+)d?$/.exec(text)?.[1]);
  return min <= days && days <= max ? days : undefined;
}

type Civil = [number, number, number, number, number, number];

function daysFromCivil(year: number, month: number, day: number): number {
  const shifted = month <= 2 ? year - 1 : year;
  const era = Math.floor(shifted / 400);
  const yearOfEra = shifted - era * 400;
  const dayOfYear = Math.floor((153 * (month + (month > 2 ? -3 : 9)) + 2) / 5) + day - 1;
  const dayOfEra =
    yearOfEra * 365 + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100) + dayOfYear;
  return era * 146_097 + dayOfEra - 719_468;
}

function civilFromDays(days: number): [year: number, month: number, day: number] {
  const shifted = days + 719_468;
  const era = Math.floor(shifted / 146_097);
  const dayOfEra = shifted - era * 146_097;
  const leaps =
    Math.floor(dayOfEra / 1460) - Math.floor(dayOfEra / 36_524) + Math.floor(dayOfEra / 146_096);
  const yearOfEra = Math.floor((dayOfEra - leaps) / 365);
  const dayOfYear =
    dayOfEra - (365 * yearOfEra + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100));
  const shiftedMonth = Math.floor((5 * dayOfYear + 2) / 153);
  const day = dayOfYear - Math.floor((153 * shiftedMonth + 2) / 5) + 1;
  const month = shiftedMonth + (shiftedMonth < 10 ? 3 : -9);
  return [yearOfEra + era * 400 + (month <= 2 ? 1 : 0), month, day];
}

function pad(value: number, width: number): string {
  return String(value).padStart(width, '0');
}
