// A second implementation of the order of each lattice, written from the table in
// docs/internals/reference/replication.md, so that a wrong comparison in the core cannot vouch for itself.
// Invariant: it takes only declarations and validators from the core. The exception is a value that
// fits no lattice, which only a Byzantine node or an unknown field produces.

import { canonical, sameJson } from '../../core/crdt/canonical.ts';
import { type First, LATTICES, type Last, type Lease } from '../../core/crdt/lattice.ts';
import type { Schema } from '../../core/crdt/schema.ts';
import type { Json } from '../../core/lib/json.ts';

type Order = (a: never, b: never) => boolean;

const MAX_SET_MEMBERS = 256;

const ORDERS = {
  max: (a: number, b: number) => a <= b,
  first: (a: First, b: First) => (a.at === b.at ? isTextAtMost(b.value, a.value) : b.at < a.at),
  last: (a: Last, b: Last) => {
    if (a.version !== b.version) return a.version < b.version;
    return a.at === b.at ? isTextAtMost(a.value, b.value) : a.at < b.at;
  },
  set: (a: readonly string[], b: readonly string[]) => {
    const isCut = (member: string): boolean => b.length === MAX_SET_MEMBERS && member > b.at(-1)!;
    return a.every((member) => b.includes(member) || isCut(member));
  },
  lease: (a: Lease, b: Lease) => {
    if (a.epoch !== b.epoch) return a.epoch < b.epoch;
    if (a.claimedAt !== b.claimedAt) return b.claimedAt < a.claimedAt;
    if (a.node !== b.node) return b.node < a.node;
    return a.released === b.released ? a.renewals <= b.renewals : b.released;
  },
} satisfies { readonly [name: string]: Order };

const NAMES = Object.keys(ORDERS) as readonly (keyof typeof ORDERS)[];

/** Whether merging `a` into `b` leaves `b` unchanged. */
export function isAtMost(schema: Schema, kind: string, field: string, a: Json, b: Json): boolean {
  if (a === b) return true;
  const statuses = schema.kind(kind)?.fields[field]?.values;
  if (statuses !== undefined) return statuses.indexOf(a as string) <= statuses.indexOf(b as string);
  const lattice = schema.latticeOf(kind, field);
  const name =
    NAMES.find((each) => LATTICES[each] === lattice) ??
    NAMES.find((each) => LATTICES[each].validate(a) && LATTICES[each].validate(b));
  return name === undefined ? lattice.leq(a, b) : ORDERS[name](a as never, b as never);
}

function isTextAtMost(a: Json, b: Json): boolean {
  return sameJson(a, b) || canonical(a) <= canonical(b);
}
