// What `akamu ca renew` and `akamu ca root-list` publish, for tests that choose the time.

import type { ClusterSecret } from '../../../../../io/peer/identity/cluster-secret.ts';
import { toPem } from '../../../../../io/pki/pem.ts';
import type { RevokedEntry } from '../../../../../io/pki/x509/crl.ts';
import { generateCaKey } from '../../../../../io/pki/x509/keys.ts';
import { firstSecret } from '../cluster-secret-file.ts';
import { type CaConfig, caPaths } from '../config.ts';
import type { CaDoor, LaterFile } from '../create.ts';
import { loadIfPresent } from '../files.ts';
import { succession } from '../issuers.ts';
import { filesOf, verify } from '../proposal.ts';
import { beginCeremony, renew, signList } from '../renewal.ts';
import { CRL_LABEL } from '../root-list.ts';

/** The files of a renewal at `door.nowMs`, on top of `door.later`. Throws CaError. */
export function renewalFiles(
  config: CaConfig,
  door: CaDoor,
  hasNewKey = false,
): readonly LaterFile[] {
  const { ceremony, secret } = begin(config, door);
  const { whole } = ceremony;
  const newKey = hasNewKey ? generateCaKey(config.keyType, door.random) : undefined;
  const proposal = renew(ceremony, config, door, { newKey });
  verify(proposal, whole, door.nowMs);
  const files = filesOf(proposal, { whole, secret, later: door.later });
  return files.map((file) => ({ ...file, atMs: door.nowMs }));
}

/** The root's next CRL, with these entries added. */
export function rootListFile(
  config: CaConfig,
  door: CaDoor,
  revoked: readonly RevokedEntry[] = [],
): LaterFile {
  const list = signList(begin(config, door).ceremony, door.nowMs, revoked);
  return { atMs: door.nowMs, pem: toPem(CRL_LABEL, list) };
}

function begin(config: CaConfig, door: CaDoor) {
  const paths = caPaths(config);
  const files = loadIfPresent(paths)!;
  const secret: ClusterSecret = door.secret ?? firstSecret(files.issuer.key);
  const whole = succession(files, door.later ?? [], { secret });
  return { secret, ceremony: beginCeremony(config, whole, paths.rootKey) };
}
