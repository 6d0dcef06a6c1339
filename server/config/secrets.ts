// Keeps secrets out of everything that shows the configuration: values and error excerpts.
// Invariant: fails closed. Text is shown only where it is known to be public, so a secret stays hidden
// in a URL that does not parse, under a misspelled key, and in a file that is not valid TOML.

import type { Locations, Path, Span } from './locate.ts';
import type { FormatName } from './setting/format.ts';
import { isSection, type Setting, type SettingTable } from './setting/setting.ts';

const REDACTED = '[redacted]';

/** The formats whose values are secrets, each with the part of a value that may be shown. */
const SECRET_FORMATS: ReadonlyMap<FormatName, (value: string) => string> = new Map([
  ['database-url', (url: string) => (url.startsWith('sqlite:') ? url : redactUrl(url))],
  ['smtp-url', redactUrl],
  ['proxy-url', redactUrl],
  ['webhook-url', originOnly],
  ['hmac-key', () => REDACTED],
  ['bearer-token', () => REDACTED],
  ['password', () => REDACTED],
]);

/** Query parameters that choose a TLS mode or name a file. Any other may hold a secret. */
const PUBLIC_PARAMETER = /^(?:ssl-?(?:mode|rootcert|ca|cert|key)|host|socket)=/;
/** Under such a key even a number is hidden. */
const SECRET_NAME = /eab|hmac|secret|pas+w|pass|pw|token/i;
const TABLE_HEADER = /^[ \t]*\[\[?[\w. "'-]*(?:(?:\]{1,2}|\t)[ \t]*)?(?=#|$)/gm;
const PUNCTUATION = /[\s[\]{}=,.#]/;

export function isSecret(setting: Setting): boolean {
  return 'format' in setting && SECRET_FORMATS.has(setting.format);
}

/** A value without its secret parts. Values of public formats are returned unchanged. */
export function redact(format: FormatName, value: string): string {
  return SECRET_FORMATS.get(format)?.(value) ?? value;
}

function redactUrl(text: string): string {
  if (!URL.canParse(text)) return REDACTED;
  const { protocol, username, password, host, pathname, search, hash } = new URL(text);
  // An unescaped "/", "?" or "#" in a password ends the authority early, so the parse is wrong.
  if (host === '' || `${pathname}${search}${hash}`.includes('@')) return REDACTED;
  // Some mail services and proxies use a token as the user name, alone or also as the password.
  const isToken = username === password || (password === '' && /^(?:smtp|http)/.test(protocol));
  const user = isToken ? REDACTED : username;
  const login = password !== '' ? `${user}:${REDACTED}@` : username && `${user}@`;
  const pairs = search.slice(1).split('&');
  const query = pairs.map((pair) => (PUBLIC_PARAMETER.test(pair) ? pair : REDACTED)).join('&');
  return `${protocol}//${login}${host}${pathname}${search && `?${query}`}${hash && `#${REDACTED}`}`;
}

/** The path of a webhook URL is its credential. */
function originOnly(text: string): string {
  return URL.canParse(text) ? `${new URL(text).origin}/${REDACTED}` : REDACTED;
}

/**
 * Which offsets of `text` an excerpt may show: keys, punctuation, and the values of public settings.
 * Comments and stray text are hidden.
 */
export function visibleOffsets(
  keys: SettingTable,
  text: string,
  locations: Locations,
): (offset: number) => boolean {
  const shown: Span[] = [];
  const hidden: Span[] = [];
  for (const { 0: header, index: start } of text.matchAll(TABLE_HEADER)) {
    shown.push({ start, end: start + header.length });
  }
  const tables = closedTables(keys, text, locations);
  for (const [id, { key, value }] of locations) {
    const path = JSON.parse(id) as Path;
    const setting = tables.get(JSON.stringify(path.slice(0, -1))) ?? settingAt(keys, path);
    const isPublic = setting !== undefined && !isSecret(setting);
    const written = value === undefined ? '' : text.slice(value.start, value.end);
    // An unknown word without a value may be a secret that was wrapped onto its own line.
    const isKey = isPublic || /^[^=]/.test(written) || text[key.end] === '.';
    if (isKey && typeof path.at(-1) === 'string') shown.push(key);
    // The members of arrays and inline tables have their own entries.
    if (value === undefined || /^[[{]/.test(written)) continue;
    const isPlain = /^(?:\d{1,9}|true|false)$/.test(written) && !SECRET_NAME.test(id);
    if (isPublic ? !mayHoldSecret(written) : setting === undefined && isPlain) shown.push(value);
    else if (!isWithin(value, hidden.at(-1)))
      hidden.push({ start: value.start, end: lineEnd(text, value.end) });
  }
  const marks = new Int8Array(text.length);
  for (const { start, end } of shown) marks.fill(1, start, end);
  for (const { start, end } of hidden) marks.fill(-1, start, end);
  return (at) => marks[at] === 1 || (marks[at] === 0 && PUNCTUATION.test(text[at]!));
}

/** The text maps that are written on one line, by path. No other setting can be among their entries. */
function closedTables(keys: SettingTable, text: string, locations: Locations) {
  const tables = new Map<string, Setting>();
  for (const [id, { value }] of locations) {
    const setting = settingAt(keys, JSON.parse(id) as Path);
    if (setting?.type !== 'text-map' || value === undefined) continue;
    if (/^\{.*\}$/.test(text.slice(value.start, value.end))) tables.set(id, setting);
  }
  return tables;
}

function isWithin(inner: Span, outer: Span | undefined): boolean {
  return outer !== undefined && outer.start <= inner.start && inner.end <= outer.end;
}

/** A URL with credentials or a query, or other settings that an unclosed quote or bracket swallowed. */
function mayHoldSecret(written: string): boolean {
  // The colons in a template or a pattern for addresses precede no password.
  const rest = written.replace(/^["'](?:email|upn|cn):|\{[\w./:-]+\}/g, '');
  const colon = rest.indexOf(':');
  if (colon >= 0 && rest.includes('@', colon)) return true;
  return /[=\n]/.test(written) || (written.includes('://') && written.includes('?'));
}

/** The setting that a path names or lies within; undefined for unknown keys. */
function settingAt(root: SettingTable, path: Path): Setting | undefined {
  const names = path.filter((part) => typeof part === 'string');
  let keys = root;
  let setting: Setting | undefined;
  for (let at = 0; at < names.length; at++) {
    const name = names[at]!;
    setting = Object.hasOwn(keys, name) ? keys[name] : undefined;
    if (setting === undefined) return undefined;
    // An unclosed inline table puts the keys of later lines below a public setting.
    if (!isSection(setting))
      return isSecret(setting) || at === names.length - 1 ? setting : undefined;
    if (setting.type === 'section-map') at++;
    keys = setting.keys;
  }
  return setting;
}

function lineEnd(text: string, from: number): number {
  const end = text.indexOf('\n', from);
  return end < 0 ? text.length : end;
}
