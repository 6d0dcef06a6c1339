// What operators should hear of: certificates that end and were not renewed, CAs that end, members that
// are away, an issuance log that stands still, disks that fill.
// Invariant: names that clients chose stand in lines of their own and never in a title.

import { issuingOf } from '../../core/ca/rollover.ts';
import type { LogStatus } from '../../core/issuance-log/status.ts';
import { DAY_MS } from '../../core/lib/time.ts';
import { firstOf } from '../../io/printable.ts';
import type { Reader } from '../../io/store/reader.ts';
import type { Room } from '../host/disk.ts';
import type { OperatorSide } from '../node/engine.ts';
import type { Authorities } from '../node/policy.ts';
import type { CertificateItem } from '../records/certificates.ts';
import { findCertificates } from '../records/certificates.ts';
import { type Place, readPlace } from '../records/find.ts';

export interface Finding {
  /** The same on every node, for as long as it is the same thing. */
  readonly id: string;
  readonly title: string;
  readonly lines: readonly string[];
}

/** What is the case now, and ids of what is not. */
export interface Findings {
  readonly found: readonly Finding[];
  readonly fine: readonly string[];
}

const MINUTE_MS = 60_000;
const MAX_VOTERS = 20;
/** Some minutes are a restart. */
const AWAY_MS = 5 * MINUTE_MS;
/** Clients renew in the last third; who has not in the last sixth has a fault. */
const LAST_PART = 6;
const MAX_LEFT_MS = 14 * DAY_MS;
/** Days before the end of a CA at which it is said, each once. */
const CA_DAYS = [1, 7, 30, 90] as const;
const SHORT_PART = 0.1;
const ENOUGH_PART = 0.12;
/** Names in one message; of the rest it has the number. */
const MAX_LINES = 50;
const MAX_NAMES = 3;
const PAGE = 2_000;

/**
 * Certificates that came into their last days between two moments, and have not been renewed. `withinMs`:
 * when they end at the latest.
 */
export async function endingCertificates(
  reader: Reader,
  sinceMs: number,
  nowMs: number,
  withinMs: number = MAX_LEFT_MS,
): Promise<Finding | undefined> {
  const search = {
    ...({ state: 'valid', notRenewed: true, soonest: true, limit: PAGE } as const),
    ...{ endsAfterMs: nowMs, endsBeforeMs: nowMs + withinMs },
  };
  const lines: string[] = [];
  let count = 0;
  let after: Place | undefined;
  do {
    const { items, next } = await findCertificates(reader, { ...search, after }, nowMs);
    const ending = items.filter((item) => isNewlyEnding(item, sinceMs, nowMs));
    count += ending.length;
    lines.push(...ending.slice(0, MAX_LINES - lines.length).map(lineOf));
    after = next === null ? undefined : readPlace(next);
  } while (after !== undefined);
  if (count === 0) return undefined;
  const rest = count > MAX_LINES ? [`and ${count - MAX_LINES} more`] : [];
  const which = count === 1 ? '1 certificate expires' : `${count} certificates expire`;
  return {
    id: 'certificates',
    title: `${which} soon and ${count === 1 ? 'has' : 'have'} not been renewed`,
    lines: [...lines, ...rest, 'List them: akamu cert list --not-renewed --within 14'],
  };
}

function lineOf({ names, notAfterMs, serial }: CertificateItem): string {
  return `${dayOf(notAfterMs)}  ${firstOf(names, MAX_NAMES).join(', ')}  (${serial.slice(0, 12)})`;
}

function isNewlyEnding(item: CertificateItem, sinceMs: number, nowMs: number): boolean {
  const { notBeforeMs, notAfterMs } = item;
  const leftMs = Math.min(MAX_LEFT_MS, (notAfterMs - notBeforeMs) / LAST_PART);
  const lastMs = notAfterMs - leftMs;
  return lastMs > sinceMs && lastMs <= nowMs;
}

export function endingCas(authorities: Authorities, nowMs: number): Findings {
  const found = [...authorities.values()].flatMap((first): readonly Finding[] => {
    const { startsMs, expiresMs, rootExpiresMs } = issuingOf(first, nowMs);
    const lifeMs = expiresMs - startsMs;
    const ends = [
      ['issuing', 'intermediate', expiresMs, ''],
      ['root', 'root', rootExpiresMs, ', then have clients trust the new root certificate'],
    ] as const;
    return ends.flatMap(([key, what, endMs, then]) => {
      const leftMs = endMs - nowMs;
      const days = CA_DAYS.find((each) => leftMs < each * DAY_MS);
      if (days === undefined || leftMs > lifeMs / 3) return [];
      const verb = leftMs <= 0 ? 'expired' : 'expires';
      const id = `ca/${first.id}/${key}/${endMs}/${leftMs <= 0 ? 0 : days}`;
      const title = `The ${what} certificate of CA "${first.id}" ${verb} on ${dayOf(endMs)}`;
      return [{ id, title, lines: [`To fix: run akamu ca renew${then}`] }];
    });
  });
  return { found, fine: [] };
}

/** `upMs`: for how long this node has looked. */
export async function awayMembers(node: OperatorSide, upMs: number): Promise<Findings> {
  if (node.cluster === undefined) return { found: [], fine: [] };
  const answer = await node.command({ kind: 'status' });
  if (!answer?.ok) return { found: [], fine: [] };
  const { members } = answer.value;
  const own = node.cluster.descriptor.node;
  const others = members.filter((member) => member.node !== own);
  const away = others.filter(({ reachable, lastExchangeMs }) => {
    return reachable !== true && (lastExchangeMs ?? upMs) >= AWAY_MS;
  });
  return {
    found: away.map(({ node: id, url }) => ({
      id: `member/${id}`,
      title: `The node at ${url} is unreachable`,
      lines: [
        'Check it: akamu cluster status',
        `If it is permanently gone: akamu node remove ${id}`,
      ],
    })),
    fine: others
      .filter(({ reachable }) => reachable === true)
      .map(({ node: id }) => `member/${id}`),
  };
}

/** The issuance log. `stillMs`: for how long it stands still, as far as this node has looked. */
export function stillLog({ stopped, voters }: LogStatus, stillMs: number): Findings {
  if (stopped === null) return { found: [], fine: ['log'] };
  if (stillMs < AWAY_MS) return { found: [], fine: [] };
  const absent = voters.filter(({ votes }) => !votes);
  const reasons = absent.map(({ node, url, reason }) => `${url ?? node}: ${reason}`);
  const who = firstOf(reasons, MAX_VOTERS);
  const fix = voters.length === 1 ? 'restore the missing data' : 'bring these nodes back';
  const lines = [
    ...[
      stopped,
      ...who,
      'Other certificates are still issued; orders with the mtc profile are on hold.',
    ],
    `To fix: ${fix}. If you cannot, see “After a restore” in docs/issuance-log.md.`,
  ];
  return { found: [{ id: 'log', title: 'The issuance log is stalled', lines }], fine: [] };
}

/** Of this node alone: the others keep the log. */
export function pausedLog(name: string, fault: string | undefined): Findings {
  const id = `log/${name}`;
  if (fault === undefined) return { found: [], fine: [id] };
  const fix =
    'To fix: give the server read and write access to that path. The log resumes automatically.';
  const title = `The issuance log is paused on ${name}`;
  return { found: [{ id, title, lines: [fault, fix] }], fine: [] };
}

/** Of this node alone: nobody else knows its disk. */
export function fullDisk(name: string, { freeBytes, diskBytes }: Room): Findings {
  const id = `disk/${name}`;
  const part = freeBytes / diskBytes;
  if (part > ENOUGH_PART) return { found: [], fine: [id] };
  if (part >= SHORT_PART) return { found: [], fine: [] };
  const free = `Free space: ${Math.floor(freeBytes / 2 ** 20)} MiB (${Math.floor(100 * part)}%)`;
  const why = 'The node stops serving when the disk is full.';
  return {
    found: [{ id, title: `The database disk on ${name} is almost full`, lines: [free, why] }],
    fine: [],
  };
}

function dayOf(ms: number): string {
  return new Date(ms).toISOString().slice(0, 10);
}
