// Makes a file impossible to replace. Unlike permissions, this also stops root.

import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

export async function withFailingRename(file: string, body: () => unknown): Promise<void> {
  const { renameSync } = fs;
  const target = fs.realpathSync(file);
  fs.renameSync = (from, to) => {
    if (to === target) throw Object.assign(new Error('busy'), { code: 'EBUSY' });
    renameSync(from, to);
  };
  syncBuiltinESMExports();
  try {
    await body();
  } finally {
    fs.renameSync = renameSync;
    syncBuiltinESMExports();
  }
}
