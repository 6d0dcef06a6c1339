// The files next to a node's journal: the journals that it has merged or holds, and those that say that one
// was missing, damaged or another CA's.

import { dirname, join } from 'node:path';
import { renameDurably, syncDirectoryOf } from '../../../io/files/file-calls.ts';
import { volumeOf } from '../../../io/files/volume.ts';
import { type AsideReason, movedPath, stemOf } from './file.ts';
import { type Location, ownFile, type Source, type Sources } from './sources.ts';

export interface AsideFile {
  readonly file: string;
  readonly reason: AsideReason;
  /** The time from which withdrawals may be lost, if it is known. */
  readonly sinceMs: number | undefined;
}

const ASIDE_SUFFIX = /^(?:\.(\d+))?\.(damaged|foreign|missing)$/;

export async function asideFilesOf(journal: string): Promise<readonly AsideFile[]> {
  const stem = stemOf(journal);
  return (await volumeOf(journal).readdir(dirname(journal))).flatMap((name) => {
    const file = join(dirname(journal), name);
    const match = file.startsWith(stem) && ASIDE_SUFFIX.exec(file.slice(stem.length));
    if (!match) return [];
    const [, time, reason] = match;
    return { file, reason: reason as AsideReason, sinceMs: Number(time) || undefined };
  });
}

/** Ends the report of this file. A copy stays, because it may be all that is left of a journal. */
export async function dismissAside({ file, reason }: AsideFile): Promise<void> {
  const volume = volumeOf(file);
  await (reason === 'missing' ? volume.remove(file) : volume.rename(file, `${file}.accepted`));
  await syncDirectoryOf(volume, file);
}

/** Where a journal that the node does not continue is, once the node has written its own. */
export function finalPath({ file, place, journal }: Source): string {
  return place === 'own' ? movedPath(file, journal) : file;
}

/** Call this once the node has written its journal. */
export async function tidyDirectory(location: Location, sources: Sources): Promise<void> {
  const own = ownFile(location);
  // Findings must outlast a change of name.
  for (const { file, owner } of sources.replay) {
    const isRenamed = file !== own && owner?.database === location.owner.database;
    if (!isRenamed || dirname(file) !== dirname(own)) continue;
    for (const aside of await asideFilesOf(file)) {
      const path = stemOf(own) + aside.file.slice(stemOf(file).length);
      await renameDurably(volumeOf(own), aside.file, path);
    }
  }
  // A node that starts afresh does not miss the journal of the host's earlier database.
  const { replay, ancestry, isMissing } = sources;
  const hasTurnedUp = ancestry.missing.length === 0 && replay.some(({ missing }) => missing[0]);
  if (!isMissing && (replay.length === 0 || hasTurnedUp)) {
    for (const aside of await asideFilesOf(own))
      if (aside.reason === 'missing') await dismissAside(aside);
  }
  // A held journal may have just replaced an obsolete copy of itself.
  const held = sources.hold.map(finalPath);
  for (const path of sources.obsolete.map(finalPath)) {
    if (!held.includes(path)) await volumeOf(path).remove(path);
  }
}
