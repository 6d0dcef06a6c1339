// Finds what a power cut could lose, by recording this thread's calls of fsyncSync.

import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { dirname, join } from 'node:path';

/** The paths below `top` that `body` has created or changed, and not synced. It can also ask midway. */
export async function unsyncedAfter(
  top: string,
  body: (unsynced: () => string[]) => unknown,
): Promise<string[]> {
  const onDisk = new Set(factsOf(top).map(({ fact }) => fact));
  const unsynced = () => [
    ...new Set(factsOf(top).flatMap(({ name, fact }) => (onDisk.has(fact) ? [] : name))),
  ];
  const { fsyncSync } = fs;
  fs.fsyncSync = (fd) => {
    fsyncSync(fd);
    for (const { inode, fact } of factsOf(top))
      if (inode === fs.fstatSync(fd).ino) onDisk.add(fact);
  };
  syncBuiltinESMExports();
  try {
    await body(unsynced);
    return unsynced();
  } finally {
    fs.fsyncSync = fsyncSync;
    syncBuiltinESMExports();
  }
}

/** Each fact is stored with an inode: content and mode with the file, its name with the directory. */
function factsOf(top: string): { name: string; inode: number; fact: string }[] {
  if (!fs.existsSync(top)) return [];
  return fs.readdirSync(top, { recursive: true, encoding: 'utf8' }).flatMap((name) => {
    const path = join(top, name);
    const stats = fs.lstatSync(path);
    const content = stats.isFile() && fs.readFileSync(path, 'latin1');
    return [
      { name, inode: stats.ino, fact: `${stats.ino} ${stats.mode} ${content}` },
      { name, inode: fs.statSync(dirname(path)).ino, fact: `${name} ${stats.ino}` },
    ];
  });
}
