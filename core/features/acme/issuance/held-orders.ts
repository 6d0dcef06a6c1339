// Orders that were `processing` when a held journal entry stopped them. They continue when the policy
// changes. In a cluster, another node takes them over once their leases expire.
// Invariant: waiting writes nothing.

import type { Draft } from '../../../crdt/record.ts';
import { LIMITS } from '../../../lib/limits.ts';
import { slot } from '../../../runtime/context.ts';
import { stillActive } from '../../../runtime/jobs.ts';
import { holdsLease } from '../../../runtime/leases.ts';
import type { Job } from '../../../runtime/module.ts';
import type { AcmeApp, Context, Transaction } from '../app.ts';
import { checkOrderAtGate, loadForGate } from './issue.ts';

const waitingOf = slot((_: Context) => new Set<string>());

export function holdOrder({ node }: Transaction, id: string): void {
  waitingOf(node).add(id);
}

export function isOrderHeld(tx: Transaction, order: Draft): boolean {
  return checkOrderAtGate(tx, tx.policy, order)?.held !== undefined;
}

/** The job that passes the orders that are no longer held to `resume`. */
export function heldOrdersJob(resume: (tx: Transaction, order: Draft) => void): Job<AcmeApp> {
  return {
    on: ['configure'],
    run: (tx, page) => {
      const waiting = waitingOf(tx.node);
      const rest = [...waiting].filter((id) => id > page.afterId).sort();
      const ids = rest.slice(0, LIMITS.selectionPage);
      const orders = tx
        .records(ids.map((id) => ({ kind: 'order', id })))
        .flatMap((order) => (order && stillActive(tx, order)) ?? [])
        .filter((order) => holdsLease(tx, order));
      loadForGate(tx, orders);
      const held = orders.filter((order) => isOrderHeld(tx, order)).map(({ id }) => id);
      for (const order of orders) resume(tx, order);
      for (const id of ids) if (!held.includes(id)) waiting.delete(id);
      return rest.length > ids.length ? { ...page, afterId: ids.at(-1)! } : undefined;
    },
  };
}
