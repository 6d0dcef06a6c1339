// The CA files of a simulated cluster. They are JSON instead of X.509, and a signature is only the
// name of the parent's key. `deriveRecords` stands in for server/ca/history/derive.ts.

import type { Draft } from '../../../core/crdt/record.ts';
import { readCaFile } from '../../../core/features/ca/files.ts';
import type { CaChain, CaRecords, CaRevocation } from '../../../core/features/ca/records.ts';
import { fromBase64, fromUtf8, toBase64, toUtf8 } from '../../../core/lib/bytes.ts';
import { scanPem } from '../../../core/lib/pem.ts';
import type { Options } from '../../plan/options.ts';
import type { NodeView } from '../../world/world.ts';

export interface Certificate {
  readonly key: string;
  readonly serial: string;
  readonly parent: string;
}

/** From the intermediate upwards, without the root. */
export type Path = readonly [Certificate, ...Certificate[]];

export interface ChainFile {
  readonly id: string;
  readonly number: number;
  readonly atMs: number;
  readonly notAfterMs: number;
  readonly path: Path;
  readonly alternate?: Path | undefined;
  /** Unless it is local, the file carries the key. */
  readonly newKey?: { readonly delayMs: number; readonly isLocal: boolean };
  /** The root that the operator gave to all clients before this change. */
  readonly givenRoot?: string;
}

export interface CrlFile {
  readonly id: string;
  readonly root: string;
  readonly number: number;
  readonly revoked: readonly CaRevocation[];
  /** The node whose state it was signed from, and when. */
  readonly signed: { readonly node: number; readonly atUs: number };
}

export type SignedFile = ChainFile | CrlFile;

export const CA = 'default';
/** What every node has in `cert_file`. */
export const FIRST: ChainFile = {
  id: 'first',
  number: 0,
  atMs: 0,
  notAfterMs: 4_000_000_000_000,
  path: [{ key: 'first', serial: 'first', parent: 'root' }],
};

const KEY_FILES = new WeakMap<NodeView, Set<string>>();
const PARSED = new WeakMap<Draft, readonly SignedFile[]>();

export function hasCaChanges({ rekeySecs, caChangesPerHour }: Options): boolean {
  return rekeySecs > 0 || caChangesPerHour > 0;
}

/** The keys in a machine's `next_key_files`, which are not in its database. */
export function keyFilesOn(node: NodeView): Set<string> {
  if (!KEY_FILES.has(node)) KEY_FILES.set(node, new Set());
  return KEY_FILES.get(node)!;
}

/** The ID of the CA that issues with this key. */
export function caIdOf(key: string): string {
  return key === keyOf(FIRST) ? CA : `${CA}.${key}`;
}

export function keyOf({ path }: ChainFile): string {
  return path[0].key;
}

export function isChain(file: SignedFile): file is ChainFile {
  return 'path' in file;
}

export function isCrl(file: SignedFile): file is CrlFile {
  return 'root' in file;
}

export function filesIn(records: readonly Draft[]): readonly SignedFile[] {
  return records.flatMap((record) => {
    if (record.kind !== 'ca-file') return [];
    if (!PARSED.has(record)) PARSED.set(record, decodeFile(readCaFile(record).pem));
    return PARSED.get(record)!;
  });
}

/** Other operations add files that mean nothing. */
export function decodeFile(text: string): readonly SignedFile[] {
  return text.startsWith('{"id"') ? [JSON.parse(text)] : [];
}

export function encodeFile({ id, ...rest }: SignedFile): string {
  return JSON.stringify({ id, ...rest });
}

export function deriveRecords(files: readonly SignedFile[]): CaRecords {
  const chains = files.filter(isChain);
  const issuers = chains.flatMap(({ path: [{ key }], number, atMs, newKey }) => {
    const local = newKey?.isLocal && { local: { secretGeneration: 0 } };
    return newKey ? [{ ca: CA, key, number, atMs, delayMs: newKey.delayMs, ...local }] : [];
  });
  const revocations = files.filter(isCrl).flatMap(({ revoked }) => revoked);
  return { issuers, chains: chains.map(chainRecord), revocations };
}

export function chainRecord(file: ChainFile): CaChain {
  const { id, number, atMs, notAfterMs } = file;
  const path = file.path.map(({ parent, serial }) => ({ parent, serial }));
  const isRenewal = file.givenRoot === undefined;
  return {
    id,
    ca: CA,
    key: keyOf(file),
    number,
    atMs,
    notAfterMs,
    isRenewal,
    path,
    own: path.slice(0, 1),
  };
}

export function encodeChain(certificates: readonly Certificate[]): string {
  const blocks = certificates.map(({ key, serial, parent }) => {
    const content = toBase64(toUtf8(`CA ${key} ${serial} ${parent}`));
    return `-----BEGIN CERTIFICATE-----\n${content}\n-----END CERTIFICATE-----\n`;
  });
  return blocks.join('');
}

/** Skips leaf certificates. */
export function decodeChain(pem: string): readonly Certificate[] {
  return scanPem(pem).sections.flatMap(({ base64 }) => {
    const [type, key = '', serial = '', parent = ''] = decodeText(base64).split(' ');
    return type === 'CA' ? [{ key, serial, parent }] : [];
  });
}

export function decodeText(base64: string): string {
  return fromUtf8(fromBase64(base64) ?? new Uint8Array()) ?? '';
}
