// Selects the certificates for a revocation or a recall, for the commands and the console alike.
// Invariant: it changes nothing, and reads only through the admin API, with its caller's rights.
// Never here: printing or rendering.

import type { Explanation } from '../../../core/lib/explanation.ts';
import { pluralize } from '../../../core/lib/time.ts';
import { REVOCATION_REASONS } from '../../../core/lib/x509.ts';
import { type AdminApi, AdminFailure, callRoute, requireAllowed } from '../../cli/admin-client.ts';
import { fetchFound, fetchPages } from '../../cli/search-results.ts';
import type { Query } from '../certificates/api/parameters.ts';
import type { LostPeriod } from '../certificates/api/schemas/certificates.ts';
import type { CertificateItem } from '../certificates/queries/certificates.ts';
import { type Action, MAX_REVOKED } from './actions.ts';
import {
  holderWarnings,
  lostFileWarnings,
  lostPeriodWarning,
  missedWarnings,
  nameWarnings,
  recallWarnings,
  sameKeyWarnings,
  type Warning,
} from './selection-warnings.ts';

export interface Selection {
  /** Subordinate CAs come first, as they matter most, and then partial matches. */
  readonly items: readonly CertificateItem[];
  readonly warnings: readonly Warning[];
  readonly lostPeriods: readonly LostPeriod[] | undefined;
}

const SHARED_ADDRESS: Explanation = {
  problem: 'more than one person has logged in with this address',
  fix: "to select only one person's certificates, filter by account",
};
const KEYS_STAY_USABLE: Explanation = {
  problem: 'a key is blocked only once its certificate is revoked, so a renewal may keep it',
  fix: 'make sure that these clients renew with new keys',
};

/** Rejects with an AdminFailure if the caller may not take the action, or too many match. */
export async function select(api: AdminApi, query: Query, action: Action): Promise<Selection> {
  const { kind, reason, path } = action;
  await requireAllowed(api, 'POST', path);
  // Every search has them, and one that matches nothing is the fastest.
  const { lostPeriods } = await callRoute(api, 'GET /admin/certs', { key: 'none' }, 'items');
  const matches = await fetchMatches(api, query, action);
  const person = await fetchPerson(api, query, action);
  const rank = ({ isCa, matchedName }: CertificateItem) => (isCa ? 0 : matchedName ? 2 : 1);
  const items = [...(person?.items ?? []), ...matches].sort((a, b) => rank(a) - rank(b));
  const isCompromise = reason === REVOCATION_REASONS.keyCompromise;
  const warnings = [
    ...(lostPeriods ?? []).map(lostPeriodWarning),
    ...(await lostFileWarnings(api, query, reason)),
    ...(person?.warnings ?? []),
    ...(await nameWarnings(api, query, items)),
    ...holderWarnings(items, kind),
    ...(kind === 'recall' ? recallWarnings(items) : []),
    ...(isCompromise ? await sameKeyWarnings(api, items) : []),
    ...(isCompromise && kind === 'recall' ? [KEYS_STAY_USABLE] : []),
  ];
  return { items, warnings, lostPeriods };
}

/** The states in which a match is selected. Some clients still accept an untrusted certificate. */
function statesOf(
  { state, renewal, key }: Query,
  { kind, reason }: Action,
): readonly NonNullable<Query['state']>[] {
  // Key compromise replaces another reason, and blocks the key.
  const raises = kind === 'revoke' && reason === REVOCATION_REASONS.keyCompromise;
  if (state === 'revoked') return raises ? [state] : [];
  // Revoking an expired certificate dismisses the warning about it.
  if (state === 'expired' || renewal === 'missed')
    return kind === 'revoke' ? [state ?? 'expired'] : [];
  if (state !== undefined) return [state];
  return ['valid', 'untrusted', ...(raises && key ? (['revoked'] as const) : [])];
}

/** Leaves out what is already done, so an action is safe to repeat. */
async function fetchMatches(api: AdminApi, query: Query, action: Action) {
  const items: CertificateItem[] = [];
  for (const state of statesOf(query, action)) {
    for await (const page of fetchPages(api, 'GET /admin/certs', { ...query, state })) {
      items.push(...page.items.filter(({ reason }) => reason !== 'keyCompromise'));
      if (items.length <= action.limit) continue;
      throw new AdminFailure({
        problem: `more than ${action.limit} certificates match`,
        fix: 'use a narrower filter, and repeat it for the rest',
      });
    }
  }
  return items;
}

/**
 * The matches that the person with this address has under other addresses. An address can pass to a
 * new person, so it stands for the one who last logged in with it.
 */
async function fetchPerson(api: AdminApi, query: Query, action: Action) {
  const { exactName, account, renewal } = query;
  if (!exactName?.includes('@') || account !== undefined || renewal !== undefined) return undefined;
  const named = await fetchFound(api, 'GET /admin/certs', { exactName }, MAX_REVOKED);
  const logins = named.items.filter(({ person }) => person).sort((a, b) => b.issuedMs - a.issuedMs);
  if (logins[0] === undefined) return undefined;
  const { serial, person } = logins[0];
  const holder = await callRoute(api, 'GET /admin/certs/{serial}/same-holder', { serial }, 'items');
  // A section may have been removed since.
  const own = logins.filter(
    (each) => each.person!.issuer === person!.issuer && each.person!.subject === person!.subject,
  );
  const accounts = new Set([...(holder.accounts ?? []), ...own.map((each) => each.account)]);
  const all = [...accounts.union(new Set(logins.map((each) => each.account)))].join();
  const serials = new Set(named.items.map((each) => each.serial));
  const held = await fetchMatches(api, { ...query, exactName: undefined, account: all }, action);
  const { items = [], missed = [] } = Object.groupBy(
    held.filter((each) => !serials.has(each.serial)),
    (each) => (accounts.has(each.account) ? 'items' : 'missed'),
  );
  const count = pluralize(items.length, 'valid certificate');
  const renamed = `also selected: ${count} under another address, of the person who last logged in with this one`;
  const warnings = [
    ...(own.length < logins.length ? [SHARED_ADDRESS] : []),
    ...(items.length > 0 ? [{ problem: renamed }] : []),
    ...missedWarnings(missed, 'of another login that had this address'),
  ];
  return { items, warnings };
}
