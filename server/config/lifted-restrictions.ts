// Stops a reload from lifting a restriction by omission. Saving on a full disk can truncate the file,
// and the defaults for the missing settings could admit clients that were restricted.
// Invariant: an explicit setting is always applied, however permissive it is. An empty list is
// explicit only if it is on one line.
// Never here: individual settings, which declare `restricts`.

import { isDeepStrictEqual } from 'node:util';
import type { DiagnosticLocator } from './diagnostic-locator.ts';
import type { Diagnostic } from './error.ts';
import type { Path } from './locate.ts';
import type { Deletion, Restriction } from './setting/restriction.ts';
import {
  type Fields,
  fieldName,
  isSection,
  type Leaf,
  type Section,
  type SettingTable,
} from './setting/setting.ts';

interface Reloading extends Pick<Deletion<unknown>, 'current' | 'loaded'> {
  readonly locator: DiagnosticLocator;
}

/** A table or a setting in the active configuration and in the new one, with its path in the latter. */
interface Versions {
  readonly path: Path;
  readonly before: unknown;
  readonly after: unknown;
}

export function liftedRestrictions(reloading: Reloading): readonly Diagnostic[] {
  const { current, loaded } = reloading;
  return liftedIn(current.schema.keys, { path: [], before: current, after: loaded }, reloading);
}

function liftedIn(keys: SettingTable, table: Versions, reloading: Reloading): Diagnostic[] {
  return Object.entries(keys).flatMap(([key, setting]) => {
    const valueIn = (fields: unknown) => (fields as Fields | undefined)?.[fieldName(key)];
    const own = {
      path: [...table.path, key],
      before: valueIn(table.before),
      after: valueIn(table.after),
    };
    if (own.before === undefined) return [];
    if (!isSection(setting)) return checkLeaf(setting, own, reloading) ?? [];
    return tablesOf(setting, own).flatMap((each) => liftedIn(setting.keys, each, reloading));
  });
}

/** Leaves out a deleted table if whatever it restricted is deleted with it. */
function tablesOf(section: Section, versions: Versions): readonly Versions[] {
  const { path, before, after } = versions;
  switch (section.type) {
    case 'section':
      return section.optional && after === undefined ? [] : [versions];
    case 'sections':
      return (after as readonly Fields[]).map((table, index) => {
        const old = (before as readonly Fields[]).find(({ id }) => id === table['id']);
        return { path: [...path, index], before: old, after: table };
      });
    case 'section-map':
      return [...(before as ReadonlyMap<string, Fields>)].flatMap(([name, old]) => {
        const table = (after as ReadonlyMap<string, Fields> | undefined)?.get(name);
        if (table === undefined && section.onlyPermits) return [];
        return { path: [...path, name], before: old, after: table };
      });
  }
}

function checkLeaf(
  setting: Leaf,
  versions: Versions,
  { current, loaded, locator }: Reloading,
): Diagnostic | undefined {
  const { path, before, after = setting.default } = versions;
  const restriction: Restriction | undefined = setting.restricts;
  if (restriction === undefined || isDeepStrictEqual(before, after)) return undefined;
  const isWritten = (each: Path): boolean => locator.has(each) && !locator.isEmptiedList(each);
  const deletion = { current, loaded, isWritten, path, before, after };
  if (isWritten(path) || !restriction.isLiftedBy(deletion)) return undefined;
  const key = path.at(-1);
  const deleted = locator.has(path) ? `the entries of ${key}` : key;
  const message = restriction.consequence ?? `deleting ${deleted} would lift a restriction`;
  const line = `${key} = ${JSON.stringify(after ?? false)}`;
  const fix = `restore ${deleted}, or confirm the change with ${line} in ${headerOf(path.slice(0, -1))}`;
  return { path, at: 'key', message, fix };
}

export function headerOf(table: Path): string {
  const names = table.filter((part) => typeof part === 'string');
  const header = names
    .map((name) => (/^[\w-]+$/.test(name) ? name : JSON.stringify(name)))
    .join('.');
  return names.length < table.length ? `this [[${header}]]` : `[${header}]`;
}
