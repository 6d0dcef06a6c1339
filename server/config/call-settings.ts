// The settings that decide which node a command calls, and with what credential. A command that only
// calls a node reads no others, so a typo elsewhere need not stop it.
// Invariant: in doubt, an unknown key counts as one of these settings.

import { nearest } from '../../core/lib/suggest.ts';
import { isTable } from './check.ts';
import { MAX_DEPTH, type Path } from './locate.ts';
import { isSection, type Section, type SettingTable } from './setting/setting.ts';

export const CALL_SETTINGS: readonly Path[] = [
  ['admin'],
  ['ca'],
  ['server', 'cluster_secret_file'],
];

const NAMES = CALL_SETTINGS.map((path) => String(path.at(-1)));
const SECTIONS = CALL_SETTINGS.filter((path) => path.length === 1).map(String);
/** For names that are more than a typo away, such as `admin_port` and `secret_path`. */
const WORDS = [/admin/i, /secret/i, /(?<![a-z])cas?(?![a-z])/i];

/** Whether the unknown key at `path`, or a key in its value, may be meant for one of these settings. */
export function mayAffectCalls(
  root: SettingTable,
  path: Path,
  value: unknown,
  siblings: SettingTable,
): boolean {
  if (SECTIONS.includes(String(path[0])) || path.length > MAX_DEPTH) return true;
  // A profile in the short form, whose keys resemble those of [[ca]].
  if (path.length === 2 && path[0] === 'profiles' && isTable(value)) return false;
  const key = String(path.at(-1));
  const sectionKeys = SECTIONS.flatMap((name) => Object.keys((root[name] as Section).keys));
  // A sibling wins a tie, so `listen_adr` in [gossip] is not meant for [admin].
  const intended = nearest(key, [...Object.keys(siblings), ...NAMES, ...sectionKeys]) ?? '';
  const sibling = siblings[intended];
  if (intended !== '' && (sibling === undefined || NAMES.includes(intended))) return true;
  if (WORDS.some((word) => word.test(key) && !word.test(intended))) return true;
  const inner = sibling !== undefined && isSection(sibling) ? sibling.keys : {};
  return [value]
    .flat()
    .filter(isTable)
    .flatMap((table) => Object.entries(table))
    .some(([name, each]) => mayAffectCalls(root, [...path, name], each, inner));
}
