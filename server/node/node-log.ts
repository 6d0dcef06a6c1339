// Opens the issuance log that a configuration asks for, once the node has an id: with the key that is
// there, or with a new one where no other node can have one already.
// Invariant: a cluster never gets a second log because a file was not copied.

import { randomBytes } from 'node:crypto';
import { dirname } from 'node:path';
import { LOG_CA, type LogPolicy } from '../../core/contract/log.ts';
import type { Config } from '../../io/config/index.ts';
import { logKeyFile, trustAnchorIdOf } from '../../io/config/log-settings.ts';
import type { LogKey as SigningKey } from '../../io/driver/driver.ts';
import type { Log } from '../../io/log.ts';
import { OperatorError } from '../../io/operator-error.ts';
import type { LogReader } from '../../io/store/log-reader.ts';
import type { OpenedCa } from '../ca/ca.ts';
import { inFolder } from '../issuance-log/folder.ts';
import { openIssuanceLog } from '../issuance-log/issuance-log.ts';
import { makeLogKey, readLogKey } from '../issuance-log/key-file.ts';
import { type LogCa, openLogCa } from '../issuance-log/log-ca.ts';
import { LOG_PATH, type LogView } from '../issuance-log/pages.ts';
import { VoteFile, votesFile } from '../issuance-log/vote-file.ts';
import { fingerprint, plainConfig } from './authorities.ts';
import { heirAddresses } from './ca-addresses.ts';
import { type CosignerStatus, Cosigners } from './cosigners.ts';
import type { Authorities } from './policy.ts';

/** The key that is there. Throws an OperatorError; a FolderFault if it cannot be read now. */
function keyOf(config: Config): ReturnType<typeof readLogKey> {
  const file = logKeyFile(config);
  return inFolder(`cannot read ${file}`, () => readLogKey(file));
}

/** Throws an OperatorError when the log cannot be opened; called before anything listens. */
export function requireLogKey(config: Config, authorities: Authorities): void {
  if (!config.mtc.enabled || keyOf(config) !== undefined) return;
  const isAlone = (config.gossip?.peers.length ?? 0) === 0;
  // The first node of a cluster makes everything that the others get.
  const isFirst = [...authorities.values()].every(({ made }) => made !== undefined);
  if (isAlone || isFirst) return;
  throw new OperatorError(
    `[mtc] is enabled, but ${logKeyFile(config)} is missing; copy it from another node. If ` +
      'no node has it, start one node with enabled = false and run this on it: akamu log create',
  );
}

/** The log of a node: what the core asks of it, and what everybody may read. */
export interface NodeLog {
  readonly policy: LogPolicy;
  /**
   * To be called before the node votes. Throws a FolderFault if it cannot note its votes now, and another
   * OperatorError if those that are there are on another log.
   */
  readonly requireVotes: () => void;
  readonly key: SigningKey;
  /** Makes the certificates that the log proves. */
  readonly issue: LogCa['issue'];
  readonly view: () => LogView;
  readonly cosigners: () => readonly CosignerStatus[];
  readonly close: () => void;
}

/**
 * Undefined when the configuration asks for none, or its key has yet to be made. The CA of the log gets
 * its place among `authorities`. `reader` answers undefined while the database is away.
 */
export function openNodeLog(
  config: Config,
  authorities: Map<string, OpenedCa>,
  reader: (log: string) => LogReader | undefined,
  log: Log,
): NodeLog | undefined {
  const file = logKeyFile(config);
  const key = config.mtc.enabled ? keyOf(config) : undefined;
  if (key === undefined) return undefined;
  const { logId: id, anchorPem, policy, sign } = openIssuanceLog(logSettings(config), key);
  const folder = dirname(file);
  const votes = new VoteFile(folder, policy.id);
  log.info('mtc', 'opened', { id, anchor_sha256: fingerprint(anchorPem), founder: policy.founder });
  const read = (): LogReader | undefined => reader(policy.id);
  const cosigners = new Cosigners(config, id, read, log);
  const ca = openLogCa(caConfig(config), key.key, anchorPem);
  authorities.set(LOG_CA, ca.authority);
  return {
    policy,
    requireVotes: () => {
      inFolder(`cannot write to ${folder}`, () => votes.requireWritable());
      inFolder(`cannot read ${votesFile(folder)}`, () => requireSameLog(votes, file));
    },
    key: {
      sign,
      voteFile: () => votes.read(),
      writeVoteFile: (text) => votes.write(text),
    },
    issue: ca.issue,
    view: () => ({ anchorPem, reader: read(), linesFor: (size) => cosigners.linesFor(size) }),
    cosigners: () => cosigners.status,
    close: () => cosigners.close(),
  };
}

/** The votes on one log, taken for those on another, would end both. */
function requireSameLog(votes: VoteFile, file: string): void {
  if (votes.claim()) return;
  throw new OperatorError(
    `[mtc] trust_anchor_id or ${file} has changed, but they permanently identify the log; ` +
      'restore the previous value. To start a new log instead, move ' +
      `${votesFile(dirname(file))} away`,
  );
}

/** Gives a node the log; before a policy that has it. */
export function keepLog(
  engine: { logKey: SigningKey | undefined; issueLogged: LogCa['issue'] | undefined },
  log: NodeLog | undefined,
): void {
  engine.logKey = log?.key;
  engine.issueLogged = log?.issue;
}

/** As the default CA issues, with its own list of what was revoked. */
function caConfig(config: Config): Parameters<typeof openLogCa>[0] {
  const ca = config.ca.find(({ isDefault }) => isDefault)!;
  const { crlUrl: _, ocspUrl: __, issuerUrl: ___, ...plain } = plainConfig(config, ca);
  return { ...plain, ...heirAddresses(config, ca, LOG_CA) };
}

/**
 * Makes the key of a new log, which this node founds, if the configuration asks for one and there is
 * none. Answers whether it did.
 */
export function foundLog(config: Config, node: string, log: Pick<Log, 'warn'>): boolean {
  const file = logKeyFile(config);
  if (!config.mtc.enabled || keyOf(config) !== undefined) return false;
  const random = (length: number): Uint8Array => new Uint8Array(randomBytes(length));
  inFolder(`cannot write to ${dirname(file)}`, () => makeLogKey(file, node, random));
  log.warn('mtc', 'created the key for a new issuance log; copy this file to every node', { file });
  return true;
}

function logSettings({ mtc, baseUrl }: Config): Parameters<typeof openIssuanceLog>[0] {
  return {
    id: trustAnchorIdOf(mtc.trustAnchorId!)!,
    url: baseUrl + LOG_PATH,
    intervalMs: mtc.checkpointIntervalSecs * 1000,
  };
}
