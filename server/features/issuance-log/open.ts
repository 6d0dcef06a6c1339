// Opens the configured issuance log once the node has an ID. It uses the existing key, or creates
// one if no other node can have one already. Invariant: a cluster never gets a second log because a
// file was not copied.

import { randomBytes } from 'node:crypto';
import { dirname } from 'node:path';
import { LOG_CA } from '../../../core/features/issuance-log/contract.ts';
import type { DurableVotes } from '../../../core/features/issuance-log/issuance-log.ts';
import { votesKey } from '../../../core/features/issuance-log/rows.ts';
import type { Log } from '../../../io/log.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import type { ClientTls } from '../../../io/pki/client-tls.ts';
import type { Store } from '../../../io/store/store.ts';
import type { OpenedCa } from '../../ca/ca.ts';
import type { Config } from '../../config/config.ts';
import { successorAddresses } from '../ca/addresses.ts';
import { fingerprint } from '../ca/authorities.ts';
import { plainConfig } from '../ca/plain-config.ts';
import { Cosigners } from './cosigners.ts';
import { LOG_PATH, type LogView } from './endpoints.ts';
import { mayCreateLogKey } from './files.ts';
import { inFolder } from './folder-error.ts';
import { openIssuanceLog } from './issuance-log.ts';
import { makeLogKey, readLogKey } from './key-file.ts';
import { openLogCa } from './log-ca.ts';
import type { LogReader } from './log-reader.ts';
import type { LogKey as SigningKey } from './log-signer.ts';
import { logKeyFile, parseTrustAnchorId } from './settings.ts';
import { VoteFile, votesFile } from './vote-file.ts';

/** The existing key, if any. Throws an OperatorError, or a FolderError if it is unreadable. */
function keyOf(config: Config): ReturnType<typeof readLogKey> {
  const file = logKeyFile(config);
  return inFolder(`cannot read ${file}`, () => readLogKey(file));
}

/** Throws an OperatorError when the log cannot be opened; called before anything listens. */
export function requireLogKey(config: Config): void {
  if (!config.mtc.enabled || keyOf(config) !== undefined || mayCreateLogKey(config)) return;
  throw new OperatorError({
    problem: `[mtc] is enabled, but ${logKeyFile(config)} is missing`,
    fix:
      'copy it from another node. If no node has it, start one node with enabled = false ' +
      'and run this on it',
    command: 'akamu log create',
  });
}

/** A node's issuance log: the operations that the core needs, and the public view. */
export type NodeLog = NonNullable<ReturnType<typeof openNodeLog>>;

/**
 * Undefined if the log is disabled or has no key yet. Adds the log's CA to `authorities`. `reader`
 * returns undefined while the database is unavailable.
 */
export function openNodeLog(
  config: Config,
  authorities: Map<string, OpenedCa>,
  reader: (log: string) => LogReader | undefined,
  log: Log,
  tls?: ClientTls,
) {
  const file = logKeyFile(config);
  const key = config.mtc.enabled ? keyOf(config) : undefined;
  if (key === undefined) return undefined;
  const { logId: id, anchorPem, policy, sign } = openIssuanceLog(logSettings(config), key);
  const folder = dirname(file);
  const votes = new VoteFile(folder, policy.id);
  log.info('mtc', 'opened', { id, anchor_sha256: fingerprint(anchorPem), founder: policy.founder });
  const read = (): LogReader | undefined => reader(policy.id);
  const cosigners = new Cosigners(config, id, read, log, tls);
  const ca = openLogCa(caConfig(config), key.key, anchorPem);
  authorities.set(LOG_CA, ca.authority);
  return {
    policy,
    /**
     * Call before the node votes. Throws a FolderError if the vote file is not accessible, and
     * another OperatorError if it belongs to a different log.
     */
    requireVotes: () => {
      inFolder(`cannot write to ${folder}`, () => votes.requireWritable());
      inFolder(`cannot read ${votesFile(folder)}`, () => requireSameLog(votes, file));
    },
    key: {
      sign,
      voteFile: () => votes.read(),
      writeVoteFile: (text) => votes.write(text),
    } satisfies SigningKey,
    issue: ca.issue,
    view: (): LogView => ({
      anchorPem,
      reader: read(),
      linesFor: (size) => cosigners.linesFor(size),
    }),
    cosigners: () => cosigners.status,
    close: () => cosigners.close(),
  };
}

/** The voters that a stopped node last knew of. Undefined if it has taken no part in this log. */
export async function storedVoters(
  config: Config,
  store: Pick<Store, 'load'>,
): Promise<readonly string[] | undefined> {
  const key = config.mtc.enabled ? keyOf(config) : undefined;
  if (key === undefined) return undefined;
  const [row] = await store.load([votesKey(openIssuanceLog(logSettings(config), key).policy.id)]);
  return (row?.fields as DurableVotes | undefined)?.votes.voters;
}

/** Applying one log's votes to another would break both. */
function requireSameLog(votes: VoteFile, file: string): void {
  if (votes.claim()) return;
  throw new OperatorError({
    problem: `[mtc] trust_anchor_id or ${file} has changed, but they permanently identify the log`,
    fix:
      'restore the previous value. To start a new log instead, move both that key and ' +
      `${votesFile(dirname(file))} away`,
  });
}

/** The default CA's settings, but with a separate CRL. */
function caConfig(config: Config): Parameters<typeof openLogCa>[0] {
  const ca = config.ca.find(({ isDefault }) => isDefault)!;
  const { crlUrl: _, ocspUrl: __, issuerUrl: ___, ...plain } = plainConfig(config, ca);
  return { ...plain, ...successorAddresses(config, ca, LOG_CA) };
}

/**
 * Creates the key of a new log with this node as its founder, if the log is enabled and has no key.
 * Returns whether it did.
 */
export function bootstrapLog(config: Config, node: string, log: Pick<Log, 'warn'>): boolean {
  const file = logKeyFile(config);
  if (!config.mtc.enabled || keyOf(config) !== undefined) return false;
  const random = (length: number): Uint8Array => new Uint8Array(randomBytes(length));
  inFolder(`cannot write to ${dirname(file)}`, () => makeLogKey(file, node, random));
  log.warn('mtc', 'created the key for a new issuance log; copy this file to every node', { file });
  return true;
}

function logSettings({ mtc, baseUrl }: Config): Parameters<typeof openIssuanceLog>[0] {
  return {
    id: parseTrustAnchorId(mtc.trustAnchorId!)!,
    url: baseUrl + LOG_PATH,
    intervalMs: mtc.checkpointIntervalSecs * 1000,
  };
}
