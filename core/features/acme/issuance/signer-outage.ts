// What a node does while the signer of a CA is unavailable, as when its PKCS#11 token is
// unreachable. Its orders stay `processing`. In a cluster their leases are released, so that another
// node signs them; a single node retries. For CRLs, see crl.ts.
// Invariant: an outage never makes an order invalid, and attempts back off while it lasts.

import type { Draft } from '../../../crdt/record.ts';
import { slot } from '../../../runtime/context.ts';
import { ACTIVE, forPage, stillActive } from '../../../runtime/jobs.ts';
import { release } from '../../../runtime/leases.ts';
import type { Job } from '../../../runtime/module.ts';
import type { AcmeApp, Context, Transaction } from '../app.ts';
import { ORDER } from '../records/kinds.ts';
import { caOf, orderSpec } from '../records/records.ts';
import { loadForGate } from './issue.ts';

const FIRST_BACKOFF_MS = 1_000;
const MAX_BACKOFF_MS = 16_000;

interface Outages {
  /** The CAs whose last signature failed. */
  readonly byCa: Map<string, { readonly backoffMs: number; readonly untilMonoMs: number }>;
  /** In single-node mode: the CAs that have had an order postponed, and when to retry them. */
  readonly postponed: Set<string>;
  retryMonoMs: number;
}

const outagesOf = slot((_: Context): Outages => {
  const retryMonoMs = Number.POSITIVE_INFINITY;
  return { byCa: new Map(), postponed: new Set(), retryMonoMs };
});

/** Whether the CA's last signature failed. */
export function hasOutage(node: Context, ca: string): boolean {
  return outagesOf(node).byCa.has(ca);
}

/** Whether it is too early to ask the CA's signer again. */
export function isBackingOff(node: Context, ca: string): boolean {
  return node.now.monoMs < (outagesOf(node).byCa.get(ca)?.untilMonoMs ?? Number.NEGATIVE_INFINITY);
}

export function noteSignerWorks(node: Context, ca: string): void {
  outagesOf(node).byCa.delete(ca);
}

/** Failures during a back-off count as one. */
export function noteSignerFailed(node: Context, ca: string): void {
  if (isBackingOff(node, ca)) return;
  const { byCa } = outagesOf(node);
  const before = byCa.get(ca);
  const backoffMs = before ? Math.min(2 * before.backoffMs, MAX_BACKOFF_MS) : FIRST_BACKOFF_MS;
  byCa.set(ca, { backoffMs, untilMonoMs: node.now.monoMs + backoffMs });
}

/** Leaves an order that could not be signed to another node, or to a later attempt. */
export function postpone(tx: Transaction, { order: id }: { readonly order: string }): void {
  const order = tx.get('order', id);
  if (order === undefined || ORDER.read(order, 'status') !== ACTIVE) return;
  const ca = caOf(orderSpec(order));
  release(tx, order);
  tx.mark('an order waited for a signer');
  noteSignerFailed(tx.node, ca);
  if (!tx.isSingleNode) return;
  const outages = outagesOf(tx.node);
  outages.postponed.add(ca);
  outages.retryMonoMs = Math.min(outages.retryMonoMs, outages.byCa.get(ca)!.untilMonoMs);
}

/** The job that passes postponed orders to `resume`. In a cluster, takeovers do that. */
export function retryJob(resume: (tx: Transaction, order: Draft) => void): Job<AcmeApp> {
  return {
    timer: {
      nextMonoMs: (node) => outagesOf(node).retryMonoMs,
      takeDue: (node) => {
        const outages = outagesOf(node);
        if (node.now.monoMs < outages.retryMonoMs) return false;
        outages.retryMonoMs = Number.POSITIVE_INFINITY;
        return true;
      },
    },
    run: (tx, page) =>
      forPage(tx, page, { kind: 'order', state: ACTIVE }, (rows) => {
        const { postponed } = outagesOf(tx.node);
        const due = rows.filter((row) => postponed.has(caOf(orderSpec(row))));
        tx.need(due.map(({ kind, id }) => ({ kind, id })));
        loadForGate(tx, due);
        for (const row of due) {
          const order = stillActive(tx, row);
          if (order !== undefined) resume(tx, order);
        }
      }),
  };
}
