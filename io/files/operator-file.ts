// Reads files that operators supply: configurations, certificates, keys, passphrases, scenarios.
// Invariant: one read of a bounded file, in any supported encoding. An unusable file is rejected
// immediately, with its name and the fix.

import { isUtf8 } from 'node:buffer';
import { closeSync, constants, existsSync, fstatSync, openSync, readSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { getBOMEncoding, legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import { errorCode, errorMessage } from '../../core/lib/errors.ts';
import type { Advice } from '../../core/lib/explanation.ts';
import { block } from '../block.ts';
import { OperatorError } from '../operator-error.ts';

/** Far larger than any hand-written file, or than the roots of all public CAs. */
export const MAX_FILE_BYTES: number = 1 << 20;
/** Shared, because a command may read its secret for each of thousands of requests. */
const READ_BUFFER = Buffer.allocUnsafeSlow(MAX_FILE_BYTES + 1);
const STDIN = 0;
const PAUSE_MS = 5;
/** Pipes passed by a shell, as in `--config <(envsubst < file)`, which already have a writer. */
const SHELL_PIPES = /^\/dev\/(?:stdin|fd\/\d+)$/;

/** A file that cannot be used. */
export class FileError extends OperatorError {
  override readonly name = 'FileError';
  declare readonly file: string;
  /** The end of a sentence that begins with the file's name. */
  readonly reason: string;
  declare readonly fix: string;
  /** The system error code, such as ENOENT. */
  readonly code: string | undefined;

  constructor(file: string, reason: string, advice: string | Advice, code?: string) {
    const next = typeof advice === 'string' ? { fix: advice } : advice;
    super({ ...next, problem: `${file}: ${reason}` }, { file });
    this.reason = reason;
    this.code = code;
  }
}

/** The text of a file; "-" is standard input. Throws FileError. */
export function readTextFile(file: string): string {
  const bytes = readFileBytes(file);
  const text = decodeText(bytes);
  // UTF-16 without a byte order mark yields NUL characters.
  const at = text.search(isUtf8(bytes) ? /\0/ : /[\0\uFFFD]/);
  if (at === -1) return text;
  const line = text.slice(0, at).split('\n').length;
  throw new FileError(file, `line ${line} is not UTF-8`, 'save the file as UTF-8');
}

/** The bytes of a file; "-" is standard input. Throws FileError. */
export function readFileBytes(file: string): Uint8Array {
  const path = file === '-' ? '/dev/stdin' : file;
  // Without O_NONBLOCK, opening a named pipe would block before it could be rejected.
  const flags = SHELL_PIPES.test(path) ? constants.O_RDONLY : constants.O_NONBLOCK;
  let descriptor: number | undefined;
  try {
    descriptor = openedAt(path, flags);
    const status = fstatSync(descriptor);
    if (status.isDirectory())
      throw new FileError(file, 'is a directory', 'specify a file inside it');
    if (!status.isFile() && !SHELL_PIPES.test(path)) {
      throw new FileError(file, 'is not a regular file', 'specify a regular file');
    }
    return readOpenFile(file, descriptor);
  } catch (error) {
    throw error instanceof FileError ? error : systemError(file, error as NodeJS.ErrnoException);
  } finally {
    if (descriptor !== undefined && descriptor !== STDIN) closeSync(descriptor);
  }
}

/** Mail servers and `su` pass on another user's pipe, which can be read but not reopened. */
function openedAt(path: string, flags: number): number {
  try {
    return openSync(path, flags);
  } catch (error) {
    if (path === '/dev/stdin') return STDIN;
    throw error;
  }
}

/** UTF-8, or UTF-16 with a byte order mark. Other bytes, as between PEM blocks, become U+FFFD. */
export function decodeText(bytes: Uint8Array): string {
  return legacyHookDecode(bytes, 'utf-8');
}

/** As `decodeText`, for a file that is read in chunks. `head` is its first chunk. */
export function textDecoderFor(head: Uint8Array): TextDecoder {
  return new TextDecoder(getBOMEncoding(head) ?? 'utf-8');
}

/** Throws FileError if it is too large, or a system error. */
export function readOpenFile(file: string, descriptor: number): Uint8Array {
  let filled = 0;
  while (filled < READ_BUFFER.length) {
    const read = readMore(descriptor, READ_BUFFER.subarray(filled));
    if (read === 0) return Buffer.from(READ_BUFFER.subarray(0, filled));
    filled += read;
  }
  throw new FileError(
    file,
    `is larger than ${MAX_FILE_BYTES} bytes`,
    'check that this is the right file',
  );
}

/** Waits while a pipe is empty, because Node.js may have made it non-blocking. */
function readMore(descriptor: number, buffer: Buffer): number {
  for (;;) {
    try {
      return readSync(descriptor, buffer);
    } catch (error) {
      if (errorCode(error) !== 'EAGAIN') throw error;
      block(PAUSE_MS);
    }
  }
}

/** Names the file in an error from reading or parsing it, with advice if permission was denied. */
export function readError(file: string, error: unknown): OperatorError {
  return errorCode(error) === 'EACCES'
    ? systemError(file, error as NodeJS.ErrnoException)
    : new OperatorError(`${file}: ${errorMessage(error)}`);
}

/** Names the nearest directory above `file` that exists, with its owner and mode. */
export function describeDirectoryOf(file: string): string {
  const directory = dirname(resolve(file));
  if (!existsSync(directory)) return describeDirectoryOf(directory);
  const { uid, mode } = statSync(directory);
  return `${directory}, which belongs to user ${uid} and has mode ${(mode & 0o777).toString(8)}`;
}

/** Translates a system error into a readable FileError. */
export function systemError(file: string, { code }: NodeJS.ErrnoException): FileError {
  switch (code) {
    case 'ENOENT':
      return new FileError(file, 'no such file', 'check the path', code);
    case 'ENOTDIR':
      return new FileError(file, 'part of the path is not a directory', 'check the path', code);
    case 'EACCES':
    case 'EPERM': {
      // Without access to the directory, the file may not even exist.
      const fix = existsSync(`${dirname(file)}/.`)
        ? 'give the user that runs akamu read access'
        : `give Akamu's user access to ${describeDirectoryOf(file)}`;
      return new FileError(file, 'permission denied', fix, code);
    }
    default:
      return new FileError(
        file,
        `it cannot be read (${code ?? 'unknown error'})`,
        'check the path',
        code,
      );
  }
}
