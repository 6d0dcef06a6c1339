// Brings a database that may have gone back up to date with the node's history, before the core boots.
// Invariant: the loss is stored before the replay changes anything, so a crash cannot hide it.

import { randomBytes } from 'node:crypto';
import { type KeyedHash, keyedHash } from '../../../core/crdt/digest.ts';
import { countWithdrawals, summarize } from '../../../core/features/journal/withdrawals.ts';
import { SOME_OPERATOR } from '../../../core/features/operators/journal-rule.ts';
import { explanationText } from '../../../core/lib/explanation.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { addEntry, type JournalEntries, type Withdrawal } from '../../../core/runtime/journal.ts';
import type { Log } from '../../../io/log.ts';
import { sha256 } from '../../../io/pki/crypto/primitives.ts';
import { withoutTokens } from '../../../io/pki/signer/sealed-secret.ts';
import type { Progress } from '../../../io/progress.ts';
import type { Store } from '../../../io/store/store.ts';
import { readSecretFile } from '../../ca/files/cluster-secret-file.ts';
import type { Config } from '../../config/config.ts';
import { loadIdentity } from '../../node/identity.ts';
import { replayInto } from '../../node/journal/replay.ts';
import { readStamp, type StampedStore } from '../../node/journal/stamped-store.ts';
import { clusterSecretFile } from '../ca/settings/cas.ts';
import { SECRET_FINGERPRINT } from '../cluster/node-secret.ts';
import { digestKey } from '../cluster/options.ts';
import { applyRequest } from './forgetting.ts';
import { expectedIn, type History } from './history.ts';
import { describeLoss, discardDigest, findLoss, saveLoss } from './loss.ts';

const PROGRESS_MS = 2_000;

/** Returns the history that is still open, and a summary of what was put back in force. */
export async function recover(
  config: Config,
  store: StampedStore,
  history: History,
  wasInUse: boolean,
  log: Log,
): Promise<{ readonly history: History; readonly reapplied: string }> {
  const loss = await findLoss(expectedIn(history), store, wasInUse);
  if (loss) {
    await saveLoss(store, loss);
    log.warn('node', `the database has lost ${describeLoss(loss)}`);
  }
  if (wasInUse || (await readStamp(store)).isMixed) await discardDigest(store);
  const entries = await applyRequest(store, history, (warning) =>
    log.warn('node', explanationText(warning)),
  );
  // The damaged lines may have been the only ones of an operator.
  if (history.damaged.length > 0) addEntry(SCHEMA, entries, SOME_OPERATOR);
  const hash = await findDigestHash(config, store);
  const withdrawals = await replayAll(store, entries, logProgress(log), hash, history.reached);
  if (loss)
    await saveLoss(store, { ...loss, reapplied: countWithdrawals(withdrawals, loss.reapplied) });
  const reapplied = summarize(withdrawals);
  return { history: { ...history, entries, lost: loss?.records ?? [] }, reapplied };
}

/** Assumes the worst of a journal that cannot be read: the database went back, and had an operator. */
export async function recoverWithoutJournal(
  config: Config,
  store: StampedStore,
  unsaved?: JournalEntries,
): Promise<void> {
  const entries: JournalEntries = new Map(unsaved);
  addEntry(SCHEMA, entries, SOME_OPERATOR);
  await replayAll(store, entries, () => {}, await findDigestHash(config, store));
}

/** A database without its journal may be a copy, whose writes must not pass for the original's. */
export async function takeNewOrigin(store: StampedStore): Promise<void> {
  await replayAll(store, new Map(), () => {});
}

async function replayAll(
  store: StampedStore,
  entries: JournalEntries,
  progress: Progress,
  hash?: KeyedHash,
  reached?: number,
): Promise<readonly Withdrawal[]> {
  const boot = randomBytes(4).toString('hex');
  await store.mark(boot, reached);
  const { replica } = await loadIdentity(store, SCHEMA, boot);
  return replayInto(store, replica, entries, progress, hash);
}

function logProgress(log: Log): Progress {
  let loggedMs = performance.now();
  return (done, total) => {
    if (performance.now() - loggedMs < PROGRESS_MS) return;
    loggedMs = performance.now();
    log.info('node', 'replaying the journal', { done, total });
  };
}

/**
 * The hash of the database's digest, if the cluster secret's file has its secret, so that a replay can
 * keep that digest. It never logs in to a token, which counts wrong PINs.
 */
async function findDigestHash(
  config: Config,
  store: Pick<Store, 'meta'>,
): Promise<KeyedHash | undefined> {
  const fingerprint = (await store.meta()).get(SECRET_FINGERPRINT);
  if (fingerprint === undefined) return undefined;
  try {
    const saved = readSecretFile(clusterSecretFile(config), withoutTokens(config.ca));
    if (!saved?.secret.includes(fingerprint)) return undefined;
    return keyedHash(digestKey(saved.secret), sha256);
  } catch {
    // `openSecret` reports a file that is unusable.
    return undefined;
  }
}
