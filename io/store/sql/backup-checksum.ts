// The checksum of a backup: a line after the last SQLite page, with the SHA-256 of all pages.
// SQLite takes a database's size from its header, so it ignores that line.
// Invariant: only the file's length says whether it has a checksum, so no flipped bit can hide one.

import { createHash } from 'node:crypto';
import { appendFileSync, createReadStream, statSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { text } from 'node:stream/consumers';

/** Every SQLite page size is a multiple of this. */
const BLOCK_BYTES = 512;

export async function appendChecksum(file: string): Promise<void> {
  appendFileSync(file, await checksumLine(file, statSync(file).size));
}

/** Backups of earlier releases, and copies made with VACUUM INTO, have none. */
export function hasChecksum(file: string): boolean {
  return statSync(file).size % BLOCK_BYTES !== 0;
}

export async function matchesChecksum(file: string): Promise<boolean> {
  const { size } = statSync(file);
  const start = size - (size % BLOCK_BYTES);
  if (start === 0) return false;
  return (await text(createReadStream(file, { start }))) === (await checksumLine(file, start));
}

async function checksumLine(file: string, length: number): Promise<string> {
  const digest = createHash('sha256');
  // A stream would allocate a buffer for each read, which can take longer than the hashing.
  const buffer = Buffer.allocUnsafe(1 << 20);
  await using handle = await open(file, 'r');
  for (let at = 0; at < length;) {
    const { bytesRead } = await handle.read(buffer, 0, Math.min(buffer.length, length - at));
    if (bytesRead === 0) throw new Error(`${file} was truncated while it was being read`);
    digest.update(buffer.subarray(0, bytesRead));
    at += bytesRead;
  }
  return `\nakamu-backup sha256 ${digest.digest('hex')}\n`;
}
