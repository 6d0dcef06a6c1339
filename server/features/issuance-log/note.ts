// Signed notes (c2sp.org/signed-note): a text followed by one line per signature. The text is a
// checkpoint (c2sp.org/tlog-checkpoint): a log's origin, size and root hash.
// Invariant: parsing and re-encoding a note gives the same bytes, and a checkpoint has one
// encoding.
// Never here: verifying signatures.

import { isHash } from '../../../core/features/issuance-log/tree-hash.ts';
import { concatBytes, fromBase64, toBase64 } from '../../../core/lib/bytes.ts';
import { bad, type Reading } from '../../../core/lib/json.ts';

export interface Note {
  /** Includes the trailing newline. */
  readonly text: string;
  readonly signatures: readonly NoteSignature[];
}

export interface NoteSignature {
  /** The key's name, chosen by its owner. */
  readonly name: string;
  /** Four bytes that distinguish keys with the same name. */
  readonly keyId: Uint8Array;
  readonly signature: Uint8Array;
}

/** The specification requires support for at least 16. */
const MAX_SIGNATURES = 64;
const KEY_ID_BYTES = 4;
const LINE = /^— ([^\s+]+) ([A-Za-z0-9+/]+={0,2})$/u;
/** All below U+0020 but the newline. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: they are what is looked for.
const CONTROL = /[\0-\x09\x0b-\x1f]/;

export interface Checkpoint {
  /** The log's name. */
  readonly origin: string;
  readonly size: number;
  readonly hash: Uint8Array;
}

export function writeNote({ text, signatures }: Note): string {
  return `${text}\n${signatures.map(signatureLine).join('')}`;
}

/** A signature line, as in a note or a cosigner's response. */
export function signatureLine({ name, keyId, signature }: NoteSignature): string {
  return `— ${name} ${toBase64(concatBytes(keyId, signature))}\n`;
}

/** Error reasons are written to follow "…: ". */
export function readNote(note: string): Reading<Note> {
  const end = note.lastIndexOf('\n\n');
  if (end < 0) return bad('it has no signature after a blank line');
  if (CONTROL.test(note)) return bad('it has control characters');
  const signatures = readSignatureLines(note.slice(end + 2));
  if (!signatures.ok) return signatures;
  return { ok: true, value: { text: note.slice(0, end + 1), signatures: signatures.value } };
}

export function readSignatureLines(lines: string): Reading<readonly NoteSignature[]> {
  if (!lines.endsWith('\n')) return bad('its last line is truncated');
  const all = lines.slice(0, -1).split('\n');
  if (all.length > MAX_SIGNATURES) return bad(`it has more than ${MAX_SIGNATURES} signatures`);
  const signatures: NoteSignature[] = [];
  for (const line of all) {
    const [, name, base64 = ''] = LINE.exec(line) ?? [];
    const bytes = fromBase64(base64);
    if (name === undefined || bytes === undefined || bytes.length <= KEY_ID_BYTES) {
      return bad('a line after the blank line is not a signature');
    }
    const keyId = bytes.subarray(0, KEY_ID_BYTES);
    signatures.push({ name, keyId, signature: bytes.subarray(KEY_ID_BYTES) });
  }
  return { ok: true, value: signatures };
}

export function checkpointText({ origin, size, hash }: Checkpoint): string {
  return `${origin}\n${size}\n${toBase64(hash)}\n`;
}

/** Ignores extension lines. Error reasons are written to follow "…: ". */
export function readCheckpoint(text: string): Reading<Checkpoint> {
  const [origin = '', size = '', base64 = '', ...more] = text.split('\n');
  const hash = fromBase64(base64);
  const isWellFormed = more.at(-1) === '' && !more.slice(0, -1).includes('');
  if (origin === '' || !isWellFormed) return { ok: false, reason: 'it is not a log checkpoint' };
  if (!/^(?:0|[1-9]\d{0,14})$/.test(size)) {
    return { ok: false, reason: 'its second line is not an entry count' };
  }
  if (hash === undefined || !isHash(hash))
    return { ok: false, reason: 'its third line is not a hash' };
  return { ok: true, value: { origin, size: Number(size), hash } };
}
