// Reads a tiled log, trusting only its cosigner's key. The checkpoint, tiles and entries must agree
// exactly. Any mismatch is rejected with the section that it violates.
// Invariant: an independent check of the product, written from the specifications alone (c2sp.org
// signed-note, tlog-checkpoint, tlog-cosignature, tlog-tiles), so it must never import from core/,
// io/ or server/.

import { createHash } from 'node:crypto';
import { get } from 'node:https';
import { ml_dsa44 } from '@noble/post-quantum/ml-dsa.js';

export interface Cosigner {
  readonly name: string;
  readonly publicKey: Uint8Array;
}

/** The Merkle tree over the entries from `start` up to, but excluding, `end`. */
export interface Subtree {
  readonly start: number;
  readonly end: number;
  readonly hash: Buffer;
}

export interface TiledLog {
  /** The tree that was signed. */
  readonly head: Subtree;
  readonly entries: readonly Buffer[];
  /** The hash of each entry. */
  readonly leaves: readonly Buffer[];
}

/** The resource at a path below the log's prefix. */
export type Read = (path: string) => Promise<Buffer>;

const TILE_WIDTH = 256;
const MAX_ENTRIES = 100_000;
const MAX_BYTES = 32 << 20;
const TIME_LIMIT_MS = 60_000;
const SIGNATURE_BYTES = 2420;

export function demand(condition: unknown, refusal: string): asserts condition {
  if (!condition) throw new Error(refusal);
}

/** Over HTTPS; `ca` is PEM. tlog-tiles, APIs: each kind of resource has a content type. */
export function readOver(prefix: string, ca: Buffer): Read {
  return (path) => {
    return new Promise((resolve, reject) => {
      const options = { ca, signal: AbortSignal.timeout(TIME_LIMIT_MS) };
      const request = get(`${prefix}/${path}`, options, async (answer) => {
        try {
          const type = answer.headers['content-type'];
          const due =
            path === 'checkpoint' ? 'text/plain; charset=utf-8' : 'application/octet-stream';
          demand(answer.statusCode === 200, `${prefix}/${path} is answered ${answer.statusCode}`);
          demand(type === due, `tlog-tiles, APIs: ${path} is ${type} instead of ${due}`);
          const chunks: Buffer[] = [];
          let left = MAX_BYTES;
          for await (const chunk of answer) {
            demand((left -= chunk.length) >= 0, `${prefix}/${path} does not end`);
            chunks.push(chunk);
          }
          resolve(Buffer.concat(chunks));
        } catch (error) {
          answer.destroy();
          reject(error);
        }
      });
      request.once('error', reject);
    });
  };
}

/** The whole log as of its newest checkpoint. */
export async function readLog(read: Read, origin: string, cosigner: Cosigner): Promise<TiledLog> {
  const head = readCheckpoint(await read('checkpoint'), origin, cosigner);
  demand(head.end <= MAX_ENTRIES, `a log of ${head.end} entries is too long for this reader`);
  const entries: Buffer[] = [];
  for (const { path, end } of tilesOf(head.end)) {
    entries.push(...entriesIn(await read(`tile/entries/${path}`)));
    demand(entries.length === end, `tlog-tiles, Log entries: tile/entries/${path} is not as wide`);
  }
  const leaves = entries.map(leafHash);
  let hashes = leaves;
  for (let level = 0; hashes.length > 0; level++) {
    const full: Buffer[] = [];
    for (const { path, start, end } of tilesOf(hashes.length)) {
      const tile = hashes.slice(start, end);
      const isSame = Buffer.concat(tile).equals(await read(`tile/${level}/${path}`));
      demand(isSame, `tlog-tiles, Merkle Tree: tile/${level}/${path} has other hashes`);
      if (tile.length === TILE_WIDTH) full.push(treeHash(tile));
    }
    hashes = full;
  }
  demand(treeHash(leaves).equals(head.hash), 'tlog-checkpoint, Note text: another tree was signed');
  return { head, entries, leaves };
}

/** Whether this tree is an earlier state of the log, or one of its subtrees. */
export function isPartOf({ head, leaves }: TiledLog, { start, end, hash }: Subtree): boolean {
  return end <= head.end && treeHash(leaves.slice(start, end)).equals(hash);
}

/** tlog-tiles, Merkle Tree: the tiles of a level that has this many hashes. */
function tilesOf(hashes: number): { path: string; start: number; end: number }[] {
  return Array.from({ length: Math.ceil(hashes / TILE_WIDTH) }, (_, index) => {
    const digits = String(index).padStart(3 * Math.ceil(String(index).length / 3), '0');
    const name = digits.replace(/\d{3}(?=\d)/g, 'x$&/');
    const start = index * TILE_WIDTH;
    const end = Math.min(hashes, start + TILE_WIDTH);
    return { path: end - start < TILE_WIDTH ? `${name}.p/${end - start}` : name, start, end };
  });
}

/** tlog-tiles, Log entries: each is length-prefixed. */
function entriesIn(bundle: Buffer): Buffer[] {
  const entries: Buffer[] = [];
  for (let at = 0; at < bundle.length;) {
    const start = at + 2;
    const end = start <= bundle.length ? start + bundle.readUInt16BE(at) : Number.NaN;
    demand(end <= bundle.length, 'tlog-tiles, Log entries: a bundle ends within an entry');
    entries.push(bundle.subarray(start, end));
    at = end;
  }
  return entries;
}

/** signed-note and tlog-checkpoint: the tree that the cosigner has signed for this log. */
function readCheckpoint(note: Buffer, origin: string, cosigner: Cosigner): Subtree {
  const text = note.toString('utf8');
  const hasControls = note.some((byte) => byte < 0x20 && byte !== 0x0a);
  const isText = Buffer.from(text).equals(note) && !hasControls;
  demand(isText, 'signed-note, Format: not UTF-8, or with control characters');
  const gap = text.lastIndexOf('\n\n');
  demand(gap > 0 && text.endsWith('\n'), 'signed-note, Format: there are no signatures');
  const [first, size = '', root = '', ...extensions] = text.slice(0, gap).split('\n');
  demand(first === origin, `tlog-checkpoint, Note text: the log is ${first}, not ${origin}`);
  demand(/^(?:0|[1-9]\d{0,14})$/.test(size), 'tlog-checkpoint, Note text: there is no tree size');
  const tree = { start: 0, end: Number(size), hash: fromBase64(root) };
  demand(tree.hash.length === 32, 'tlog-checkpoint, Note text: there is no root hash');
  demand(!extensions.includes(''), 'tlog-checkpoint, Note text: an extension line is empty');

  const material = [Buffer.from(`${cosigner.name}\n\x06`), cosigner.publicKey];
  const keyId = sha256(...material).subarray(0, 4);
  let isSigned = false;
  for (const line of text.slice(gap + 2, -1).split('\n')) {
    const [, name, base64 = ''] = /^\u2014 ([^\s+]+) (\S+)$/u.exec(line) ?? [];
    demand(name, 'signed-note, Format: a signature line has another form');
    const value = fromBase64(base64);
    if (name !== cosigner.name || !value.subarray(0, 4).equals(keyId)) continue;
    demand(value.length === 12 + SIGNATURE_BYTES, 'tlog-cosignature, Format: another length');
    const timestamp = value.readBigUInt64BE(4);
    demand(timestamp < 1n << 63n, 'tlog-cosignature, Format: the timestamp is too large');
    isSigned = isCosigned(cosigner, origin, tree, value.subarray(12), timestamp);
    demand(isSigned, 'tlog-cosignature, ML-DSA-44 signed message: another tree was signed');
  }
  demand(isSigned, `signed-note, Signatures: ${cosigner.name} has not signed`);
  return tree;
}

/** tlog-cosignature, ML-DSA-44 signed message; the same as MTC, Signature Format. */
export function isCosigned(
  { name, publicKey }: Cosigner,
  origin: string,
  { start, end, hash }: Subtree,
  signature: Uint8Array,
  timestamp = 0n,
): boolean {
  const uint64 = (value: bigint | number): Buffer => {
    const bytes = Buffer.alloc(8);
    bytes.writeBigUInt64BE(BigInt(value));
    return bytes;
  };
  const message = [
    Buffer.from('subtree/v1\n\0'),
    ...[Buffer.of(name.length), Buffer.from(name), uint64(timestamp)],
    ...[Buffer.of(origin.length), Buffer.from(origin), uint64(start), uint64(end), hash],
  ];
  const isComplete = signature.length === SIGNATURE_BYTES;
  return isComplete && ml_dsa44.verify(signature, Buffer.concat(message), publicKey);
}

/** RFC 9162 §2.1.1, over the hashes of entries. */
export function treeHash(leaves: readonly Buffer[]): Buffer {
  if (leaves.length < 2) return leaves[0] ?? sha256();
  let left = 1;
  while (left * 2 < leaves.length) left *= 2;
  return nodeHash(treeHash(leaves.slice(0, left)), treeHash(leaves.slice(left)));
}

export function leafHash(entry: Uint8Array): Buffer {
  return sha256(Buffer.of(0), entry);
}

export function nodeHash(left: Uint8Array, right: Uint8Array): Buffer {
  return sha256(Buffer.of(1), left, right);
}

export function sha256(...parts: readonly Uint8Array[]): Buffer {
  const hash = createHash('sha256');
  for (const part of parts) hash.update(part);
  return hash.digest();
}

function fromBase64(text: string): Buffer {
  const bytes = Buffer.from(text, 'base64');
  demand(bytes.toString('base64') === text, 'RFC 4648 §4: this is no base64');
  return bytes;
}
