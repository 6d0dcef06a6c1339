// What the `akamu ca` commands publish, for tests that choose the time.

import type { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import { toPem } from '../../../io/pki/pem.ts';
import type { RevokedEntry } from '../../../io/pki/x509/crl.ts';
import { generateCaKey } from '../../../io/pki/x509/keys.ts';
import type { Signer } from '../../../io/pki/x509/signer.ts';
import { CRL_LABEL } from '../chain/root-crl.ts';
import { newRoot, switchRoot } from '../changes/new-root.ts';
import { filesToPublish, type Proposal, verify } from '../changes/proposal.ts';
import { beginCeremony, renew, signCrl } from '../changes/renewal.ts';
import { type AuthorityConfig, caPaths } from '../config.ts';
import type { LaterFile } from '../files/ca-files.ts';
import { firstSecret } from '../files/cluster-secret-file.ts';
import { loadIfPresent } from '../files/open.ts';
import { buildKeyHistory, latestGeneration } from '../history/key-history.ts';
import { NO_HISTORY, type TestContext } from './open-ca.ts';

/** The files of a renewal at `caContext.nowMs`, on top of `caContext.later`. Throws CaError. */
export function renewalFiles(
  config: AuthorityConfig,
  caContext: TestContext,
  hasNewKey = false,
): readonly LaterFile[] {
  const newKey = hasNewKey ? generateCaKey(config.keyType, caContext.random) : undefined;
  return filesOf(config, caContext, renew(begin(config, caContext), config, caContext, { newKey }));
}

export function newRootFiles(
  config: AuthorityConfig,
  caContext: TestContext,
  rootKey: Signer = generateCaKey(config.keyType, caContext.random),
): readonly LaterFile[] {
  const keys = { rootKey, key: generateCaKey(config.keyType, caContext.random) };
  return filesOf(config, caContext, newRoot(begin(config, caContext), config, caContext, keys));
}

export function switchFiles(config: AuthorityConfig, caContext: TestContext): readonly LaterFile[] {
  const { history } = open(config, caContext);
  return filesOf(config, caContext, switchRoot(latestGeneration(history), false));
}

function filesOf(
  config: AuthorityConfig,
  caContext: TestContext,
  proposal: Proposal,
): readonly LaterFile[] {
  const { history, secret } = open(config, caContext);
  verify(proposal, history, caContext.nowMs);
  const files = filesToPublish(proposal, { history, secret, later: caContext.later });
  return files.map((file) => ({ ...file, atMs: caContext.nowMs }));
}

/** The root's next CRL, with these entries added. */
export function rootListFile(
  config: AuthorityConfig,
  caContext: TestContext,
  revoked: readonly RevokedEntry[] = [],
): LaterFile {
  const list = signCrl(begin(config, caContext), caContext.nowMs, revoked);
  return { atMs: caContext.nowMs, pem: toPem(CRL_LABEL, list) };
}

function begin(config: AuthorityConfig, caContext: TestContext) {
  return beginCeremony(config, open(config, caContext).history, caPaths(config).rootKey);
}

function open(config: AuthorityConfig, caContext: TestContext) {
  const files = loadIfPresent(caPaths(config), caContext.nowMs)!;
  const secret: ClusterSecret = caContext.secret ?? firstSecret(files.issuer.key);
  const history = buildKeyHistory(config.id, files, { ...NO_HISTORY, ...caContext, secret });
  return { secret, history };
}
