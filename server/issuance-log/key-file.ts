// The file with the log's key, beside the key of the CA: the key in PEM, and above it the node that has
// made it, which votes on the first entries. All nodes of a cluster have the same file.
// Invariant: a key is made once for a cluster, and one that is there is never replaced.

import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { voteFileText } from '../../core/issuance-log/vote-file.ts';
import { OperatorError } from '../../io/operator-error.ts';
import { readKeyFile } from '../ca/checks.ts';
import { dropPending, readIfPresent, settle, writePending } from '../ca/durable-files.ts';
import { type CaKey, generateCaKey, type RandomBytes } from '../x509/keys.ts';
import { votesFile } from './vote-file.ts';

export interface LogKey {
  readonly key: CaKey;
  /** Id of the node that has made it. */
  readonly founder: string;
}

const SETTING = 'the log key';
const FOUNDER = /^Founder: ([A-Za-z0-9_-]{1,64})\r?$/m;

/** Undefined when there is no such file. Throws an OperatorError. */
export function readLogKey(path: string): LogKey | undefined {
  const key = readKeyFile(SETTING, path);
  if (key === undefined) return undefined;
  if (key.type !== 'ml-dsa-44') {
    const fix = 'move it away and create a new one with: akamu log create';
    throw new OperatorError(`${SETTING} ${path} is ${key.type}, but must be ml-dsa-44; ${fix}`);
  }
  const [, founder] = FOUNDER.exec(readIfPresent(path) ?? '') ?? [];
  if (founder === undefined) {
    const fix = 'copy the whole file from the node that created it';
    throw new OperatorError(`${path} is missing its Founder line; ${fix}`);
  }
  return { key, founder };
}

/**
 * Makes the key of a new log. Throws an OperatorError if there is one. The file of the votes begins with
 * it: without one, a founder that dies after its very first vote could not tell whether there were more.
 */
export function makeLogKey(path: string, founder: string, random: RandomBytes): LogKey {
  if (existsSync(path)) {
    throw new OperatorError(`${path} already exists; a new key would start a different log`);
  }
  const key = generateCaKey('ml-dsa-44', random);
  const content =
    'Issuance log key. ' +
    `Every node in the cluster needs an exact copy of this file.\nFounder: ${founder}\n`;
  // What an interrupted start has left was never used.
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
