// Streams a command's output to a new file, which is compressed if its name ends in .gz.
// Invariant: it never overwrites a file, and the name appears only once the file is complete.

import { createWriteStream, existsSync, openSync, renameSync, rmSync } from 'node:fs';
import { PassThrough } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { FileError } from '../../io/files/operator-file.ts';
import { makeDurable } from '../../io/files/sync.ts';

export async function writeNewFile(file: string, chunks: AsyncIterable<string>): Promise<void> {
  requireUnused(file);
  const partial = `${file}.${process.pid}.partial`;
  let fd: number | undefined;
  try {
    fd = openSync(partial, 'wx', 0o600);
    const encoder = file.endsWith('.gz') ? createGzip() : new PassThrough();
    await pipeline(chunks, encoder, createWriteStream(partial, { fd, flush: true }));
    requireUnused(file);
    renameSync(partial, file);
    makeDurable(file);
  } catch (error) {
    if (fd !== undefined) rmSync(partial, { force: true });
    const { code, syscall } = error as NodeJS.ErrnoException;
    if (syscall === undefined) throw error;
    const fix = 'choose a writable directory with free space';
    throw new FileError(file, `cannot be written (${code})`, fix);
  }
}

function requireUnused(file: string): void {
  if (existsSync(file)) throw new FileError(file, 'already exists', 'choose another name');
}
