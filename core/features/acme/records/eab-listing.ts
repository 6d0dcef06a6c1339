// Which nodes list an EAB key in their config file, and with which secret. The `listed` field of the
// key's record is a grow-only set of `NODE:COUNT:FINGERPRINT` entries. Each node adds one whenever its
// file changes for that key, and its highest count is current. An empty fingerprint means "removed".
// Invariant: a node writes only its own entries, so no concurrent edit can undo a removal.

import { LATTICES, MAX_SET_MEMBERS } from '../../../crdt/lattice.ts';
import type { Draft } from '../../../crdt/record.ts';
import { EAB } from './kinds.ts';

/** The fingerprint of a key that a node has removed from its file. */
export const REMOVED = '';
/** Characters kept of node ids and fingerprints, so that a full set fits its field. */
export const LISTING_CHARACTERS = 16;

const ENTRY = /^([\w-]+):(\d{1,9}):([\w-]*)$/;

interface Listing {
  readonly count: number;
  readonly fingerprint: string;
}

/**
 * The entries after `node` has listed the key with this fingerprint, or removed it. Undefined if they do
 * not change, which includes a node that never listed the key.
 */
export function relisted(
  key: Draft | undefined,
  node: string,
  fingerprint: string,
): readonly string[] | undefined {
  const entries = entriesOf(key);
  const name = node.slice(0, LISTING_CHARACTERS);
  const own = currentListings(entries).get(name);
  if ((own?.fingerprint ?? REMOVED) === fingerprint || isFull(entries)) return undefined;
  const entry = `${name}:${(own?.count ?? 0) + 1}:${fingerprint}`;
  return LATTICES.set.join(entries, [entry]) as readonly string[];
}

export function entriesOf(key: Draft | undefined): readonly string[] {
  return (key && EAB.read(key, 'listed')) ?? [];
}

/**
 * The fingerprint on which all nodes that ever listed the key agree. REMOVED, which disables the key, if
 * one has removed it or they differ. Undefined if no file has listed it.
 */
export function agreedFingerprint(entries: readonly string[]): string | undefined {
  if (isFull(entries)) return REMOVED;
  const all = new Set([...currentListings(entries).values()].map(({ fingerprint }) => fingerprint));
  return all.size > 1 ? REMOVED : [...all][0];
}

/** A full set drops entries, and one of them could be a removal. */
export function isFull(entries: readonly string[]): boolean {
  return entries.length >= MAX_SET_MEMBERS;
}

function currentListings(entries: readonly string[]): ReadonlyMap<string, Listing> {
  const current = new Map<string, Listing>();
  for (const entry of entries) {
    const [, node, digits, fingerprint = REMOVED] = ENTRY.exec(entry) ?? [];
    const count = Number(digits);
    if (node === undefined) continue;
    const before = current.get(node);
    if (before === undefined || before.count < count) current.set(node, { count, fingerprint });
    // A node that was restored from a backup can use a count twice.
    else if (before.count === count) current.set(node, { count, fingerprint: REMOVED });
  }
  return current;
}
