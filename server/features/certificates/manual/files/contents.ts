// Finds certificates and keys among the parts of a file.
// Invariant: a key belongs to a certificate only if their public keys match.

import { equalBytes } from '../../../../../core/lib/bytes.ts';
import { FileError } from '../../../../../io/files/operator-file.ts';
import { unlessThrown } from '../../../../../io/operator-error.ts';
import {
  type CredentialFile,
  type Part,
  readCredentialFile,
} from '../../../../../io/pki/credential-file.ts';
import { splitDerValues } from '../../../../../io/pki/der-kind.ts';
import { toPem } from '../../../../../io/pki/pem.ts';
import {
  type Certificate,
  isSameCertificate,
  parseCertificate,
} from '../../../../../io/pki/x509/certificate.ts';
import { findExtension } from '../../../../../io/pki/x509/extension-reader.ts';
import { spkiOfPrivateKey } from '../../../../../io/pki/x509/keys.ts';
import { unlessMalformed } from '../../../../../io/pki/x509/refusal.ts';

/** Undefined if the file is missing or cannot be read. */
export function tryReading(path: string): CredentialFile | undefined {
  // To the reader, "-" would be standard input.
  if (path === '-') return undefined;
  return unlessThrown(FileError, () => readCredentialFile(path));
}

export function certificateIn({ kind, der }: Part): Certificate | undefined {
  if (kind !== 'certificate') return undefined;
  // OpenSSL's "TRUSTED CERTIFICATE" appends trust settings.
  return unlessMalformed(() => parseCertificate(splitDerValues(der)[0]!));
}

export function copiesOf(certificate: Certificate, { parts }: CredentialFile): readonly Part[] {
  return parts.filter((part) => {
    const own = certificateIn(part);
    return own !== undefined && isSameCertificate(own, certificate);
  });
}

export function keysOf({ spki }: Certificate, { parts }: CredentialFile): readonly Part[] {
  return parts.filter(({ kind, label, der }) => {
    const own = kind === 'private key' ? spkiOfPrivateKey(toPem(label, der)) : undefined;
    return own !== undefined && equalBytes(own, spki);
  });
}

export function encryptedKeysIn({ parts }: CredentialFile): readonly Part[] {
  return parts.filter(({ kind }) => kind === 'encrypted key');
}

/** Its keys, or else the first encrypted key, which cannot be compared. */
export function possibleKeysOf(certificate: Certificate, file: CredentialFile): readonly Part[] {
  const keys = keysOf(certificate, file);
  return keys.length > 0 ? keys : encryptedKeysIn(file).slice(0, 1);
}

/** The subject counts only without SANs, because a renewal may have changed it. */
export function hasSameNames(a: Certificate, b: Certificate): boolean {
  const namesOf = ({ subject, extensions }: Certificate) =>
    findExtension(extensions, 'subjectAltName')?.value ?? subject;
  return equalBytes(namesOf(a), namesOf(b));
}
