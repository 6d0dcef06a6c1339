// An operator's role, and the CAs it is limited to. Each is a register of its own, so that changing
// one during a partition cannot undo a change of the other.
// Invariant: the `role` field also holds both as one text, `ca_ra internal lab`, which is all that
// format 6 nodes read and write. A part has the version and timestamp of the `role` write that
// changed it. So if neither part matches `role`, such a node wrote last, and its text counts.

import type { Timestamp } from '../../crdt/hlc.ts';
import { type Last, last, registerValue } from '../../crdt/lattice.ts';
import type { Draft } from '../../crdt/record.ts';
import type { Json } from '../../lib/json.ts';
import { isRole, type Role } from '../../lib/role.ts';

const PARTS = ['rank', 'cas'] as const;
/** The fields that hold an operator's rights. */
export const RIGHTS = ['role', ...PARTS] as const;
type Part = (typeof PARTS)[number];

/** Undefined if this version does not know the role, which then allows nothing. */
export function roleOf(operator: Draft): Role | undefined {
  const role = partOf(operator, 'rank')?.value;
  return isRole(role) ? role : undefined;
}

/** The only CAs whose certificates the operator may see and revoke; undefined if there is no limit. */
export function allowedCas(operator: Draft): readonly string[] | undefined {
  const cas = String(partOf(operator, 'cas')?.value ?? '');
  return cas === '' ? undefined : cas.split(' ');
}

/** The fields to write for these rights; undefined if the operator already has them. */
export function rightsFields(
  operator: Draft | undefined,
  at: Timestamp,
  role: Role,
  cas: readonly string[] = [],
): Draft['fields'] | undefined {
  const combined = last(operator?.fields['role'], at, [role, ...cas].join(' '));
  const values = { rank: role, cas: cas.join(' ') };
  const parts = PARTS.map((part) => {
    const before = operator && partOf(operator, part);
    return before?.value === values[part] ? before : { ...combined, value: values[part] };
  });
  if (parts.some((part) => isSameWrite(part, combined)))
    return { role: combined, rank: parts[0]!, cas: parts[1]! };
  // After a merge the text may lack one side's change. Setting the same rights again repairs it.
  if (registerValue(operator?.fields['role']) === combined.value) return undefined;
  return rightsAfter(operator?.fields['role'], at, role, cas);
}

/** The fields for rights that replace `previous`, a version of the `role` field, in both parts. */
export function rightsAfter(
  previous: Json | undefined,
  at: Timestamp,
  role: Role,
  cas: readonly string[] = [],
): Draft['fields'] {
  const combined = last(previous, at, [role, ...cas].join(' '));
  return {
    role: combined,
    rank: { ...combined, value: role },
    cas: { ...combined, value: cas.join(' ') },
  };
}

function partOf({ fields }: Draft, part: Part): Last | undefined {
  const combined = fields['role'] as Last | undefined;
  if (combined === undefined) return undefined;
  const own = fields[part] as Last | undefined;
  const isCurrent = PARTS.some((each) => isSameWrite(fields[each] as Last | undefined, combined));
  if (isCurrent && own !== undefined) return own;
  const [rank = '', ...cas] = String(combined.value).split(' ');
  return { ...combined, value: part === 'rank' ? rank : cas.join(' ') };
}

function isSameWrite(a: Last | undefined, b: Last): boolean {
  return a?.version === b.version && a.at === b.at;
}
