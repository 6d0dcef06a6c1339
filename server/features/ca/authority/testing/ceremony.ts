// What `akamu ca renew` and `akamu ca root-list` publish, for tests that choose the time.

import type { ClusterSecret } from '../../../../../io/peer/identity/cluster-secret.ts';
import { toPem } from '../../../../../io/pki/pem.ts';
import type { RevokedEntry } from '../../../../../io/pki/x509/crl.ts';
import { generateCaKey } from '../../../../../io/pki/x509/keys.ts';
import { firstSecret } from '../cluster-secret-file.ts';
import { type CaConfig, caPaths } from '../config.ts';
import type { CaContext, LaterFile } from '../create.ts';
import { loadIfPresent } from '../files.ts';
import { buildKeyHistory } from '../issuers.ts';
import { filesToPublish, verify } from '../proposal.ts';
import { beginCeremony, renew, signCrl } from '../renewal.ts';
import { CRL_LABEL } from '../root-list.ts';

/** The files of a renewal at `caContext.nowMs`, on top of `caContext.later`. Throws CaError. */
export function renewalFiles(
  config: CaConfig,
  caContext: CaContext,
  hasNewKey = false,
): readonly LaterFile[] {
  const { ceremony, secret } = begin(config, caContext);
  const { history } = ceremony;
  const newKey = hasNewKey ? generateCaKey(config.keyType, caContext.random) : undefined;
  const proposal = renew(ceremony, config, caContext, { newKey });
  verify(proposal, history, caContext.nowMs);
  const files = filesToPublish(proposal, { history, secret, later: caContext.later });
  return files.map((file) => ({ ...file, atMs: caContext.nowMs }));
}

/** The root's next CRL, with these entries added. */
export function rootListFile(
  config: CaConfig,
  caContext: CaContext,
  revoked: readonly RevokedEntry[] = [],
): LaterFile {
  const list = signCrl(begin(config, caContext).ceremony, caContext.nowMs, revoked);
  return { atMs: caContext.nowMs, pem: toPem(CRL_LABEL, list) };
}

function begin(config: CaConfig, caContext: CaContext) {
  const paths = caPaths(config);
  const files = loadIfPresent(paths)!;
  const secret: ClusterSecret = caContext.secret ?? firstSecret(files.issuer.key);
  const history = buildKeyHistory(config.id, files, { ...caContext, secret });
  return { secret, ceremony: beginCeremony(config, history, paths.rootKey) };
}
