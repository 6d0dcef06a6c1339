// Calls to node:fs whose arguments and results can be sent to another process.
// Invariant: each does a small amount of work, so one that takes long means that its disk hangs.

import * as fs from 'node:fs';
import { dirname, resolve } from 'node:path';
import { promisify } from 'node:util';
import { errorCode } from '../../core/lib/errors.ts';
import { ignoreUnsyncableDirectory } from './sync.ts';

export const CHUNK_BYTES = 256 * 1024;

export interface FileStats {
  readonly size: number;
  readonly mtimeMs: number;
  readonly isFile: boolean;
}

export interface FileCalls {
  stat(file: string | number): Promise<FileStats>;
  realpath(path: string): Promise<string>;
  readdir(directory: string): Promise<string[]>;
  /** With its parents, private and synced. */
  mkdir(directory: string): Promise<unknown>;
  rename(from: string, to: string): Promise<void>;
  /** The file need not exist. */
  remove(file: string): Promise<void>;
  /** A new file is private. */
  open(path: string, flags: string | number): Promise<number>;
  /** Empty at the end of the file. */
  read(fd: number, maxBytes: number): Promise<Buffer>;
  write(fd: number, data: Uint8Array): Promise<void>;
  truncate(fd: number, bytes: number): Promise<void>;
  datasync(fd: number): Promise<void>;
  sync(fd: number): Promise<void>;
  close(fd: number): Promise<void>;
}

export type FileCall = readonly [name: keyof FileCalls, ...args: unknown[]];

export const LOCAL_CALLS: FileCalls = {
  stat: async (file) => {
    const stats = await (typeof file === 'number'
      ? promisify(fs.fstat)(file)
      : promisify(fs.stat)(file));
    return { size: stats.size, mtimeMs: stats.mtimeMs, isFile: stats.isFile() };
  },
  realpath: (path) => promisify(fs.realpath)(path),
  readdir: (directory) => promisify(fs.readdir)(directory),
  mkdir: async (directory) => {
    let path = resolve(directory);
    const topmost = await promisify(fs.mkdir)(path, { recursive: true, mode: 0o700 });
    while (topmost !== undefined && path.startsWith(topmost)) {
      path = dirname(path);
      await withFile(LOCAL_CALLS, path, 'r', LOCAL_CALLS.sync).catch((error) => {
        // A directory that is writable but unreadable cannot be synced.
        if (errorCode(error) !== 'EACCES') ignoreUnsyncableDirectory(error);
      });
    }
  },
  rename: promisify(fs.rename),
  remove: (file) => promisify(fs.rm)(file, { force: true }),
  open: (path, flags) => promisify(fs.open)(path, flags, 0o600),
  read: async (fd, maxBytes) => {
    const buffer = Buffer.allocUnsafe(maxBytes);
    const { bytesRead } = await promisify(fs.read)(fd, buffer, 0, maxBytes, null);
    return buffer.subarray(0, bytesRead);
  },
  write: promisify(fs.appendFile),
  truncate: promisify(fs.ftruncate),
  datasync: promisify(fs.fdatasync),
  sync: promisify(fs.fsync),
  close: promisify(fs.close),
};

export function applyCall(calls: FileCalls, [name, ...args]: FileCall): Promise<unknown> {
  return Reflect.apply(calls[name], undefined, args);
}

export function callsThrough(send: (call: FileCall) => Promise<unknown>): FileCalls {
  const names = Object.keys(LOCAL_CALLS) as (keyof FileCalls)[];
  const calls = names.map((name) => [name, (...args: unknown[]) => send([name, ...args])]);
  return Object.fromEntries(calls);
}

/** Undefined if the file is missing. */
export function sizeOf(calls: FileCalls, file: string): Promise<number | undefined> {
  return calls.stat(file).then(
    ({ size }) => size,
    (error) => (errorCode(error) === 'ENOENT' ? undefined : Promise.reject(error)),
  );
}

export async function withFile(
  calls: FileCalls,
  path: string,
  flags: string | number,
  use: (fd: number) => Promise<void>,
): Promise<void> {
  const fd = await calls.open(path, flags);
  try {
    await use(fd);
  } finally {
    await calls.close(fd);
  }
}

export async function* chunksOf(
  calls: FileCalls,
  file: string,
  maxBytes: number = Infinity,
): AsyncGenerator<Buffer> {
  // A pipe or a device would never end.
  if (!(await calls.stat(file)).isFile) throw new Error('it is not a regular file');
  const fd = await calls.open(file, 'r');
  try {
    for (let left = maxBytes; left > 0;) {
      const chunk = await calls.read(fd, Math.min(left, CHUNK_BYTES));
      if (chunk.length === 0) return;
      left -= chunk.length;
      yield chunk;
    }
  } finally {
    await calls.close(fd);
  }
}

/** Syncs each chunk, so that no call has much to wait for on a slow disk. */
export async function writeDurably(
  calls: FileCalls,
  fd: number,
  data: string | Buffer,
): Promise<void> {
  const bytes = Buffer.from(data);
  for (let start = 0; start < bytes.length; start += CHUNK_BYTES) {
    await calls.write(fd, bytes.subarray(start, start + CHUNK_BYTES));
    await calls.datasync(fd);
  }
}

/** Makes it durable that the file was created, renamed or removed. */
export function syncDirectoryOf(calls: FileCalls, file: string): Promise<void> {
  return withFile(calls, dirname(file), 'r', calls.sync).catch(ignoreUnsyncableDirectory);
}

/** Both names must be in one directory. */
export async function renameDurably(calls: FileCalls, from: string, to: string): Promise<void> {
  await calls.rename(from, to);
  await syncDirectoryOf(calls, to);
}
