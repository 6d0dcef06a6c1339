// The answer to a certificate search: a page of JSON, optionally with a total, or a CSV file.
// Invariant: the caller's CAs are part of the search, so they apply to every form of the answer.

import { IMPORTED } from '../../../../core/features/ca/imported.ts';
import type { Answer } from '../../../api/answer.ts';
import { MAX_CERTIFICATES } from '../../../api/find.ts';
import type { ServerSide } from '../../../api/route.ts';
import type { Infer } from '../../../api/schema.ts';
import { found, PAGING } from '../../../api/search.ts';
import { type Inputs, optionalFlag } from '../../../api/shape.ts';
import type { OperatorSide } from '../../../node/engine.ts';
import { type Export, exportCertificates, MAX_EXPORTED } from '../queries/certificate-export.ts';
import { countCertificates } from '../queries/certificate-total.ts';
import {
  type CertificateItem,
  type CertificateSearch,
  findCertificates,
} from '../queries/certificates.ts';
import { withRequesters } from '../queries/requesters.ts';
import { similarNames } from '../queries/similar-names.ts';
import type { CERTIFICATE_LIST } from './schemas/certificates.ts';

export type CertificateList = Infer<(typeof CERTIFICATE_LIST)[0]>;

/** Why no CRL covers each of these imported certificates, by serial number. Omits the covered ones. */
type CoverageGaps = (serials: readonly string[]) => Promise<ReadonlyMap<string, string>>;

declare module '../../../api/route.ts' {
  interface ServerSide {
    readonly coverageGaps: CoverageGaps;
  }
}

/** Members of the query of `GET /admin/certs`. */
export const LIST_OPTIONS = {
  ...PAGING,
  limit: { ...PAGING.limit, max: MAX_CERTIFICATES },
  format: {
    type: 'text',
    optional: true,
    choices: ['json', 'csv'],
    example: 'json',
    doc: `With csv, the response is a file of up to ${MAX_EXPORTED} certificates; limit and total are ignored.`,
  },
  pem: optionalFlag(true, 'Add `pem`, `order` and `profile` to each certificate.'),
  total: optionalFlag(true, 'Also count the matches on all pages, up to a cap.'),
  suggest: optionalFlag(true, 'If `exactName` matches nothing, add `similarNames`.'),
} as const;

type Request = CertificateSearch &
  Pick<Inputs<typeof LIST_OPTIONS>, 'format' | 'total' | 'suggest'>;

export function listCertificates(
  server: ServerSide,
  node: OperatorSide,
  request: Request,
): Promise<Answer> {
  const { format, ...search } = request;
  if (format === 'csv') return download(exportCertificates(server.reader, search, Date.now()));
  return found(list(server, node, search, Date.now()));
}

/** Marks the imported certificates that count as valid, although their old CA may have revoked them. */
export async function withCoverageGaps<T extends CertificateItem>(
  items: readonly T[],
  findGaps: CoverageGaps,
): Promise<readonly T[]> {
  const imported = items.filter(({ account, state }) => account === IMPORTED && state === 'valid');
  if (imported.length === 0) return items;
  const gaps = await findGaps(imported.map(({ serial }) => serial));
  return items.map((item) => {
    const coverageGap = gaps.get(item.serial);
    return coverageGap === undefined ? item : { ...item, coverageGap };
  });
}

async function list(
  { reader, coverageGaps, journal }: ServerSide,
  node: OperatorSide,
  { total, suggest, ...search }: Request,
  nowMs: number,
): Promise<CertificateList> {
  const { items, next } = await findCertificates(reader, search, nowMs);
  const { exactName, cas } = search;
  const needsSuggestions = suggest && exactName !== undefined && items.length === 0;
  // `akamu cert export` writes items with `pem` to its archive, where coverage would go stale.
  const marked = search.pem ? items : await withCoverageGaps(items, coverageGaps);
  const lostPeriods = search.after === undefined ? await journal.losses.periods(node) : [];
  const page = {
    items: await withRequesters(reader, marked, cas),
    next,
    ...(lostPeriods.length > 0 && { lostPeriods }),
    ...(needsSuggestions && { similarNames: await similarNames(reader, exactName, cas, nowMs) }),
  };
  if (!total) return page;
  // A search with few matches may have read the whole index, and should not do so twice.
  const isComplete = search.after === undefined && next === null;
  if (isComplete) return { ...page, total: { count: items.length, isCapped: false } };
  return { ...page, total: await countCertificates(reader, search, nowMs) };
}

async function download(exporting: Promise<Export>): Promise<Answer> {
  const file = await exporting.catch(() => undefined);
  // Reports the failure as any other search does.
  if (file === undefined) return found(exporting);
  const name = file.isTruncated ? 'certificates-truncated.csv' : 'certificates.csv';
  const headers = [
    ['Content-Type', 'text/csv; charset=utf-8'],
    ['Content-Disposition', `attachment; filename="${name}"`],
    ['X-Content-Type-Options', 'nosniff'],
    ['Cache-Control', 'no-store'],
    ['Akamu-Truncated', String(file.isTruncated)],
  ] as const;
  return { status: 200, headers, body: file.csv, route: 'admin' };
}
