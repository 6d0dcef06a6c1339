// Edits the certificates and keys in an operator's file, whether it is PEM or DER.
// Invariant: everything else in the file stays, although UTF-16 becomes UTF-8.

import { isUtf8 } from 'node:buffer';
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { scanPem } from '../../core/lib/pem.ts';
import { decodeText, readFileBytes } from '../files/operator-file.ts';
import { type DerKind, knownDer, splitDerValues } from './der-kind.ts';
import { fromPem, toPem } from './pem.ts';

export interface Block {
  readonly label: string;
  readonly der: Uint8Array;
}

export interface Part extends Block {
  readonly kind: DerKind | undefined;
  /** The text since the previous part. */
  readonly preamble: string;
  /** The PEM block as it is written. */
  readonly source: string;
}

export interface CredentialFile {
  readonly path: string;
  readonly bytes: Uint8Array;
  readonly isPem: boolean;
  readonly parts: readonly Part[];
  /** The text after the last part. */
  readonly trailer: string;
}

/** What `openssl ca` and `-text` print above a block. It would describe the old one. */
const DUMP = /^(?:Certificate:\s+Data:|(?:\w+ )?Private-Key:)[\s\S]*/m;
/** A block may be indented, as in YAML, or on one line, as in JSON. */
const LINE_BREAK = /^-----BEGIN [^-]+-----((?:\s|\\[rn])+)/;
const LAST_BREAK = /(?:\r\n?|\n|(?:\\r)?\\n)[ \t]*$/;

/** Throws FileError. */
export function readCredentialFile(path: string): CredentialFile {
  const bytes = readFileBytes(path);
  const text = isEightBit(bytes) ? Buffer.from(bytes).toString('latin1') : decodeText(bytes);
  const { sections } = scanPem(text);
  if (sections.length === 0)
    return { path, bytes, isPem: false, parts: splitDerValues(bytes).map(derPart), trailer: '' };
  const parts = sections.map(({ start, end }, index) => {
    return pemPart(text.slice(sections[index - 1]?.end ?? 0, start), text.slice(start, end));
  });
  return { path, bytes, isPem: true, parts, trailer: text.slice(sections.at(-1)!.end) };
}

/** A PKCS#12 file counts, because it cannot be examined without its password. */
export function hasAnyKey({ parts }: CredentialFile): boolean {
  return parts.some(
    ({ kind }) => kind === 'private key' || kind === 'encrypted key' || kind === 'PKCS#12',
  );
}

/** The file's bytes, with each of these parts replaced by any number of blocks. */
export function withParts(
  { bytes, isPem, parts, trailer }: CredentialFile,
  changes: ReadonlyMap<Part, readonly Block[]>,
): Uint8Array {
  if (!isPem)
    return Buffer.concat(parts.flatMap((part) => changes.get(part) ?? part).map(({ der }) => der));
  const text = parts.map((part) => textOf(part, changes.get(part))).join('') + trailer;
  return Buffer.from(text, isEightBit(bytes) ? 'latin1' : 'utf8');
}

/** The text around the blocks may be in any code page. Latin-1 keeps its bytes. */
function isEightBit(bytes: Uint8Array): boolean {
  return !getBOMEncoding(bytes)?.startsWith('utf-16') && !isUtf8(bytes);
}

function derPart(der: Uint8Array): Part {
  return { kind: undefined, label: '', ...knownDer(der), der, preamble: '', source: '' };
}

function pemPart(preamble: string, source: string): Part {
  const { label, der, encrypted } = fromPem(source)[0]!;
  return { kind: encrypted ? 'encrypted key' : knownDer(der)?.kind, label, der, preamble, source };
}

function textOf({ preamble, source }: Part, blocks: readonly Block[] | undefined): string {
  if (blocks === undefined) return preamble + source;
  const notes = preamble.replace(DUMP, '');
  if (blocks.length === 0) return notes.replace(LAST_BREAK, '');
  const pem = blocks.map(({ label, der }) => toPem(label, der)).join('');
  return notes + pem.trimEnd().replaceAll('\n', LINE_BREAK.exec(source)?.[1] ?? '\n');
}
