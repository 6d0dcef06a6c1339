// Checks that an authorization skips its challenge only if the account's EAB key grants the name, and
// that a node stops granting and signing once it has stored the key's revocation.
// Detects: grants for other names or other accounts; new authorizations, finalizations and STAR
// renewals after a revocation.

import { registerMember } from '../../../../core/crdt/fields.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { authorizationSpec, orderSpec } from '../../../../core/features/acme/records/records.ts';
import type { Checker } from '../../../check/checker.ts';
import { recordFinding, recordText } from '../../../check/explanation.ts';
import { type Held, perWrite } from '../../../check/writes.ts';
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
  const hooks = perWrite((node, world) => ({
    write: ({ records }, held) => {
      for (const record of world.options.grants === 0 ? [] : records) {
        const error = note(written, record, held);
        if (error === undefined) continue;
        const what = `writes ${recordText(record)}: ${error}`;
        return recordFinding(world, INVARIANT, node, record, what);
      }
      return undefined;
    },
    effect: (effect, held) => {
      const order = effect.kind === 'issue' ? effect.request.order : '';
      const kid = written.grantedBy.get(order);
      if (kid === undefined) return undefined;
      world.judged();
      const what = `signs for order ${order}, but ${kid} is revoked`;
      return isRevoked(kid, held) ? recordFinding(world, INVARIANT, node, order, what) : undefined;
    },
  }));
  return { name: 'grants', assumesHonestPeers: true, ...hooks };
}

/** Remembers a record. Returns why it should not exist, if it is a new granted authorization. */
function note(
  { bindings, grantedBy }: Written,
  record: StoredRecord,
  held: Held,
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
  if (isRevoked(kid, held)) return `${kid} is revoked`;
  const name = { ...identifier, value: (wildcard ? '*.' : '') + identifier.value };
  const isCovered = !subdomains && GRANTS.get(kid)?.some((grant) => grantCovers(grant, name));
  return isCovered ? undefined : `${kid} does not grant ${name.value}`;
}

function isRevoked(kid: string, held: Held): boolean {
  return held({ kind: 'eab', id: kid })?.fields['status'] === 'revoked';
}
