// Explains an unknown key in akamu.toml: the key that was probably meant, or the section where it
// belongs. Invariant: it never suggests removing the key, which may be meant to restrict access.

import { nearest } from '../../core/lib/suggest.ts';
import { quote, truncateList } from '../../io/printable.ts';
import { isTable } from './check.ts';
import { tomlText } from './edit.ts';
import { isSection, type Setting, type SettingTable } from './setting/setting.ts';

const MAX_LISTED = 8;
/** A name that needs no quotes in a header, and leaves it within 80 columns. */
const BARE_KEY = /^[\w-]{1,40}$/;

export function describeUnknownKey(
  root: SettingTable,
  key: string,
  value: unknown,
  siblings: SettingTable,
  label: string,
): { readonly message: string; readonly fix: string } {
  const where = label === '' ? '' : ` in ${label}`;
  const message = `unknown ${label === '' ? 'key or section' : 'key'} ${quote(key)}${where}`;
  const own = Object.keys(siblings).find((name) => siblings[name]!.knownAs === key);
  if (own !== undefined) return { message, fix: `use ${own} instead` };
  const close = nearest(key, Object.keys(siblings));
  const isShortForm = label !== '' && close === undefined && isTable(value);
  const form = isShortForm ? wholeForm(key, siblings, label) : [];
  if (form.length > 0) return { message, fix: ['use the whole form:', ...form].join('\n    ') };
  const namesSection = Object.hasOwn(root, key) && isSection(root[key]!);
  const fitsTopLevel = !namesSection || [value].flat().some(isTable);
  const homes = sectionsWith(key, root, '').filter(
    (home) => home !== label && (home !== '' || fitsTopLevel),
  );
  if (homes.length > 0) {
    const homeNames = homes.slice(0, MAX_LISTED).map((home) => home || 'the top of the file');
    return { message, fix: `move it to ${homeNames.join(' or ')}` };
  }
  if (close !== undefined) return { message, fix: `did you mean ${quote(close)}?` };
  return {
    message,
    fix: `use one of the keys that are valid here: ${list(Object.keys(siblings))}`,
  };
}

/**
 * The headers and required keys that lead from the section `label` to a table named `name`. Empty
 * unless that section has exactly one kind of named tables.
 */
function wholeForm(name: string, table: SettingTable, label: string): readonly string[] {
  const [only, ...others] = Object.entries(table).filter(([, { type }]) => type === 'section-map');
  if (only === undefined || others.length > 0) return [];
  const [key, setting] = only as [string, Extract<Setting, { type: 'section-map' }>];
  const header = (last: string): string => `[${label.slice(1, -1)}.${key}.${last}]`;
  const required = Object.entries(setting.keys).flatMap(([each, leaf]) =>
    !isSection(leaf) && leaf.required ? `${each} = ${tomlText(leaf.example!)}` : [],
  );
  const below = wholeForm(name, setting.keys, header(setting.exampleName));
  const takesName = below.length === 0 && BARE_KEY.test(name);
  return [header(takesName ? name : setting.exampleName), ...required, ...below];
}

function sectionsWith(key: string, table: SettingTable, label: string): readonly string[] {
  const here = Object.hasOwn(table, key) ? [label] : [];
  const below = Object.entries(table).flatMap(([name, setting]) => {
    if (!isSection(setting)) return [];
    const inner = label === '' ? name : `${label.replace(/^\[\[?|\]\]?$/g, '')}.${name}`;
    if (setting.type === 'section-map') {
      return sectionsWith(key, setting.keys, `[${inner}.${setting.exampleName}]`);
    }
    const header = setting.type === 'sections' ? `[[${inner}]]` : `[${inner}]`;
    return sectionsWith(key, setting.keys, header);
  });
  return [...here, ...below];
}

function list(names: readonly string[]): string {
  const shown = truncateList(names, MAX_LISTED).join(', ');
  return names.length > MAX_LISTED ? `${shown} (akamu init --full lists them all)` : shown;
}
