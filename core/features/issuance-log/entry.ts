// Log entries (MTC, Log Entries). The entry of an ordinary certificate holds only a hash, in an
// extension, because the draft's entries have neither our issuer nor a serial number. The hash
// covers the TBSCertificate, since each side of a partition may sign the same certificate. The
// entry of a Merkle Tree Certificate holds its contents, with a hash of its key.
// Invariant: the encoding is canonical, so a certificate's entry can be rebuilt and compared.

import { assert } from '../../lib/assert.ts';
import { concatBytes } from '../../lib/bytes.ts';
import { FORMAT } from './format.ts';
import { FieldReader, uint, vector } from './tls-encoding.ts';
import type { Sha256 } from './tree-hash.ts';

export interface LogEntry {
  /** In ascending order of their types. */
  readonly extensions: readonly EntryExtension[];
  readonly type: number;
  readonly data: Uint8Array;
}

export interface EntryExtension {
  readonly type: number;
  readonly data: Uint8Array;
}

const NO_BYTES = new Uint8Array(0);

/** The entry of an ordinary certificate. The DER must already have been validated. */
export function certificateEntry(sha256: Sha256, der: Uint8Array): Uint8Array {
  const hash = sha256(signedPartOf(der));
  const extensions = [{ type: FORMAT.certificateHashExtension, data: hash }];
  return encodeEntry({ extensions, type: FORMAT.nullEntry, data: NO_BYTES });
}

export function nullEntry(): Uint8Array {
  return encodeEntry({ extensions: [], type: FORMAT.nullEntry, data: NO_BYTES });
}

export function encodeEntry({ extensions, type, data }: LogEntry): Uint8Array {
  return concatBytes(encodeExtensions(extensions), uint(type, 2), data);
}

/** The first field of an entry, which proofs repeat (MTC, Certificate Format). */
export function encodeExtensions(extensions: readonly EntryExtension[]): Uint8Array {
  return vector(2, ...extensions.flatMap(({ type, data }) => [uint(type, 2), vector(2, data)]));
}

/** Undefined if the entry is malformed or of a type that this version does not know. */
export function readEntry(bytes: Uint8Array): LogEntry | undefined {
  const fields = new FieldReader(bytes);
  const extensions = readExtensions(fields.vector(2));
  const type = fields.uint(2);
  if (bytes.length > FORMAT.maxEntryBytes || !extensions || type === undefined) return undefined;
  const data = fields.rest();
  const isKnown = type === FORMAT.certificateEntry || (type === FORMAT.nullEntry && !data.length);
  return isKnown ? { extensions, type, data } : undefined;
}

/** MTC, Certification Authority Cosigners: a CA signs no entry with unknown types or extensions. */
export function isSignable(bytes: Uint8Array): boolean {
  const entry = readEntry(bytes);
  return entry?.extensions.every(({ type }) => type === FORMAT.certificateHashExtension) === true;
}

/** The content of an extensions field; undefined unless their types ascend. */
export function readExtensions(
  content: Uint8Array | undefined,
): readonly EntryExtension[] | undefined {
  if (content === undefined) return undefined;
  const extensions: EntryExtension[] = [];
  const fields = new FieldReader(content);
  while (!fields.isDone) {
    const type = fields.uint(2);
    const data = fields.vector(2);
    const before = extensions.at(-1)?.type ?? -1;
    if (type === undefined || data === undefined || type <= before) return undefined;
    extensions.push({ type, data });
  }
  return extensions;
}

/** The TBSCertificate (RFC 5280 §4.1): the first value in the outermost one. */
function signedPartOf(der: Uint8Array): Uint8Array {
  const [start] = contentOf(der, 0);
  const [, end] = contentOf(der, start);
  assert(end <= der.length, "the certificate's DER must not be truncated");
  return der.subarray(start, end);
}

/** Where the content of a DER value begins and ends. */
function contentOf(der: Uint8Array, at: number): readonly [start: number, end: number] {
  const first = der[at + 1] ?? 0;
  const octets = first < 0x80 ? 0 : first - 0x80;
  const start = at + 2 + octets;
  const long = der.subarray(at + 2, start).reduce((sum, octet) => sum * 256 + octet, 0);
  return [start, start + (octets === 0 ? first : long)];
}
