// Describes an earlier release as far as its peers can tell, and says which node runs which.
// Invariant: a description takes no kind, field or message from the current code, so a change to
// one meets the old rules in the simulator. release.test.ts compares it with the compiled release.

import type { Policy } from '../../core/contract/policy.ts';
import type { ChallengeType } from '../../core/contract/validation.ts';
import type { Kind } from '../../core/crdt/kind.ts';
import type { Fields } from '../../core/crdt/record.ts';
import { SECOND } from '../lib/clock.ts';
import type { Options } from '../plan/options.ts';
import { FORMAT_2 } from './format-2.ts';
import { FORMAT_6 } from './format-6.ts';

/** The members of a JSON object. `true` stands for a value that is not looked into. */
export interface Members {
  readonly [name: string]: Members | true;
}

export interface Release {
  readonly commit: string;
  /** Its lattices and validators. It merges other kinds and fields by their form. */
  readonly kinds: readonly Kind[];
  /** How it stores what the current code writes as `fields`, where the two differ. */
  readonly spell?: (fields: Fields) => Fields;
  /** The calls that it makes and answers, besides syncs, handshakes and nonce checks. */
  readonly calls: readonly ('relay' | 'poll')[];
  /** It rejects a sync request or a delta that has any other member. */
  readonly request: Members;
  readonly delta: Members;
  /** The admin commands that it has, by their current names. */
  readonly commands: readonly string[];
  readonly challengeTypes: readonly ChallengeType[];
  /** The optional settings that it has. */
  readonly settings: readonly (keyof Policy)[];
  /** Whether it retries a failed validation, and can switch to a new CA key. */
  readonly retriesValidation: boolean;
  readonly rekeys: boolean;
  /** Checkers of guarantees that it did not give, each with the reason. */
  readonly exempt: { readonly [checker: string]: string };
}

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

/** When a node is upgraded; infinite if that is not before the faults end. */
export function upgradeUs(index: number, { older, upgradeSecs, safetySecs }: Options): number {
  const secs = upgradeSecs + index * UPGRADE_GAP_SECS;
  return index < older && upgradeSecs > 0 && secs < safetySecs ? secs * SECOND : Infinity;
}

/** The release of a process that starts at `atUs`. */
export function releaseAt(index: number, options: Options, atUs: number): Release | undefined {
  return atUs < upgradeUs(index, options) ? firstRelease(index, options) : undefined;
}
