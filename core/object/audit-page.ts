// The audit log of a node as it lies in records: pages of lines, each line chained to the one before by
// a hash. The page that is being written stands under `head/NODE`; full ones stand in a ring, where in
// the end the newest takes the place of the oldest. So the log needs no deletion, which nodes of an
// older version would not know of, and its size is bounded.
// Invariant: a line never changes, and the number of a line is never given twice by one database.

import type { AuditTold } from '../contract/audit-command.ts';
import { LIMITS } from '../contract/limits.ts';
import type { Primitives } from '../contract/primitives.ts';
import { field, kind } from '../crdt/kind.ts';
import type { Record } from '../crdt/record.ts';
import { count, object, type Shape, string } from '../crdt/shape.ts';
import { toBase64Url } from '../lib/bytes.ts';

export type AuditPage = {
  /** Counts from 0. */
  readonly page: number;
  /** The number of its first line; lines count from 1. */
  readonly first: number;
  /** The hash of the line before that one; empty for the first line of all. */
  readonly before: string;
  /** That of its last line: whoever writes the next goes on from it, whatever the lines say now. */
  readonly end: string;
  /** JSON texts. */
  readonly lines: readonly string[];
  /** On the page that is being written: how far the log has got outside. */
  readonly told?: AuditTold;
};

type Hash = Pick<Primitives, 'sha256'>;

const page = object({
  page: count,
  first: count,
  before: string,
  end: string,
  lines: Array.isArray as Shape<unknown[]>,
});

/** Never deleted, but overwritten. */
export const AUDIT = kind('audit', {
  fields: {
    page: field.last((value): value is AuditPage => page(value) && value.lines.every(string)),
  },
  required: ['page'],
});

export const EMPTY_PAGE: AuditPage = { page: 0, first: 1, before: '', end: '', lines: [] };

/** Under this name stands what clients and recalls brought about on a node: a chain with a ring of its own. */
export function clientsOf(node: string): string {
  return `${node}-clients`;
}

export function headId(node: string): string {
  return `head/${node}`;
}

/** Where a full page stands; ids sort by it. */
export function pageId(node: string, page: number): string {
  return `page/${node}/${String(page % LIMITS.auditPages).padStart(5, '0')}`;
}

export function auditPageIn(record: Pick<Record, 'fields'>): AuditPage {
  return AUDIT.read(record, 'page');
}

/** The hash of a line that follows another: of that one's hash, a line break, and its text. */
export function lineHash({ sha256 }: Hash, before: string, text: string): string {
  return toBase64Url(sha256(`${before}\n${text}`));
}

/** What `end` has to be. */
export function endOf(hash: Hash, { before, lines }: AuditPage): string {
  return lines.reduce((last, text) => lineHash(hash, last, text), before);
}

/** The page after a full one. */
export function pageAfter({ page, first, end, lines }: AuditPage): AuditPage {
  return { page: page + 1, first: first + lines.length, before: end, end, lines: [] };
}

export function hasRoom({ lines }: AuditPage, text: string): boolean {
  const taken = lines.reduce((sum, line) => sum + line.length, 0);
  return lines.length === 0 || taken + text.length <= LIMITS.auditPageLength;
}
