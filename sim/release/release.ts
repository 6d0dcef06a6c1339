// The earlier releases, and which node runs which of them at what time.

import type { Record } from '../../core/crdt/record.ts';
import { SECOND } from '../lib/clock.ts';
import type { Options } from '../plan/options.ts';
import type { Release } from './description.ts';
import { FORMAT_2 } from './format-2.ts';
import { FORMAT_6 } from './format-6.ts';

/** The values of the option `olderRelease` count from 1. */
export const RELEASES: readonly Release[] = [FORMAT_2, FORMAT_6];

/** The time between the upgrades of two nodes. */
const UPGRADE_GAP_SECS = 10;

/** The release that a node starts the run with; undefined for the current code. */
export function firstRelease(index: number, options: Options): Release | undefined {
  return index < options.older ? RELEASES[options.olderRelease - 1] : undefined;
}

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

/** The release of a process that starts at `atUs`. */
export function releaseAt(index: number, options: Options, atUs: number): Release | undefined {
  return atUs < upgradeUs(index, options) ? firstRelease(index, options) : undefined;
}
