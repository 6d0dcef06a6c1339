// Lists and reports the lines of index.txt that no import could apply.
// It only reads; core/features/revocation/index-lines.ts decides when a line is settled.

import { CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import { REVOKED_SERIAL } from '../../../../core/features/acme/records/revoked-serial.ts';
import {
  describes,
  INDEX_LINE,
  isSettled,
  isVouched,
  type SerialView,
  statusOf,
} from '../../../../core/features/revocation/index-lines.ts';
import { pluralize } from '../../../../core/lib/time.ts';
import { printable } from '../../../../io/printable.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { loadRecords, type Page, type Position, parseCursor } from '../../../api/find.ts';
import type { Paging } from '../../../api/search.ts';
import { type Check, check } from '../../../health/check.ts';
import { QueryCache } from '../../../node/query-cache.ts';
import type { Authorities } from '../../ca/issuers.ts';
import { findName } from '../../certificates/queries/exact-name.ts';
import { lineProblem } from './contract.ts';
import { subjectNames } from './index-file.ts';
import { casByIssuer } from './issuers.ts';
import { type ImportChecksum, pageById } from './queries.ts';
import type { IndexLineItem } from './schemas.ts';

const SCAN_PAGE = 1000;
const MAX_DETAILS = 20;

export function indexCheck(imports: ImportChecksum): Check {
  const cache = new QueryCache<readonly IndexLineItem[]>([INDEX_LINE, REVOKED_SERIAL]);
  return check({
    finds: {
      'index-lines-unapplied': {
        severity: 'warning',
        scope: 'cluster',
        doc:
          'An imported `index.txt` lists unexpired certificates that Akamu does not have, or ' +
          'that it could not revoke. ' +
          '[Import, revoke or vouch for them](import.md#lines-that-were-not-applied).',
      },
    },
    isCostly: true,
    needs: 'running',
    run: async ({ node, reader, authorities, nowMs }) => {
      if (reader === undefined) return [];
      const key = [await imports.read(node, reader), [...casByIssuer(authorities)]];
      const lines = await cache.read(node, { nowMs, key }, (previous) => {
        return previous ?? findAll(reader, authorities, nowMs);
      });
      const unexpired = lines.filter(({ notAfterMs }) => notAfterMs > nowMs);
      return [...Map.groupBy(unexpired, ({ ca }) => ca ?? '').values()].map(findingOf);
    },
  });
}

/** By serial number. Only a search by name finds lines that were vouched for. A page can be empty. */
export async function findUnappliedLines(
  reader: Reader,
  authorities: Authorities,
  { exactName, ...paging }: Paging & { readonly exactName?: string | undefined },
  nowMs: number,
): Promise<Page<IndexLineItem>> {
  const { items: records, next } = await pageById(reader, INDEX_LINE.name, paging);
  const candidates = records.filter((record) => {
    const { subject, notAfterMs } = INDEX_LINE.read(record, 'line');
    if (notAfterMs <= nowMs) return false;
    if (exactName === undefined) return !isVouched(record);
    return findName(subjectNames(subject), exactName) !== undefined;
  });
  const serials = candidates.map((record) => INDEX_LINE.read(record, 'line').serial);
  const certificates = await loadRecords(reader, CERTIFICATE.name, serials);
  const revoked = await loadRecords(reader, REVOKED_SERIAL.name, serials);
  const cas = casByIssuer(authorities);
  const view: SerialView = {
    nowMs,
    get: (kind, serial) => (kind === CERTIFICATE.name ? certificates : revoked).get(serial),
    caOf: (issuer) => cas.get(issuer),
  };
  const items = candidates.flatMap((record): IndexLineItem[] => {
    const line = INDEX_LINE.read(record, 'line');
    const ca = line.ca === undefined ? null : cas.get(line.ca);
    // The line's CA may have been removed from the config.
    if (ca === undefined || isSettled(line, view)) return [];
    const { serial, subject, notAfterMs } = line;
    const stored = certificates.get(serial);
    const certificate = describes(line, stored) ? 'valid' : stored ? 'other' : 'missing';
    return [
      { id: record.id, serial, ca, subject, notAfterMs, status: statusOf(line), certificate },
    ];
  });

  return { items, next };
}

/** The lines that the old CA has revoked or put on hold come first. */
async function findAll(reader: Reader, authorities: Authorities, nowMs: number) {
  const lines: IndexLineItem[] = [];
  let after: Position | undefined;
  do {
    const page = await findUnappliedLines(reader, authorities, { after, limit: SCAN_PAGE }, nowMs);
    lines.push(...page.items);
    after = page.next === null ? undefined : parseCursor(page.next);
  } while (after !== undefined);
  return lines.sort((a, b) => Number(a.status === 'valid') - Number(b.status === 'valid'));
}

/** For the lines of one CA. */
function findingOf(lines: readonly IndexLineItem[]) {
  const { ca } = lines[0]!;
  const file = ca === null ? 'An imported index.txt' : `The index.txt of CA "${ca}"`;
  return {
    code: 'index-lines-unapplied' as const,
    ...(ca !== null && { subject: ca, ca }),
    message: `${file} has ${pluralize(lines.length, 'line')} that could not be applied`,
    details: lines
      .slice(0, MAX_DETAILS)
      .map((line) => `${line.serial} ${printable(line.subject)}: ${lineProblem(line)}`),
    fix: 'import the certificates, revoke them with --without-certificate, or vouch for them. To list them, run',
    command: 'akamu cert vouch --index-lines --dry-run',
  };
}
