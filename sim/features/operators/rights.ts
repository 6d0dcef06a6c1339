// Reads and compares operators' rights and registers, independently of the core.

import type { Last } from '../../../core/crdt/lattice.ts';
import type { StoredRecord } from '../../../core/crdt/record.ts';
import { ROLES } from '../../../core/lib/role.ts';

export interface Rights {
  readonly role: string;
  /** Null if the operator is not limited to some CAs. */
  readonly cas: readonly string[] | null;
}

export function isActive(operator: StoredRecord | undefined): operator is StoredRecord {
  return operator?.fields['status'] === 'active' && !('deleted' in operator.fields);
}

/** `role` has both parts as one text, which counts if an earlier release wrote it last. */
export function rightsOf({ fields }: StoredRecord): Rights {
  const { role, rank, cas } = fields as { readonly [name: string]: Last<string> | undefined };
  const hasParts = [rank, cas].some((part) => {
    return part?.version === role?.version && part?.at === role?.at;
  });
  const text = hasParts && rank && cas ? `${rank.value} ${cas.value}` : (role?.value ?? '');
  const [name = '', ...limit] = text.trim().split(' ');
  return { role: name, cas: limit.length === 0 ? null : limit };
}

export function exceeds(rights: Rights, limit: Rights): boolean {
  const rank = ({ role }: Rights): number => (ROLES as readonly string[]).indexOf(role);
  if (rank(rights) > rank(limit)) return true;
  return limit.cas !== null && (rights.cas?.some((ca) => !limit.cas!.includes(ca)) ?? true);
}

/** Whether a last-writer-wins register has an earlier write in `held` than in `version`. */
export function isBehind(held: StoredRecord, version: StoredRecord, register: string): boolean {
  const ours = held.fields[register] as Last | undefined;
  const theirs = version.fields[register] as Last | undefined;
  if (ours === undefined || theirs === undefined) return theirs !== undefined;
  return ours.version === theirs.version ? ours.at < theirs.at : ours.version < theirs.version;
}
