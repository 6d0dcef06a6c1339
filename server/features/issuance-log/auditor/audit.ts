// Audits a log: reads the entries added since the last audit, and verifies that earlier ones are
// unchanged, that everything is signed, and that tiles, entries and checkpoint agree. The tree is
// extended from its saved right edge. If the resulting root hash is the signed one, every entry is
// as the log's key signed it, and all previously seen entries are still present.
// Invariant: only the anchor is trusted. Memory use is a few tiles, however long the log is.

import { readEntry } from '../../../../core/features/issuance-log/entry.ts';
import { FORMAT } from '../../../../core/features/issuance-log/format.ts';
import { type Tile, tilesAfterAppend } from '../../../../core/features/issuance-log/tiles.ts';
import { entryHash } from '../../../../core/features/issuance-log/tree-hash.ts';
import { logIdOf, trustAnchorName } from '../../../../core/features/issuance-log/trust-anchor.ts';
import { equalBytes } from '../../../../core/lib/bytes.ts';
import { sha256 } from '../../../../io/pki/crypto/primitives.ts';
import type { LogAuthority } from '../authority-certificate.ts';
import { namesCosigner, signedAt } from '../cosignature.ts';
import { type Checkpoint, readCheckpoint, readNote } from '../note.ts';
import { readBundle, type TileName, tilePath, tileWidthAt } from '../resources.ts';
import { LogError } from './errors.ts';
import { type AuditState, edgeHash } from './saved-state.ts';
import type { LogSource } from './source.ts';

/** The entries of one tile, verified against its hashes. */
export interface VerifiedTile {
  /** The index of the first entry. */
  readonly start: number;
  readonly entries: readonly Uint8Array[];
  readonly hashes: readonly Uint8Array[];
}

const { tileWidth, hashBytes } = FORMAT;
/** How many tiles are fetched concurrently. */
const AHEAD = 6;

export interface AuditOptions {
  readonly source: LogSource;
  readonly authority: LogAuthority;
  /** The state saved by the previous audit. */
  readonly seen?: AuditState | undefined;
  /** Rereads the whole log, not just the new entries. */
  readonly isFull?: boolean;
  /** Called with all entries that are read. */
  readonly visit?: (passage: VerifiedTile) => void;
}

/** Returns the state to save for the next audit. Rejects with a LogError. */
export async function auditLog(options: AuditOptions): Promise<AuditState> {
  const { seen } = options;
  const signed = await newestCheckpoint(options);
  const { size, hash, note } = signed;
  if (seen && size === seen.size && !equalBytes(hash, seen.hash)) {
    throw new LogError('forked', `the log previously had different entries at size ${size}`, note);
  }
  try {
    const edge = await grownEdge(options, size);
    if (equalBytes(edge.hash, hash)) return { size, hash, note, edge: edge.tiles };
    throw new LogError('damaged', `the log's ${size} entries do not match the signed checkpoint`);
  } catch (error) {
    const isDamaged = error instanceof LogError && error.kind === 'damaged';
    if (!isDamaged || seen === undefined) throw error;
    // A log that is valid on its own but does not extend the saved state has forked.
    const { source, authority } = options;
    const other = await auditLog({ source, authority }).catch(() => undefined);
    if (other === undefined) throw error;
    const what = `the first ${seen.size} entries of the log differ from those seen before`;
    throw new LogError('forked', what, other.note);
  }
}

/** Builds the tree up to `size` entries, checking each served tile against it. */
async function grownEdge(options: AuditOptions, size: number): Promise<Edge> {
  const { source, seen, isFull = false, visit = () => {} } = options;
  const from = isFull ? 0 : (seen?.size ?? 0);
  const edge = new Edge(isFull ? undefined : seen);
  for await (const passage of passages(source, from, size)) {
    const { start, hashes } = passage;
    const known = Math.max(0, from - start);
    edge.requireSame(passage, known);
    // At the previously audited size, the tree must have the saved hash.
    const before = Math.min(hashes.length, Math.max(known, (seen?.size ?? 0) - start));
    const full = [...edge.grow(hashes.slice(known, before))];
    if (seen && edge.size === seen.size && !equalBytes(edge.hash, seen.hash)) {
      throw new LogError('damaged', `the first ${seen.size} entries of the log have changed`);
    }
    full.push(...edge.grow(hashes.slice(before)));
    for (const tile of full) if (tile.level > 0) await requireServed(source, tile);
    visit(passage);
  }
  if (size === from) return edge;
  for (const tile of edge.tiles) if (tile.level > 0) await requireServed(source, tile);
  return edge;
}

/** The right edge of the tree: the partial tile at each level. */
class Edge {
  readonly #hashes: Uint8Array[];
  size: number;

  constructor(seen: AuditState | undefined) {
    this.#hashes = seen?.edge.map(({ hashes }) => hashes) ?? [];
    this.size = seen?.size ?? 0;
  }

  get tiles(): readonly Tile[] {
    return this.#hashes.map((hashes, level) => {
      return { level, index: Math.floor(this.size / tileWidth ** (level + 1)), hashes };
    });
  }

  get hash(): Uint8Array {
    return edgeHash(this.tiles, this.size);
  }

  /** Appends entries of one tile, and returns the tiles that became full. */
  grow(entries: readonly Uint8Array[]): readonly Tile[] {
    const tiles = { sha256, read: (level: number) => this.#hashes[level]! };
    const changed = tilesAfterAppend(tiles, this.size, entries);
    const full = changed.filter(({ hashes }) => hashes.length === tileWidth * hashBytes);
    for (const { level, hashes } of changed) {
      this.#hashes[level] = full.some((tile) => tile.level === level) ? new Uint8Array() : hashes;
    }
    this.size += entries.length;
    return full;
  }

  /** Checks the first `known` entries, which were seen before. */
  requireSame({ start, hashes }: VerifiedTile, known: number): void {
    const before = this.#hashes[0] ?? new Uint8Array();
    const other = hashes.slice(0, known).findIndex((hash, at) => {
      return !equalBytes(hash, before.subarray(at * hashBytes, (at + 1) * hashBytes));
    });
    if (other < 0) return;
    throw new LogError('damaged', `entry ${start + other} of the log has changed`);
  }
}

/** The checkpoint, signed by the log's key. A lagging server gets some time to catch up. */
async function newestCheckpoint({
  source,
  authority,
  seen,
}: AuditOptions): Promise<Checkpoint & { readonly note: string }> {
  const checkpoint = await source.patiently(async () => {
    const bytes = await source.read('checkpoint');
    if (bytes === undefined) return undefined;
    const read = signedCheckpoint(authority, Buffer.from(bytes).toString());
    return { ...read, isDone: read.size >= (seen?.size ?? 0) };
  });
  if (checkpoint === undefined) {
    throw new LogError(
      'missing',
      `${source.name} has no checkpoint: the log may be empty or disabled`,
    );
  }
  if (seen === undefined || checkpoint.size >= seen.size) return checkpoint;
  const what = `the log has ${checkpoint.size} entries, but previously had ${seen.size}`;
  // An old checkpoint stays valid, so being served one does not prove misbehaviour.
  throw new LogError('shorter', what);
}

/** Throws a LogError unless the log's key has signed it. */
export function signedCheckpoint(
  authority: LogAuthority,
  text: string,
): Checkpoint & { readonly note: string } {
  const note = readNote(text);
  const checkpoint = note.ok ? readCheckpoint(note.value.text) : note;
  if (!note.ok || !checkpoint.ok) {
    const reason = checkpoint.ok ? '' : checkpoint.reason;
    throw new LogError('damaged', `the log's checkpoint cannot be parsed: ${reason}`);
  }
  const log = logIdOf(authority.id, 1);
  const { origin } = checkpoint.value;
  if (origin !== trustAnchorName(log)) {
    const what = `this is the log ${JSON.stringify(origin)}, but the trust anchor is for ${trustAnchorName(log)}`;
    throw new LogError('unsigned', what);
  }
  const cosigner = { id: authority.id, publicKey: authority.publicKey.bits };
  const own = note.value.signatures.filter((line) => namesCosigner(cosigner, line));
  if (own.length === 0) {
    throw new LogError('unsigned', "the checkpoint is not signed by the trust anchor's key");
  }
  if (own.some((line) => signedAt(cosigner, log, checkpoint.value, line) === undefined)) {
    throw new LogError('unsigned', 'the checkpoint was modified after it was signed');
  }
  return { ...checkpoint.value, note: text };
}

/** Yields all tiles with entries from `from` on, prefetching a few. */
async function* passages(
  source: LogSource,
  from: number,
  size: number,
): AsyncGenerator<VerifiedTile> {
  const inFlight: Promise<VerifiedTile>[] = [];
  let next = Math.floor(from / tileWidth);
  for (;;) {
    for (; inFlight.length < AHEAD && next * tileWidth < size && from < size; next++) {
      const reading = readPassage(source, next, size);
      // After one fetch fails, the later ones are never awaited.
      reading.catch(() => {});
      inFlight.push(reading);
    }
    const first = inFlight.shift();
    if (first === undefined) return;
    yield await first;
  }
}

async function readPassage(source: LogSource, index: number, size: number): Promise<VerifiedTile> {
  const width = tileWidthAt(size, { level: 0, index });
  const [bundle, tile] = await Promise.all([
    readTile(source, { level: 'entries', index, width }),
    readTile(source, { level: 0, index, width }),
  ]);
  const start = index * tileWidth;
  const entries = readBundle(bundle)?.slice(0, width);
  if (entries?.length !== width) {
    const what =
      `the entries starting at ${start} are truncated or corrupted ` +
      `(${tilePath({ level: 'entries', index, width })})`;
    throw new LogError('damaged', what);
  }
  const hashes = entries.map((entry) => entryHash(sha256, entry));
  hashes.forEach((hash, at) => {
    if (equalBytes(hash, tile.subarray(at * hashBytes, (at + 1) * hashBytes))) return;
    const what =
      `entry ${start + at} of the log was replaced or corrupted: ` +
      'it does not match the hash in its tile';
    throw new LogError('damaged', what);
  });
  const unreadable = entries.findIndex((entry) => readEntry(entry) === undefined);
  if (unreadable < 0) return { start, entries, hashes };
  throw new LogError('unknown', `entry ${start + unreadable} of the log has an unknown type`);
}

/** The bytes of a tile. A partial tile that has since filled up may exist only in full. */
async function readTile(source: LogSource, name: TileName): Promise<Uint8Array> {
  const bytes = await source.patiently(async () => {
    const found = await source.read(tilePath(name));
    if (found !== undefined) return { found, isDone: true };
    const fullTile = { ...name, width: tileWidth };
    const grownOne = name.width < tileWidth ? await source.read(tilePath(fullTile)) : undefined;
    return grownOne && { found: grownOne, isDone: true };
  });
  if (bytes !== undefined) return bytes.found;
  throw new LogError('missing', `the log is missing ${tilePath(name)}`);
}

async function requireServed(source: LogSource, { level, index, hashes }: Tile): Promise<void> {
  const width = hashes.length / hashBytes;
  if (width === 0) return;
  const name = { level, index, width };
  const served = await readTile(source, name);
  if (equalBytes(served.subarray(0, hashes.length), hashes)) return;
  const what = `${tilePath(name)} does not match the entries`;
  throw new LogError('damaged', what);
}
