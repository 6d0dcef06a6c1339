// Generates akamu.example.toml, which `akamu init --full` also writes: every setting with its
// description, bounds and default.
// Invariant: the file parses to the defaults, and still parses with every setting uncommented.
// Settings are commented out as `#key`, and prose is written as `# text`.

import { wrap } from '../../io/printable.ts';
import type { Schema } from './config.ts';
import { tomlText } from './edit.ts';
import { isSecret } from './secrets.ts';
import {
  type Common,
  isSection,
  type Leaf,
  type LeafValue,
  type Section,
  type Setting,
  type SettingTable,
} from './setting/setting.ts';

const WIDTH = 100;

export function exampleConfig(schema: Schema): string {
  const head = [
    ...comment(
      'Reference config file for Akamu, with every setting and its default. To set up a server, ' +
        'start from the short file that `akamu init --host NAME` writes, and copy settings from ' +
        'here as you need them. That file also sets the CRL URL, which these defaults leave out.',
    ),
    '',
    '# To use a commented-out setting, remove the leading "#".',
    '# To check a config file, run: akamu config check',
  ];
  return `${[...head, '', ...settings(schema.keys, [], true)].join('\n').trimEnd()}\n`;
}

/** A section's own keys come before its subtables, as TOML requires. */
function settings(keys: SettingTable, path: readonly string[], active: boolean): string[] {
  const rank = (setting: Setting): number =>
    isSection(setting) ? 2 : setting.type === 'text-map' ? 1 : 0;
  return Object.entries(keys)
    .sort(([, left], [, right]) => rank(left) - rank(right))
    .flatMap(([key, setting]) =>
      isSection(setting)
        ? section(setting, [...path, key], active)
        : [...docLines(setting, attributes(setting)), ...leaf(setting, path, key, active), ''],
    );
}

function section(setting: Section, path: readonly string[], active: boolean): string[] {
  const named = setting.type === 'section-map' ? [...path, setting.exampleName] : path;
  const name = named.join('.');
  const written =
    active &&
    (setting.type === 'section'
      ? setting.optional !== true
      : setting.type === 'sections' && setting.min > 0);
  const header = setting.type === 'sections' ? `[[${name}]]` : `[${name}]`;
  // A section whose only content is a table of tables needs no header of its own.
  const bare = Object.values(setting.keys).every(isSection);
  const headerLines = bare ? [] : [mark(header, written), ''];
  return [...docLines(setting), ...headerLines, ...settings(setting.keys, named, written)];
}

function leaf(setting: Leaf, path: readonly string[], key: string, active: boolean): string[] {
  const { default: fallback, example } = setting;
  if (setting.type === 'text-map') {
    const entries = Object.entries((example ?? {}) as Readonly<Record<string, string>>);
    const header = `[${[...path, key].join('.')}]`;
    const lines = entries.map(([name, text]) => `${JSON.stringify(name)} = ${tomlText(text)}`);
    return [header, ...lines].map((line) => mark(line, false));
  }
  if (active && fallback !== undefined) return assign(key, fallback, true);
  const empty = Array.isArray(fallback) && fallback.length === 0;
  return assign(key, (empty ? example : fallback) ?? example ?? '', false);
}

function assign(key: string, value: LeafValue, active: boolean): string[] {
  const line = `${key} = ${tomlText(value)}`;
  if (line.length < WIDTH || !Array.isArray(value)) return [mark(line, active)];
  const elements = value.map((element) => mark(`  ${tomlText(element)},`, active));
  return [mark(`${key} = [`, active), ...elements, mark(']', active)];
}

function mark(line: string, active: boolean): string {
  return active ? line : `#${line}`;
}

function docLines({ doc, breaks }: Common, more: readonly string[] = []): string[] {
  return [breaks === undefined ? doc : `${doc} ${breaks}`, ...more].flatMap(comment);
}

/** The default, bounds and choices, unless the setting's own line already shows them. */
function attributes(setting: Leaf): readonly string[] {
  const { derived, default: fallback, example } = setting;
  const found: string[] = [];
  if (derived !== undefined) found.push(`Default: ${derived}.`);
  if (fallback !== undefined && setting.type !== 'text-map') {
    found.push(`Default: ${tomlText(fallback)}.`);
  }
  if (setting.type === 'integer') {
    const unit = setting.unit === 'count' || setting.unit === 'port' ? '' : ` ${setting.unit}`;
    found.push(`Range: ${setting.min} to ${setting.max}${unit}.`);
  }
  if ('values' in setting) found.push(`Choices: ${setting.values.map(tomlText).join(', ')}.`);
  if (isSecret(setting)) found.push('Secret: also accepts { file = "PATH" } or { env = "NAME" }.');
  const shown = fallback !== undefined && example !== undefined && setting.type !== 'text-map';
  if (shown) found.push(`Example: ${tomlText(example)}`);
  return found.length === 0 ? [] : [found.join(' ')];
}

function comment(text: string): string[] {
  return wrap(text, WIDTH - 2).map((line) => `# ${line}`);
}
