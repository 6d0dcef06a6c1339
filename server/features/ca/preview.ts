// Opens a CA as the next start would, for `akamu config check`.
// Invariant: it writes and signs nothing, and never logs in to a token, which a wrong PIN can lock.
// A key that is out of reach is represented by its public half.

import type { NameConstraints } from '../../../core/lib/names/name-constraints.ts';
import { pendingPath } from '../../../io/files/durable-files.ts';
import { sequence } from '../../../io/pki/der.ts';
import { isTokenUri } from '../../../io/pki/signer/token-uri.ts';
import type { Certificate } from '../../../io/pki/x509/certificate.ts';
import { readExtensions } from '../../../io/pki/x509/extension-reader.ts';
import { isSignedBy } from '../../../io/pki/x509/signed-by.ts';
import type { Signer } from '../../../io/pki/x509/signer.ts';
import type { OpenedCa } from '../../ca/ca.ts';
import { constraintsIn } from '../../ca/chain/limits.ts';
import { nameConstraints, withoutPlaceholders } from '../../ca/chain/name-constraints.ts';
import { type AuthorityConfig, caPaths } from '../../ca/config.ts';
import type { CaFiles } from '../../ca/files/ca-files.ts';
import { requireSame, requireUnused } from '../../ca/files/database-match.ts';
import { matchFiles, requireNeither } from '../../ca/files/open.ts';
import { publicHalf, readCertFile, withFileName } from '../../ca/files/read.ts';
import { readableCertificates } from '../../ca/history/chain-record.ts';
import type { Config } from '../../config/config.ts';
import { knownCa, refuseEmptyMember, refuseMarkedCa } from './existing.ts';
import { type CaInputs, type FilesByCa, loadForStart } from './loader.ts';
import type { CaConfig } from './settings/cas.ts';

/** Undefined if the CA has no files. Throws CaError. */
export function previewFiles(
  ca: AuthorityConfig | CaConfig,
  key: Signer | 'locked' | undefined,
  nowMs: number,
): CaFiles | undefined {
  const paths = caPaths(ca);
  // A start completes an interrupted creation.
  const cert =
    readCertFile('cert_file', paths.cert) ??
    (key && readCertFile('cert_file', pendingPath(paths.cert)));
  const signer = key === 'locked' ? lowestKey(cert?.certificates ?? []) : key;
  if (signer && cert) return withFileName(paths.cert, () => matchFiles(paths, signer, cert, nowMs));
  requireNeither(paths, signer, cert);
  refuseMarkedCa(ca);
  return undefined;
}

/** Undefined if the CA has yet to be created. Throws CaError if it must not be, or cannot be opened. */
export function previewCa(
  config: Config,
  ca: CaConfig,
  onDisk: FilesByCa,
  inputs: CaInputs,
  nowMs: number,
): OpenedCa | undefined {
  const known = knownCa(config, ca.id, inputs);
  const files = onDisk.get(ca.id);
  if (files === undefined) {
    refuseEmptyMember(config, ca, inputs.metadata);
    requireUnused(known, ca.id, caPaths(ca));
    return undefined;
  }
  requireSame(known, ca.id, caPaths(ca), files);
  const hasLockedKeys = inputs.secret === undefined || ca.nextKeyFiles.some(isTokenUri);
  const standIns = () =>
    inputs.files.flatMap(readableCertificates).flatMap((each) => publicHalf(each) ?? []);
  const nextKeys = hasLockedKeys ? { of: standIns } : inputs.nextKeys;
  return loadForStart(config, ca, onDisk, { ...inputs, nextKeys }, nowMs);
}

/** The name constraints that a new CA would get. */
export function plannedConstraints(ca: CaConfig): readonly NameConstraints[] {
  const extensions = readExtensions(sequence(...nameConstraints(ca.nameConstraints)), 'the CA');
  return constraintsIn({ extensions }).map(({ names }) => withoutPlaceholders(names));
}

/** The issuing key, going by the certificates alone, which may be in any order. */
function lowestKey(chain: readonly Certificate[]): Signer | undefined {
  const isParent = (upper: Certificate) =>
    chain.some((each) => each !== upper && isSignedBy(each, upper));
  const lowest = chain.find((each) => !isParent(each)) ?? chain[0];
  return lowest && publicHalf(lowest);
}
