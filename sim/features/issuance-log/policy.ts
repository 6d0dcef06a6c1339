// The issuance log's settings on a simulated node.

import type { LogPolicy } from '../../../core/features/issuance-log/contract.ts';
import { voteFileText } from '../../../core/features/issuance-log/vote-file.ts';
import type { Sequence } from '../../lib/prng.ts';
import type { Options } from '../../plan/options.ts';

interface WithLog {
  readonly log?: LogPolicy;
}

/** The settings with which a node first starts; undefined if it keeps no log. */
export function logPolicy(index: number, { logSecs }: Options): LogPolicy | undefined {
  if (logSecs === 0) return undefined;
  const founder = 'n0';
  const log = { id: 'log', founder, intervalMs: logSecs * 1000 };
  // The first vote file is created with the log's key.
  const voteFile = voteFileText({ voter: founder, count: 0 });
  return founder === `n${index}` ? { ...log, voteFile } : log;
}

/** Whether a reload leaves the log on. */
export function drawLogChange(
  draw: Sequence,
  { logSecs }: Options,
): { readonly keepsLog?: boolean } {
  return logSecs > 0 ? { keepsLog: draw.chance(700_000) } : {};
}

/** The policy with the log switched on or off. */
export function withLog<P extends WithLog>(
  policy: P,
  index: number,
  options: Options,
  keepsIt: boolean,
): Omit<P, 'log'> & WithLog {
  const { log: _, ...rest } = policy;
  const log = keepsIt ? logPolicy(index, options) : undefined;
  return { ...rest, ...(log && { log }) };
}

/**
 * Whether a CA issues through the log. A Byzantine voter can stall the log, and the real CA has no
 * log key.
 */
export function hasLogCa(options: Options): boolean {
  const { logSecs, liars, realCrypto } = options;
  return logSecs > 0 && liars === 0 && realCrypto === 0;
}

/** Adds the vote file's text to a policy, as the server does on start and reload. */
export function withVoteFile<P extends WithLog>(policy: P, voteFile: string | undefined): P {
  const { log } = policy;
  return log === undefined || voteFile === undefined
    ? policy
    : { ...policy, log: { ...log, voteFile } };
}
