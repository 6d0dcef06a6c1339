// Words a shared setting that differs between nodes: which nodes are the odd ones, and their values.
// Invariant: if most nodes share a value, every node blames the same others, even if it is one of
// them. Never here: finding out the values (../drift-values.ts).

import { elide, truncateList } from '../../../../io/printable.ts';
import type { SettingDrift } from '../schemas.ts';

type Group = NonNullable<SettingDrift['groups']>[number];

const HIDDEN = {
  secret: 'The value is secret, so the nodes compare only a keyed hash of it.',
  files: 'The nodes compare a hash of the certificates in these files, not the paths.',
} as const;

/** If a value has more entries than this, those that every node has are only counted. */
const MAX_ENTRIES = 4;
const ENTRY_WIDTH = 120;

/** The nodes outside the majority or, if there is no majority, those that differ from this node. */
export function oddNodes(drift: SettingDrift): readonly string[] {
  return minorityOf(drift) ?? drift.nodes.map(({ node }) => node);
}

export function driftText(drift: SettingDrift, self: string, nameOf: (node: string) => string) {
  const { setting, compared, groups } = drift;
  const namesOf = (nodes: readonly string[]): string => {
    const names = nodes.map((node) => nameOf(node) + (node === self ? ' (this node)' : ''));
    return names.sort((a, b) => a.localeCompare(b, 'en', { numeric: true })).join(', ');
  };
  const odd = namesOf(oddNodes(drift));
  const text = minorityOf(drift)
    ? `${setting} on ${odd} differs from the rest of the cluster`
    : `${setting} differs between ${namesOf([self])} and ${odd}`;
  if (compared !== 'value') return { text, details: [HIDDEN[compared]] };
  const values = groups.flatMap(({ value }) => (value === null ? [] : [value]));
  if (values.length === 0) return { text, details: [] };
  // The odd values come first, because the log has only one detail.
  const sorted = groups.toSorted((a, b) => a.nodes.length - b.nodes.length);
  const details = sorted.map((group) => `On ${namesOf(group.nodes)}: ${valueText(group, values)}`);
  return { text, details };
}

/** Undefined unless more than half of the nodes have one value. */
function minorityOf({ groups }: SettingDrift): readonly string[] | undefined {
  const all = groups.flatMap(({ nodes }) => nodes);
  const majority = groups.find(({ nodes }) => nodes.length > all.length / 2);
  return majority && all.filter((node) => !majority.nodes.includes(node));
}

function valueText({ value }: Group, values: readonly (readonly string[])[]): string {
  if (value === null) return 'unknown; to see it, run akamu config show there';
  if (value.length === 0) return 'not set';
  const isShortened = values.length > 1 && values.some(({ length }) => length > MAX_ENTRIES);
  const sets = isShortened ? values.map((each) => new Set(each)) : [new Set<string>()];
  const own = value.filter((entry) => !sets.every((set) => set.has(entry)));
  const shown = truncateList(own, MAX_ENTRIES).map((entry) => elide(entry, ENTRY_WIDTH));
  const common = value.length - own.length;
  return [...shown, ...(common > 0 ? [`the ${common} that every node has`] : [])].join(', ');
}
