// Checks a file before it is added to a CA, because it is then stored and replicated permanently.
// Invariant: every PEM block is a certificate, CRL, CSR or chain record, and belongs to that CA.
// Only the chain record for a new key cannot be verified yet, and is checked for its form.
// Never here: which of the stored files take effect (derive.ts).

import { CHAIN_LABEL } from '../../../core/features/ca/files.ts';
import { withSuccessors } from '../../../core/features/ca/rollover.ts';
import { equalBytes } from '../../../core/lib/bytes.ts';
import type { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import { fromPem, type PemBlock } from '../../../io/pki/pem.ts';
import {
  type Certificate,
  formatSubject,
  parseCertificate,
} from '../../../io/pki/x509/certificate.ts';
import { splitCsr } from '../../../io/pki/x509/csr-parts.ts';
import { attempt } from '../../../io/pki/x509/refusal.ts';
import { isSignedBy } from '../../../io/pki/x509/signed-by.ts';
import type { Signer } from '../../../io/pki/x509/signer.ts';
import type { OpenedCa } from '../ca.ts';
import { readParentCrl } from '../chain/parent-crl.ts';
import { CRL_LABEL } from '../chain/root-crl.ts';
import { CSR_LABEL } from '../changes/external-parent.ts';
import type { NewFile } from '../changes/proposal.ts';
import type { LaterFile } from '../files/ca-files.ts';
import {
  certificateId,
  parseChainRecord,
  readableCertificates,
  SIGNATURE_LABEL,
} from './chain-record.ts';
import { unsealKey } from './sealed-key.ts';

/** What a new file may refer to. */
interface Known {
  readonly certificates: readonly Certificate[];
  /** The certificates that the stored chain records name, including those still to come. */
  readonly announced: ReadonlySet<string>;
  readonly localKeys: readonly Pick<Certificate, 'spki'>[];
  /** Whether the file or `next_key_files` has the private key for this public key. */
  readonly hasKeyFor: (spki: Uint8Array) => boolean;
}

/** Why a file cannot be added to this CA, or undefined if it can. `stored`: its earlier files. */
export function uploadError(
  file: NewFile,
  ca: OpenedCa,
  stored: readonly LaterFile[],
  secret: ClusterSecret,
  nextKeys: readonly Signer[],
): string | undefined {
  const { pem, key } = file;
  const localKeys = nextKeys.map(({ publicKey }) => publicKey);
  const known: Known = {
    certificates: possibleSigners(ca, stored),
    announced: new Set(stored.flatMap((each) => parseChainRecord(each.pem)?.certificates ?? [])),
    hasKeyFor: (spki) =>
      localKeys.some((each) => equalBytes(each.spki, spki)) ||
      (key !== undefined && unsealKey(secret, { spki }, key) !== undefined),
    localKeys,
  };
  const blocks = fromPem(pem);
  if (blocks.length === 0) return 'it is not in PEM format';
  if (blocks[0]!.label === CHAIN_LABEL) return chainRecordError(file, blocks, known);
  const errors = blocks.map((block) => {
    const reading = attempt(`its ${block.label} block`, () => blockError(block, known));
    return reading.ok ? reading.value : reading.reason;
  });
  return errors.find((error) => error !== undefined);
}

/** The CA's certificates, including those of a new chain, which are stored one by one. */
export function possibleSigners(
  ca: OpenedCa,
  stored: readonly LaterFile[],
): readonly Certificate[] {
  const others = [...chainsOf(ca), ...stored].flatMap(readableCertificates);
  return [...(ca.history?.certificates ?? []), ...others];
}

/** Throws X509Refusal or DerError if the block is malformed. */
function blockError({ label, der }: PemBlock, known: Known): string | undefined {
  switch (label) {
    case 'CERTIFICATE':
      return certificateError(parseCertificate(der), known);
    case CRL_LABEL: {
      const crl = readParentCrl({ der, receivedMs: 0 }, known.certificates);
      return crl ? undefined : "the CRL was not signed by a certificate in this CA's chain";
    }
    case CSR_LABEL:
      return known.hasKeyFor(splitCsr(der).spki) ? undefined : 'the CSR comes without its key';
    default:
      return `it has an unexpected ${label} block`;
  }
}

function certificateError(certificate: Certificate, known: Known): string | undefined {
  const { certificates, announced, hasKeyFor } = known;
  if (announced.has(certificateId(certificate))) return undefined;
  if (certificates.some(({ der }) => equalBytes(der, certificate.der))) return undefined;
  const what = `the certificate of ${formatSubject(certificate)}`;
  if (!certificates.some((issuer) => isSignedBy(certificate, issuer))) {
    return `${what} was not signed by a certificate in this CA's chain`;
  }
  const isRenewal = certificates.some(({ spki }) => equalBytes(spki, certificate.spki));
  return isRenewal || hasKeyFor(certificate.spki)
    ? undefined
    : `${what} is not for a key of this CA`;
}

/** The record for a new key precedes its certificate, so it can only be verified when it is used. */
function chainRecordError(
  { pem, key }: NewFile,
  [, signature, ...rest]: readonly PemBlock[],
  { certificates, localKeys }: Known,
): string | undefined {
  const record = parseChainRecord(pem);
  if (record === undefined || signature?.label !== SIGNATURE_LABEL || rest.length > 0) {
    return 'the chain record is malformed';
  }
  if (key !== undefined || [...certificates, ...localKeys].some(record.isSignedBy))
    return undefined;
  return 'the chain record was not signed by a key of this CA';
}

function chainsOf(ca: OpenedCa): readonly { readonly pem: string }[] {
  return withSuccessors(ca).map(({ chainPem, rootPem, alternate }) => ({
    pem: [chainPem, rootPem, alternate?.chainPem, alternate?.rootPem].join(''),
  }));
}
