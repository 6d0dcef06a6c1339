// What the log says about peers and about whoever else can reach a listener, held to a pace.
// Invariant: the next line of a subject says how many were left out.

import type { EffectOf } from '../../core/contract/effect.ts';
import type { Log, LogFields } from '../../io/log.ts';
import { type Pace, Paced } from './rate-limited-log.ts';

type Level = 'error' | 'warn' | 'info';

/** Subjects are reasons times peers. */
export const LOG_PACE: Pace = { burst: 5, pauseMs: 12_000, subjects: 1_024 };

export class Notices {
  readonly #log: Log;
  readonly #target: string;
  readonly #paced: Paced;

  /** `nowMs`: a monotonic clock. */
  constructor(log: Log, nowMs: () => number = () => performance.now(), target = 'gossip') {
    this.#log = log;
    this.#target = target;
    this.#paced = new Paced(LOG_PACE, nowMs);
  }

  /** `line` may begin with its target, as operators' pages quote it. */
  say(level: Level, line: string, peer: string | undefined, fields: LogFields = {}): void {
    const message = line.startsWith(`${this.#target}: `)
      ? line.slice(this.#target.length + 2)
      : line;
    this.#paced.add(`${message}\0${peer ?? ''}`, (count) => {
      const suppressed = count > 1 && { suppressed: count - 1 };
      this.#log[level](this.#target, message, { peer, ...fields, ...suppressed });
    });
  }
}

/** What is said of a peer is held to a pace: a peer that lies can have it said at every message. */
export function say(log: Log, notices: Notices, line: Omit<EffectOf<'log'>, 'kind'>): void {
  const { level, target, message, fields } = line;
  const { peer, ...rest } = fields as LogFields;
  if (target !== 'gossip' || level === 'debug' || typeof peer !== 'string') {
    log[level](target, message, fields as LogFields);
  } else notices.say(level, message, peer, rest);
}
