// Streams the lines of a log file or pipe, which may be compressed with gzip.
// "-" is standard input.
// Invariant: its memory use depends neither on the size of the file nor on the length of a line.

import { createReadStream, statSync } from 'node:fs';
import { pipeline } from 'node:stream';
import type { TextDecoder } from 'node:util';
import { createGunzip } from 'node:zlib';
import { errorCode } from '../../../core/lib/errors.ts';
import { FileError, systemError, textDecoderFor } from '../../../io/files/operator-file.ts';
import type { Progress } from '../../../io/progress.ts';

/** Far longer than any entry, even inside a syslog daemon's JSON. */
export const MAX_LINE_LENGTH: number = 1 << 20;

/** Yields the lines in batches. One that is too long is cut off with "…". Throws FileError. */
export async function* readLog(file: string, progress?: Progress): AsyncGenerator<string[]> {
  let decoder: TextDecoder | undefined;
  let partial = '';
  for await (const chunk of readChunks(file, progress)) {
    // Not strict, because other programs' messages may be in any encoding.
    decoder ??= textDecoderFor(chunk);
    const lines = decoder.decode(chunk, { stream: true }).split('\n');
    lines[0] = partial.length > MAX_LINE_LENGTH ? partial : truncate(partial + lines[0]);
    partial = lines.pop()!;
    yield lines;
  }
  yield [partial + (decoder?.decode() ?? '')];
}

function truncate(line: string): string {
  return line.length > MAX_LINE_LENGTH ? `${line.slice(0, MAX_LINE_LENGTH)}…` : line;
}

async function* readChunks(file: string, progress?: Progress): AsyncGenerator<Uint8Array> {
  const path = file === '-' ? '/dev/stdin' : file;
  try {
    const { size } = statSync(path);
    const stream = createReadStream(path);
    for await (const chunk of decompress(stream[Symbol.asyncIterator]())) {
      progress?.(stream.bytesRead, size);
      yield chunk;
    }
  } catch (error) {
    if (errorCode(error)?.startsWith('Z_')) {
      throw new FileError(file, 'is corrupted gzip', 'copy it again');
    }
    throw systemError(file, error as NodeJS.ErrnoException);
  }
}

/** Passes the chunks on as they are, unless they start with gzip's magic number. */
async function* decompress(chunks: AsyncIterableIterator<Uint8Array>): AsyncGenerator<Uint8Array> {
  const { done, value: first } = await chunks.next();
  if (done) return;
  async function* all(): AsyncGenerator<Uint8Array> {
    yield first;
    yield* chunks;
  }
  const isGzip = first[0] === 0x1f && first[1] === 0x8b;
  // The iteration reports the pipeline's errors.
  yield* isGzip ? pipeline(all(), createGunzip(), () => {}) : all();
}
