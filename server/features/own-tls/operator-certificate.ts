// Issues the first administrator's client certificate, if the configuration asks for one.
// Invariant: it is valid only for client authentication, and it is recorded like any other
// certificate, so it can be revoked.

import { hash, randomBytes } from 'node:crypto';
import { CLOCK_GRACE_MS, DAY_MS } from '../../../core/lib/time.ts';
import { toPem } from '../../../io/pki/pem.ts';
import { signCertificate } from '../../../io/pki/x509/certificate.ts';
import {
  authorityKeyIdentifier,
  basicConstraintsLeaf,
  extKeyUsage,
  keyUsage,
  subjectKeyIdentifier,
} from '../../../io/pki/x509/extensions.ts';
import { keyIdOf } from '../../../io/pki/x509/issuer.ts';
import { generateCaKey } from '../../../io/pki/x509/keys.ts';
import { encodeName, fitName } from '../../../io/pki/x509/name.ts';
import type { CertificateAuthority } from '../../ca/ca.ts';
import { serialText } from '../../ca/leaves/issue.ts';
import { policyClaims } from '../../ca/leaves/leaf-policy.ts';
import { floorToSecond, positiveSerial } from '../../ca/profile.ts';
import type { TlsIdentity } from '../../http/tls.ts';
import type { FirstOperatorOptions } from '../operators/first-operator.ts';
import { latestExpiry, type OwnCertificate, requireApproval } from './own-certificate.ts';

const LIFETIME_MS = 365 * DAY_MS;

export interface OperatorIdentity extends TlsIdentity {
  /** SHA-256 of the certificate in base64url, as stored in the operator's record. */
  readonly fingerprint: string;
  readonly own: OwnCertificate;
}

/** Issues the first operator's certificate, which is stored only once that operator exists. */
export function operatorIssuer(
  issuing: () => CertificateAuthority,
  store: (own: OwnCertificate) => void,
): FirstOperatorOptions['issue'] {
  return (name) => {
    const { own, ...identity } = issueToOperator(name, issuing(), Date.now());
    return { ...identity, record: () => store(own) };
  };
}

export function issueToOperator(
  name: string,
  authority: CertificateAuthority,
  nowMs: number,
): OperatorIdentity {
  requireApproval('operator', authority, [], nowMs);
  const { id, issuer, chainPem } = authority;
  const key = generateCaKey('ec:P-256', (length) => new Uint8Array(randomBytes(length)));
  const serial = positiveSerial(new Uint8Array(randomBytes(16)));
  const { spki, bits } = key.publicKey;
  const validity = {
    notBeforeMs: floorToSecond(Math.max(nowMs - CLOCK_GRACE_MS, authority.startsMs)),
    notAfterMs: floorToSecond(Math.min(nowMs + LIFETIME_MS, latestExpiry(authority, nowMs))),
  };
  const der = signCertificate(
    {
      serial,
      ...validity,
      spki,
      issuer: issuer.certificate.subject,
      subject: encodeName({ commonName: fitName(name) }),
      extensions: [
        keyUsage(['digitalSignature']),
        extKeyUsage(['clientAuth']),
        basicConstraintsLeaf(),
        subjectKeyIdentifier(keyIdOf(bits)),
        authorityKeyIdentifier(issuer.keyId),
        ...policyClaims(authority.limits),
      ],
    },
    issuer.key,
  );
  const certificate = {
    serial: serialText(serial),
    der: Buffer.from(der).toString('base64'),
    ...validity,
    spkiHash: hash('sha256', spki, 'base64url'),
  };
  return {
    cert: toPem('CERTIFICATE', der) + chainPem,
    key: key.toPem(),
    fingerprint: hash('sha256', der, 'base64url'),
    own: { ca: id, order: `operator/${nowMs}`, identifiers: [], certificate },
  };
}
