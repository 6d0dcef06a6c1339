// Admits a person whom the provider has authenticated, and creates their operator at the first login.
// Invariant: the operator's ID depends only on the issuer and the subject (OpenID Connect Core §5.7).
// So first logins on two nodes merge, a disabled person stays out, and a name proves nothing.
// Never here: verifying the ID token (server/features/oidc/provider.ts).

import { storedStatus } from '../../crdt/fields.ts';
import { first } from '../../crdt/lattice.ts';
import type { Draft } from '../../crdt/record.ts';
import { featureGate } from '../../gossip/versions/gates.ts';
import { toId } from '../../lib/id.ts';
import type { Role } from '../../lib/role.ts';
import { type Refusal, refusal } from '../../runtime/result.ts';
import type { Transaction } from '../../runtime/transaction.ts';
import { audit } from '../operators/events.ts';
import { admit } from '../operators/identify.ts';
import { isDisabledBy, lockKey, lockOf } from '../operators/lock.ts';
import { loadOperators, OPERATOR, operatorName, ssoIssuer } from '../operators/operator.ts';
import { changeOperator, unlockOperator } from '../operators/operators.ts';
import { rightsFields } from '../operators/rights.ts';
import { type Claims, displayName, type RoleMapping, roleFor } from './claims.ts';

export interface Login {
  readonly issuer: string;
  readonly subject: string;
  readonly claims: Claims;
  readonly mapping: RoleMapping;
}

/** Active people. They do not count towards MAX_OPERATORS, so logins cannot crowd out tokens. */
export const MAX_PEOPLE = 500;
/** Leaves room for the prefix and a suffix within the 64 characters of an operator's name. */
const MAX_NAME_LENGTH = 50;
const SUFFIX_LENGTH = 8;
/** The actor in the audit log. */
const BY = 'OIDC login';

const NOT_SUPPORTED_YET = refusal(
  'conflict',
  'single sign-on needs support from every node',
  'log in with a token, or upgrade the nodes that "akamu cluster status" waits for',
);
const TOO_MANY_PEOPLE = refusal(
  'conflict',
  `the limit of ${MAX_PEOPLE} people with single sign-on has been reached`,
  'ask an administrator to disable those who have left',
);

export function logIn(tx: Transaction, login: Login) {
  // An earlier release could delete the operator, who would return after tombstone GC.
  if (!featureGate(tx.node, 'single-sign-on').enabled) return NOT_SUPPORTED_YET;
  // Another node may have just disabled this person, or ended their sessions.
  tx.trySync('a key is bound');
  const id = toId(tx.primitives.sha256(JSON.stringify([login.issuer, login.subject])).slice(0, 16));
  tx.need([{ kind: OPERATOR.name, id }, lockKey(id)]);
  const operator = tx.get('operator', id);
  if ((operator !== undefined && !isActive(operator)) || isDisabledBy(lockOf(tx, id))) {
    const error = `the operator ${operator ? operatorName(operator) : id} is permanently disabled`;
    return refusal('permission_denied', error, 'ask an administrator for a token');
  }
  const role = roleFor(login.claims, login.mapping);
  if (typeof role !== 'string') {
    if (operator) changeOperator(tx, { kind: 'end-sessions', operator: id, sinceMs: 0 }, BY);
    return role;
  }
  if (operator === undefined) {
    const refused = create(tx, id, login, role);
    if (refused !== undefined) return refused;
  } else updateRole(tx, operator, role);
  unlockOperator(tx, tx.get('operator', id)!, BY);
  return admit(tx, tx.get('operator', id)!);
}

function create(tx: Transaction, id: string, login: Login, role: Role): Refusal | undefined {
  const others = loadOperators(tx);
  const people = others.filter((each) => ssoIssuer(each) !== undefined && isActive(each));
  if (people.length >= MAX_PEOPLE) return TOO_MANY_PEOPLE;
  const name = uniqueName(displayName(login.claims) ?? login.subject, id, others);
  const at = tx.timestamp();
  tx.put(OPERATOR, id, {
    made: first(at, { name, atMs: tx.now.wallMs, by: BY, issuer: login.issuer }),
    ...rightsFields(undefined, at, role),
    status: 'active',
  });
  audit(tx, { kind: 'operator-created', operator: name, id, role, cas: undefined, by: BY });
  return undefined;
}

function updateRole(tx: Transaction, operator: Draft, role: Role): void {
  const rights = rightsFields(operator, tx.timestamp(), role);
  if (rights === undefined) return;
  const about = { operator: operatorName(operator), id: operator.id, by: BY };
  tx.put(OPERATOR, operator.id, rights);
  audit(tx, { kind: 'operator-role-changed', ...about, role, cas: undefined });
}

/** People may choose their own name. With the prefix, it cannot pass for another actor or an ID. */
function uniqueName(claimed: string, id: string, others: readonly Draft[]): string {
  const characters = [...claimed.replace(/[\p{C}\p{Z}]/gu, '_')].slice(0, MAX_NAME_LENGTH);
  const name = `oidc:${characters.join('')}`;
  const isTaken = others.some((each) => operatorName(each) === name);
  return isTaken ? `${name}:${id.slice(0, SUFFIX_LENGTH)}` : name;
}

function isActive(operator: Draft): boolean {
  return storedStatus(operator, 'status') === 'active';
}
