// The files next to a node's journal: the journals that it has merged, and those that say that one
// was missing, damaged or another CA's.

import { dirname, join } from 'node:path';
import { volumeOf } from '../../../io/files/volume.ts';
import { type AsideReason, asideReason, movedPath, stemOf } from './file.ts';
import { type Location, ownFile, type Source, type Sources } from './sources.ts';

export interface AsideFile {
  readonly file: string;
  readonly reason: AsideReason;
}

export async function asideFilesOf(journal: string): Promise<readonly AsideFile[]> {
  return (await volumeOf(journal).readdir(dirname(journal))).flatMap((name) => {
    const file = join(dirname(journal), name);
    const reason = asideReason(journal, file);
    return reason === undefined ? [] : { file, reason };
  });
}

/** Where a journal that the node does not continue is, once the node has written its own. */
export function finalPath({
  file,
  place,
  journal,
}: Pick<Source, 'file' | 'place' | 'journal'>): string {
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
      await volumeOf(own).rename(aside.file, stemOf(own) + aside.file.slice(stemOf(file).length));
    }
  }
  for (const source of sources.obsolete) await volumeOf(source.file).remove(finalPath(source));
}
