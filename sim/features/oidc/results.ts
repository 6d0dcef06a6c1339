// The reference model for a login with single sign-on, for the claims that people.ts sends.

import { toId } from '../../../core/lib/id.ts';
import { ROLES } from '../../../core/lib/role.ts';
import { hasLock, nameOf, operatorsOf, rightsFields, session } from '../operators/results.ts';
import { isActive, rightsOf } from '../operators/rights.ts';
import { type CommandModels, mayBeGated, refused } from '../results.ts';

const BY = 'OIDC login';

export const OIDC_MODELS: CommandModels = {
  'oidc-login': ({ issuer, subject, claims }, answered) => {
    const { world, before, after, nowMs } = answered;
    const id = toId(world.crypto.primitives.sha256(JSON.stringify([issuer, subject])).slice(0, 16));
    const all = operatorsOf(answered);
    if (!all || hasLock(answered, id) || mayBeGated(answered, 'single-sign-on')) return undefined;
    const key = `operator/${id}`;
    const known = before('operator', id);
    if (known !== undefined && known.fields['status'] !== 'active')
      return refused('permission_denied', 'permanently disabled');
    const groups = (claims[0]!['groups'] ?? []) as readonly string[];
    const role = ROLES.findLast((each) => groups.includes(each));
    if (role === undefined) {
      const denied = refused('permission_denied', groups.length > 0 ? 'gives a role' : 'missing');
      if (known === undefined) return denied;
      const ended = Math.max(nowMs, Number(known.fields['ended'] ?? 0) + 1);
      const events = [{ event: 'logged-out', operator: nameOf(known), id }];
      return { ...denied, writes: { [key]: { ended } }, events };
    }
    const stored = after('operator', id);
    const result = isActive(stored) ? session(stored, nowMs) : {};
    const rights = rightsFields({ role, cas: null });
    if (known !== undefined) {
      const text = (known.fields['role'] as { value: string }).value;
      if (rightsOf(known).role === role && text === role) return { result };
      const event = { event: 'operator-role-changed', operator: nameOf(known), id, role, by: BY };
      return { result, writes: { [key]: rights }, events: [event] };
    }
    const wanted = `oidc:${claims[0]!['name']}`;
    const isTaken = all.some((each) => nameOf(each) === wanted);
    const name = isTaken ? `${wanted}:${id.slice(0, 8)}` : wanted;
    const made = { name, atMs: nowMs, by: BY, issuer };
    return {
      result,
      writes: { [key]: { made, ...rights, status: 'active' } },
      events: [{ event: 'operator-created', operator: name, id, role, by: BY }],
      needsSync: true,
    };
  },
};
