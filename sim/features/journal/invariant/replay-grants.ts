// Checks each row that comes from a journal: nothing may start to work because of it.
// Detects: a live operator that the database lacked; a new token, login certificate or account key;
// more rights; a usable EAB key, order or authorization; a new member; any kind that has no rule here.
// Misses: local records, and the CA's keys and chains, which return on purpose.

import { sameJson } from '../../../../core/crdt/canonical.ts';
import { registerMember } from '../../../../core/crdt/fields.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import type { Checker } from '../../../check/checker.ts';
import { recordFinding, recordText } from '../../../check/explanation.ts';
import { hasLostKey } from '../../acme/model/status.ts';
import { exceeds, isActive, rightsOf } from '../../operators/rights.ts';
import { perJournalWrite } from './journal-writes.ts';

const INVARIANT = 'a replay never grants access';

/** Returns what the write grants, if anything. */
type Rule = (after: StoredRecord, before: StoredRecord | undefined) => string | false;

const NOTHING: Rule = () => false;

const RULES: { readonly [kind: string]: Rule } = {
  operator: (after, before) => {
    if (!isActive(after)) return false;
    if (!isActive(before)) return 'a live operator';
    if (changes(after, before, 'credential', 'certificate')) return 'a credential';
    return exceeds(rightsOf(after), rightsOf(before)) && 'more rights';
  },
  account: (after, before) => {
    const works = after.fields['status'] === 'valid' && !hasLostKey(after);
    return works && changes(after, before, 'key') && 'an account key';
  },
  authorization: (after) => {
    return ['pending', 'valid'].includes(String(after.fields['status'])) && 'an authorization';
  },
  order: (after) => !('canceled' in after.fields) && 'an order',
  certificate: (after, before) => {
    const isNew = registerMember(after, 'made', 'der') !== undefined;
    return isNew && changes(after, before, 'made') && 'a certificate';
  },
  eab: (after, before) => changes(after, before, 'made', 'secret', 'replacement') && 'an EAB key',
  node: (after) => after.fields['status'] !== 'removed' && 'membership',
  'revoked-serial': NOTHING,
  'compromised-key': NOTHING,
  notice: NOTHING,
  'ca-revocation': NOTHING,
  'ca-subordinate': NOTHING,
  'ca-file': NOTHING,
  'ca-issuer': NOTHING,
  'ca-chain': NOTHING,
};

export function replayGrants(): Checker {
  const hooks = perJournalWrite((after, before, node, world) => {
    world.judged();
    const granted = RULES[after.kind]?.(after, before) ?? 'a kind that withdraws nothing';
    if (granted === false) return undefined;
    const what = `replays ${recordText(after)}, and so adds ${granted}`;
    return recordFinding(world, INVARIANT, node, after, what);
  });
  return { name: 'replay-grants', assumesHonestPeers: true, ...hooks };
}

function changes(after: StoredRecord, before: StoredRecord | undefined, ...names: string[]) {
  return names.some((name) => !sameJson(after.fields[name] ?? null, before?.fields[name] ?? null));
}
