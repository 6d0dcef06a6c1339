// What an operator must know before revoking or recalling a selection of certificates.
// Invariant: the warnings name every certificate that a name matches only in part, and those that the
// selection narrowly misses.

import { type Explanation, withContext } from '../../../core/lib/explanation.ts';
import { reasonName } from '../../../core/lib/revocation-reason.ts';
import { pluralize } from '../../../core/lib/time.ts';
import { REVOCATION_REASONS } from '../../../core/lib/x509.ts';
import { formatSecond, printableData, quote, truncateList } from '../../../io/printable.ts';
import { chunks } from '../../api/find.ts';
import {
  type AdminApi,
  AdminFailure,
  callRoute,
  ignoring,
  inParallel,
} from '../../cli/admin-client.ts';
import { fetchFound } from '../../cli/search-results.ts';
import { isIssuedBy, type Query } from '../certificates/api/parameters.ts';
import type { LostPeriod } from '../certificates/api/schemas/certificates.ts';
import type { CertificateItem } from '../certificates/queries/certificates.ts';
import { AS_SHARED_NAME, exactNameOption } from '../certificates/queries/names.ts';
import { revokeKeyCommand } from '../certificates/queries/same-key.ts';

export interface Warning extends Explanation {
  /** The certificates that it is about, which are not selected. */
  readonly missed?: readonly CertificateItem[];
  /** The search that `fix` proposes, for a link. */
  readonly search?: { readonly exactName: string } | { readonly key: string };
}

/** The most certificates that are listed with a warning, or in a command's preview. */
export const PREVIEW = 20;
/** The most certificates that a warning counts. */
const MAX_MISSED = 1_000;
/** Their hashes fit in a query parameter. */
export const KEYS_AT_ONCE = 90;
/** A cursor past the last match lists nothing, and spares a sync with the peers. */
const ONLY_TOTAL = { total: true, after: '0.0' };
const STOP_PERSON = {
  fix: 'disable a leaver at their provider, and end the sessions of a lost device there',
};
const STOP_MACHINE = {
  fix: 'to lock a machine out permanently, run',
  command: 'akamu account deactivate ID',
};
const EFFECTS = {
  revoke: ['revocation alone does not lock them out', ''],
  recall: [
    'a recall cannot notify them or lock them out',
    'make each one renew or enroll again before it is revoked, because a revoked certificate cannot renew; ',
  ],
} as const;

export function lostPeriodWarning({ fromMs, toMs, expiresMs }: LostPeriod): Warning {
  const start = fromMs === 0 ? 'before' : `between ${formatSecond(fromMs)} and`;
  const lost = `certificates that were issued ${start} ${formatSecond(toMs)}`;
  return {
    problem: `this result may be incomplete: a restore may have lost ${lost}, and can be valid until ${formatSecond(expiresMs)}`,
    fix: "an administrator can replace and revoke the intermediate, or find such a certificate's serial number in a server's log, and run",
    command: 'akamu revoke SERIAL --without-certificate --ca ID',
  };
}

/** A name cannot select the certificates that only an imported index.txt lists. */
export async function lostFileWarnings(api: AdminApi, query: Query, reason: number) {
  const exactName = query.exactName ?? query.name;
  if (exactName === undefined) return [];
  const request = fetchFound(api, 'GET /admin/import/lines', { exactName }, Infinity);
  // An operator who is limited to some CAs may not read them.
  const lines = (await request.catch(ignoring(403)))?.items ?? [];
  const lost = lines.filter(({ ca, certificate }) => {
    return certificate !== 'valid' && (ca === null || isIssuedBy(query.ca, ca));
  });
  if (lost.length === 0) return [];
  const rows = printableData(lost).map(({ serial, subject, ca }) => {
    return `${subject}\n    ${lostFileCommand(serial, ca ?? 'CA', reason)}`;
  });
  const problem = `not selected: ${pluralize(lost.length, 'certificate')} with this name that only index.txt lists`;
  const details = truncateList(rows, PREVIEW).flatMap((row) => `  ${row}`.split('\n'));
  return [{ problem, fix: 'check the subject, and revoke by serial number', details }];
}

export function lostFileCommand(serial: string, ca: string, reason: number): string {
  const why = reason === REVOCATION_REASONS.unspecified ? '' : ` --reason ${reasonName(reason)}`;
  return `akamu revoke ${serial} --without-certificate --ca ${ca}${why}`;
}

export async function nameWarnings(api: AdminApi, query: Query, items: readonly CertificateItem[]) {
  const { name, exactName } = query;
  const selected = new Set(items.map(({ serial }) => serial));
  const missedBy = async (search: Query, description: string, advice?: Partial<Warning>) => {
    const found = await fetchLive(api, search, selected.size + MAX_MISSED);
    const missed = found.items.filter(({ serial }) => !selected.has(serial));
    return missedWarnings(missed, description, found.next !== null, advice);
  };
  if (name !== undefined) {
    const search = { ...query, name: undefined, exactName: name };
    const description = 'with this name in another spelling, or as the email address';
    const missed = await missedBy(search, description, useExactName(name));
    return [...partialWarnings(name, items), ...missed];
  }
  if (exactName === undefined) return [];
  const similar = `with a similar name, or with this one only ${AS_SHARED_NAME}`;
  const missed = await missedBy({ ...query, nearMisses: true }, similar);
  if (items.length > 0) return missed;
  const advice = { fix: 'check the other filters', search: { exactName } };
  return [...missed, ...(await missedBy({ exactName }, 'with this name', advice))];
}

/** The matches that are neither revoked nor expired. Some clients still accept an untrusted one. */
async function fetchLive(api: AdminApi, query: Query, limit: number) {
  const inState = (state: 'valid' | 'untrusted') =>
    fetchFound(api, 'GET /admin/certs', { ...query, state }, limit);
  const [valid, untrusted] = await Promise.all([inState('valid'), inState('untrusted')]);
  return { items: [...valid.items, ...untrusted.items], next: valid.next ?? untrusted.next };
}

export function missedWarnings(
  missed: readonly CertificateItem[],
  description: string,
  isCapped = false,
  advice: Partial<Warning> = { fix: 'if you meant one, revoke it by its serial number' },
): readonly Warning[] {
  if (missed.length === 0) return [];
  const count = `${isCapped ? 'at least ' : ''}${pluralize(missed.length, 'valid certificate')}`;
  return [{ problem: `not selected: ${count} ${description}`, missed, ...advice }];
}

/** What a certificate is called that `name` matches only in part. */
export function matchKind(name: string): string {
  return name.includes('*') ? 'pattern match' : 'partial match';
}

function partialWarnings(name: string, items: readonly CertificateItem[]): readonly Warning[] {
  const { length } = items.filter(({ matchedName }) => !matchedName);
  const hasWhole = length < items.length;
  // A pattern is meant to match many names, unless it is also the name of a wildcard certificate.
  if (length === 0 || (name.includes('*') && !hasWhole)) return [];
  const share = `${length} of ${pluralize(items.length, 'certificate')}`;
  const problem = `${quote(name)} is only a ${matchKind(name)} for ${share}`;
  const fix = 'for a whole name, filter by exact name';
  return [hasWhole ? { problem, ...useExactName(name) } : { problem, fix }];
}

function useExactName(exactName: string) {
  return { fix: `use ${exactNameOption(exactName)}`, search: { exactName } };
}

/** One for each kind of holder that has enrolled without ACME. */
export function holderWarnings(items: readonly CertificateItem[], action: keyof typeof EFFECTS) {
  const [effect, first] = EFFECTS[action];
  const enrolled = items.filter(({ enrollment }) => enrollment);
  const groups = Map.groupBy(enrolled, ({ workload, person }) => {
    if (person) return 'people';
    return workload ? 'workloads' : 'EST devices';
  });
  return [...groups].map(([holders, { length }]): Warning => {
    const problem = `${holders} hold ${length} of these certificates, and ${effect}`;
    const advice = holders === 'people' ? STOP_PERSON : STOP_MACHINE;
    return { problem, ...advice, fix: first + advice.fix };
  });
}

/** A certificate is in one recall at a time. */
export function recallWarnings(items: readonly CertificateItem[]): readonly Warning[] {
  const recalls = items.flatMap(({ recall }) => recall ?? []);
  return [...Map.groupBy(recalls, ({ id }) => id)].map(([id, { length }]) => ({
    problem: `the recall ${id} has ${length} of these certificates, and the new terms replace any revocation that it has planned for them`,
  }));
}

/** A failure of this search is only a warning, so that it cannot delay the revocation of a leaked key. */
export async function sameKeyWarnings(
  api: AdminApi,
  certificates: readonly CertificateItem[] | Promise<readonly CertificateItem[]>,
): Promise<readonly Warning[]> {
  const others: CertificateItem[] = [];
  try {
    const items = await certificates;
    const selected = new Set(items.map(({ serial }) => serial));
    const byKey = Map.groupBy(items, ({ key }) => key);
    await inParallel(keyFilters(items), async (key) => {
      // Counting is much faster than listing, and most keys are in no other certificate.
      const { total } = await callRoute(api, 'GET /admin/certs', { key, ...ONLY_TOTAL });
      const own = key.split(',').flatMap((each) => byKey.get(each));
      if (total?.count === own.length && !total.isCapped) return;
      const found = await fetchLive(api, { key }, Infinity);
      others.push(...found.items.filter(({ serial }) => !selected.has(serial)));
    });
  } catch (error) {
    if (!(error instanceof AdminFailure)) throw error;
    return [withContext('cannot list the other certificates with a compromised key', error)];
  }
  return sharedKeyWarnings(others);
}

/** `others` are valid certificates that have a compromised key. */
export function sharedKeyWarnings(others: readonly CertificateItem[], isCapped = false): Warning[] {
  return keyFilters(others).map((key) => {
    const missed = others.filter((each) => key.includes(each.key));
    const [keys, these] = key.includes(',') ? ['keys are', 'these keys'] : ['key is', 'this key'];
    const count = `${isCapped ? 'over ' : ''}${pluralize(missed.length, 'valid certificate')}`;
    return {
      problem: `the compromised ${keys} also in ${count}`,
      fix: `revoke all certificates with ${these}`,
      command: revokeKeyCommand(key),
      search: { key },
      missed,
    };
  });
}

/** Values of the filter `key` that together cover these certificates. */
function keyFilters(items: readonly CertificateItem[]): readonly string[] {
  const keys = [...new Set(items.map(({ key }) => key))];
  return chunks(keys, KEYS_AT_ONCE).map((part) => part.join());
}
