// The state that an auditor saves between runs: the last verified checkpoint, and the hashes on the
// tree's right edge, from which any larger tree can be built. A few kilobytes for any log.
// Invariant: inconsistent state is rejected when it is read.

import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { subtreeHash, type Tile } from '../../../../core/features/issuance-log/tiles.ts';
import { isHash } from '../../../../core/features/issuance-log/tree-hash.ts';
import { equalBytes, fromBase64, toBase64 } from '../../../../core/lib/bytes.ts';
import { readIfPresent } from '../../../../io/files/durable-files.ts';
import { decodeText } from '../../../../io/files/operator-file.ts';
import { replaceFiles } from '../../../../io/files/replace.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { sha256 } from '../../../../io/pki/crypto/primitives.ts';
import { readCheckpoint, readNote } from '../note.ts';
import { tileWidthAt } from '../resources.ts';

export interface AuditState {
  readonly size: number;
  readonly hash: Uint8Array;
  /** The signed checkpoint, verbatim. */
  readonly note: string;
  /** The partial tiles, lowest level first. */
  readonly edge: readonly Tile[];
}

/** Undefined if the file does not exist. Throws an OperatorError if it is corrupt. */
export function readAuditState(file: string): AuditState | undefined {
  const text = readIfPresent(file);
  if (text === undefined) return undefined;
  const seen = parse(decodeText(Buffer.from(text, 'latin1')));
  if (seen !== undefined) return seen;
  const fix = 'move it away to verify the log from the beginning';
  throw new OperatorError({
    problem: `${file} is corrupted: it should contain the last verified state of the log`,
    fix,
  });
}

export function writeAuditState(file: string, { note, edge }: AuditState): void {
  const tiles = edge.map(({ hashes }) => toBase64(hashes));
  const content = `${JSON.stringify({ note, edge: tiles }, undefined, 1)}\n`;
  mkdirSync(dirname(file), { recursive: true });
  replaceFiles({ path: file, content, mayTakeOver: true });
}

function parse(text: string): AuditState | undefined {
  try {
    const { note, edge } = JSON.parse(text) as { note: string; edge: readonly string[] };
    const read = readNote(note);
    const checkpoint = read.ok ? readCheckpoint(read.value.text) : read;
    if (!checkpoint.ok) return undefined;
    const { size, hash } = checkpoint.value;
    const tiles = edge.map((hashes, level) => {
      const index = Math.floor(size / 256 ** (level + 1));
      return { level, index, hashes: fromBase64(hashes)! };
    });
    const isIntact = tiles.every(({ hashes, ...tile }) => {
      return hashes.length === 32 * tileWidthAt(size, tile);
    });
    return isIntact && isHash(hash) && equalBytes(edgeHash(tiles, size), hash)
      ? { size, hash, note, edge: tiles }
      : undefined;
  } catch {
    return undefined;
  }
}

/** The root hash of a log, from its edge alone. */
export function edgeHash(edge: Iterable<Tile>, size: number): Uint8Array {
  const byLevel = new Map([...edge].map(({ level, hashes }) => [level, hashes]));
  const read = (level: number): Uint8Array => byLevel.get(level)!;
  return subtreeHash({ sha256, read }, { start: 0, end: size });
}
