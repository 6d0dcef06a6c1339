// Describes subordinate CAs for operators, and finds the earlier ones that a request is about.
// Invariant: a subject alone selects nothing, because unrelated CAs often share one.
// Never here: deciding which are replaced (core/features/ca/subordinates.ts).

import { identityOf, type Subordinate } from '../../../../core/features/ca/subordinates.ts';
import { matchSerial } from '../../../../core/lib/serial.ts';
import { DAY_MS } from '../../../../core/lib/time.ts';
import { done, refusal } from '../../../../core/runtime/result.ts';
import type { Certificate } from '../../../../io/pki/x509/certificate.ts';
import { NO_DOMAIN } from '../../../../io/pki/x509/placeholders.ts';
import { summarize } from '../../../../io/pki/x509/summary.ts';
import { quote } from '../../../../io/printable.ts';
import type { Infer } from '../../../api/schema.ts';
import type { OpenedCa } from '../../../ca/ca.ts';
import { constrainsUris, constraintsIn } from '../../../ca/chain/limits.ts';
import { withoutPlaceholders } from '../../../ca/chain/name-constraints.ts';
import { pathLengthLimit } from '../../../ca/chain/warnings.ts';
import type { SubordinateCa } from '../../../ca/history/subordinates.ts';
import type { SUBORDINATE } from '../api/schemas.ts';

export interface Succession {
  /** The one that the operator named, and the latest with the same subject and key. */
  readonly predecessors: readonly SubordinateCa[];
  /** Those with the same subject that the operator may have forgotten to name. */
  readonly namesakes: readonly SubordinateCa[];
}

/** Akamu cannot know whether an expired one is still in use. */
const EXPIRED_WARNING_DAYS = 30;

export type SubordinateDetails = Infer<typeof SUBORDINATE>;

/** By its serial number, or a long enough prefix. `ca` is the ID of the CA that lists `all`. */
export function findSubordinate(all: readonly SubordinateCa[], text: string, ca: string) {
  const bySerial = all.map((each) => ({ serial: each.record.serial, each }));
  const [found, other] = matchSerial(text, bySerial);
  if (found !== undefined && other === undefined) return done(found.each);
  const next = { fix: 'copy the serial number from', command: `akamu ca show --ca ${ca}` };
  return found === undefined
    ? refusal('not_found', `no subordinate CA has the serial number ${quote(text)}`, next)
    : refusal('invalid_request', `${quote(text)} matches several subordinate CAs`, next);
}

export function successionOf(
  all: readonly SubordinateCa[],
  request: Pick<Subordinate, 'subject' | 'key'>,
  named: SubordinateCa | undefined,
  nowMs: number,
): Succession {
  const same = all.filter(({ record }) => identityOf(record) === identityOf(request));
  const renewed = same.findLast(({ state }) => state(nowMs) !== 'revoked') ?? same.at(-1);
  const predecessors = all.filter((each) => each === named || each === renewed);
  const hasTarget = predecessors.some(({ state }) => state(nowMs) !== 'replaced');
  return { predecessors, namesakes: hasTarget ? [] : namesakesOf(all, request, nowMs) };
}

/** The watched ones with this subject and another key. */
export function namesakesOf(
  all: readonly SubordinateCa[],
  { subject, key }: Pick<Subordinate, 'subject' | 'key'>,
  nowMs: number,
): readonly SubordinateCa[] {
  return all.filter((each) => {
    return each.record.subject === subject && each.record.key !== key && isWatched(each, nowMs);
  });
}

/** Whether Akamu still reports its expiry. */
export function isWatched({ record, state }: SubordinateCa, nowMs: number): boolean {
  const isRecent = nowMs < record.notAfterMs + EXPIRED_WARNING_DAYS * DAY_MS;
  return isRecent && ['valid', 'expired'].includes(state(nowMs));
}

/** Oldest first. */
export function describeSubordinates(
  { history }: OpenedCa,
  nowMs: number,
): readonly SubordinateDetails[] {
  return (history?.subordinates ?? []).flatMap(({ record, certificate, state }) => {
    const summary = summarize(certificate.der);
    if (summary === null) return [];
    return [{ ...summary, ...limitsOf(certificate), state: state(nowMs), pem: record.pem }];
  });
}

/** A certificate's constraints, in the form in which `akamu ca sign` takes them. */
export function limitsOf(
  certificate: Certificate,
): Pick<SubordinateDetails, 'pathLength' | 'nameConstraints' | 'allowsAnyUri'> {
  const limit = pathLengthLimit(certificate);
  const [own] = constraintsIn(certificate).map(({ names }) => withoutPlaceholders(names));
  const { dns = [], ip: networks = [] } = own?.permitted ?? {};
  const domains = dns
    .filter((base) => base !== NO_DOMAIN || networks.length === 0)
    .map((base) => base.replace(/^\./, '*.'));
  return {
    pathLength: Number.isFinite(limit) ? limit : null,
    nameConstraints: [...domains, ...networks],
    allowsAnyUri: !constrainsUris(certificate),
  };
}

export function permittedText({
  nameConstraints,
  allowsAnyUri,
}: Pick<SubordinateDetails, 'nameConstraints' | 'allowsAnyUri'>) {
  if (nameConstraints.length === 0) return 'any';
  return [...nameConstraints, ...(allowsAnyUri ? ['any URI'] : [])].join(', ');
}
