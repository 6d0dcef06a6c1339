// Selects the held journal entries that the core needs in order to refuse what they withdraw
// (core/runtime/held-entries.ts).

import type { Draft } from '../../crdt/record.ts';
import type { HeldPolicy } from '../../runtime/held-entries.ts';

/** Revocations matter because an operator can log in with a certificate. */
const KINDS = ['operator', 'account', 'eab', 'compromised-key', 'certificate', 'revoked-serial'];

/** Spread it into the policy. Several journals may each have an entry for the same record. */
export function heldPolicy(entries: readonly Draft[]): HeldPolicy {
  const held = new Map<string, Map<string, readonly Draft[]>>();
  for (const entry of entries.filter(({ kind }) => KINDS.includes(kind))) {
    const byId = held.get(entry.kind) ?? new Map<string, readonly Draft[]>();
    held.set(entry.kind, byId.set(entry.id, [...(byId.get(entry.id) ?? []), entry]));
  }
  return held.size === 0 ? {} : { held };
}
