// What held journal entries (core/runtime/held-entries.ts) withdraw from an operator.

import { timestampMs } from '../../crdt/hlc.ts';
import type { Last } from '../../crdt/lattice.ts';
import type { Draft } from '../../crdt/record.ts';
import { count } from '../../crdt/shape.ts';
import { afterHeld } from '../../runtime/held-entries.ts';
import type { Transaction } from '../../runtime/transaction.ts';
import { isDisabledBy, isLockedBy, lockOf } from './lock.ts';
import { ssoIssuer } from './operator.ts';
import { allowedCas, roleOf } from './rights.ts';

interface HeldAccess {
  /** No credential of the operator works. */
  readonly isRefused: boolean;
  /** Sessions that began up to this time do not work; -1 if all do. */
  readonly endedMs: number;
}

/** For an operator who is active and not locked. */
export function heldAccess(tx: Transaction, operator: Draft): HeldAccess {
  const records = afterHeld(tx, [operator]);
  if (records === undefined) return { isRefused: false, endedMs: -1 };
  const after = records.get(operator.kind, operator.id)!;
  const lock = lockOf(records, operator.id);
  const isRemoved = after.fields['status'] !== 'active' || isDisabledBy(lock);
  const isChanged = isLockedBy(lock, after) || rightsText(after) !== rightsText(operator);
  // The provider decides a person's role at each login, so a change affects only earlier sessions.
  const usesSso = ssoIssuer(operator) !== undefined;
  const times = [after, lock].flatMap(({ fields }) => {
    const role = fields['role'] as Last | undefined;
    return [fields['ended'], usesSso && isChanged && role ? timestampMs(role.at) : undefined];
  });
  return {
    isRefused: isRemoved || (isChanged && !usesSso),
    endedMs: Math.max(-1, ...times.filter(count)),
  };
}

function rightsText(operator: Draft): string {
  return [roleOf(operator), ...(allowedCas(operator) ?? [])].join(' ');
}
