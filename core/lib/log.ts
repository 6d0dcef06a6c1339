// Effects that only report what happened. Every state machine in the core can return them.

import type { JsonObject } from './json.ts';

export type LogLevel = 'error' | 'warn' | 'info' | 'debug';

export interface LogEffect<Event extends string = never> {
  readonly kind: 'log';
  readonly level: LogLevel;
  readonly target: string;
  readonly message: string;
  readonly fields: JsonObject;
  /** Set if the line describes an event. Programs use this, never the message. */
  readonly event?: Event;
}

/** A coverage mark: a situation that simulations should reach. Production ignores it. */
export interface MarkEffect {
  readonly kind: 'mark';
  readonly name: string;
}
