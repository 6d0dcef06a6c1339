// Checks an option's value against the words that it accepts.

import { nearest } from '../../core/lib/suggest.ts';
import { quote } from '../../io/printable.ts';
import { UsageError } from './command.ts';

/** Throws a UsageError that lists the choices, and suggests the one that was probably meant. */
export function requireChoice<Choice extends string>(
  option: string,
  value: string,
  choices: readonly Choice[],
): Choice {
  const choice = choices.find((each) => each === value);
  if (choice !== undefined) return choice;
  const intended = nearest(value, choices) ?? choices.find((each) => each.startsWith(value));
  throw new UsageError({
    problem: `--${option} must be one of ${choices.join(', ')}`,
    fix: intended && `did you mean ${quote(intended)}?`,
  });
}
