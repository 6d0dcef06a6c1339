// Admin routes for the issuance log: this node's certificates and their indexes in the log. The log
// itself is public (server/features/issuance-log/endpoints.ts), but host names are not. Invariant: a response
// holds at most a few hundred certificates.

import type { StoredRecord } from '../../../core/crdt/record.ts';
import { isImported } from '../../../core/features/ca/imported.ts';
import { FORMAT } from '../../../core/features/issuance-log/format.ts';
import { serialOf } from '../../../core/features/issuance-log/rows.ts';
import { entryHash } from '../../../core/features/issuance-log/tree-hash.ts';
import { toBase64 } from '../../../core/lib/bytes.ts';
import type { ValueOf } from '../../../core/modules.ts';
import { done, refusal } from '../../../core/runtime/result.ts';
import { sha256 } from '../../../io/pki/crypto/primitives.ts';
import { unlessMalformed } from '../../../io/pki/x509/refusal.ts';
import type { Page } from '../../api/find.ts';
import { route, type ServerSide } from '../../api/route.ts';
import { found } from '../../api/search.ts';
import { optionalText } from '../../api/shape.ts';
import { entriesFor } from './certificate-proof.ts';
import type { CosignerStatus } from './cosigners.ts';
import type { LogReader } from './log-reader.ts';
import { readCheckpoint, readNote } from './note.ts';
import { tileWidthAt } from './resources.ts';
import {
  type IndexedCertificate,
  type KnownCertificate,
  type KnownEntry,
  LOG_CERTIFICATES,
  LOG_STATUS,
  LOG_TILE,
  type LogStatus,
} from './schemas.ts';

declare module '../../api/route.ts' {
  interface RouteLists {
    log: typeof LOG_ROUTES;
  }
  interface ServerSide {
    readonly cosigners: () => readonly CosignerStatus[];
    readonly certificates: IssuedCertificates;
  }
}

/** The issued certificates, which the routes compare with the log. */
export interface IssuedCertificates {
  /** The kind of their records, whose IDs are serial numbers. */
  readonly kind: string;
  /** Undefined for a partial record, whose certificate has not arrived. */
  read(record: StoredRecord): { readonly der: string; readonly notBeforeMs: number } | undefined;
  /** The latest certificates with this serial number or part of a name. */
  find(text: string, limit: number): Promise<Page<Omit<IndexedCertificate, 'place'>>>;
}

const PAGE = 500;
/** Maximum number of search results. */
const SHOWN = 20;
const NOT_SEARCHED = { certificates: null, isTruncated: false };
const NO_LOG = refusal('not_enabled', 'this node has no issuance log', 'set [mtc] enabled = true');

export const LOG_ROUTES = [
  route({
    method: 'GET',
    path: '/admin/log',
    syncsFirst: false,
    minRole: 'auditor',
    description: 'Get the status of the issuance log, and optionally look up certificates in it.',
    returns: LOG_STATUS,
    query: {
      find: optionalText('www.example.com', 'Serial number or part of a SAN to look up.'),
    },
    run: async ({ node, server, query: { find } }) => {
      if (node.log === undefined) return done({ isOn: false, fault: node.logError ?? null });
      const answer = await node.command({ kind: 'log-status' });
      if (!answer?.ok) return answer;
      return found(showLog(node.log, answer.value, server, find));
    },
  }),
  route({
    method: 'GET',
    path: '/admin/log/certificates',
    syncsFirst: false,
    minRole: 'auditor',
    description:
      "List this node's certificates by serial number, with the hashes of their log entries.",
    returns: LOG_CERTIFICATES,
    query: {
      after: optionalText('0a1b', 'Pagination cursor: the `last` value of the previous page.'),
    },
    run: async ({ node: { records }, server: { certificates }, query: { after } }) => {
      const selection = { kind: certificates.kind, limit: PAGE };
      const page = await records.select(after ? { ...selection, afterId: after } : selection);
      const last = page.length < PAGE ? null : page.at(-1)!.id;
      return done({
        certificates: page.flatMap((each) => knownCertificate(certificates, each)),
        last,
      });
    },
  }),
  route({
    method: 'GET',
    path: '/admin/log/entries/{tile}',
    syncsFirst: false,
    minRole: 'auditor',
    description: 'Get the entries and certificates in one tile (256 entries) of the issuance log.',
    returns: LOG_TILE,
    run: async ({ node: { log, records }, server: { certificates }, params: { tile } }) => {
      const index = /^\d{1,12}$/.test(tile) ? Number(tile) : undefined;
      if (index === undefined)
        return refusal(
          'invalid_request',
          `invalid tile index "${tile}"`,
          'use a non-negative integer',
        );
      if (log === undefined) return NO_LOG;
      const size = (await log.checkpoint())?.size ?? 0;
      const width = tileWidthAt(size, { level: 0, index });
      const logged = width === 0 ? [] : (await log.entries(index)).slice(0, width);
      const serials = logged.map((each, at) => serialOf(each, index * FORMAT.tileWidth + at));
      const found = await records.load(serials.map((id) => ({ kind: certificates.kind, id })));
      const entries = logged.map(({ entry }, at): KnownEntry => {
        const der = (found[at] && certificates.read(found[at])?.der) ?? null;
        return { serial: serials[at]!, der, entry: toBase64(entry) };
      });
      return done({ size, entries });
    },
  }),
];

async function showLog(
  log: LogReader,
  { requiredVoters: _, tolerance: __, ...standing }: ValueOf<'log-status'>,
  { certificates, cosigners }: ServerSide,
  find: string | undefined,
): Promise<LogStatus> {
  const checkpoint = await log.checkpoint();
  const note = readNote(checkpoint?.note ?? '');
  const read = note.ok ? readCheckpoint(note.value.text) : note;
  const signed = read.ok
    ? { size: read.value.size, hash: toBase64(read.value.hash), atMs: checkpoint?.atMs ?? null }
    : null;
  const matches = find === undefined ? NOT_SEARCHED : await placed(log, certificates, find);
  return { isOn: true, ...standing, signed, cosigners: cosigners(), ...matches };
}

/** The latest certificates that match `text`, each with its index in the log. */
async function placed(
  log: LogReader,
  certificates: IssuedCertificates,
  text: string,
): Promise<Pick<LogStatus, 'certificates' | 'isTruncated'>> {
  const { items, next } = await certificates.find(text, SHOWN);
  const indexed = items.map(async (item) => {
    const index = (await log.findIndex(item.serial)) ?? null;
    return { serial: item.serial, names: item.names, notBeforeMs: item.notBeforeMs, place: index };
  });
  return { certificates: await Promise.all(indexed), isTruncated: next !== null };
}

function knownCertificate(
  source: IssuedCertificates,
  record: StoredRecord,
): readonly KnownCertificate[] {
  const certificate = source.read(record);
  if (certificate === undefined || isImported(record)) return [];
  const { der, notBeforeMs } = certificate;
  const entries = unlessMalformed(() => entriesFor(Buffer.from(der, 'base64'))) ?? [];
  const hashes = entries.map((entry) => toBase64(entryHash(sha256, entry)));
  return [{ serial: record.id, notBeforeMs, hashes }];
}
