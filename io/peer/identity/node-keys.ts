// Creates, rotates and stores a node's own keys: ECDSA P-256 to sign messages and ML-KEM-768 (FIPS
// 203) to receive them. They are stored as three metadata entries, two of them encrypted.
// Invariant: the node id is derived from the signing key, so a new signing key is a new node. A new
// KEM key or URL keeps the id and is signed into a descriptor with a later `madeMs`.

import {
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  randomBytes,
} from 'node:crypto';
import type { NodeDescriptor } from '../../../core/gossip/members/descriptor.ts';
import { concatBytes, fromBase64Url, toBase64Url, toUtf8 } from '../../../core/lib/bytes.ts';
import { parseJson } from '../../../core/lib/json.ts';
import { OperatorError } from '../../operator-error.ts';
import { decryptGcm, encryptGcm, NONCE_BYTES } from '../../pki/crypto/gcm.ts';
import { KEM_SEED_BYTES, mlKem768 } from '../../pki/crypto/ml-kem.ts';
import { clusterKey } from './cluster-key.ts';
import { readDescriptor } from './descriptor.ts';
import { makeNodeCertificate, nodeIdOf } from './node-certificate.ts';

export interface NodeKeys {
  /** Private signing key, PKCS#8 DER. */
  readonly signing: Uint8Array;
  /** FIPS 203 seeds (d‖z, 64 bytes): the current KEM key, then the previous one, if any. */
  readonly kemSeeds: readonly Uint8Array[];
  /** The node's public identity. */
  readonly descriptor: NodeDescriptor;
}

/** The names of the entries in the store's metadata. */
export const NODE_KEY_ENTRIES = [
  'node-key/signing',
  'node-key/kem',
  'node-key/descriptor',
] as const;
type EntryName = (typeof NODE_KEY_ENTRIES)[number];
/** The entries by name. The first two hold wrapped secrets. */
export type NodeKeyMetadata = ReadonlyMap<EntryName, string>;

const WRAPPED = /^v1\.([A-Za-z0-9_-]{27})\.([A-Za-z0-9_-]{40,1000})$/;

/** A stored entry is unusable. The message names it and says what to do. */
class NodeKeyError extends OperatorError {
  override readonly name = 'NodeKeyError';

  constructor(name: EntryName, reason: string) {
    super({
      problem: `node_keys: the database metadata entry "${name}" cannot be used: ${reason}`,
      fix:
        'restore the database, or the cluster secret it was written with. Or delete the ' +
        '"node-key/…" rows from the table meta to make this a new node, which replaces the old ' +
        "one. If this is a new node that was started before you copied the cluster's CA files to " +
        'it, keep this database, and point [database] url at a new one',
    });
  }
}

/** Fresh keys: a new node. `nowMs` is Unix ms. */
export function makeNodeKeys(url: string, nowMs: number): NodeKeys {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  // The node ID is a hash of this key. Command lines would take a leading dash for an option.
  const spki = createPublicKey(privateKey).export({ type: 'spki', format: 'der' });
  if (nodeIdOf(spki).startsWith('-')) return makeNodeKeys(url, nowMs);
  return describe(privateKey, [new Uint8Array(randomBytes(KEM_SEED_BYTES))], url, nowMs);
}

/** Replaces the KEM key. Messages encrypted to the previous key can still be decrypted. */
export function rotateKemKey(keys: NodeKeys, nowMs: number): NodeKeys {
  const seeds = [new Uint8Array(randomBytes(KEM_SEED_BYTES)), keys.kemSeeds[0]!];
  return describe(signingKeyOf(keys), seeds, keys.descriptor.url, laterThan(keys, nowMs));
}

/** Changes the node's URL. Returns `keys` itself if the URL is unchanged. */
export function withUrl(keys: NodeKeys, url: string, nowMs: number): NodeKeys {
  if (keys.descriptor.url === url) return keys;
  return describe(signingKeyOf(keys), keys.kemSeeds, url, laterThan(keys, nowMs));
}

export function signingKeyOf(keys: NodeKeys): KeyObject {
  return createPrivateKey({ key: Buffer.from(keys.signing), type: 'pkcs8', format: 'der' });
}

/** The metadata to store. Wrapping uses fresh nonces, so no two calls return the same text. */
export function nodeKeyMetadata(keys: NodeKeys, clusterSecret: Uint8Array): NodeKeyMetadata {
  const key = clusterKey(clusterSecret, 'node keys');
  const { node } = keys.descriptor;
  return new Map([
    ['node-key/signing', wrap(key, 'node-key/signing', node, keys.signing)],
    ['node-key/kem', wrap(key, 'node-key/kem', node, concatBytes(...keys.kemSeeds))],
    ['node-key/descriptor', JSON.stringify(keys.descriptor)],
  ]);
}

/** The keys a database holds, under any of these secrets; undefined if none. Throws NodeKeyError. */
export function readNodeKeys(
  metadata: ReadonlyMap<string, string>,
  ...clusterSecrets: readonly Uint8Array[]
): NodeKeys | undefined {
  if (NODE_KEY_ENTRIES.every((name) => !metadata.has(name))) return undefined;
  const descriptor = parseStoredDescriptor(requireEntry(metadata, 'node-key/descriptor'));
  const wrappingKeys = clusterSecrets.map((secret) => clusterKey(secret, 'node keys'));
  const open = (name: EntryName): Uint8Array =>
    unwrap(wrappingKeys, name, descriptor.node, requireEntry(metadata, name));
  const keys = { signing: open('node-key/signing'), kemSeeds: seedsOf(open('node-key/kem')) };
  requireMatch(keys, descriptor);
  return { ...keys, descriptor };
}

function describe(
  signing: KeyObject,
  kemSeeds: readonly Uint8Array[],
  url: string,
  nowMs: number,
): NodeKeys {
  const spki = new Uint8Array(createPublicKey(signing).export({ type: 'spki', format: 'der' }));
  const kemPublicKey = mlKem768.keygen(kemSeeds[0]!).publicKey;
  const madeMs = nowMs - (nowMs % 1000);
  const certificate = makeNodeCertificate({ url, kemPublicKey, madeMs }, signing);
  const descriptor = {
    node: nodeIdOf(spki),
    url,
    kem: toBase64Url(kemPublicKey),
    certificate: toBase64Url(certificate),
    madeMs,
  };
  const read = readDescriptor(descriptor);
  if ('error' in read) throw new Error(`cannot create this node's descriptor: ${read.error}`);
  const pkcs8 = signing.export({ type: 'pkcs8', format: 'der' });
  return { signing: new Uint8Array(pkcs8), kemSeeds, descriptor };
}

/** The newest descriptor wins, so its time must increase even if the clock has gone back. */
function laterThan({ descriptor }: NodeKeys, nowMs: number): number {
  return Math.max(nowMs, descriptor.madeMs + 1000);
}

function wrap(key: Uint8Array, name: EntryName, node: string, secret: Uint8Array): string {
  const parts = encryptGcm(key, randomBytes(NONCE_BYTES), wrappedFor(name, node), secret);
  return `v1.${node}.${toBase64Url(concatBytes(...parts))}`;
}

function unwrap(
  keys: readonly Uint8Array[],
  name: EntryName,
  node: string,
  text: string,
): Uint8Array {
  const [, owner, sealedText] = WRAPPED.exec(text) ?? [];
  const sealed = sealedText === undefined ? undefined : fromBase64Url(sealedText);
  if (sealed === undefined) throw new NodeKeyError(name, 'it is malformed');
  if (owner !== node) throw new NodeKeyError(name, `it belongs to node ${owner}, not to ${node}`);
  // It may predate a rotation of the cluster secret.
  for (const key of keys) {
    const secret = decryptGcm(key, wrappedFor(name, node), sealed);
    if (secret !== undefined) return new Uint8Array(secret);
  }
  throw new NodeKeyError(name, 'it is corrupted, or was encrypted with a different cluster secret');
}

/** Associated data that binds a wrapped secret to its name and its node. */
function wrappedFor(name: EntryName, node: string): Uint8Array {
  return toUtf8(`akamu ${name} v1 ${node}`);
}

function requireEntry(metadata: ReadonlyMap<string, string>, name: EntryName): string {
  const text = metadata.get(name);
  if (text === undefined) throw new NodeKeyError(name, 'it is missing');
  return text;
}

function parseStoredDescriptor(text: string): NodeDescriptor {
  const json = parseJson(text);
  if (json === undefined) throw new NodeKeyError('node-key/descriptor', 'it is not JSON');
  const descriptor = readDescriptor(json);
  if ('error' in descriptor) throw new NodeKeyError('node-key/descriptor', descriptor.error);
  return descriptor;
}

function seedsOf(bytes: Uint8Array): readonly Uint8Array[] {
  const count = bytes.length / KEM_SEED_BYTES;
  if (count !== 1 && count !== 2) throw new NodeKeyError('node-key/kem', 'its length is wrong');
  return Array.from({ length: count }, (_, i) =>
    bytes.slice(i * KEM_SEED_BYTES, (i + 1) * KEM_SEED_BYTES),
  );
}

/** Throws unless the private keys match the descriptor's public keys. */
function requireMatch(keys: Omit<NodeKeys, 'descriptor'>, descriptor: NodeDescriptor): void {
  const { publicKey } = mlKem768.keygen(keys.kemSeeds[0]!);
  if (toBase64Url(publicKey) !== descriptor.kem) {
    throw new NodeKeyError('node-key/kem', 'it does not match the node descriptor');
  }
  const signing = signingKeyOf({ ...keys, descriptor });
  const spki = createPublicKey(signing).export({ type: 'spki', format: 'der' });
  if (nodeIdOf(new Uint8Array(spki)) !== descriptor.node) {
    throw new NodeKeyError('node-key/signing', 'it does not match the node descriptor');
  }
}
