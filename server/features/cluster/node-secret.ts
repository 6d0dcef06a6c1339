// The cluster secret of a running node: finds it at startup, saves it so that it outlives the CA key
// that it came from, and holds its current value.
// Invariant: a node never starts with a secret other than the one that its database was used with,
// or a later rotation of that.

import { renameSync } from 'node:fs';
import { withSuccessors } from '../../../core/features/ca/rollover.ts';
import { errorMessage } from '../../../core/lib/errors.ts';
import type { Failure } from '../../../io/failure.ts';
import type { Log } from '../../../io/log.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import type { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import { type KeySettings, protectionOf } from '../../../io/pki/signer/sealed-secret.ts';
import { hasStableSeed } from '../../../io/pki/signer/token-key.ts';
import type { Store } from '../../../io/store/store.ts';
import {
  firstSecret,
  readSecretFile,
  type SavedSecret,
  writeSecretFile,
} from '../../ca/files/cluster-secret-file.ts';
import type { Config } from '../../config/config.ts';
import type { NodeTask } from '../../node/jobs.ts';
import { databaseName } from '../../node/store.ts';
import { awaitsClusterData } from '../ca/existing.ts';
import type { Authorities } from '../ca/issuers.ts';
import { clusterSecretFile, defaultFirst } from '../ca/settings/cas.ts';

/** The metadata entry with the fingerprint of the secret that the database was last used with. */
export const SECRET_FINGERPRINT = 'cluster-secret';

/** The metadata entry which shows that a start on this database has generated the secret's file. */
export const GENERATED_SECRET = 'generated-secret';

export const MAKE_WRITABLE: string =
  'make its directory writable, or set [server] cluster_secret_file to a writable path';

const SAVE = 'save the cluster secret';

export class NodeSecret {
  readonly file: string;
  #durable: ClusterSecret | undefined;
  #current: ClusterSecret;
  readonly #caKeyIds: readonly string[];
  readonly #cas: KeySettings;
  /** Why the save of the start has failed. */
  #saveError: string | undefined;

  /** Repeats the save of the start. A rotation repeats its own. */
  readonly task: NodeTask = {
    what: SAVE,
    runsOnEveryNode: true,
    run: async () => {
      if (this.#saveError !== undefined && this.#durable === undefined) this.#trySave();
    },
  };

  constructor(file: string, { secret, caKeyIds }: SavedSecret, cas: KeySettings = []) {
    this.#cas = cas;
    this.file = file;
    this.#current = secret;
    this.#caKeyIds = caKeyIds;
  }

  get failures(): readonly Failure[] {
    const isBehind = this.durable.fingerprint !== this.#current.fingerprint;
    const reason = this.#saveError ?? (isBehind ? `${this.file} has the previous one` : undefined);
    if (reason === undefined) return [];
    return [{ action: SAVE, reason, fix: MAKE_WRITABLE }];
  }

  get current(): ClusterSecret {
    return this.#current;
  }

  /** The secret that the next start will find. It lags while the file cannot be written. */
  get durable(): ClusterSecret {
    return this.#durable ?? this.#current;
  }

  /** Takes over the rotations of another copy of the secret, in memory. */
  adopt(other: ClusterSecret): void {
    this.#durable ??= this.#current;
    this.#current = this.#current.merge(other);
  }

  /**
   * Writes the file unless it is up to date, or with `next` in any case, and then uses that secret.
   * Throws if the file cannot be written.
   */
  save(next?: ClusterSecret): void {
    const own = this.#current.merge(next ?? this.#current);
    const saved = readSecretFile(this.file, this.#cas);
    // Nodes on one host may share the file, and another may have written a later rotation.
    const secret = saved === undefined ? own : own.merge(saved.secret);
    const caKeyIds = [...new Set([...(saved?.caKeyIds ?? []), ...this.#caKeyIds])];
    const isSame =
      next === undefined &&
      saved?.caKeyIds.length === caKeyIds.length &&
      saved.protection === protectionOf(this.#cas) &&
      JSON.stringify(saved.secret.encode()) === JSON.stringify(secret.encode());
    if (!isSame) writeSecretFile(this.file, { secret, caKeyIds }, this.#cas);
    this.#current = own;
    this.#durable = undefined;
    this.#saveError = undefined;
  }

  /** Saves the secret in use. Returns the error if that fails. */
  #trySave(): string | undefined {
    try {
      this.save();
    } catch (error) {
      this.#saveError = errorMessage(error);
    }
    return this.#saveError;
  }

  /** The metadata that binds a database to the durable secret. */
  get metadata(): Map<string, string> {
    return new Map([[SECRET_FINGERPRINT, this.durable.fingerprint]]);
  }

  /** Saves the secret and binds the database to it. Call after startup has succeeded. */
  async remember(store: Store, log: Log): Promise<void> {
    const reason = this.#trySave();
    if (reason !== undefined) {
      log.warn('ca', 'cannot save the cluster secret, so it still depends on the CA key', {
        file: this.file,
        reason,
        fix: MAKE_WRITABLE,
      });
    }
    await store.commit({ records: [], forget: [], meta: this.metadata });
  }
}

/** Picks the saved secret, or else a CA key's. Rejects with an OperatorError that names the fix. */
export async function openSecret(
  config: Config,
  store: Pick<Store, 'meta' | 'commit'>,
  authorities: Authorities,
  log: Log,
): Promise<NodeSecret> {
  const file = clusterSecretFile(config);
  // A new node may start from a read-only copy next to its key.
  const target = config.server.clusterSecretFile ?? file;
  const saved = readSecretFile(file, config.ca);
  const metadata = await store.meta();
  const fingerprint = metadata.get(SECRET_FINGERPRINT);
  const cas = defaultFirst(config.ca).map(({ id }) => authorities.get(id)!);
  const caKeyIds = cas.flatMap(({ keyIds }) => [...keyIds]);
  if (saved !== undefined) {
    const isOfThisCa = saved.caKeyIds.some((id) => caKeyIds.includes(id));
    const fits = fingerprint === undefined ? isOfThisCa : saved.secret.includes(fingerprint);
    if (fits) return new NodeSecret(target, { secret: saved.secret, caKeyIds }, config.ca);
    if (isOfThisCa || saved.secret.generation > 0) throw mismatch(config, file, fingerprint);
  }
  // If the file could never be written, a former default CA may still supply the secret.
  const source = cas.find(({ issuer }) => {
    return fingerprint === undefined || firstSecret(issuer.key).includes(fingerprint);
  });
  if (source === undefined) throw mismatch(config, file, fingerprint);
  // A key without a seed has already taken its serial numbers from the file, or else the default CA.
  const keys = cas.flatMap(withSuccessors).map(({ issuer }) => issuer.key);
  if ((saved !== undefined || source !== cas[0]) && !keys.every(hasStableSeed))
    throw mismatch(config, file, fingerprint);
  if (saved !== undefined) setAside(file, saved.secret, log);
  const { key } = source.issuer;
  if (!hasStableSeed(key) && awaitsClusterData(config, metadata)) {
    throw new OperatorError({
      problem: `${file} is missing, and a node with existing_cluster does not generate a cluster secret`,
      fix: 'copy that file from another node, or restore a backup',
    });
  }
  const secret = new NodeSecret(target, { secret: firstSecret(key), caKeyIds }, config.ca);
  if (hasStableSeed(key)) return secret;
  // If this start fails, the next must not take the file for a sign of lost data.
  await store.commit({ records: [], forget: [], meta: new Map([[GENERATED_SECRET, '1']]) });
  saveGenerated(secret, log);
  return secret;
}

/** For `akamu config check`: throws if the database was used with none of these secrets. */
export function requireKnownSecret(
  config: Config,
  metadata: ReadonlyMap<string, string>,
  candidates: readonly ClusterSecret[],
): void {
  const fingerprint = metadata.get(SECRET_FINGERPRINT);
  if (fingerprint === undefined || candidates.some((each) => each.includes(fingerprint))) return;
  throw mismatch(config, clusterSecretFile(config), fingerprint);
}

/** A random secret cannot be derived again, so it is saved before anything depends on it. */
function saveGenerated(secret: NodeSecret, log: Log): void {
  const { file } = secret;
  try {
    secret.save();
  } catch (error) {
    if (error instanceof OperatorError) throw error;
    throw new OperatorError({
      problem: `cannot save the new cluster secret as ${file} (${(error as Error).message})`,
      fix: MAKE_WRITABLE,
    });
  }
  const fix = 'back up this file; every node of a cluster needs the same one';
  log.warn('ca', 'generated a cluster secret, which the token cannot store', { file, fix });
}

/** Keeps the file of a CA that has since been deleted or overwritten, under another name. */
function setAside(file: string, { fingerprint }: ClusterSecret, log: Log): void {
  const kept = `${file}.${fingerprint}.old`;
  renameSync(file, kept);
  log.warn('ca', 'the cluster secret belonged to a different CA; moved it away', { file, kept });
}

function mismatch(config: Config, file: string, fingerprint: string | undefined): OperatorError {
  if (fingerprint === undefined) {
    return new OperatorError({
      problem: `${file} is the cluster secret of a different CA`,
      fix: 'copy the file from a node of this cluster, or move it away if this is the first node',
    });
  }
  return new OperatorError({
    problem:
      `the database ${databaseName(config.database)} was used with a cluster secret that ` +
      `is not in ${file}`,
    fix:
      'copy that file from another node, or move it away and restore it from a backup. If ' +
      "this is a new node that was started before it had the cluster's files, keep this " +
      'database, and point [database] url at a new one',
  });
}
