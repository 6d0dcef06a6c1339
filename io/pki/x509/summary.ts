// What operators want to know about a certificate: names, key type, fingerprint and usages.
// Invariant: bytes that are not a certificate give null, never an exception.

import { hash } from 'node:crypto';
import { toHex } from '../../../core/lib/bytes.ts';
import { TAG } from '../der.ts';
import {
  readBitString,
  readChildren,
  readDer,
  readObjectIdentifier,
  readSequence,
  readString,
  readUnsigned,
} from '../der-reader.ts';
import { parseCertificate } from './certificate.ts';
import { findExtension, readAltNames, readKeyUsage } from './extension-reader.ts';
import { KEY_USAGE } from './extensions.ts';
import { ATTRIBUTE_LABELS, attributesOf } from './name.ts';
import { OID, type OidName } from './oids.ts';
import { kindOfAlgorithm } from './public-key.ts';
import { attempt } from './refusal.ts';

export interface CertificateSummary {
  /** Distinguished names, such as `O=Example, CN=Example CA`. The subject can be empty. */
  readonly subject: string;
  readonly issuer: string;
  readonly serial: string;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  /** Such as `ECDSA P-256` or `RSA 2048`. */
  readonly keyType: string;
  /** SHA-256, as `openssl x509 -fingerprint -sha256` prints it. */
  readonly fingerprint: string;
  readonly sans: readonly { readonly type: string; readonly value: string }[];
  readonly keyUsages: readonly string[];
  /** Names from RFC 5280, or the OID where it has none. */
  readonly extendedKeyUsages: readonly string[];
}

const PURPOSES: ReadonlyMap<string, string> = new Map([
  [OID.serverAuth, 'serverAuth'],
  [OID.clientAuth, 'clientAuth'],
  [OID.codeSigning, 'codeSigning'],
  [OID.emailProtection, 'emailProtection'],
  [OID.timeStamping, 'timeStamping'],
  [OID.ocspSigning, 'OCSPSigning'],
  [OID.anyExtendedKeyUsage, 'anyExtendedKeyUsage'],
]);

export function summarize(der: Uint8Array): CertificateSummary | null {
  const reading = attempt('the certificate', (): CertificateSummary => {
    const { subject, issuer, serial, notBeforeMs, notAfterMs, spki, extensions } =
      parseCertificate(der);
    // A CA certificate from elsewhere can hold names of types that Akamu does not read.
    const listIn = <T>(name: OidName, read: (value: Uint8Array) => readonly T[]): readonly T[] => {
      const extension = findExtension(extensions, name);
      const list = extension && attempt(name, () => read(extension.value));
      return list?.ok ? list.value : [];
    };
    const sans = listIn('subjectAltName', (value) => readAltNames(value, 'the certificate'));
    return {
      subject: nameText(subject),
      issuer: nameText(issuer),
      serial,
      notBeforeMs,
      notAfterMs,
      keyType: keyTypeText(spki),
      fingerprint: hash('sha256', der, 'hex')
        .toUpperCase()
        .replace(/..(?=.)/g, '$&:'),
      sans: sans.map(({ type, value }) => ({ type, value })),
      keyUsages: listIn('keyUsage', keyUsagesIn),
      extendedKeyUsages: listIn('extKeyUsage', purposesIn),
    };
  });
  return reading.ok ? reading.value : null;
}

export function nameText(name: Uint8Array): string {
  const parts = attributesOf(name).map(({ oid, value }) => {
    return `${ATTRIBUTE_LABELS.get(oid) ?? oid}=${readString(value) ?? `#${toHex(value.bytes)}`}`;
  });
  return parts.join(', ');
}

/** Such as `ECDSA P-256` or `RSA 2048`. Throws DerError. */
export function keyTypeText(spki: Uint8Array): string {
  const what = 'the public key';
  const fields = readSequence(spki, what);
  const kind = kindOfAlgorithm(fields.next(TAG.sequence, 'the algorithm').bytes);
  if (kind === undefined) return 'unknown';
  if (kind === 'ed25519') return 'Ed25519';
  if (kind !== 'rsa') return kind.replace('ec:', 'ECDSA ').toUpperCase();
  const key = readBitString(fields.next(TAG.bitString, 'the key'), what);
  const numbers = readSequence(key, what);
  const modulus = readUnsigned(numbers.next(TAG.integer, 'the modulus'), what);
  const leadingZeroBits = Math.clz32(modulus[0] ?? 0) - 24;
  return `RSA ${modulus.length * 8 - leadingZeroBits}`;
}

function keyUsagesIn(value: Uint8Array): readonly string[] {
  const names = Object.entries(KEY_USAGE);
  return readKeyUsage(value).map((bit) => {
    return names.find(([, each]) => each === bit)?.[0] ?? `bit ${bit}`;
  });
}

function purposesIn(value: Uint8Array): readonly string[] {
  const what = 'extKeyUsage';
  return readChildren(readDer(value, TAG.sequence, what), what).map((each) => {
    const oid = readObjectIdentifier(each, what);
    return PURPOSES.get(oid) ?? oid;
  });
}
