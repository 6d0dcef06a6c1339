// Derives command-line options from the parameters of an admin route, and reads their values.
// Invariant: only members that declare an `option` appear on the command line.

import { isBlank } from '../../io/printable.ts';
import type { Inputs, Member, Shape } from '../api/shape.ts';
import { requireChoice } from './choice.ts';
import { listOption, type Option, type OptionValues, textOption, UsageError } from './command.ts';

/** The options for these members, by default all of them. */
export function routeOptions<S extends Shape>(
  shape: S,
  keys: readonly (keyof S & string)[] = Object.keys(shape),
): readonly Option[] {
  return keys.flatMap((key) => toOption(key, shape[key]!) ?? []);
}

/** The given options, under the names that the route has for them. Throws a UsageError. */
export function readRouteOptions<S extends Shape>(shape: S, values: OptionValues): Inputs<S> {
  const entries = Object.entries(shape).flatMap(([key, member]) => {
    const option = toOption(key, member);
    if (option === undefined || !values.has(option.name)) return [];
    const { name, choices, isList } = option;
    const value = isList ? listOption(values, name) : (textOption(values, name)?.trim() ?? true);
    if (typeof value === 'string' && isBlank(value)) {
      throw new UsageError({ problem: `--${name} is blank`, fix: 'give it a value' });
    }
    if (choices !== undefined) requireChoice(name, String(value), choices);
    return [[key, value]];
  });
  return Object.fromEntries(entries);
}

function toOption(key: string, member: Member): Option | undefined {
  if (member.option === undefined) return undefined;
  return {
    name: key.replace(/[A-Z]/g, '-$&').toLowerCase(),
    doc: member.doc,
    ...('choices' in member && { choices: member.choices }),
    ...(member.type === 'texts' && { isList: true }),
    ...member.option,
  };
}
