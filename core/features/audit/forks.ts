// Keeps both branches of a forked chain. A restored or cloned node that writes before it has synced
// reuses line numbers, and a merge keeps only one version of each page. So a node sets aside the
// version that it is about to lose, in the same commit. A job then stores the lines that the chain
// no longer has as a chain of their own, whose name is the same on every node.
// Invariant: only the ring removes a line that a node has stored.

import { last } from '../../crdt/lattice.ts';
import { type Draft, keyOf } from '../../crdt/record.ts';
import { type Context, slot } from '../../runtime/context.ts';
import { forPage } from '../../runtime/jobs.ts';
import type { Commit, Job } from '../../runtime/module.ts';
import type { Transaction } from '../../runtime/transaction.ts';
import { AUDIT_LIMITS } from './limits.ts';
import {
  AUDIT,
  type AuditPage,
  computeEndHash,
  findPage,
  forkName,
  headId,
  lineHash,
  pageIds,
  readAuditPage,
} from './page.ts';

/** Local records with the pages that were set aside. */
const REPLACED = 'audit.replaced';

type Replaced = { readonly chain: string; readonly page: AuditPage };

/** `deadlines`: until when each page that was set aside waits for a record that has not arrived. */
const jobState = slot((_: Context) => ({
  dueMonoMs: Infinity,
  deadlines: new Map<string, number>(),
}));

/** The local records for the pages that a commit replaces without evidently continuing them. */
export function setAsideReplaced(node: Context, { records, previous }: Commit): readonly Draft[] {
  const written = records.filter(({ kind }) => kind === AUDIT.name);
  const { schema } = node.replica;
  return written.flatMap((record) => {
    const before = previous(record);
    const isNewPage = before === undefined || !record.id.startsWith(headId(''));
    if (isNewPage && jobState(node).deadlines.size > 0) jobState(node).dueMonoMs = node.now.monoMs;
    if (before === undefined || !schema.kind(AUDIT.name) || schema.invalid(before)) return [];
    const page = readAuditPage(before);
    const next = readAuditPage(record);
    const [, chain = ''] = record.id.split('/');
    if (next.page > page.page && record.id !== headId(chain)) return [];
    const get = (id: string) => written.find((each) => each.id === id);
    const kept = next.page > page.page ? findPage(chain, page.page, get) : next;
    if (typeof kept === 'object' && countCommonLines(page, kept) === page.lines.length) return [];
    return [setAside(node, { chain, page })];
  });
}

export const KEEP_FORKS: Job = {
  on: ['ready', 'sweep'],
  timer: {
    nextMonoMs: (node) => jobState(node).dueMonoMs,
    takeDue: (node) => {
      const isDue = jobState(node).dueMonoMs <= node.now.monoMs;
      if (isDue) jobState(node).dueMonoMs = Infinity;
      return isDue;
    },
  },
  run: (tx, page) => forPage(tx, page, { kind: REPLACED }, ([row]) => row && resolve(tx, row), 1),
};

/** The missing record may have been lost with its node's disk, so the wait for it is limited. */
function resolve(tx: Transaction, row: Draft): void {
  const state = jobState(tx.node);
  const replaced = row.fields as Replaced;
  const deadline = state.deadlines.get(row.id) ?? tx.now.monoMs + AUDIT_LIMITS.auditPageWaitMs;
  if (!keepLostLines(tx, replaced)) {
    if (tx.now.monoMs < deadline) {
      state.deadlines.set(row.id, deadline);
      state.dueMonoMs = Math.min(state.dueMonoMs, deadline);
      return;
    }
    storeFork(tx, replaced.chain, replaced.page, 0);
  }
  tx.forget(keyOf(row));
  state.deadlines.delete(row.id);
}

function setAside(node: Context, fields: Replaced): Draft {
  jobState(node).dueMonoMs = node.now.monoMs;
  const id = lineHash(node.options.primitives, fields.chain, fields.page.end);
  return { kind: REPLACED, id, fields };
}

/** False if the chain's own version of the page has not arrived yet. */
function keepLostLines(tx: Transaction, { chain, page }: Replaced): boolean {
  // Only a damaged row fails this, and a peer has just repaired it.
  if (computeEndHash(tx.primitives, page) !== page.end) return true;
  tx.need([headId(chain), ...pageIds(chain, page.page)].map((id) => ({ kind: AUDIT.name, id })));
  const get = (id: string) => tx.get(AUDIT.name, id);
  const record = get(headId(chain));
  if (record === undefined) return false;
  const head = readAuditPage(record);
  const kept = head.page > page.page ? findPage(chain, page.page, get) : head;
  if (typeof kept === 'string') return kept === 'overwritten';
  // Full pages beyond the head are still stored, but nothing leads to them.
  const earlier = head.page < page.page && findPage(chain, page.page - 1, get);
  storeFork(tx, chain, page, countCommonLines(page, kept));
  if (typeof earlier === 'object') {
    const draft = setAside(tx.node, { chain, page: earlier });
    tx.write(draft, draft.fields);
  }
  return true;
}

/** Stores the lines of a page from the index `start` on, unless a fork has them already. */
function storeFork(tx: Transaction, chain: string, page: AuditPage, start: number): void {
  const lines = page.lines.slice(start);
  if (lines.length === 0) return;
  const before = computeEndHash(tx.primitives, { ...page, lines: page.lines.slice(0, start) });
  const fork = { page: 0, first: page.first + start, before, end: page.end, lines };
  const name = forkName(chain, lineHash(tx.primitives, before, lines[0]!));
  const stored = tx.get(AUDIT.name, headId(name));
  if (stored && countCommonLines(fork, readAuditPage(stored)) === lines.length) return;
  tx.put(AUDIT, headId(name), { page: last(AUDIT.stored(stored, 'page'), tx.timestamp(), fork) });
  tx.mark('a forked audit page was kept');
  tx.log('warn', 'audit', 'audit log forked after a restore, a clone or data loss', {
    chain: name,
    lines: lines.length,
  });
}

function countCommonLines(page: AuditPage, other: AuditPage): number {
  if (page.before !== other.before) return 0;
  const index = page.lines.findIndex((line, at) => line !== other.lines[at]);
  return index === -1 ? page.lines.length : index;
}
