// An operator is locked while the database has an older token, certificate or role than this node
// once had. The lock is a local record with the versions that were lost, which a replay of the
// journal writes (journal-rule.ts). It is never removed: it stops applying once the operator has
// caught up with it, through a peer, a new token or a single sign-on login.

import { registerMember } from '../../crdt/fields.ts';
import { timestampMs } from '../../crdt/hlc.ts';
import { LATTICES, type Last, last } from '../../crdt/lattice.ts';
import type { Draft, Fields, RecordKey } from '../../crdt/record.ts';
import type { Json } from '../../lib/json.ts';
import type { Transaction } from '../../runtime/transaction.ts';
import { allowedCas, RIGHTS, rightsAfter, roleOf } from './rights.ts';

type Lock = Pick<Draft, 'fields'>;

export function lockKey(operator: string): RecordKey {
  return { kind: 'operator.lock', id: operator };
}

export function lockOf(tx: Pick<Transaction, 'get'>, operator: string): Lock {
  return tx.get(lockKey(operator).kind, operator) ?? { fields: {} };
}

export function isLockedBy(lock: Lock, operator: Draft): boolean {
  if (operator.fields['status'] !== 'active') return false;
  // The first certificate withdraws nothing.
  const hasCertificate = typeof registerMember(operator, 'certificate', 'hash') === 'string';
  const registers = ['credential', ...RIGHTS, ...(hasCertificate ? ['certificate'] : [])];
  return (
    isDisabledBy(lock) ||
    wasDropped(lock, operator) ||
    registers.some((name) => isBehind(lock, operator, name))
  );
}

/** The operator was disabled, and then came back from a peer that had not heard of it. */
export function isDisabledBy(lock: Lock): boolean {
  return lock.fields['status'] === 'disabled';
}

/**
 * Ends a lock by writing versions above the lost ones, which therefore also lose if a peer has them.
 * The role stays. The token, and a certificate that was replaced, stop working. Returns the fields
 * that it wrote, which the caller must audit.
 */
export function unlock(tx: Transaction, operator: Draft): Fields {
  const lock = lockOf(tx, operator.id);
  const role = roleOf(operator);
  if (!isLockedBy(lock, operator) || role === undefined) return {};
  const at = tx.timestamp();
  const cleared = (name: string, hash: '' | null) =>
    isBehind(lock, operator, name) && { [name]: last(lock.fields[name], at, { hash }) };
  const latest = latestVersion(lock, operator, 'role');
  // Rewriting the rights without need could undo another node's change to them.
  const hasOldRights =
    wasDropped(lock, operator) || RIGHTS.some((name) => isBehind(lock, operator, name));
  const fields = {
    ...(hasOldRights && rightsAfter(latest, at, role, allowedCas(operator))),
    ...cleared('credential', ''),
    ...cleared('certificate', null),
  };
  tx.putUntyped(operator, fields);
  return fields;
}

/** The version of a register that a new one must replace: the operator's, or a later one that was lost. */
export function latestVersion(lock: Lock, operator: Draft, register: string): Json | undefined {
  return (isBehind(lock, operator, register) ? lock : operator).fields[register];
}

export function isBehind(lock: Lock, operator: Draft, register: string): boolean {
  const lost = lock.fields[register] as Last | undefined;
  const stored = operator.fields[register] as Last | undefined;
  if (!LATTICES.last.validate(lost)) return false;
  return (
    !LATTICES.last.validate(stored) || !LATTICES.last.leq({ ...lost, value: stored.value }, stored)
  );
}

/** This node dropped the operator, as deleted, after the stored role was written. */
function wasDropped({ fields: { dropped } }: Lock, operator: Draft): boolean {
  const role = operator.fields['role'] as Last | undefined;
  return typeof dropped === 'number' && role !== undefined && timestampMs(role.at) <= dropped;
}
