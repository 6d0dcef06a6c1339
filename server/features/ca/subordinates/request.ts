// Checks the subject and the key of a subordinate CA, before the root signs and again before the
// certificate is recorded.
// Invariant: no client can take a subordinate CA for one of this cluster's own CAs.

import type { Reading } from '../../../../core/lib/json.ts';
import { isDer, readString } from '../../../../io/pki/der-reader.ts';
import { fromPem } from '../../../../io/pki/pem.ts';
import { type Certificate, formatSubject } from '../../../../io/pki/x509/certificate.ts';
import type { CsrKey } from '../../../../io/pki/x509/csr.ts';
import { splitCsr } from '../../../../io/pki/x509/csr-parts.ts';
import { findCsr, readManualCsr } from '../../../../io/pki/x509/manual-csr.ts';
import { attributesOf, commonNamesOf, isSameName } from '../../../../io/pki/x509/name.ts';
import { attempt, unlessMalformed } from '../../../../io/pki/x509/refusal.ts';
import { nameText } from '../../../../io/pki/x509/summary.ts';
import { printable } from '../../../../io/printable.ts';
import { CSR_LABEL } from '../../../ca/changes/external-parent.ts';
import { keyHash } from '../../../ca/history/derive.ts';
import type { CaSource } from '../authorities.ts';
import { type Authorities, ownCertificates } from '../issuers.ts';

export type SubordinateRequest = Pick<Certificate, 'subject' | 'spki'>;

interface RequestError {
  readonly error: string;
  readonly fix: string;
}

/** In the form of `nameText`. */
const MAX_SUBJECT_LENGTH = 500;
const NEW_KEY = 'generate a new key on the subordinate CA';

/** Reads a CSR in any usual form, and verifies its signature. */
export function readRequest(
  bytes: Uint8Array,
): Reading<SubordinateRequest & CsrKey & { readonly der: Uint8Array }> {
  const der = findCsr(bytes);
  if (!der.ok) return der;
  const csr = readManualCsr(der.value);
  if (!csr.ok) return csr;
  const subject = splitCsr(der.value).name;
  return {
    ok: true,
    value: { ...csr.value, der: der.value, subject, spki: csr.value.publicKey.spki },
  };
}

export function requestError(
  request: SubordinateRequest,
  authorities: Authorities,
  source: CaSource,
): RequestError | undefined {
  const flaw = subjectFlaw(request.subject);
  if (flaw !== undefined) {
    return { error: `the subject ${flaw}`, fix: 'create a CSR with a plain common name' };
  }
  const cas = [...authorities.values()];
  const certificates = ownCertificates(authorities);
  const key = keyHash(request);
  if ([...certificates.map(keyHash), ...upcomingKeys(authorities, source)].includes(key)) {
    return { error: "the key belongs to one of this cluster's own CAs", fix: NEW_KEY };
  }
  const subordinates = cas.flatMap(({ history }) => history?.subordinates ?? []);
  if (subordinates.some(({ record, isKeyRevoked }) => isKeyRevoked && record.key === key)) {
    return { error: 'a subordinate CA with this key was revoked', fix: NEW_KEY };
  }
  const namesake = certificates.find(({ subject }) => isSameName(subject, request.subject));
  return (
    namesake && {
      error: `the subject ${formatSubject(namesake)} belongs to one of this cluster's own CAs`,
      fix: 'create a CSR with another common name',
    }
  );
}

/** The subject is copied into the certificate, so every client must be able to read it. */
function subjectFlaw(subject: Uint8Array): string | undefined {
  const reading = attempt('it', () => {
    commonNamesOf(subject, 'it');
    return attributesOf(subject).map(({ value }) => readString(value));
  });
  if (!reading.ok || reading.value.includes(undefined) || !isDer(subject)) return 'is malformed';
  const text = reading.value.join('');
  if (text.trim() === '') return 'is empty';
  if (printable(text) !== text) return 'has control or bidirectional characters';
  const isLong = nameText(subject).length > MAX_SUBJECT_LENGTH;
  return isLong ? `is longer than ${MAX_SUBJECT_LENGTH} characters` : undefined;
}

/** The keys in `next_key_files`, and those of `akamu ca csr --new-key`. */
function upcomingKeys(authorities: Authorities, { files, nextKeys }: CaSource): readonly string[] {
  const local = [...authorities.keys()].flatMap((id) => nextKeys.of(id));
  const requested = files
    .filter(({ pem }) => pem.includes(CSR_LABEL))
    .flatMap(({ pem }) => fromPem(pem))
    .flatMap(({ der }) => unlessMalformed(() => splitCsr(der)) ?? []);
  return [...local.map(({ publicKey }) => publicKey), ...requested].map(keyHash);
}
