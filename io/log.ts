// The logger. It writes one line per event to standard error, in a familiar format:
// `INFO gossip: first-contact merge complete peer="http://node2…" accounts=142`.
// Invariant: an event is always exactly one line (control characters are escaped and lengths are
// bounded), so a client cannot forge a log line.
// Never here: deciding what to log, or redacting secrets, which callers must do first.

import { fstatSync } from 'node:fs';
import type { LogLevel } from '../core/lib/log.ts';
import { plainJson } from './printable.ts';

export const LOG_LEVELS = ['error', 'warn', 'info', 'debug'] as const;

export const LOG_FORMATS = ['text', 'json'] as const;
export type LogFormat = (typeof LOG_FORMATS)[number];

export type LogValue = string | number | bigint | boolean | undefined;
/** Written in the order given; undefined values are left out. */
export type LogFields = Readonly<Record<string, LogValue>>;

/** `target` is the component that logs: `gossip`, `acme`, `store`. */
export type LogMethod = (target: string, message: string, fields?: LogFields) => void;

export interface Log extends Readonly<Record<LogLevel, LogMethod>> {
  /** For a reload of the configuration. */
  readonly setLevel: (level: LogLevel) => void;
}

export interface LogOptions {
  readonly level: LogLevel;
  readonly format: LogFormat;
  /** Whether text lines begin with the time; JSON lines always have it. */
  readonly timestamps: boolean;
  /** Whether lines start with a priority prefix, which systemd's journal parses and strips. */
  readonly priorities?: boolean;
  /** Milliseconds since the epoch. */
  readonly now: () => number;
  /** Takes a line with its line break. */
  readonly write: (line: string) => void;
}

interface Event {
  readonly level: LogLevel;
  readonly target: string;
  readonly message: string;
  readonly fields: LogFields;
  readonly timeMs: number;
}

/** Syslog severity numbers. */
const PRIORITIES = { error: 3, warn: 4, info: 6, debug: 7 } as const satisfies {
  readonly [level in LogLevel]: number;
};
const MAX_VALUE_CHARACTERS = 2000;
const MAX_FIELDS = 64;
const OWN_MEMBERS: ReadonlySet<string> = new Set(['time', 'level', 'target', 'message']);

export function createLog(options: LogOptions): Log {
  let threshold = LOG_LEVELS.indexOf(options.level);
  const method =
    (level: LogLevel): LogMethod =>
    (target, message, fields = {}) => {
      if (LOG_LEVELS.indexOf(level) > threshold) return;
      const event = { level, target, message, fields, timeMs: options.now() };
      const line = options.format === 'json' ? jsonLine(event) : textLine(event, options);
      options.write(`${options.priorities ? withPriority(level, line) : line}\n`);
    };
  return {
    error: method('error'),
    warn: method('warn'),
    info: method('info'),
    debug: method('debug'),
    setLevel: (level) => {
      threshold = LOG_LEVELS.indexOf(level);
    },
  };
}

/** The process's logger. Under the journal it omits timestamps and adds priority prefixes. */
export function createProcessLog(
  config: { readonly level: LogLevel; readonly format: LogFormat },
  isJournal: boolean,
  write: (line: string) => void,
): Log {
  const how = { timestamps: !isJournal, priorities: isJournal };
  return createLog({ ...config, ...how, now: Date.now, write });
}

/**
 * Whether this file descriptor is connected to the journal. `stream` is JOURNAL_STREAM, which a
 * service's child processes inherit even if their output is redirected (systemd.exec(5)).
 */
export function isJournalStream(stream: string | undefined, descriptor: number): boolean {
  const { dev, ino } = fstatSync(descriptor);
  return stream === `${dev}:${ino}`;
}

/** Prefixes every line with its sd-daemon(3) priority, which `journalctl -p` filters on. */
export function withPriority(level: LogLevel, lines: string): string {
  return lines.replace(/^(?=.)/gm, `<${PRIORITIES[level]}>`);
}

function textLine(event: Event, { timestamps }: LogOptions): string {
  const time = timestamps ? `${new Date(event.timeMs).toISOString()} ` : '';
  const fields = entries(event.fields).map(([name, value]) => ` ${name}=${textValue(value)}`);
  const message = escaped(event.message).slice(1, -1).replaceAll('\\"', '"');
  return `${time}${event.level.toUpperCase()} ${event.target}: ${message}${fields.join('')}`;
}

function jsonLine({ level, target, message, fields, timeMs }: Event): string {
  const members = [
    `"time":"${new Date(timeMs).toISOString()}"`,
    `"level":"${level}"`,
    `"target":${escaped(target)}`,
    `"message":${escaped(message)}`,
    ...entries(fields).map(([name, value]) => `"${name}":${jsonValue(value)}`),
  ];
  return `{${members.join(',')}}`;
}

function entries(fields: LogFields): readonly (readonly [string, Exclude<LogValue, undefined>])[] {
  return Object.entries(fields)
    .slice(0, MAX_FIELDS)
    .flatMap(([name, value]) => (value === undefined ? [] : [[fieldName(name), value] as const]));
}

/** Sanitizes a field name so that any log parser reads it as a single name. */
function fieldName(name: string): string {
  const plain = name.replace(/[^A-Za-z0-9_.]/g, '_');
  return OWN_MEMBERS.has(plain) ? `${plain}_` : plain;
}

function textValue(value: Exclude<LogValue, undefined>): string {
  return typeof value === 'string' ? escaped(value) : String(value);
}

function jsonValue(value: Exclude<LogValue, undefined>): string {
  if (typeof value === 'string') return escaped(value);
  if (typeof value === 'number' && !Number.isFinite(value)) return `"${value}"`;
  return String(value);
}

/** JSON text in quotes, with everything escaped that is not plainly visible. */
function escaped(text: string): string {
  const bounded =
    text.length > MAX_VALUE_CHARACTERS ? `${text.slice(0, MAX_VALUE_CHARACTERS)}…` : text;
  return plainJson(bounded);
}
