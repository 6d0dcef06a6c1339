// What held journal entries (core/runtime/held-entries.ts) withdraw from ACME clients.
// Invariant: the error is a temporary one, so that no client discards its account, key or order.

import { heldRefusal } from '../../admin/errors.ts';
import { storedStatus } from '../../crdt/fields.ts';
import type { Draft } from '../../crdt/record.ts';
import { afterHeld } from '../../runtime/held-entries.ts';
import type { Transaction } from './app.ts';
import { compromiseKey } from './certificates/compromise.ts';
import { accountKey, accountStatus, eabKeyOf, eabRecordOf } from './records/records.ts';
import { Problem } from './web/problem.ts';

export class HeldProblem extends Problem {
  readonly subject: string;

  constructor(subject: string) {
    super('serverInternal', heldDetail(subject), { status: 503 });
    this.subject = subject;
  }
}

export function heldDetail(subject: string): string {
  const fix = "try again later, or ask the CA's operator to run: akamu journal held";
  return `${heldRefusal(subject).error}; ${fix}`;
}

/** Whether a valid account would be deactivated, or lose its key or its EAB key. */
export function isAccountHeld(tx: Transaction, account: Draft): boolean {
  if (tx.policy.held === undefined) return false;
  const eabKey = eabKeyOf(tx.primitives, account);
  const records = afterHeld(tx, eabKey ? [account, eabKey] : [account]);
  if (records === undefined) return false;
  const after = records.get(account.kind, account.id)!;
  const hasSameKey = accountKey(after).thumbprint === accountKey(account).thumbprint;
  return !hasSameKey || accountStatus(records, after) !== 'valid';
}

/** Whether the EAB key that grants names to the account would be revoked. */
export function isGrantHeld(tx: Transaction, account: Draft): boolean {
  const key = eabKeyOf(tx.primitives, account);
  const records = key && afterHeld(tx, [key]);
  const after = records && eabRecordOf(records, account);
  return after !== undefined && storedStatus(after, 'status') !== 'active';
}

/** Whether a key would count as compromised. */
export function isKeyHeld(tx: Transaction, spkiHash: string): boolean {
  return afterHeld(tx, [compromiseKey(spkiHash)]) !== undefined;
}
