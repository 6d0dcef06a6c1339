// Lists the changes of authority that are in force: everything through which a thief could keep
// access or do harm later. It reads the records, because a stolen member can leave out audit lines.
// Invariant: without a filter, no timestamp can hide a record, because a member can forge them.

import { hash } from 'node:crypto';
import { storedStatus } from '../../../core/crdt/fields.ts';
import { isTimestamp, type Timestamp, timestampMs, timestampNode } from '../../../core/crdt/hlc.ts';
import { keyText, type StoredRecord } from '../../../core/crdt/record.ts';
import { ACCOUNT, eabPolicyOf } from '../../../core/features/acme/records/kinds.ts';
import { endKey, isEnded, recallOf } from '../../../core/features/acme/records/recall.ts';
import { eabKeyOf } from '../../../core/features/acme/records/records.ts';
import {
  CHAIN_LABEL,
  hasKeyOrChain,
  isFileInUse,
  readCaFile,
} from '../../../core/features/ca/files.ts';
import { CA_CHAIN, CA_ISSUER } from '../../../core/features/ca/records.ts';
import { credentialHash, shownOperator } from '../../../core/features/operators/operator.ts';
import { descriptorFromRecord } from '../../../core/gossip/members/descriptor.ts';
import { isJsonObject } from '../../../core/lib/json.ts';
import { LIMITS } from '../../../core/lib/limits.ts';
import { formatDuration, pluralize } from '../../../core/lib/time.ts';
import { sha256 } from '../../../io/pki/crypto/primitives.ts';
import { formatSubject, isSelfIssued } from '../../../io/pki/x509/certificate.ts';
import type { Reader } from '../../../io/store/reader.ts';
import type { Page } from '../../api/find.ts';
import { BadRequest } from '../../api/shape.ts';
import { readChainRecords } from '../../ca/history/chain-record.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { readStoredCas } from '../ca/stored.ts';
import { type Cursor, recalledAfter } from '../revocation/queries.ts';
import type { Change } from './schemas.ts';

interface ChangeSearch {
  readonly sinceMs?: number | undefined;
  /** A node ID, or a prefix of one. */
  readonly node?: string | undefined;
  readonly after?: string | undefined;
}

/** A change, with all the writes that it rests on. */
type Candidate = Omit<Change, 'atMs' | 'node'> & { readonly writes: readonly Timestamp[] };
type Store = OperatorSide['records'];
type Source = (page: readonly StoredRecord[], store: Store) => Candidate[] | Promise<Candidate[]>;

/** By record kind. Operators come last, so that callers who undo in order keep their own access. */
const SOURCES = new Map<string, Source>([
  ['node', (page) => page.flatMap(nodeChanges)],
  ['ca-issuer', caKeyChanges],
  ['ca-chain', caChainChanges],
  ['ca-file', caFileChanges],
  ['eab', (page) => page.flatMap(eabKeyChanges)],
  ['account', accountChanges],
  ['operator', (page) => page.flatMap(operatorChanges)],
]);
const EAB_FIELDS = ['made', 'secret', 'replacement'];

/** One page, which ends where a kind has more records than one query returns. */
export async function findChanges(store: Store, search: ChangeSearch): Promise<Page<Change>> {
  const { after = 'node/' } = search;
  const start = [...SOURCES.keys()].findIndex((kind) => after.startsWith(`${kind}/`));
  if (start < 0) throw new BadRequest('invalid cursor', 'use the "next" value of the last page');
  const items: Change[] = [];
  const limit = LIMITS.selectionPage;
  let afterId = after.slice(after.indexOf('/') + 1);
  for (const [kind, source] of [...SOURCES].slice(start)) {
    const page = await store.select({ kind, afterId, limit });
    items.push(...(await source(page, store)).flatMap((each) => applyFilters(each, search)));
    if (page.length === limit) return { items, next: keyText(page.at(-1)!) };
    afterId = '';
  }
  return { items, next: null };
}

/** Reads every recalled certificate, because a thief may have added some to an honest recall. */
export async function findRecallChanges(
  store: Store,
  reader: Reader,
  search: ChangeSearch,
): Promise<Change[]> {
  const writesByRecall = new Map<string, Timestamp[]>();
  let cursor: Cursor | undefined;
  do {
    const { records, next } = await recalledAfter(reader, cursor, Date.now());
    for (const [id, group] of Map.groupBy(records, (record) => recallOf(record)!.id)) {
      const [end] = await store.load([endKey(id)]);
      const active = group.filter((record) => !isEnded(recallOf(record)!, end));
      if (active.length === 0) continue;
      const writes = active.flatMap((record) => timestamps(record, 'recall'));
      writesByRecall.getOrInsert(id, []).push(...writes);
    }
    cursor = next;
  } while (cursor !== undefined);
  return [...writesByRecall].flatMap(([id, writes]) => {
    const summary = `${id}, ${pluralize(writes.length, 'certificate')}`;
    return applyFilters({ type: 'recall', id, summary, writes }, search);
  });
}

/** Dates a change by its latest matching write. One without any timestamp always matches. */
function applyFilters(
  { writes, ...change }: Candidate,
  { sinceMs = 0, node = '' }: ChangeSearch,
): Change[] {
  if (writes.length === 0) return [{ ...change, atMs: null, node: null }];
  const latest = writes
    .toSorted()
    .findLast((at) => timestampMs(at) >= sinceMs && timestampNode(at).startsWith(node));
  return latest ? [{ ...change, atMs: timestampMs(latest), node: timestampNode(latest) }] : [];
}

function timestamps(record: StoredRecord | undefined, ...fields: readonly string[]): Timestamp[] {
  return fields.flatMap((field) => {
    const register = record?.fields[field];
    return isJsonObject(register) && isTimestamp(register['at']) ? [register['at']] : [];
  });
}

function nodeChanges(record: StoredRecord): Candidate[] {
  if (storedStatus(record, 'status') === 'removed') return [];
  const { id } = record;
  const summary = `${id} at ${descriptorFromRecord(record)?.url ?? 'an unknown URL'}`;
  return [{ type: 'node', id, summary, writes: timestamps(record, 'descriptor') }];
}

/** Any node may derive a key or chain from a file, so the file's write counts too. */
async function caKeyChanges(page: readonly StoredRecord[], store: Store): Promise<Candidate[]> {
  const { chains } = (await readStoredCas(store)).records;
  const changes: Candidate[] = [];
  for (const record of page.filter((each) => !CA_ISSUER.read(each, 'withdrawn'))) {
    const { ca, key, atMs, delayMs } = CA_ISSUER.read(record, 'made');
    const chain = chains.find((each) => each.key === key && each.atMs === atMs);
    const [file] = chain ? await store.load([{ kind: 'ca-file', id: chain.id }]) : [];
    const serial = chain?.own[0]?.serial ?? 'unknown';
    const summary = `CA ${ca}, serial ${serial}, issues after ${formatDuration(delayMs)}`;
    const writes = [record, file].flatMap((each) => timestamps(each, 'made'));
    changes.push({ type: 'ca-key', id: record.id, summary, writes });
  }
  return changes;
}

async function caChainChanges(page: readonly StoredRecord[], store: Store): Promise<Candidate[]> {
  const signed = readChainRecords((await readStoredCas(store)).files);
  const files = await store.load(page.map(({ id }) => ({ kind: 'ca-file', id })));
  return page.flatMap((record, index) => {
    if (CA_CHAIN.read(record, 'withdrawn')) return [];
    const { ca, own } = CA_CHAIN.read(record, 'made');
    const file = files[index];
    const { certificates = [] } =
      signed.find(({ pem }) => file && pem === readCaFile(file).pem) ?? {};
    // A foreign root can have the same name as the real one.
    const roots = certificates.filter(isSelfIssued).map((root) => {
      return `, root ${formatSubject(root)} (SHA-256 ${hash('sha256', root.der)})`;
    });
    const summary = `CA ${ca}, serial ${own[0]?.serial ?? 'unknown'}${roots.join('')}`;
    const writes = [record, file].flatMap((each) => timestamps(each, 'made'));
    return [{ type: 'ca-chain', id: record.id, summary, writes }];
  });
}

/** Keys and chains that could take effect later. */
async function caFileChanges(page: readonly StoredRecord[], store: Store): Promise<Candidate[]> {
  const chains = await store.load(page.map(({ id }) => ({ kind: 'ca-chain', id })));
  return page.flatMap((record, index) => {
    const file = readCaFile(record);
    if (chains[index] || !isFileInUse(record) || !hasKeyOrChain(file)) return [];
    const summary = `CA ${file.ca}, ${file.pem.includes(CHAIN_LABEL) ? 'a pending chain' : 'a stored key'}`;
    return [{ type: 'ca-file', id: record.id, summary, writes: timestamps(record, 'made') }];
  });
}

function eabKeyChanges(record: StoredRecord): Candidate[] {
  if (storedStatus(record, 'status') === 'revoked') return [];
  const summary = record.id + grantsSuffix(eabPolicyOf(record).grants);
  return [{ type: 'eab-key', id: record.id, summary, writes: timestamps(record, ...EAB_FIELDS) }];
}

/** An account also matches through its EAB key, wherever it registered. */
async function accountChanges(page: readonly StoredRecord[], store: Store): Promise<Candidate[]> {
  const bound = page.filter((record) => {
    return ACCOUNT.read(record, 'status') === 'valid' && ACCOUNT.read(record, 'eab');
  });
  const keyIds = bound.map((record) => eabKeyOf({ sha256 }, record)!);
  const keys = await store.load(keyIds);
  return bound.map((record, index) => {
    const { kid, grants } = ACCOUNT.read(record, 'eab')!;
    const summary = `${record.id}, EAB key ${kid}${grantsSuffix(grants)}`;
    const writes = [...timestamps(record, 'eab', 'key'), ...timestamps(keys[index], ...EAB_FIELDS)];
    return { type: 'account', id: record.id, eabKey: keyIds[index]!.id, summary, writes };
  });
}

function operatorChanges(record: StoredRecord): Candidate[] {
  const { id, name, role, cas, status, hasCertificate, certificateFingerprint, ssoIssuer } =
    shownOperator(record);
  if (status !== 'active') return [];
  // A stolen node could add credentials to such an operator, or an issuer to one of its own.
  const isSsoOnly =
    ssoIssuer !== undefined && !hasCertificate && credentialHash(record, 'credential') === '';
  const change = (type: Change['type'], summary: string, ...fields: string[]): Candidate => {
    return {
      type,
      id,
      summary,
      ...(isSsoOnly && { isSsoOnly }),
      writes: timestamps(record, ...fields),
    };
  };
  const rights = `${name}, ${role}${cas ? ` for ${cas.join(' ')}` : ''}`;
  const created = change('operator', rights, 'made');
  const assigned = change('role', rights, 'role', 'rank', 'cas');
  const certificate = change(
    'certificate',
    `${name}, SHA-256 ${certificateFingerprint}`,
    'certificate',
  );
  return [
    created,
    ...(assigned.writes.some((at) => !created.writes.includes(at)) ? [assigned] : []),
    ...(hasCertificate ? [certificate] : []),
    ...(isSsoOnly ? [] : [change('token', name, 'credential')]),
  ];
}

function grantsSuffix(grants: readonly string[] = []): string {
  return grants.length === 0 ? '' : `, grants ${grants.join(' ')}`;
}
