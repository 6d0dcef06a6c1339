// Reads a CA's keys and certificates from their files and checks that they form a usable CA.
// Invariant: a CA that passes may sign certificates and CRLs, and matches its key.
// Never here: locating or creating the files, or building the chain (chain/chain.ts).

import { equalBytes } from '../../../core/lib/bytes.ts';
import { withContext, withPrefix } from '../../../core/lib/explanation.ts';
import { FileError, readFileBytes } from '../../../io/files/operator-file.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import {
  certificatesAndCrls,
  readCertificates,
  readPrivateKey,
} from '../../../io/pki/credentials.ts';
import { fromPem, toPem } from '../../../io/pki/pem.ts';
import { openSigner } from '../../../io/pki/signer/open.ts';
import type { KeyAccess } from '../../../io/pki/signer/password.ts';
import { type Certificate, parseCertificate } from '../../../io/pki/x509/certificate.ts';
import {
  allowsUsage,
  findExtension,
  readBasicConstraints,
} from '../../../io/pki/x509/extension-reader.ts';
import { type Issuer, makeIssuer } from '../../../io/pki/x509/issuer.ts';
import type { KeyType } from '../../../io/pki/x509/key-type.ts';
import { type CaKey, readCaKey } from '../../../io/pki/x509/keys.ts';
import { keyTypeOf, readPublicKey } from '../../../io/pki/x509/public-key.ts';
import { attempt, explainReading } from '../../../io/pki/x509/refusal.ts';
import { type Signer, SignerUnavailable, verifierOf } from '../../../io/pki/x509/signer.ts';
import { CaError } from '../config.ts';

/** The certificates in file order, and the file's text as plain PEM. */
export interface CertFile {
  readonly certificates: readonly Certificate[];
  readonly pem: string;
}

/** Opens a CA's key from its setting; undefined if there is no such key. Throws CaError. */
export function openKey(label: string, location: string, access: KeyAccess): Signer | undefined {
  try {
    return openSigner(location, access);
  } catch (error) {
    if (!(error instanceof OperatorError)) throw error;
    throw new CaError(withPrefix(`${label} `, error), {
      cause: error.cause ?? error,
      file: location,
    });
  }
}

/** Reads an unencrypted key; undefined if the file does not exist. `label` names the setting. */
export function readKeyFile(label: string, path: string): CaKey | undefined {
  const pem = plainPem(label, () => readPrivateKey(path));
  if (pem === undefined) return undefined;
  const reading = readCaKey(pem);
  if (reading.ok) return reading.value;
  throw new CaError(withContext(`${label} ${path}`, explainReading(reading)), { file: path });
}

/** Reads one or more certificates; undefined if the file does not exist. */
export function readCertFile(
  label: string,
  path: string,
  read = () => readCertificates(path),
): CertFile | undefined {
  const pem = plainPem(label, read);
  if (pem === undefined) return undefined;
  const reading = attempt('the certificate', () => parseCertificates(pem));
  if (reading.ok) return { certificates: reading.value, pem };
  throw new CaError(withContext(`${label} ${path}`, explainReading(reading)), { file: path });
}

/** Like `readCertFile`, but the file may also have only CRLs. */
export function readGivenFile(path: string): CertFile | undefined {
  return readCertFile('the file', path, () => {
    const bytes = readFileBytes(path);
    const items = certificatesAndCrls(path, bytes);
    const hasOnlyCrls = items.length > 0 && items.every(({ kind }) => kind === 'CRL');
    if (!hasOnlyCrls) return readCertificates(path, bytes);
    return items.map(({ label, der }) => toPem(label, der)).join('');
  });
}

/** Throws X509Refusal or DerError. */
export function parseCertificates(pem: string): readonly Certificate[] {
  const blocks = fromPem(pem).filter(({ label }) => label === 'CERTIFICATE');
  return blocks.map(({ der }) => parseCertificate(der));
}

/** Turns a malformed certificate into a CaError that names its file. */
export function withFileName<T>(certFile: string, read: () => T): T {
  const reading = attempt('a certificate', read);
  if (reading.ok) return reading.value;
  throw new CaError(withContext(certFile, explainReading(reading)));
}

function plainPem(label: string, read: () => string): string | undefined {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof FileError)) throw error;
    if (error.code === 'ENOENT') return undefined;
    throw new CaError(withPrefix(`${label} `, error), { cause: error, file: error.file });
  }
}

/** Pairs a key with whichever of the certificates matches it. */
export function matchIssuer(
  key: Signer,
  certificates: readonly Certificate[],
  keyPath: string,
  certPath: string,
): Issuer {
  const own = certificates.find(({ spki }) => equalBytes(key.publicKey.spki, spki));
  if (own !== undefined) return makeIssuer(key, own.der);
  throw new CaError({
    problem: `no certificate in ${certPath} matches the key in ${keyPath}`,
    fix: "restore the matching certificate, or the intermediate CA's key",
  });
}

export function keyMatchesCertificate({ key, certificate }: Issuer): boolean {
  return equalBytes(key.publicKey.spki, certificate.spki);
}

/** `parents`: its parent certificates, which a renewal needs. */
export function checkIssuing(
  certificate: Certificate,
  path: string,
  nowMs: number,
  parents: readonly Certificate[] = [],
): void {
  checkCa(certificate, path);
  const { notAfterMs } = certificate;
  if (notAfterMs > nowMs) return;
  const isOver = parents.some((each) => each.notAfterMs <= nowMs);
  const fix = isOver
    ? 'its issuer has expired too: ' +
      'run akamu ca renew to renew both, then have clients trust the new root certificate'
    : 'run akamu ca renew, or have the parent CA sign a request from akamu ca csr';
  throw new CaError({
    problem: `${path}: the certificate expired at ${new Date(notAfterMs).toISOString()}`,
    fix: `${fix} (also check this machine's clock)`,
  });
}

/** Throws CaError unless the certificate may sign certificates and CRLs. */
export function checkCa({ extensions }: Certificate, path: string): void {
  const constraints = findExtension(extensions, 'basicConstraints');
  if (constraints === undefined || !readBasicConstraints(constraints.value).ca) {
    throw new CaError(`${path}: not a CA certificate (basicConstraints must have CA:TRUE)`);
  }
  for (const name of ['keyCertSign', 'crlSign'] as const) {
    if (!allowsUsage(extensions, name)) {
      throw new CaError({
        problem: `${path}: the certificate's keyUsage is missing ${name}`,
        fix: 'reissue it with that usage',
      });
    }
  }
}

/** Stands in for a private key that is out of reach. Undefined if its type is not supported. */
export function publicHalf({ spki }: Certificate): Signer | undefined {
  const key = readPublicKey(spki);
  if (!key.ok) return undefined;
  const sign = (): never => {
    throw new SignerUnavailable('a preview cannot sign');
  };
  const verifier = verifierOf(keyTypeOf(key.value) as KeyType, key.value);
  return { ...verifier, sign, signAsync: sign, seed: () => new Uint8Array(32) };
}
