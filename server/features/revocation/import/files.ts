// Reads the files of an import: PEM, DER, archives and index.txt, compressed or not, recognized by content.
// Invariant: text is streamed, so memory does not grow with a bundle. Only certificates, CRLs and lines
// come out, so a private key in the same file or directory never reaches the server.

import { createReadStream, readdirSync, realpathSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { errorCode } from '../../../../core/lib/errors.ts';
import { scanPem } from '../../../../core/lib/pem.ts';
import {
  decodeText,
  FileError,
  systemError,
  textDecoderFor,
} from '../../../../io/files/operator-file.ts';
import { certificatesAndCrls, readCertificates } from '../../../../io/pki/credentials.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import { MAX_CRL_BYTES, MAX_ITEM_LENGTH, MAX_LINE_LENGTH, MAX_TEXT_LENGTH } from './contract.ts';
import { isIndexLine } from './index-file.ts';

/** `text` is in the form that the import routes take. */
export interface Entry {
  readonly type: 'certificate' | 'archive line' | 'archived revocation' | 'CRL' | 'index line';
  readonly text: string;
}

type Chunks = AsyncIterable<Buffer>;

/** A file with such a name is never skipped as unrelated. */
const CRL_NAME = /^(?!\._)(.*[-_.])?crl\d*(\.pem|\.der)?(\.gz)?$/i;
const PKCS7_NAME = /\.p7[bc]$/i;

/** The regular files below a directory, and errors for what cannot be listed. Follows links. */
export function* filesBelow(
  path: string,
  visited = new Set<string>(),
): Generator<string | FileError> {
  try {
    const status = statSync(path);
    if (status.isFile()) yield path;
    if (!status.isDirectory() || visited.has(realpathSync(path))) return;
    visited.add(realpathSync(path));
    for (const name of readdirSync(path).sort()) yield* filesBelow(join(path, name), visited);
  } catch (error) {
    yield systemError(path, error as NodeJS.ErrnoException);
  }
}

/** "-" is standard input. Throws FileError, also for a file without entries unless `mayHaveNone`. */
export async function* readEntries(file: string, mayHaveNone = false): AsyncGenerator<Entry> {
  const stream = file === '-' ? process.stdin : createReadStream(file);
  try {
    const { head, chunks } = await decompress(stream);
    if (isAppleDouble(head)) return;
    if (isTar(head))
      throw new FileError(file, 'is a tar archive', 'unpack it, and import the directory');
    let isEmpty = true;
    for await (const entry of readerFor(head)(file, chunks)) {
      isEmpty = false;
      yield entry;
    }
    if (!isEmpty) return;
    if (CRL_NAME.test(basename(file)))
      throw new FileError(file, 'contains no CRL', 'export it again, as PEM or DER');
    if (basename(file) === 'index.txt') {
      if (head.toString().trim() === '') return;
      throw new FileError(
        file,
        'is not in the format of openssl ca',
        'restore its tabs, or move it away',
      );
    }
    // This throws an error that says what the file is, and how to convert it.
    if (!mayHaveNone || PKCS7_NAME.test(file)) readCertificates(file, head);
  } catch (error) {
    const code = errorCode(error);
    if (error instanceof FileError || code === undefined) throw error;
    if (code.startsWith('Z_'))
      throw new FileError(file, 'is truncated or damaged', 'copy it again');
    throw systemError(file, error as NodeJS.ErrnoException);
  } finally {
    stream.destroy();
  }
}

/** OpenSSL keeps the previous version of its database beside it, as editors do. */
export function isStaleIndex(file: string): boolean {
  return /(?:[.-](?:old|new|bak|orig)|~)$/i.test(file);
}

/** macOS keeps a file's metadata in `._NAME`, in archives and on foreign file systems (RFC 1740). */
function isAppleDouble(head: Buffer): boolean {
  return head.toString('hex', 0, 4) === '00051607';
}

/** Read as text, it would yield its PEM files and silently lose those in DER. */
function isTar(head: Buffer): boolean {
  return ['ustar\0', 'ustar '].includes(head.toString('latin1', 257, 263));
}

function readerFor(head: Buffer): typeof readPem {
  const text = decodeText(head);
  const [firstLine = ''] = text.trimStart().split('\n', 1);
  if (firstLine.startsWith('{') && firstLine.includes('"pem":')) return readArchive;
  if (isIndexLine(text.replace(/^\s*(?:#.*\s*)*/, ''))) return readIndex;
  if (head[0] === 0x30 && !text.includes('BEGIN ')) return readDer;
  return text.split('BEGIN ', 1)[0]!.includes('\0') ? readNothing : readPem;
}

/** For any other binary file, such as step-ca's database, which can have gigabytes. */
async function* readNothing(): AsyncGenerator<Entry> {}

async function* readPem(file: string, chunks: Chunks): AsyncGenerator<Entry> {
  let pending = '';
  for await (const text of decode(chunks)) {
    pending += text;
    if (text.includes('"revokedMs"')) {
      const fix = 'import the archive by itself, with one line for each certificate';
      throw new FileError(file, 'holds an edited archive, whose revocations would be lost', fix);
    }
    const end = text.includes('END ') ? scanPem(pending).sections.at(-1)?.end : undefined;
    if (end !== undefined) {
      yield* entriesIn(file, Buffer.from(pending.slice(0, end)));
      pending = pending.slice(end);
    }
    if (pending.length > MAX_TEXT_LENGTH) throw tooLarge(file);
  }
  yield* entriesIn(file, Buffer.from(pending));
}

async function* readDer(file: string, chunks: Chunks): AsyncGenerator<Entry> {
  const parts: Buffer[] = [];
  let length = 0;
  for await (const chunk of chunks) {
    parts.push(chunk);
    length += chunk.length;
    if (length > MAX_CRL_BYTES) throw tooLarge(file);
  }
  yield* entriesIn(file, Buffer.concat(parts));
}

async function* readArchive(file: string, chunks: Chunks): AsyncGenerator<Entry> {
  for await (const line of readLines(file, chunks, MAX_TEXT_LENGTH)) {
    const text = line.trim();
    yield { type: /"pem":\s*null/.test(text) ? 'archived revocation' : 'archive line', text };
  }
}

async function* readIndex(file: string, chunks: Chunks): AsyncGenerator<Entry> {
  for await (const text of readLines(file, chunks, MAX_LINE_LENGTH)) {
    if (!text.startsWith('#')) yield { type: 'index line', text };
  }
}

/** Leaves out blank lines. */
async function* readLines(file: string, chunks: Chunks, maxLength: number): AsyncGenerator<string> {
  let pending = '';
  for await (const text of decode(chunks)) {
    const lines = (pending + text).split(/[\r\n]+/);
    if (lines.some(({ length }) => length > maxLength)) {
      const problem = `has a line of over ${maxLength} characters`;
      throw new FileError(file, problem, 'check that this is the right file');
    }
    pending = lines.pop()!;
    yield* lines.filter((line) => line.trim() !== '');
  }
}

function* entriesIn(file: string, bytes: Uint8Array): Generator<Entry> {
  for (const { kind, label, der } of certificatesAndCrls(file, bytes)) {
    if (der.length > MAX_CRL_BYTES) throw tooLarge(file);
    yield kind === 'CRL'
      ? { type: kind, text: Buffer.from(der).toString('base64') }
      : { type: 'certificate', text: toPem(label, der) };
  }
}

/** The text always ends with a newline. */
async function* decode(chunks: Chunks): AsyncGenerator<string> {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  for await (const chunk of chunks) {
    decoder ??= textDecoderFor(chunk);
    yield decoder.decode(chunk, { stream: true });
  }
  yield '\n';
}

async function decompress(stream: Chunks): ReturnType<typeof peek> {
  const raw = await peek(stream);
  const isGzip = raw.head[0] === 0x1f && raw.head[1] === 0x8b;
  // An error in the pipeline reaches whoever reads from it.
  return isGzip ? peek(pipeline(raw.chunks, createGunzip(), () => {})) : raw;
}

/** Reads far enough to recognize the format. `chunks` starts with `head`. */
async function peek(stream: Chunks): Promise<{ readonly head: Buffer; readonly chunks: Chunks }> {
  const iterator = stream[Symbol.asyncIterator]();
  let head = Buffer.alloc(0);
  while (head.length < MAX_ITEM_LENGTH) {
    const { done, value } = await iterator.next();
    if (done) break;
    head = Buffer.concat([head, value]);
  }
  async function* chunks(): AsyncGenerator<Buffer> {
    yield head;
    yield* { [Symbol.asyncIterator]: () => iterator };
  }
  return { head, chunks: chunks() };
}

function tooLarge(file: string): FileError {
  const limit = `a CRL or a DER file can have at most ${MAX_CRL_BYTES >> 20} MiB`;
  return new FileError(file, `is too large (${limit})`, 'check that this is the right file');
}
