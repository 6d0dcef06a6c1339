// Takes the readings that notifications depend on, and words the notification for each.
// core/features/notifications/due.ts decides which of them are sent.
// Invariant: names that clients chose appear on their own lines, never in a title.

import { activeIssuer } from '../../../core/features/ca/rollover.ts';
import type { clusterStatus } from '../../../core/features/cluster/commands.ts';
import {
  CERTIFICATES,
  caWarningDays,
  type Reading,
} from '../../../core/features/notifications/due.ts';
import { formatDate, truncateList } from '../../../io/printable.ts';
import type { DiskSpace } from '../../host/disk.ts';
import type { CertificateItem } from '../acme/queries/certificates.ts';
import type { Authorities } from '../ca/issuers.ts';
import { rootAdvice } from '../ca/warnings.ts';
import { findOverdue } from './overdue.ts';

export interface Finding {
  /** Identifies the problem, and is the same on every node. */
  readonly id: string;
  readonly title: string;
  readonly lines: readonly string[];
}

/** A reading, and the notification to send if the core finds it due. */
export interface Alert extends Finding {
  readonly reading: Reading;
}

/** An alert's ID has the host, so renaming the node does not repeat it. */
interface LocalNode {
  readonly host: string;
  readonly name: string;
}

const MAX_NAMES = 3;

/** The notification for what `findOverdue` finds. */
export async function expiringCertificates(
  ...search: Parameters<typeof findOverdue>
): Promise<Finding | undefined> {
  const { count, soonest } = await findOverdue(...search);
  const lines = soonest.map(lineOf);
  if (count === 0) return undefined;
  const rest = count > lines.length ? [`and ${count - lines.length} more`] : [];
  const which = count === 1 ? '1 certificate expires' : `${count} certificates expire`;
  return {
    id: CERTIFICATES,
    title: `${which} soon and ${count === 1 ? 'has' : 'have'} not been renewed`,
    lines: [...lines, ...rest, 'List them: akamu cert list --not-renewed --within 14'],
  };
}

function lineOf({ names, notAfterMs, serial }: CertificateItem): string {
  return `${formatDate(notAfterMs)}  ${truncateList(names, MAX_NAMES).join(', ')}  (${serial.slice(0, 12)})`;
}

export function expiringCas(authorities: Authorities, nowMs: number): readonly Alert[] {
  return [...authorities.values()].flatMap((first) => {
    const issuing = activeIssuer(first, nowMs);
    const { startsMs, expiresMs, rootExpiresMs } = issuing;
    const lifeMs = expiresMs - startsMs;
    const ends = [
      ['issuing', 'intermediate', expiresMs, 'akamu ca renew'],
      ['root', 'root', rootExpiresMs, rootAdvice(issuing)],
    ] as const;
    return ends.flatMap(([key, what, endMs, fix]) => {
      const leftMs = endMs - nowMs;
      const days = caWarningDays(leftMs, lifeMs);
      if (days === undefined) return [];
      const verb = leftMs <= 0 ? 'expired' : 'expires';
      const id = `ca/${first.id}/${key}/${endMs}/${days}`;
      const title = `The ${what} certificate of CA "${first.id}" ${verb} on ${formatDate(endMs)}`;
      const reading = { kind: 'fault', isPresent: true } as const;
      return [{ id, title, lines: [`To fix: run ${fix}`], reading }];
    });
  });
}

export function revokedCas(authorities: Authorities, nowMs: number): readonly Alert[] {
  return [...authorities.values()].map((ca) => ({
    id: `ca/${ca.id}/revoked`,
    title: `The intermediate certificate of CA "${ca.id}" was revoked`,
    lines: ['No certificates are issued.', 'To fix: run akamu ca renew --new-key'],
    reading: { kind: 'fault', isPresent: activeIssuer(ca, nowMs).revocation !== undefined },
  }));
}

/** `upMs` stands in for the downtime of a member that this process has never reached. */
export function memberAlerts(
  { members, names }: Pick<ReturnType<typeof clusterStatus>['value'], 'members' | 'names'>,
  ownId: string | undefined,
  upMs: number,
): readonly Alert[] {
  const others = members.filter(({ node }) => node !== ownId);
  return others.map(({ node: id, url, reachable, lastCallMs }) => ({
    id: `member/${id}`,
    title: `Node ${names[id]} is unreachable`,
    // By the time this is read, the name may belong to a replacement, so the command has the ID.
    lines: [
      `Its URL is ${url}`,
      'Check it: akamu cluster status',
      `If it is permanently gone: akamu node remove ${id}`,
    ],
    reading: { kind: 'outage', downMs: reachable === true ? null : (lastCallMs ?? upMs) },
  }));
}

/** Each node reports its own disk, which the others cannot see. */
export function fullDisk({ host, name }: LocalNode, { freeBytes, diskBytes }: DiskSpace): Alert {
  const freePart = freeBytes / diskBytes;
  const free = `Free space: ${Math.floor(freeBytes / 2 ** 20)} MiB (${Math.floor(100 * freePart)}%)`;
  return {
    id: `disk/${host}`,
    title: `The database disk on ${name} is almost full`,
    lines: [free, 'The node stops serving when the disk is full.'],
    reading: { kind: 'disk', freePart },
  };
}
