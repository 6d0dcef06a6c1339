// The log's key file, stored next to the CA key: the id of the founding node, which votes on the
// first entries, followed by the key in PEM. All nodes of a cluster have the same file.
// Invariant: the key is generated once per cluster, and an existing one is never replaced.

import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { voteFileText } from '../../../core/features/issuance-log/vote-file.ts';
import {
  dropPending,
  readIfPresent,
  settle,
  writePending,
} from '../../../io/files/durable-files.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import { type CaKey, generateCaKey, type RandomBytes } from '../../../io/pki/x509/keys.ts';
import { readKeyFile } from '../../ca/files/read.ts';
import { votesFile } from './vote-file.ts';

export interface LogKey {
  readonly key: CaKey;
  /** Id of the node that generated the key. */
  readonly founder: string;
}

const SETTING = 'the log key';
const FOUNDER = /^Founder: ([A-Za-z0-9_-]{1,64})\r?$/m;

/** Undefined when there is no such file. Throws an OperatorError. */
export function readLogKey(path: string): LogKey | undefined {
  const key = readKeyFile(SETTING, path);
  if (key === undefined) return undefined;
  if (key.type !== 'ml-dsa-44') {
    throw new OperatorError({
      problem: `${SETTING} ${path} is ${key.type}, but must be ml-dsa-44`,
      fix: 'move it away and create a new one with',
      command: 'akamu log create',
    });
  }
  const [, founder] = FOUNDER.exec(readIfPresent(path) ?? '') ?? [];
  if (founder === undefined) {
    const fix = 'copy the whole file from the node that created it';
    throw new OperatorError({ problem: `${path} is missing its Founder line`, fix });
  }
  return { key, founder };
}

/**
 * Generates a new log's key; throws an OperatorError if one exists. Also creates the vote file, or
 * a founder that crashed after its first vote could not tell whether it had cast more.
 */
export function makeLogKey(path: string, founder: string, random: RandomBytes): LogKey {
  if (existsSync(path)) {
    throw new OperatorError(`${path} already exists; a new key would start a different log`);
  }
  const key = generateCaKey('ml-dsa-44', random);
  const content =
    'Issuance log key. ' +
    `Every node in the cluster needs an exact copy of this file.\nFounder: ${founder}\n`;
  // A file left by an interrupted start was never used.
  dropPending(path);
  const votes = votesFile(dirname(path));
  dropPending(votes);
  writePending({
    path: votes,
    content: voteFileText({ voter: founder, count: 0 }),
    mode: 0o600,
  });
  settle(votes);
  writePending({ path, content: content + key.toPem(), mode: 0o600 });
  settle(path);
  return { key, founder };
}
