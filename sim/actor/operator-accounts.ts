// Operators that are made, changed, disabled and deleted: of all records only theirs can be deleted,
// and two sides of a partition may do so to one at once.
// Invariant: draws are of this file alone, so that no other decision of a seed depends on them.

import type { OperatorCommand, OperatorProof } from '../../core/contract/operator-command.ts';
import { ROLES, type Role } from '../../core/contract/role.ts';
import type { Json } from '../../core/lib/json.ts';
import { MARK_LENGTH } from '../../core/operators/identify.ts';
import { stream } from '../lib/prng.ts';
import type { OperatorDecision, Planner } from '../plan/plan.ts';
import type { NodeView, WorldView } from '../world/world.ts';
import { planActs } from './operator-plan.ts';

const STAFF = stream('operator.staff');
const FLOW = stream('operator.staff.flow');
const LOGIN = stream('operator.staff.login');
const LOGINS = 4;
/** The hash of everybody's token, until some get another. */
const CREDENTIAL = 'A'.repeat(43);
const LATER_CREDENTIAL = 'B'.repeat(43);
/** How long ago the oldest sessions began. */
const SESSION_MS = 100_000;
const MAX_FOUND = 100;
const MAX_NAMES = 20;
/** Of a certificate that another CA has issued: longer than ours, and than it may be. */
const FOREIGN_SERIAL = 'ab'.repeat(21);
const KINDS = [
  'create-operator',
  'create-operator',
  'change-operator',
  'disable-operator',
  'delete-operator',
  'end-sessions',
] as const;

export type StaffCommand = Extract<OperatorCommand, { readonly kind: (typeof KINDS)[number] }>;

export function isStaffMatter(operation: string): operation is StaffCommand['kind'] {
  return KINDS.includes(operation as StaffCommand['kind']);
}

/** Three times as often as operators act otherwise: few of them can be deleted yet. */
export const planStaff: Planner = planActs(
  ({ operatorsPerHour }) => 3 * operatorsPerHour,
  STAFF,
  (draws, { nodes }, count) => {
    const sequence = draws.sequence(FLOW, count);
    const node = sequence.below(nodes);
    const operation = sequence.pick(KINDS);
    // An id is never used again.
    const pick = operation === 'create-operator' ? count : sequence.below(1000);
    const of = sequence.below(nodes);
    return { node, operation, with: operation === 'create-operator' ? { pick } : { of, pick } };
  },
);

/** Operators who show their tokens: for each of their matters a few times. */
export const planLogins: Planner = planActs(
  ({ operatorsPerHour }) => LOGINS * operatorsPerHour,
  LOGIN,
  (draws, { nodes }, count) => {
    const node = draws.below(nodes, LOGIN, 1, count);
    const [of, pick] = [draws.below(nodes, LOGIN, 2, count), draws.below(1000, LOGIN, 3, count)];
    return { node, operation: 'identify', with: { of, pick } };
  },
);

/** The login of an operator whom one disk knows, maybe as a disabled one. */
export function loginOf(
  { nodes }: WorldView,
  what: OperatorDecision['with'],
): Extract<OperatorCommand, { readonly kind: 'identify' }> | undefined {
  const { of = 0, pick = 0 } = what as { readonly [name: string]: Json };
  const found = nodes[Number(of)]!.disk.select({ kind: 'operator', limit: MAX_FOUND });
  const operator = found[Number(pick) % found.length]?.id;
  if (operator === undefined) return undefined;
  return { kind: 'identify', proof: proofOf(nodes[Number(of)]!, operator, Number(pick)) };
}

/** A token, the cookie of a session, or a certificate of the CA, which may be revoked by now. */
function proofOf(node: NodeView, operator: string, pick: number): OperatorProof {
  if (pick % 4 === 0) {
    const sinceMs = node.now().wallMs - ((pick * 997) % SESSION_MS);
    return { kind: 'session', operator, mark: CREDENTIAL.slice(0, MARK_LENGTH), sinceMs };
  }
  if (pick % 4 === 1) {
    const state = pick % 8 === 1 ? 'valid' : 'revoked';
    const [own] = node.disk.select({ kind: 'certificate', state, limit: 1 });
    const certificate = certificateOf(operator);
    return { kind: 'certificate', certificate, serial: own?.id ?? FOREIGN_SERIAL };
  }
  const credential = pick % 16 === 2 ? LATER_CREDENTIAL : CREDENTIAL;
  return { kind: 'token', operator, credential };
}

/** The hash of the certificate that an operator logs in with, if it has one. */
function certificateOf(operator: string): string {
  return operator.padEnd(43, 'C');
}

/** What is wanted; undefined when there is nobody to do it to. `pick` also says who is new. */
export function staffCommandOf(
  { nodes }: WorldView,
  kind: StaffCommand['kind'],
  what: OperatorDecision['with'],
): StaffCommand | undefined {
  const { of = 0, pick = 0 } = what as { readonly [name: string]: Json };
  const role: Role = ROLES[Number(pick) % ROLES.length]!;
  // Some get a limit, which some roles cannot have.
  const cas = Number(pick) % 3 === 0 ? ['lab'] : [];
  if (kind === 'create-operator') {
    // Two sides of a partition may give a name twice.
    const name = `person ${Number(pick) % MAX_NAMES}`;
    return { kind, operator: `staff-${pick}`, name, role, cas, credential: CREDENTIAL };
  }
  const states = ['active', 'disabled'];
  const found = states.flatMap((state) => {
    return nodes[Number(of)]!.disk.select({ kind: 'operator', state, limit: MAX_FOUND });
  });
  const operator = found[Number(pick) % found.length]?.id;
  if (operator === undefined) return undefined;
  if (kind === 'end-sessions') {
    return { kind, operator, sinceMs: nodes[Number(of)]!.now().wallMs };
  }
  if (kind !== 'change-operator') return { kind, operator };
  return { kind, operator, ...changeOf(operator, Number(pick), { role, cas }) };
}

type Change = Omit<Extract<StaffCommand, { kind: 'change-operator' }>, 'kind' | 'operator'>;

function changeOf(operator: string, pick: number, rights: Change): Change {
  if (pick % 4 === 0) return { certificate: pick % 8 === 0 ? certificateOf(operator) : '' };
  return pick % 16 === 1 ? { credential: LATER_CREDENTIAL } : rights;
}
