// Checks one value of akamu.toml against its setting: type, bounds, format and allowed values.
// Invariant: a value that passes has exactly the type of its field in the configuration. Errors
// never quote a secret.
// Never here: positions in the file, constraints between settings.

import { isJsonObject } from '../../core/lib/json.ts';
import { nearest } from '../../core/lib/suggest.ts';
import { quote } from '../../io/printable.ts';
import { isSecret } from './secrets.ts';
import { checkFormat, type FormatName } from './setting/format.ts';
import type { Leaf } from './setting/setting.ts';

export interface ValueError {
  /** The index or map key of the invalid element; empty for the value itself. */
  readonly within: readonly (string | number)[];
  /** Set when the key is invalid, not its value. */
  readonly at?: 'key';
  readonly message: string;
  readonly fix: string;
}

/** All errors in `value`; empty if it is valid. `name` is the key, for messages. */
export function checkValue(name: string, setting: Leaf, value: unknown): readonly ValueError[] {
  switch (setting.type) {
    case 'text':
      return checkText(name, setting.format, value);
    case 'integer':
      return checkInteger(name, setting, value);
    case 'flag':
      return typeof value === 'boolean' ? [] : [wrongType(name, 'true or false', value)];
    case 'choice':
      return checkChoice(name, setting.values, value);
    case 'texts':
      if (setting.orSingle && typeof value === 'string')
        return checkText(name, setting.format, value);
      return checkList(name, setting, value, (each) => checkText(name, setting.format, each));
    case 'choices':
      return checkList(name, setting, value, (each) => checkChoice(name, setting.values, each));
    case 'text-map':
      return checkTextMap(name, setting, value);
  }
}

export function isTable(value: unknown): value is Readonly<Record<string, unknown>> {
  return isJsonObject(value) && !(value instanceof Date);
}

export function tomlType(value: unknown): string {
  if (Array.isArray(value)) return 'an array';
  if (value instanceof Date) return 'a date';
  if (isTable(value)) return 'a table';
  if (typeof value === 'string') return 'a string';
  if (typeof value === 'boolean') return String(value);
  return 'a number';
}

function wrongType(name: string, wanted: string, value: unknown): ValueError {
  const message = `${quoteName(name)} must be ${wanted}, not ${tomlType(value)}`;
  return { within: [], message, fix: `use ${wanted}` };
}

/** The errors of an element, as those of its list or map. */
function inside(index: string | number, errors: readonly ValueError[]): readonly ValueError[] {
  return errors.map((error) => ({ ...error, within: [index, ...error.within] }));
}

function checkText(name: string, format: FormatName, value: unknown): readonly ValueError[] {
  if (typeof value !== 'string') return [wrongType(name, 'a quoted string', value)];
  const problem = checkFormat(format, value);
  if (problem === undefined) return [];
  return [{ within: [], message: `${quoteName(name)} ${problem.message}`, fix: problem.fix }];
}

function checkInteger(
  name: string,
  setting: Extract<Leaf, { type: 'integer' }>,
  value: unknown,
): readonly ValueError[] {
  const { min, max, unit } = setting;
  const isInteger = Number.isSafeInteger(value);
  if (isInteger && Number(value) >= min && Number(value) <= max) return [];
  const counted = unit === 'count' || unit === 'port' ? '' : ` of ${unit}`;
  const kind = typeof value === 'number' ? 'a fraction' : tomlType(value);
  const label = quoteName(name);
  const message = isInteger
    ? `${label} is out of range`
    : `${label} must be a whole number, not ${kind}`;
  return [{ within: [], message, fix: `use a whole number${counted} from ${min} to ${max}` }];
}

function checkChoice(name: string, values: readonly string[], value: unknown): ValueError[] {
  if (typeof value !== 'string') return [wrongType(name, 'a quoted string', value)];
  if (values.includes(value)) return [];
  const close = nearest(value, values);
  const all = values.map((choice) => `"${choice}"`).join(', ');
  const fix = close === undefined ? `use one of ${all}` : `did you mean "${close}"? (${all})`;
  return [{ within: [], message: `${quoteName(name)} cannot be ${quote(value)}`, fix }];
}

function checkList(
  name: string,
  setting: { readonly min: number; readonly max?: number; readonly values?: readonly string[] },
  value: unknown,
  checkElement: (element: unknown) => readonly ValueError[],
): readonly ValueError[] {
  if (!Array.isArray(value)) {
    const error = wrongType(name, 'an array of strings', value);
    const isPlain = typeof value === 'string' && /^[^"\\]{1,80}$/.test(value);
    const isElement = isPlain && checkElement(value).length === 0;
    return [isElement ? { ...error, fix: `use [${quote(value)}]` } : error];
  }
  const max = setting.max ?? setting.values?.length ?? 0;
  const errors = value.flatMap((element: unknown, index) => inside(index, checkElement(element)));
  if (value.length < setting.min || value.length > max) {
    const message = `${quoteName(name)} has ${value.length} elements`;
    return [...errors, { within: [], message, fix: `list ${setting.min} to ${max} elements` }];
  }
  const repeated = value.findIndex((element, index) => value.indexOf(element) < index);
  if (repeated < 0) return errors;
  const message = `${quoteName(name)} has a duplicate element`;
  return [...errors, { within: [repeated], message, fix: 'remove the duplicate' }];
}

function checkTextMap(
  name: string,
  setting: Extract<Leaf, { type: 'text-map' }>,
  value: unknown,
): readonly ValueError[] {
  if (!isTable(value)) return [wrongType(name, 'a table of name = "text"', value)];
  const entries = Object.entries(value);
  if (entries.length > setting.max) {
    const message = `${quoteName(name)} has ${entries.length} entries`;
    return [{ within: [], message, fix: `list at most ${setting.max}` }];
  }
  return entries.flatMap(([key, text]) => {
    const problem = checkFormat(setting.nameFormat, key);
    if (problem !== undefined) {
      const message = `${quote(key)} ${problem.message}`;
      return [{ within: [key], at: 'key', message, fix: problem.fix }];
    }
    const checkEntry = (each: unknown) => checkText(key, setting.format, each);
    if (Array.isArray(text) && setting.maxListed)
      return inside(key, checkList(key, { min: 1, max: setting.maxListed }, text, checkEntry));
    if (!isTable(text)) return inside(key, checkEntry(text));
    // A table names the source of a secret, which the reader checks.
    if (isSecret(setting)) return [];
    const fix = 'if the name has dots, put it in quotes, as in "a.b" = "text"';
    return [{ ...wrongType(key, 'a quoted string', text), within: [key], fix }];
  });
}

function quoteName(name: string): string {
  return quote(name).slice(1, -1);
}
