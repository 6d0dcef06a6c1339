// Every option that a command line or a scenario may set, including those of the features.

import { LOG_OPTIONS } from '../features/issuance-log/options.ts';
import { RETENTION_OPTIONS } from '../features/retention/options.ts';
import type { OptionSpec } from '../plan/option-spec.ts';
import { type OptionName, type Options, RUN_OPTIONS } from '../plan/options.ts';
import { LIMIT_OPTIONS } from './limits.ts';

export const OPTIONS = { ...RUN_OPTIONS, ...LOG_OPTIONS, ...RETENTION_OPTIONS, ...LIMIT_OPTIONS };

declare module '../plan/options.ts' {
  interface DeclaredOptions extends Readonly<typeof LOG_OPTIONS & typeof RETENTION_OPTIONS> {}
}

export const OPTION_NAMES: readonly OptionName[] = Object.keys(OPTIONS) as OptionName[];

/** An option's entry, without its literal types. */
export function optionSpec(name: OptionName): OptionSpec {
  return OPTIONS[name];
}

/** Default options, which inject no faults. For tests and scenarios. */
export function quiet(overrides: Partial<Options> = {}): Options {
  const pairs = OPTION_NAMES.map((name) => [name, overrides[name] ?? optionSpec(name).default]);
  return Object.fromEntries(pairs) as Options;
}

/** Returns an error message if the options are invalid. `spell` formats an option's name in it. */
export function refuseOptions(
  options: Partial<Options>,
  spell: (name: string) => string = String,
): string | undefined {
  for (const [name, value] of Object.entries(options)) {
    if (!Object.hasOwn(OPTIONS, name)) return `there is no option ${spell(name)}`;
    const { min, max } = optionSpec(name as OptionName);
    const isGood = Number.isSafeInteger(value) && value >= min && value <= max;
    if (!isGood) return `${spell(name)} must be a whole number from ${min} to ${max}, not ${value}`;
  }
  if ((options.nonceWindow ?? 0) % 8 !== 0)
    return `${spell('nonceWindow')} must be a multiple of 8`;
  return undefined;
}
