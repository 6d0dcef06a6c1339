// Compares two nameConstraints extensions by the names that they allow (RFC 5280 §4.2.1.10).
// Invariant: a subtree of a type that is not understood contains only itself, so any change to it shows.

import { equalBytes } from '../../../core/lib/bytes.ts';
import { networkText } from '../../../core/lib/names/ip-network.ts';
import { GENERAL_NAME, NAME_TYPES } from '../../../core/lib/names/name-types.ts';
import { quote } from '../../printable.ts';
import { contextTag } from '../der.ts';
import { type DerValue, readChildren, readSequence } from '../der-reader.ts';
import { GENERAL_NAME_TYPES } from './general-name.ts';
import { isPlaceholder } from './placeholders.ts';
import { nameText } from './summary.ts';

/** The base name of a subtree. An empty one stands for every name of its type. */
type Base = Pick<DerValue, 'tag' | 'content'>;

const DIRECTORY_NAME = contextTag(4, 'constructed');
const TYPE_LABELS: ReadonlyMap<number, string> = new Map([
  ...GENERAL_NAME_TYPES,
  ...Object.values(NAME_TYPES).flatMap(({ encoding, prefix }) =>
    'tag' in encoding && prefix ? [[encoding.tag, prefix] as const] : [],
  ),
]);

/** Labels for what the extension value `one` allows and `other` does not. Throws DerError. */
export function allowedOnlyBy(
  one: Uint8Array | undefined,
  other: Uint8Array | undefined,
): readonly string[] {
  const ours = readSubtrees(one);
  const theirs = readSubtrees(other);
  const tags = new Set([...theirs.permitted, ...theirs.excluded].map(({ tag }) => tag));
  const bases = [...tags].flatMap((tag) => {
    const permitted = permittedOf(ours.permitted, tag);
    const limit = permittedOf(theirs.permitted, tag);
    return [
      ...permitted.filter((base) => !isWithin(limit, base) || isWithin(theirs.excluded, base)),
      ...theirs.excluded.filter((base) => isWithin(permitted, base)),
    ];
  });
  const real = bases.filter((base) => !isPlaceholder(textOf(base)));
  return [...new Set(real.filter((base) => !isWithin(ours.excluded, base)).map(labelOf))];
}

/** The base names in a nameConstraints value. RFC 5280 requires a minimum of 0 and no maximum. */
export function readSubtrees(value: Uint8Array | undefined) {
  const fields = value && readSequence(value, 'nameConstraints');
  const basesOf = (field: 0 | 1): readonly DerValue[] => {
    const list = fields?.optional(contextTag(field, 'constructed'), 'the subtrees');
    const subtrees = list ? readChildren(list, 'the subtrees') : [];
    return subtrees.map(({ bytes }) => readSequence(bytes, 'a subtree').any('its base'));
  };
  const subtrees = { permitted: basesOf(0), excluded: basesOf(1) };
  fields?.end();
  return subtrees;
}

/** A type without a permitted subtree is unconstrained. */
function permittedOf(permitted: readonly Base[], tag: number): readonly Base[] {
  const own = permitted.filter((base) => base.tag === tag);
  if (own.length > 0) return own;
  const lengths = tag === GENERAL_NAME.ip ? [8, 32] : [0];
  return lengths.map((length) => ({ tag, content: new Uint8Array(length) }));
}

function isWithin(subtrees: readonly Base[], inner: Base): boolean {
  return subtrees.some((outer) => outer.tag === inner.tag && contains(outer, inner));
}

function contains(outer: Base, inner: Base): boolean {
  if (outer.content.length === 0 || equalBytes(outer.content, inner.content)) return true;
  switch (outer.tag) {
    case GENERAL_NAME.ip:
      return containsNetwork(outer.content, inner.content);
    case GENERAL_NAME.dns:
      return containsDomain(textOf(outer), textOf(inner), '.');
    // For mailboxes and URIs, a domain does not include its subdomains.
    case GENERAL_NAME.email:
    case GENERAL_NAME.uri:
      return containsDomain(textOf(outer), textOf(inner), '@');
    default:
      return false;
  }
}

function containsDomain(outer: string, inner: string, separator: string): boolean {
  return inner === outer || inner.endsWith(outer.startsWith('.') ? outer : separator + outer);
}

/** Each is an address followed by its mask. */
function containsNetwork(outer: Uint8Array, inner: Uint8Array): boolean {
  if (outer.length !== inner.length) return false;
  const middle = outer.length / 2;
  return outer.subarray(middle).every((mask, at) => {
    return (inner[middle + at]! & mask) === mask && ((inner[at]! ^ outer[at]!) & mask) === 0;
  });
}

function labelOf(base: Base): string {
  const type = TYPE_LABELS.get(base.tag) ?? 'unknown';
  return base.content.length === 0 ? `all ${type} names` : `${type} ${quote(textOf(base))}`;
}

function textOf({ tag, content }: Base): string {
  if (tag === DIRECTORY_NAME && content.length > 0) return nameText(content);
  const middle = content.length / 2;
  if (tag === GENERAL_NAME.ip && (middle === 4 || middle === 16)) {
    const bits = content.subarray(middle).reduce((sum, byte) => sum + Math.clz32(~(byte << 24)), 0);
    return networkText({ prefix: content.subarray(0, middle), bits });
  }
  // The local part of a mailbox can be case-sensitive.
  const text = Buffer.from(content).toString('latin1');
  return text.includes('@') ? text : text.toLowerCase();
}
