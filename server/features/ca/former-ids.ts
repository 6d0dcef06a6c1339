// Recognizes a CA whose `id` was edited. Certificates, revocations and later keys stay stored under
// the ID that they were made with, so the CA answers to all its IDs. A node knows them from its copies
// of first keys (key-copies.ts). Once a node has several IDs, it replicates a file for each, for the
// nodes that join later, still have the old `id`, or have yet to get a CA.
// Invariant: two IDs name one CA only if their first keys are the same issuer. An ID that is in the
// config file is never a former one.

import type { CaFile } from '../../../core/features/ca/files.ts';
import { toPem } from '../../../io/pki/pem.ts';
import type { Certificate } from '../../../io/pki/x509/certificate.ts';
import type { OpenedCa } from '../../ca/ca.ts';
import { isSameIssuer } from '../../ca/chain/chain.ts';
import type { KeyCopy } from '../../ca/files/ca-files.ts';
import type { CaHistory } from '../../ca/history/ca-history.ts';
import { readableCertificates } from '../../ca/history/chain-record.ts';
import type { Config } from '../../config/config.ts';
import type { ShareFile } from './file-sharer.ts';
import type { Authorities } from './issuers.ts';
import { sharedCopy } from './key-copies.ts';
import { type CaMetadata, decodeOwner, pseudoId } from './stored-format.ts';

/** The first key and the former IDs of the CA `id`, whose `cert_file` has `current`. */
export function identify(
  config: Config,
  id: string,
  current: Certificate,
  files: readonly CaFile[],
  local: CaMetadata,
): Pick<CaHistory, 'first' | 'formerIds'> {
  const copyOf = (name: string) => sharedCopy(name, files) ?? local.keyCopy(name);
  const unused = [...new Set([...local.idsWithKeyCopy, ...replicatedIds(files)])]
    .filter((name) => config.ca.every((ca) => ca.id !== name))
    .sort();
  // Under `forbid_key_replication`, a replaced first key is not shared again under the new ID.
  const [linked] = readableCertificates(idFile(id, files) ?? { pem: '' });
  const inherited = unused
    .flatMap((name) => sharedCopy(name, files) ?? [])
    .find((copy) => linked !== undefined && certifies(copy, linked));
  // At its first start under a new ID, a CA whose files were once replaced needs the old copy.
  const previous = unused.find((name) =>
    local.certificates.get(name)?.some((pem) => certifies({ pem }, current)),
  );
  const first =
    sharedCopy(id, files) ??
    inherited ??
    local.keyCopy(id) ??
    (previous === undefined ? undefined : copyOf(previous));
  const original = (first && readableCertificates(first)[0]) ?? current;
  const formerIds = unused.filter((name) => {
    const copy = copyOf(name) ?? idFile(name, files);
    return copy !== undefined && certifies(copy, original);
  });
  return { first, formerIds };
}

/** The files that tie a CA's IDs to its first key. */
export function idFiles({ id, formerIds, issuer }: OpenedCa): readonly CaFile[] {
  const pem = toPem('CERTIFICATE', issuer.certificate.der);
  return [id, ...formerIds].map((each) => ({ ca: pseudoId(each, 'id'), pem, atMs: 0 }));
}

/** Replicates those of them that are not among the `stored` files. */
export async function shareIds(
  authorities: Authorities,
  stored: readonly CaFile[],
  share: ShareFile,
): Promise<void> {
  const files = [...authorities.values()].flatMap(idFiles);
  // Every node of the cluster has the only CA.
  for (const file of files.length > 1 ? files : []) {
    if (stored.every(({ ca }) => ca !== file.ca)) await share(file.ca, file);
  }
}

/** The IDs that have such a file. */
export function replicatedIds(files: readonly CaFile[]): readonly string[] {
  const owners = files.map(({ ca }) => decodeOwner(ca)).filter(({ role }) => role === 'id');
  return [...new Set(owners.map(({ id }) => id))];
}

function idFile(id: string, files: readonly CaFile[]): CaFile | undefined {
  return files.find(({ ca }) => ca === pseudoId(id, 'id'));
}

function certifies(copy: KeyCopy, issuer: Certificate): boolean {
  const [certificate] = readableCertificates(copy);
  return certificate !== undefined && isSameIssuer(certificate, issuer);
}
