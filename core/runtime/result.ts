// The result of a command: a typed value, or an error that says what is wrong and what to do.

import { type Advice, adviceText, type NextStep } from '../lib/explanation.ts';
import type { JsonObject } from '../lib/json.ts';

/** The application declares its error codes as the keys of this interface. */
// biome-ignore lint/suspicious/noEmptyInterface: it is filled by declaration merging
export interface ErrorCodes {}

export interface Refusal {
  readonly ok: false;
  readonly code: keyof ErrorCodes;
  readonly error: string;
  /** The whole next step, including any command. */
  readonly fix: string;
  /** The parts of `fix`, if it ends in a command. */
  readonly advice?: NextStep;
  readonly details: JsonObject;
}

export type Result<T = object> = { readonly ok: true; readonly value: T } | Refusal;

/** The application's errors for the commands that the runtime has to fail. */
export interface CommandErrors {
  notReady(reason: string): Refusal;
  /** Peers would reject this field of a record that the command wrote. */
  invalidWrite(kind: string, field: string): Refusal;
  /** No peer has stored its write, and the durability is `strict`. */
  readonly notReplicated: Refusal;
  /** Whether this error says that a record does not exist. */
  isAbsence(refused: Refusal): boolean;
  /** Turns such an error into a temporary one, because a member could not confirm it. */
  unconfirmed(refused: Refusal): Refusal;
}

export function done<T extends object>(value: T): { readonly ok: true; readonly value: T } {
  return { ok: true, value };
}

export function refusal(
  code: keyof ErrorCodes,
  error: string,
  next: string | Advice,
  details: JsonObject = {},
): Refusal {
  if (typeof next === 'string') return { ok: false, code, error, fix: next, details };
  const { fix = '', command } = next;
  const parts = command && { advice: { fix, command } };
  return { ok: false, code, error, fix: adviceText(next), ...parts, details };
}

export function adviceOf({ fix, advice }: Refusal): NextStep {
  return advice ?? { fix };
}

/** Adds to an error that the nodes with these names, if there are any, might have prevented it. */
export function withUnreachable(refused: Refusal, names: readonly string[]): Refusal {
  if (names.length === 0) return refused;
  const error = `${refused.error}, but ${unreachableText(names)}`;
  const { fix, command } = adviceOf(refused);
  const next = { fix: `retry when all nodes are up, or ${fix}`, command };
  return refusal(refused.code, error, next, refused.details);
}

export function unreachableText(names: readonly string[]): string {
  return `${names.join(', ')} ${names.length === 1 ? 'is' : 'are'} unreachable and may have newer data`;
}
