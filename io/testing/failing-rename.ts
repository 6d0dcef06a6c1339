// Makes a file impossible to replace. Unlike permissions, this also stops root.

import fs from 'node:fs';
import { throwSystemError, withStub } from './builtin-stub.ts';

export function withFailingRename(file: string, body: () => unknown): Promise<void> {
  const { renameSync } = fs;
  const target = fs.realpathSync(file);
  const rename: typeof renameSync = (from, to) =>
    to === target ? throwSystemError('EBUSY') : renameSync(from, to);
  return withStub(fs, 'renameSync', rename, body);
}
