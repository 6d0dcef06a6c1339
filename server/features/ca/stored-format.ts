// How a CA is stored: the pseudo-IDs of its replicated files, and its entries in a node's metadata.
// See docs/internals/reference/ca.md.
// Invariant: no other file spells these names. They never change, because databases and
// backups have them.
// Never here: database access (stored.ts), or the kinds of record (core/features/ca).

import { hash } from 'node:crypto';
import type { KeyCopy } from '../../ca/files/ca-files.ts';

/**
 * A file with one of these roles is stored under the pseudo-ID `ID/ROLE`. No CA's ID has a slash, so
 * a node that does not know a role never takes the file for a renewal or a new key.
 */
const FILE_ROLES = [
  // The CA's first key and its certificate (key-copies.ts).
  'first',
  // A certificate or a CRL from some node's CA files (installed-certificates.ts, parent-crls.ts).
  'installed',
  // The first key's certificate, which says which CA an ID stands for (former-ids.ts).
  'id',
] as const;
type FileRole = (typeof FILE_ROLES)[number];

const PREFIX = {
  keyIds: 'ca/',
  keyCopy: 'ca-key/',
  certificate: 'ca-cert/',
  root: 'ca-root/',
} as const;

/** Set while the database's files may still contain a deleted copy, so that a crash cannot leave it. */
export const ERASURE_DUE = 'ca-key-erasure-due';

/** What the `ca` field of a CA file means. */
export interface FileOwner {
  readonly id: string;
  /** An `added` file is under the ID itself. An `unknown` role may come from a later release. */
  readonly role: FileRole | 'added' | 'unknown';
}

export type CaMetadata = ReturnType<typeof decodeMetadata>;

type Entry = readonly [name: string, value: string];

export function pseudoId(id: string, role: FileRole): string {
  return `${id}/${role}`;
}

export function decodeOwner(ca: string): FileOwner {
  const id = ca.split('/')[0]!;
  if (id === ca) return { id, role: 'added' };
  return { id, role: FILE_ROLES.find((role) => ca === pseudoId(id, role)) ?? 'unknown' };
}

/** What one node remembers of its CAs. The maps are by the CA's ID. */
export function decodeMetadata(metadata: ReadonlyMap<string, string>) {
  const under = (prefix: string): readonly Entry[] =>
    [...metadata]
      .filter(([name]) => name.startsWith(prefix))
      .map(([name, value]) => [name.slice(prefix.length), value]);
  const certificates = new Map<string, string[]>();
  for (const [name, pem] of under(PREFIX.certificate)) {
    const id = name.split('/')[0]!;
    certificates.getOrInsert(id, []).push(pem);
  }
  const copies = new Map(under(PREFIX.keyCopy));
  return {
    /** The key identifiers in the CA's chain, which tie the database to the CA. */
    keyIds: new Map(under(PREFIX.keyIds).map(([id, text]) => [id, text.split(' ')])),
    /** The certificates that the node has started with, in PEM. */
    certificates,
    /** The roots that the node has served for any CA, in PEM. */
    roots: under(PREFIX.root).map(([, pem]) => pem),
    idsWithKeyCopy: [...copies.keys()],
    /** The copy of the CA's first key. It is parsed on use, so a damaged one affects no other entry. */
    keyCopy(id: string): KeyCopy | undefined {
      const text = copies.get(id);
      return text === undefined ? undefined : JSON.parse(text);
    },
  };
}

export function keyIdsEntry(id: string, keyIds: ReadonlySet<string>): Entry {
  return [PREFIX.keyIds + id, [...keyIds].sort().join(' ')];
}

export function keyCopyEntry(id: string, copy: KeyCopy): Entry {
  return [PREFIX.keyCopy + id, JSON.stringify(copy)];
}

export function certificateEntry(id: string, pem: string): Entry {
  return [`${PREFIX.certificate}${id}/${hash('sha256', pem, 'base64url')}`, pem];
}

export function rootEntry(pem: string): Entry {
  return [PREFIX.root + hash('sha256', pem, 'base64url'), pem];
}
