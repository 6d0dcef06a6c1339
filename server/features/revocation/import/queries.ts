// Reads what imports have stored: the coverage of certificates, and revocations without a certificate.
// It only reads; core/features/revocation/coverage.ts decides what is covered.

import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import { certificateSpec } from '../../../../core/features/acme/records/records.ts';
import {
  REVOKED_SERIAL,
  revocationBy,
  revokingIssuers,
} from '../../../../core/features/acme/records/revoked-serial.ts';
import { TERMS } from '../../../../core/features/acme/records/search-terms.ts';
import { ARCHIVED, IMPORTED } from '../../../../core/features/ca/imported.ts';
import { type Coverage, IssuerEvidence } from '../../../../core/features/revocation/coverage.ts';
import { IMPORT_EVIDENCE } from '../../../../core/features/revocation/evidence.ts';
import { reasonName } from '../../../../core/lib/revocation-reason.ts';
import { parseCertificate } from '../../../../io/pki/x509/certificate.ts';
import { unlessMalformed } from '../../../../io/pki/x509/refusal.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import {
  formatCursor,
  loadRecords,
  type Page,
  type Position,
  recordsWhere,
} from '../../../api/find.ts';
import type { Paging } from '../../../api/search.ts';
import { type ChangeSource, QueryCache } from '../../../node/query-cache.ts';
import { type Authorities, issuerStandings } from '../../ca/issuers.ts';
import { findPositions } from '../../certificates/queries/certificates.ts';
import { shownNames } from '../../certificates/queries/names.ts';
import { namedAs } from '../../certificates/queries/renewals.ts';
import { GAP_TEXTS } from './coverage-counts.ts';
import { certificateFacts } from './facts.ts';
import { knownIssuers } from './issuers.ts';
import type { CoverageItem, RevokedSerial } from './schemas.ts';

type CaCoverage = Coverage & { readonly ca: string };

/** The certificates of one CA that have the same gap. */
export interface Uncovered {
  readonly coverage: CaCoverage;
  /** The expiry of each, the latest first. */
  readonly expiriesMs: number[];
}

type Evidence = Awaited<ReturnType<typeof evidenceByIssuer>>;

const SCAN_PAGE = 1000;

/** Keeps the evidence between the pages of a list. */
export class CoverageSearch {
  readonly #evidence = new QueryCache<Evidence>([IMPORT_EVIDENCE]);

  /** The valid imported certificates, each with its coverage. A page can be empty. */
  async find(
    node: ChangeSource,
    reader: Reader,
    authorities: Authorities,
    paging: Paging,
    nowMs: number,
  ): Promise<Page<CoverageItem>> {
    const { records, next } = await findImported(reader, authorities, paging, nowMs);
    const evidence = await this.#readEvidence(node, reader, authorities);
    const items = records.flatMap((record): CoverageItem[] => {
      const coverage = coverageOf(record, evidence);
      if (coverage === undefined) return [];
      const names = shownNames(namedAs(record));
      return [{ serial: record.id, names, importedAt: importedAtOf(record), ...coverage }];
    });
    return { items, next: next ? formatCursor(next) : null };
  }

  /** Describes the gap of each of these certificates that has one, by serial number. */
  async gaps(
    node: ChangeSource | 'stopped',
    reader: Reader,
    authorities: Authorities,
    serials: readonly string[],
  ): Promise<ReadonlyMap<string, string>> {
    const evidence = await this.#readEvidence(node, reader, authorities);
    const gaps = new Map<string, string>();
    for (const [serial, record] of await loadRecords(reader, CERTIFICATE.name, serials)) {
      const gap = coverageOf(record, evidence)?.gap;
      if (gap !== undefined) gaps.set(serial, GAP_TEXTS[gap]);
    }
    return gaps;
  }

  #readEvidence(node: ChangeSource | 'stopped', reader: Reader, authorities: Authorities) {
    if (node === 'stopped') return evidenceByIssuer(reader, authorities);
    const key = knownIssuers(authorities).map(({ ids }) => ids);
    return this.#evidence.read(node, { key }, (previous) => {
      return previous ?? evidenceByIssuer(reader, authorities);
    });
  }
}

/** All valid imported certificates that no CRL covers. */
export async function findUncovered(
  reader: Reader,
  authorities: Authorities,
  nowMs: number,
): Promise<readonly Uncovered[]> {
  const evidence = await evidenceByIssuer(reader, authorities);
  const groups = new Map<string, Uncovered>();
  let after: Position | undefined;
  do {
    const page = await findImported(reader, authorities, { after, limit: SCAN_PAGE }, nowMs);
    for (const record of page.records) {
      const coverage = coverageOf(record, evidence);
      if (coverage?.gap === undefined) continue;
      const group = groups.getOrInsert(JSON.stringify(coverage), { coverage, expiriesMs: [] });
      group.expiriesMs.push(certificateSpec(record).notAfterMs);
    }
    after = page.next;
  } while (after !== undefined);
  for (const { expiriesMs } of groups.values()) expiriesMs.sort((a, b) => b - a);
  return [...groups.values()];
}

/** The revocations that no stored certificate shows, by serial number. A page can be empty. */
export async function findRevokedSerials(
  reader: Reader,
  authorities: Authorities,
  paging: Paging,
): Promise<Page<RevokedSerial>> {
  const { items: records, next } = await pageById(reader, REVOKED_SERIAL.name, paging);
  const serials = records.map(({ id }) => id);
  const certificates = await loadRecords(reader, CERTIFICATE.name, serials);
  const known = knownIssuers(authorities);
  // A CA may have been removed from the config.
  const issuerOf = (id: string) =>
    known.find(({ ids }) => ids.includes(id)) ?? { id, ids: [id], key: null };
  const items = records.flatMap((record) => {
    const shownBy = revokingIssuers(certificates.get(record.id));
    const issuers = new Set(revokingIssuers(record).map((id) => issuerOf(id).id));
    return [...issuers].map(issuerOf).flatMap(({ id, ids, key }) => {
      const revocation = revocationBy(ids, record);
      if (revocation === undefined || shownBy.some((each) => ids.includes(each))) return [];
      const { atMs: revokedMs, reason } = revocation;
      return { serial: record.id, ca: id, issuerKey: key, revokedMs, reason: reasonName(reason)! };
    });
  });
  return { items, next };
}

export async function pageById(reader: Reader, kind: string, { after, limit }: Paging) {
  const items = await recordsWhere(reader, kind, 'id > ? ORDER BY id LIMIT ?', [
    after?.id ?? '',
    limit,
  ]);
  const last = items[limit - 1];
  return { items, next: last ? formatCursor({ atMs: 0, id: last.id }) : null };
}

/** Changes when a certificate is imported, revoked or deleted, but not for those that Akamu issues. */
export class ImportChecksum {
  readonly #cache = new QueryCache<string>([CERTIFICATE]);

  read(node: ChangeSource, reader: Reader): Promise<string> {
    return this.#cache.read(node, {}, (previous) => previous ?? queryChecksum(reader));
  }
}

async function findImported(
  reader: Reader,
  authorities: Authorities,
  { after, limit }: Paging,
  nowMs: number,
) {
  const issuers = issuerStandings(authorities);
  const search = { account: IMPORTED, state: 'valid', issuers, after, limit } as const;
  const found = await findPositions(reader, search, nowMs);
  const serials = found.slice(0, limit).map(({ id }) => id);
  const records = [...(await loadRecords(reader, CERTIFICATE.name, serials)).values()];
  return { records, next: found.length > limit ? found[limit - 1] : undefined };
}

/** Undefined if the certificate needs no evidence, or its CA has been removed. */
function coverageOf(record: StoredRecord, evidence: Evidence): CaCoverage | undefined {
  const { ca: id, order, der } = certificateSpec(record);
  const issuer = evidence.find(({ ids }) => ids.includes(id));
  // The scrub reports a damaged record.
  const certificate = unlessMalformed(() => parseCertificate(Buffer.from(der, 'base64')));
  if (issuer === undefined || certificate === undefined || order === ARCHIVED) return undefined;
  const facts = certificateFacts(certificate, importedAtOf(record));
  return { ca: issuer.id, ...issuer.evidence.coverageOf(facts) };
}

function importedAtOf(record: StoredRecord) {
  return CERTIFICATE.stored(record, 'made')!.at;
}

async function evidenceByIssuer(reader: Reader, authorities: Authorities) {
  const records = await recordsWhere(reader, IMPORT_EVIDENCE.name);
  const all = records.map((record) => IMPORT_EVIDENCE.read(record, 'made'));
  return knownIssuers(authorities).map(({ id, ids }) => {
    return { id, ids, evidence: new IssuerEvidence(all.filter(({ ca }) => ids.includes(ca))) };
  });
}

async function queryChecksum(reader: Reader): Promise<string> {
  const sql = `SELECT count(*), sum(i.at_ms % 1000003), count(r.id) FROM search_terms i
    LEFT JOIN search_terms r ON r.term = ? AND r.at_ms = i.at_ms AND r.id = i.id WHERE i.term = ?`;
  const [sums = []] = await reader.rows(sql, [TERMS.revoked, TERMS.account + IMPORTED]);
  return sums.join(' ');
}
