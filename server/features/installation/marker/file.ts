// The file that holds a node's marker. It is next to the cluster secret, so it outlives the database.
// Invariant: it is replaced atomically, only by the server, and is in no backup or invitation.

import { open, rename, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { flag, object, string, type TypeOf } from '../../../../core/crdt/shape.ts';
import { pendingPath } from '../../../../io/files/durable-files.ts';
import { CA_MARKER_FIELDS, readMarkerAs, unboundedList } from '../../ca/marker.ts';
import { isEntry } from './entries.ts';

const isSavedMarker = object({
  ...CA_MARKER_FIELDS,
  /** The CAs that it was written for. It says nothing about a CA that shares no key with them. */
  caKeyIds: unboundedList(string),
  hadOperator: flag,
  entries: unboundedList(isEntry),
});
type SavedMarker = TypeOf<typeof isSavedMarker>;

const EMPTY_MARKER: SavedMarker = {
  caKeyIds: [],
  hadOperator: false,
  caRevocations: [],
  retirements: [],
  entries: [],
};

export function readMarker(file: string | undefined, warn: (message: string) => void): SavedMarker {
  return readMarkerAs(isSavedMarker, file, warn) ?? EMPTY_MARKER;
}

export function writeMarker(file: string, marker: SavedMarker): Promise<void> {
  return replaceFile(file, `${JSON.stringify(marker)}\n`);
}

/** Asynchronous, so that a slow disk delays no request. */
export async function replaceFile(file: string, content: string | Uint8Array): Promise<void> {
  await writeFile(pendingPath(file), content, { mode: 0o600, flush: true });
  await rename(pendingPath(file), file);
  const directory = await open(dirname(file));
  try {
    await directory.sync();
  } finally {
    await directory.close();
  }
}
