// The state of a CA after renewals: its files plus everything signed for it later. A new
// certificate for the same key, including the root's, replaces the old one. A new key creates a
// successor ("heir"): a separate CA with its own CRLs under the same root. The first key is kept,
// because it signs the CRLs for older certificates.
// Invariant: anything not signed by the parent certificate is ignored.

import { activationMs } from '../../core/ca/rollover.ts';
import { equalBytes, toHex } from '../../core/lib/bytes.ts';
import type { ClusterSecret } from '../../io/identity/cluster-secret.ts';
import type { Certificate } from '../x509/certificate.ts';
import { type Issuer, makeIssuer } from '../x509/issuer.ts';
import { attempt } from '../x509/refusal.ts';
import type { Signer } from '../x509/signer.ts';
import { isSelfIssued, isSignedBy } from './chain.ts';
import { chainDoubts, type Doubt } from './chain-doubts.ts';
import { belongsTogether, certificatesIn } from './checks.ts';
import { firstSecret } from './cluster-secret-file.ts';
import type { CaFiles, LaterFile, Replacement } from './maker.ts';
import { withRevocations } from './revoked-key.ts';
import { isNextList, rootListIn } from './root-list.ts';
import { unsealKey } from './sealed-key.ts';

export interface Heir {
  /** Distinguishes the successors of one CA. */
  readonly tag: string;
  /** When it starts to issue, which leaves time for it to reach every node. */
  readonly sinceMs: number;
  readonly files: CaFiles;
}

export interface Succession {
  readonly files: CaFiles;
  /** Oldest first. */
  readonly heirs: readonly Heir[];
  readonly replacement?: Replacement;
}

/** Where the keys of successors come from. */
export interface SuccessorKeys {
  readonly secret?: ClusterSecret | undefined;
  /** The key in `key_file`, if that is no longer the first one. */
  readonly own?: Signer;
}

/** The files of a CA with everything that was signed for it since. */
export function succession(
  files: CaFiles,
  later: readonly LaterFile[],
  keys: SuccessorKeys = {},
): Succession {
  return withRevocations(applyAll(files, later, keys), files, later);
}

function applyAll(files: CaFiles, later: readonly LaterFile[], keys: SuccessorKeys): Succession {
  const sorted = [...later].sort((a, b) => a.atMs - b.atMs || (a.pem < b.pem ? -1 : 1));
  const { files: last, heirs } = sorted.reduce(
    (before: Succession, each) => {
      const reading = attempt('it', () => succeed(before, each, keys));
      return reading.ok ? reading.value : before;
    },
    { files, heirs: [] },
  );
  if (last === files) return { files, heirs };
  const { issuer, above } = last;
  const doubts = (nowMs: number): readonly Doubt[] => {
    return chainDoubts([issuer.certificate, ...above], nowMs);
  };
  const withRoot = heirs.map((heir) => ({ ...heir, files: { ...heir.files, above } }));
  return { files: { ...last, doubts }, heirs: withRoot };
}

/** Throws Refusal or DerError if the file is malformed, since any node can add one. */
function succeed(before: Succession, later: LaterFile, keys: SuccessorKeys): Succession {
  const { files, heirs } = before;
  const top = files.above.at(-1);
  if (top === undefined) return before;
  const [certificate] = certificatesIn(later.pem);
  if (certificate === undefined) {
    const list = rootListIn(later.pem, top);
    const isNext = list !== undefined && isNextList(list, files.rootList);
    return isNext ? { files: { ...files, rootList: list }, heirs } : before;
  }
  if (isSelfIssued(certificate)) {
    const isNext = isSignedBy(certificate, top) && certificate.notAfterMs > top.notAfterMs;
    const above = [...files.above.slice(0, -1), certificate];
    return isNext && isSelfIssued(top) ? { files: { ...files, above }, heirs } : before;
  }
  if (!isSignedBy(certificate, files.above[0]!)) return before;
  const renewed = renewal(files.issuer, certificate);
  if (renewed !== undefined) return { files: { ...files, issuer: renewed }, heirs };
  const renewedHeirs = heirs.map((heir) => {
    const issuer = renewal(heir.files.issuer, certificate);
    return issuer && { ...heir, files: { ...heir.files, issuer } };
  });
  if (renewedHeirs.some((heir) => heir !== undefined)) {
    return { files, heirs: heirs.map((heir, at) => renewedHeirs[at] ?? heir) };
  }
  const key = keyFor(certificate, later, files.issuer.key, keys);
  if (key === undefined) return before;
  const issuer = makeIssuer(key, certificate.der);
  const tag = toHex(issuer.keyId).slice(0, 8);
  const heir = { tag, sinceMs: activationMs(later.atMs), files: { issuer, above: files.above } };
  return { files, heirs: [...heirs, heir] };
}

/** The issuer with a new certificate for the same key. The later expiry wins. */
function renewal(issuer: Issuer, certificate: Certificate): Issuer | undefined {
  const next = makeIssuer(issuer.key, certificate.der);
  if (!belongsTogether(next)) return undefined;
  return certificate.notAfterMs > issuer.certificate.notAfterMs ? next : issuer;
}

function keyFor(
  certificate: Certificate,
  { key: sealed }: LaterFile,
  first: Signer,
  { secret, own }: SuccessorKeys,
): Signer | undefined {
  if (own !== undefined && equalBytes(own.publicKey.spki, certificate.spki)) return own;
  if (sealed === undefined) return undefined;
  // Earlier releases sealed under the CA's own first key, even if it was not the default CA.
  const key = secret && unsealKey(secret, certificate, sealed);
  return key ?? unsealKey(firstSecret(first), certificate, sealed);
}
