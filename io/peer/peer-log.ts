// Rate-limited logging about peers and anything else that can reach a listener. Each line reports
// how many like it were suppressed since the previous one.

import type { LogEffect } from '../../core/lib/log.ts';
import type { Log, LogFields } from '../log.ts';
import { type LogRate, RateLimitedLog } from './rate-limited-log.ts';

type Level = 'error' | 'warn' | 'info';

/** A subject is a combination of message and peer. */
export const LOG_RATE: LogRate = { burst: 5, pauseMs: 12_000, subjects: 1_024 };

/** A peer that is refused calls again in every gossip interval, for as long as the cause lasts. */
const LONGEST_PAUSE_MS = 300_000;
/** How long two nodes may take to learn of each other: two gossip rounds by default. */
const FIRST_CONTACT_MS = 30_000;
const MAX_ID_LENGTH = 64;

export class PeerLog {
  readonly #log: Log;
  readonly #target: string;
  readonly #paced: RateLimitedLog;
  readonly #nowMs: () => number;
  /** When each node was first rejected as unknown, or first rejected this one. */
  readonly #firstMs = new Map<string, number>();

  /** `nowMs`: a monotonic clock. */
  constructor(log: Log, nowMs: () => number = () => performance.now(), target = 'gossip') {
    this.#log = log;
    this.#target = target;
    this.#nowMs = nowMs;
    this.#paced = new RateLimitedLog({ ...LOG_RATE, longestMs: LONGEST_PAUSE_MS }, nowMs);
  }

  /**
   * The level for a message that one side rejects because it does not know the other. When a node
   * joins, one side always learns of the other first, so this needs attention only if it lasts.
   */
  firstContactLevel(node: string): Level {
    const nowMs = this.#nowMs();
    const key = node.slice(0, MAX_ID_LENGTH);
    if (!this.#firstMs.has(key) && this.#firstMs.size < LOG_RATE.subjects) {
      this.#firstMs.set(key, nowMs);
    }
    const firstMs = this.#firstMs.get(key) ?? Number.NEGATIVE_INFINITY;
    return nowMs - firstMs < FIRST_CONTACT_MS ? 'info' : 'warn';
  }

  /** `line` may start with its log target, as it is quoted in the docs. */
  log(level: Level, line: string, peer: string | undefined, fields: LogFields = {}): void {
    const message = line.startsWith(`${this.#target}: `)
      ? line.slice(this.#target.length + 2)
      : line;
    this.#paced.add(`${message}\0${peer ?? ''}`, (count) => {
      const suppressed = count > 1 && { suppressed: count - 1 };
      this.#log[level](this.#target, message, { peer, ...fields, ...suppressed });
    });
  }
}

/** Logs a line from the core. Lines about a peer are rate-limited, as it could flood the log. */
export function writeLogEffect(
  log: Log,
  peerLog: PeerLog,
  line: Omit<LogEffect<string>, 'kind'>,
): void {
  const { level, target, message, fields } = line;
  const { peer, ...rest } = fields as LogFields;
  if (target !== 'gossip' || level === 'debug' || typeof peer !== 'string') {
    log[level](target, message, fields as LogFields);
  } else peerLog.log(level, message, peer, rest);
}
