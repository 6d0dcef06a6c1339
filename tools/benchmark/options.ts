// The kinds of option that a benchmark can declare, and the options that several benchmarks share.
// Never here: defaults that depend on the machine.

import { integerOption } from '../rig/command-line.ts';

export interface Flag {
  readonly name: string;
  /** The default or a placeholder, for the usage. A flag that takes no value has none. */
  readonly value?: string;
  readonly help: string;
}

/** One member of a benchmark's options, and the flags that set it. */
export interface Option<T> {
  readonly flags: readonly Flag[];
  /** Throws if a flag has an invalid value. */
  read(given: Readonly<Record<string, unknown>>): T;
}

/** The keys are also the members of `options` in the JSON output. */
export type OptionTable = Readonly<Record<string, Option<unknown>>>;

export type Values<Table extends OptionTable> = {
  readonly [Key in keyof Table]: ReturnType<Table[Key]['read']>;
};

type Bounds = readonly [min: number, max: number];

const DATABASE_VARIABLES = new Map([
  ['postgres', 'AKAMU_TEST_POSTGRES_URL'],
  ['mariadb', 'AKAMU_TEST_MARIADB_URL'],
]);

export const BEFORE = path('before', 'CHECKOUT', 'also measure another built checkout');
export const DIRECTORY = path('dir', 'DIRECTORY', 'where to create the temporary databases');

/** A flag with a value. `parse` receives undefined if the flag is absent. */
export function custom<T>(
  name: string,
  value: string,
  help: string,
  parse: (text: string | undefined) => T,
): Option<T> {
  return {
    flags: [{ name, value, help }],
    read: (given) => parse(given[name] as string | undefined),
  };
}

/** A flag without a value. */
export function toggle(name: string, help: string): Option<boolean> {
  return { flags: [{ name, help }], read: (given) => given[name] === true };
}

export function integer(
  name: string,
  fallback: number,
  bounds: Bounds,
  help: string,
): Option<number> {
  const value = String(fallback);
  return custom(name, value, help, (text = value) => integerOption(name, text, ...bounds));
}

/** Integers separated by commas. */
export function integers(
  name: string,
  fallback: readonly number[],
  bounds: Bounds,
  help: string,
): Option<readonly number[]> {
  const value = fallback.join(',');
  return custom(name, value, help, (text = value) => {
    return text.split(',').map((each) => integerOption(name, each, ...bounds));
  });
}

export function path(name: string, placeholder: string, help: string): Option<string | undefined> {
  return custom(name, placeholder, help, (text) => text);
}

/** The URL of a database server, or undefined for an SQLite file. */
export function databaseServer(help: string): Option<string | undefined> {
  return custom('database', 'sqlite', help, databaseUrl);
}

function databaseUrl(kind = 'sqlite'): string | undefined {
  if (kind === 'sqlite') return undefined;
  const variable = DATABASE_VARIABLES.get(kind);
  if (variable === undefined) {
    throw new Error(`--database must be sqlite, postgres or mariadb, not "${kind}"`);
  }
  const url = process.env[variable];
  if (url === undefined) throw new Error(`--database ${kind} needs ${variable}`);
  return url;
}
