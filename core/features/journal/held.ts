// Selects the held journal entries that the core needs in order to refuse what they withdraw
// (core/runtime/held-entries.ts), and decides when a journal need no longer be held.

import type { Draft } from '../../crdt/record.ts';
import type { VersionVector } from '../../crdt/version-vector.ts';
import type { HeldPolicy } from '../../runtime/held-entries.ts';
import { SOME_OPERATOR } from '../operators/journal-rule.ts';

/** Revocations matter because an operator can log in with a certificate. */
const KINDS = ['operator', 'account', 'eab', 'compromised-key', 'certificate', 'revoked-serial'];

/** Spread it into the policy. Several journals may each have an entry for the same record. */
export function heldPolicy(entries: readonly Draft[]): HeldPolicy {
  const held = new Map<string, Map<string, Draft[]>>();
  for (const entry of entries.filter(({ kind }) => KINDS.includes(kind))) {
    const byId = held.getOrInsert(entry.kind, new Map());
    byId.getOrInsert(entry.id, []).push(entry);
  }
  return held.size === 0 ? {} : { held };
}

/**
 * For a journal whose withdrawals are all in force: the entries to apply before it is released, or
 * undefined if it stays held. Its dormant entries are of this history if the data has all of its writes.
 */
export function entriesToRelease(
  dormant: readonly Draft[],
  written: VersionVector,
  hasAllWrites: boolean,
): readonly Draft[] | undefined {
  if (dormant.length > 0 && (written.size === 0 || !hasAllWrites)) return undefined;
  return dormant.some(({ kind }) => kind === SOME_OPERATOR.kind) ? [SOME_OPERATOR] : [];
}
