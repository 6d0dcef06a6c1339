// Keeps the CAs of a running node up to date with the database and with `next_key_files`, and
// their metrics with them.
// Invariant: a node reports that it holds a key only once it can sign with it.

import { isDeepStrictEqual } from 'node:util';
import type { CaFile } from '../../../core/features/ca/files.ts';
import { type CaRecords, NO_CA_RECORDS, newRecords } from '../../../core/features/ca/records.ts';
import { activeIssuer, withSuccessors } from '../../../core/features/ca/rollover.ts';
import { errorMessage } from '../../../core/lib/errors.ts';
import type { Failure, Fallible } from '../../../io/failure.ts';
import type { Log } from '../../../io/log.ts';
import type { Metrics } from '../../../io/metrics.ts';
import type { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import type { OpenedCa } from '../../ca/ca.ts';
import { MAX_PARENT_CRL_BYTES } from '../../ca/history/crl-files.ts';
import type { Config } from '../../config/config.ts';
import type { OperatorSide, OperatorView } from '../../node/engine.ts';
import { type CaSource, rebuildAuthorities, rebuildAuthority } from './authorities.ts';
import { type StoredCas, StoredCasCache } from './stored.ts';

declare module '../../api/route.ts' {
  interface ServerSide {
    readonly caWatch: CaWatch;
  }
}

declare module '../../health/check.ts' {
  interface CheckContext {
    readonly caWatch: CaWatch;
  }
}

export interface Watched {
  readonly config: () => Config;
  readonly authorities: Map<string, OpenedCa>;
  readonly node: () => OperatorView;
  readonly secret: () => ClusterSecret;
  /** Recomputes and applies the policy. It may store further files. */
  readonly changed: () => Promise<void>;
  /** Tries again to store those files, if that has failed. */
  readonly retrySharing: () => Promise<void>;
  readonly log: Log;
  readonly metrics: Metrics;
}

/**
 * Short, because a revoked intermediate issues until the next check. Key files and the clock change
 * without notice, so this needs a timer. A check that finds no change makes no database query.
 */
const CHECK_MS = 1_000;
/** In checks: how often tokens are asked for a key that this node lacks. */
const TOKENS_EVERY = 10;
/** In checks: how often a file that could not be replicated is tried again. */
const SHARING_EVERY = 5;
/** Revocations stored in one command. A parent's CRL can have thousands. */
const MAX_BATCH = 200;

export class CaWatch implements Fallible {
  readonly #watched: Watched;
  readonly #stored = new StoredCasCache();
  #source: CaSource;
  #waitsFor = new Map<string, readonly string[]>();
  #namesByUrl = new Map<string, string | undefined>();
  /** The `datedChoices` that the policy has; undefined until it has the latest change. */
  #choices: string | undefined;
  /** A reload depends only on the source, so it is not tried again until that changes. */
  #reloadFailures: readonly Failure[] = [];
  #readError: string | undefined;
  #checkError: string | undefined;
  #checkedMs = 0;
  #lastCheck: Promise<void> = Promise.resolve();

  constructor(watched: Watched, source: CaSource) {
    this.#watched = watched;
    this.#source = source;
    this.#choices = this.#datedChoices();
  }

  /** What the CAs were last built from. */
  get source(): CaSource {
    return this.#source;
  }

  /** Why the CAs may be out of date. */
  get failures(): readonly Failure[] {
    const reason = this.#checkError ?? this.#readError;
    if (reason === undefined) return this.#reloadFailures;
    const next = {
      fix: 'fix the error shown; if it lasts, restart the node after running',
      command: 'akamu config check',
    };
    return [...this.#reloadFailures, { action: 'check its CAs for changes', reason, ...next }];
  }

  /** The URLs of the nodes that lack a local key, by the hash of that key. */
  get waitsFor(): ReadonlyMap<string, readonly string[]> {
    return this.#waitsFor;
  }

  /** Like `waitsFor`, with names. A peer that has never answered keeps its URL. */
  get waitsForNames(): ReadonlyMap<string, readonly string[]> {
    const name = (url: string): string => this.#namesByUrl.get(url) ?? url;
    return new Map([...this.#waitsFor].map(([key, urls]) => [key, urls.map(name)]));
  }

  /** Starts the periodic checks. Returns a function that stops them. */
  start(): () => void {
    let checks = 0;
    let isBusy = false;
    measureCas(this.#watched);
    const timer = setInterval(async () => {
      if (isBusy) return;
      isBusy = true;
      const lacksKey = this.#cas().some(({ history }) => history?.missing.length);
      checks++;
      await this.refresh(lacksKey && checks % TOKENS_EVERY === 0);
      if (checks % SHARING_EVERY === 0) await this.#watched.retrySharing();
      isBusy = false;
    }, CHECK_MS);
    timer.unref();
    return () => clearInterval(timer);
  }

  /** Applies everything that is stored by now. Never rejects. */
  refresh(retriesTokens = false): Promise<void> {
    this.#lastCheck = this.#lastCheck
      .then(async () => {
        const hasChanged = await this.#check(retriesTokens);
        // A backup made right after a command must include what follows from it.
        if (hasChanged) await this.#check(false);
        this.#checkError = undefined;
      })
      .catch((error: unknown) => {
        const reason = errorMessage(error);
        if (reason !== this.#checkError)
          this.#watched.log.error('ca', 'cannot check the CAs', { reason });
        this.#checkError = reason;
      });
    return this.#lastCheck;
  }

  /** The records that this file would add. The next checks store any further revocations. */
  changesBy(file: CaFile): CaRecords {
    const { config, authorities } = this.#watched;
    const before = authorities.get(file.ca)?.history;
    if (before === undefined) return NO_CA_RECORDS;
    const source = { ...this.#source, files: [...this.#source.files, file] };
    const after = rebuildAuthority(config(), authorities, file.ca, source);
    const added = newRecords(after.history!.records, before.records);
    return { ...added, revocations: added.revocations.slice(0, MAX_BATCH) };
  }

  async #check(retriesTokens: boolean): Promise<boolean> {
    const { config, authorities, secret, changed, log } = this.#watched;
    const node = this.#watched.node();
    const stored = await this.#read(node);
    const source = { ...this.#source, ...stored, secret: secret() };
    const hasNewKey = source.nextKeys.scan(config().ca, retriesTokens);
    const isNew = this.#hasPassedDate() || hasNewKey || !isSame(source, this.#source);
    this.#source = source;
    if (isNew) this.#reloadFailures = rebuildAuthorities(config(), authorities, source, log);
    const choices = this.#datedChoices();
    if (isNew || choices !== this.#choices) {
      this.#choices = undefined;
      measureCas(this.#watched);
      await changed();
    }
    this.#choices = choices;
    if (node !== 'stopped') await this.#report(node);
    return isNew;
  }

  /** Whether the clock has crossed a date of a parent's CRL or a CA's expiry since the last call. */
  #hasPassedDate(): boolean {
    const sinceMs = this.#checkedMs;
    this.#checkedMs = Date.now();
    const histories = this.#cas().flatMap(({ history }) => history ?? []);
    const crlDates = histories
      .flatMap(({ crls }) => [...crls.values()].flat())
      .flatMap(({ isOwn, thisUpdateMs, nextUpdateMs }) =>
        isOwn ? [] : [thisUpdateMs, nextUpdateMs],
      );
    const expiries = histories.flatMap(({ certificates }) =>
      certificates.map((each) => each.notAfterMs),
    );
    return [...crlDates, ...expiries].some((atMs) => sinceMs < atMs !== this.#checkedMs < atMs);
  }

  /** Undefined while the database is unavailable, when a scheduled key must still take over. */
  async #read(node: OperatorView): Promise<StoredCas | undefined> {
    try {
      const stored = node === 'stopped' ? undefined : await this.#stored.read(node);
      this.#readError = undefined;
      return stored;
    } catch (error) {
      this.#readError = errorMessage(error);
      return undefined;
    }
  }

  /** Stores the records that only this node has, and which local keys it holds. */
  async #report({ command }: OperatorSide): Promise<void> {
    const waitsFor = new Map<string, readonly string[]>();
    for (const history of this.#cas().flatMap((ca) => ca.history ?? [])) {
      const unstored = newRecords(history.records, this.#source.records);
      if (Object.values(unstored).some(({ length }) => length > 0)) {
        const revocations = unstored.revocations.slice(0, MAX_BATCH);
        await command({ kind: 'add-ca-records', records: { ...unstored, revocations } });
      }
      for (const { ca, key, local, isDistributed } of history.successors) {
        if (local === undefined || isDistributed) continue;
        const result = await command({ kind: 'hold-ca-key', ca, key });
        if (result?.ok) waitsFor.set(key, result.value.waitsFor);
      }
    }
    const isWaiting = [...waitsFor.values()].some(({ length }) => length > 0);
    const status = isWaiting ? await command({ kind: 'status' }) : undefined;
    if (status?.ok) {
      const { members, names } = status.value;
      this.#namesByUrl = new Map(members.map(({ url, node }) => [url, names[node]]));
    }
    this.#waitsFor = waitsFor;
  }

  #cas(): readonly OpenedCa[] {
    return [...this.#watched.authorities.values()];
  }

  /** The parts of the policy that change with time: the issuing keys, and the alternate chains. */
  #datedChoices(): string {
    const nowMs = Date.now();
    const issuing = this.#cas().map((ca) => activeIssuer(ca, nowMs).id);
    const hasAlternate = this.#cas()
      .flatMap(withSuccessors)
      .map(({ alternate }) => alternate !== undefined && nowMs < alternate.expiresMs);
    return [...issuing, ...hasAlternate].join(' ');
  }
}

export function measureCas({
  authorities,
  metrics,
}: Pick<Watched, 'authorities' | 'metrics'>): void {
  const crlLengths = [...authorities.values()].map((ca) => {
    const { rootList } = ca.successors.at(-1) ?? ca;
    return rootList?.der.length ?? 0;
  });
  const usage = Math.max(...crlLengths) / MAX_PARENT_CRL_BYTES;
  metrics.set('akamu_limit_usage_ratio', usage, { limit: 'root_crl' });
  for (const [ca, authority] of authorities) {
    const { expiresMs, rootExpiresMs } = activeIssuer(authority, Date.now());
    const set = (certificate: 'issuing' | 'root', ms: number): void => {
      metrics.set('akamu_ca_expiry_timestamp_seconds', ms / 1000, { ca, certificate });
    };
    set('issuing', expiresMs);
    set('root', rootExpiresMs);
  }
}

function isSame(a: CaSource, b: CaSource): boolean {
  // A key may arrive before the secret that opens it.
  if (a.secret.fingerprint !== b.secret.fingerprint && a.files.length > 0) return false;
  return isDeepStrictEqual(
    [a.files, a.records, a.subordinates],
    [b.files, b.records, b.subordinates],
  );
}
