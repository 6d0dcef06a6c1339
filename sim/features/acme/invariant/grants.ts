// Checks that an authorization skips its challenge only if the account's EAB key grants the name, and
// that a node stops granting and signing once it has stored the key's revocation.
// Detects: grants for other names or other accounts; new authorizations, finalizations and STAR
// renewals after a revocation.

import { registerMember, storedStatus } from '../../../../core/crdt/fields.ts';
import type { Record } from '../../../../core/crdt/record.ts';
import { authorizationSpec, orderSpec } from '../../../../core/features/acme/records/records.ts';
import { type Checker, perProcess } from '../../../check/checker.ts';
import { recordFinding, recordText } from '../../../check/explanation.ts';
import { storedBy } from '../../../check/writes.ts';
import { GRANTS } from '../grants.ts';
import { grantCovers } from '../model/names.ts';

const INVARIANT = 'names are granted only by an active EAB key of the account';

/** What any node has written so far. */
interface Written {
  /** Each account with each key that it registered with. Two sides of a partition may differ. */
  readonly bindings: Set<string>;
  /** The granting key of each authorization, and of each order that has such an authorization. */
  readonly grantedBy: Map<string, string>;
}

export function grants(): Checker {
  const written: Written = { bindings: new Set(), grantedBy: new Map() };
  return {
    name: 'grants',
    assumesHonestPeers: true,
    ...perProcess(
      ({ disk }) => {
        const keys = [...GRANTS.keys()].flatMap((kid) => disk.get('eab', kid) ?? []);
        return new Set(keys.filter(isRevoked).map(({ id }) => id));
      },
      (revoked, step, world) => {
        const { node, effects } = step;
        if (world.options.grants === 0) return undefined;
        const found = (id: string, what: string) => recordFinding(world, INVARIANT, node, id, what);
        const records = storedBy(step);
        for (const record of records) {
          const fault = note(written, record, revoked);
          if (fault) return found(record.id, `writes ${recordText(record)}: ${fault}`);
        }
        for (const effect of effects) {
          if (effect.kind !== 'issue') continue;
          const { order } = effect.request;
          const kid = written.grantedBy.get(order);
          if (kid !== undefined) world.judged();
          if (kid !== undefined && revoked.has(kid)) {
            return found(order, `signs for order ${order}, but ${kid} is revoked`);
          }
        }
        // Last, because a step may sign before it stores the revocation.
        for (const key of records.filter(({ kind }) => kind === 'eab')) {
          if (isRevoked(key)) revoked.add(key.id);
          else revoked.delete(key.id);
        }
        return undefined;
      },
    ),
  };
}

/** Remembers a record. Returns why it should not exist, if it is a new granted authorization. */
function note(
  { bindings, grantedBy }: Written,
  record: Record,
  revoked: ReadonlySet<string>,
): string | undefined {
  const { kind, id } = record;
  if (kind === 'account') bindings.add(`${id} ${String(registerMember(record, 'eab', 'kid'))}`);
  if (kind === 'order') {
    const kid = orderSpec(record)
      .authorizations.map((each) => grantedBy.get(each))
      .find(Boolean);
    if (kid !== undefined) grantedBy.set(id, kid);
  }
  if (kind !== 'authorization' || grantedBy.has(id)) return undefined;
  const { account, identifier, wildcard, subdomains, grantedBy: kid } = authorizationSpec(record);
  if (kid === undefined) return undefined;
  grantedBy.set(id, kid);
  if (!bindings.has(`${account} ${kid}`)) return `its account did not register with ${kid}`;
  if (revoked.has(kid)) return `${kid} is revoked`;
  const name = { ...identifier, value: (wildcard ? '*.' : '') + identifier.value };
  const isCovered = !subdomains && GRANTS.get(kid)?.some((grant) => grantCovers(grant, name));
  return isCovered ? undefined : `${kid} does not grant ${name.value}`;
}

function isRevoked(key: Record): boolean {
  return storedStatus(key, 'status') === 'revoked';
}
