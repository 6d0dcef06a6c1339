// Which node runs an earlier release at what time, and what that release sees.

import type { Record } from '../../core/crdt/record.ts';
import { SECOND } from '../lib/clock.ts';
import type { Options } from '../plan/options.ts';
import type { Environment } from './environment.ts';
import type { Release } from './types.ts';

/** The time between the upgrades of two nodes. */
const UPGRADE_GAP_SECS = 10;

/** Whether a checker must skip what a node does, because its release gave no such guarantee. */
export function isExempt({ release }: { readonly release?: Release | undefined }, checker: string) {
  return release !== undefined && Object.hasOwn(release.exempt, checker);
}

/** A record without the fields that the handlers of a release cannot see. */
export function asSeenBy(release: Release | undefined, record: Record): Record {
  if (release === undefined) return record;
  const known = release.kinds.find(({ name }) => name === record.kind)?.fields ?? {};
  const fields = Object.entries(record.fields).filter(([name]) => Object.hasOwn(known, name));
  return { ...record, fields: Object.fromEntries(fields) };
}

/** When a node is upgraded; infinite if that is not before the faults end. */
export function upgradeUs(index: number, { older, upgradeSecs, safetySecs }: Options): number {
  const secs = upgradeSecs + index * UPGRADE_GAP_SECS;
  return index < older && upgradeSecs > 0 && secs < safetySecs ? secs * SECOND : Infinity;
}

/** The release of a process that starts now; undefined for the current code. */
export function releaseAt(
  { index, isRolledBack }: { readonly index: number; readonly isRolledBack: boolean },
  { application, options, queue }: Environment,
): Release | undefined {
  const isOlder = index < options.older && queue.nowUs < upgradeUs(index, options);
  return isOlder || isRolledBack ? application.releases?.[options.olderRelease - 1] : undefined;
}
