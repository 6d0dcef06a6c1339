// The certificate that the CA issues to its own server, for the hosts of its base URLs.
// Invariant: its key never leaves the memory of this process.

import { randomBytes } from 'node:crypto';
import { gate, type OwnApplication } from '../../../core/features/acme/issuance/gate.ts';
import type { OwnCertificateCommand } from '../../../core/features/acme/issuance/own-certificate.ts';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import { withContext } from '../../../core/lib/explanation.ts';
import { type Identifier, sortIdentifiers } from '../../../core/lib/names/identifier.ts';
import { CLOCK_GRACE_MS, DAY_MS } from '../../../core/lib/time.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import { toPem } from '../../../io/pki/pem.ts';
import { signCertificate } from '../../../io/pki/x509/certificate.ts';
import { basicConstraintsLeaf } from '../../../io/pki/x509/extensions.ts';
import { generateCaKey } from '../../../io/pki/x509/keys.ts';
import { makeCsr } from '../../../io/pki/x509/make-csr.ts';
import { encodeName } from '../../../io/pki/x509/name.ts';
import type { CertificateAuthority } from '../../ca/ca.ts';
import { floorToSecond, positiveSerial } from '../../ca/profile.ts';
import type { TlsIdentity } from '../../http/tls.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { hostOf } from '../ca/addresses.ts';

const LIFETIME_MS = 30 * DAY_MS;

/** The data to store about such a certificate. */
export type OwnCertificate = Omit<OwnCertificateCommand, 'kind'>;

/** Retries storing each certificate until it is durable, across restarts of the core. */
export class OwnCertificateQueue {
  readonly #pending: OwnCertificate[] = [];

  add(own: OwnCertificate): void {
    this.#pending.push(own);
  }

  flush(node: Pick<OperatorSide, 'command'>): void {
    for (const own of this.#pending.splice(0)) {
      void node.command({ kind: 'own-certificate', ...own }).then((result) => {
        if (!result?.ok) this.add(own);
      });
    }
  }
}

/** Throws with a reason for the operator. */
export function issueToServer(
  baseUrls: readonly string[],
  authority: CertificateAuthority,
  validityDays: number,
  nowMs: number,
  issued: (own: OwnCertificate) => void = () => {},
): TlsIdentity {
  const names = sortIdentifiers(baseUrls.map(hostOf));
  requireApproval('server', authority, names, nowMs);
  const key = generateCaKey('ec:P-256', (length) => new Uint8Array(randomBytes(length)));
  const lifetimeMs = Math.min(LIFETIME_MS, validityDays * DAY_MS);
  const about = { ca: authority.id, order: `server/${nowMs}`, identifiers: names };
  const result = authority.issueOwn({
    ...about,
    csr: toBase64Url(makeCsr({ key, names })),
    notBeforeMs: nowMs - CLOCK_GRACE_MS,
    notAfterMs: Math.min(nowMs + lifetimeMs, latestExpiry(authority, nowMs)),
  });
  if (!result.ok)
    throw new OperatorError(
      withContext("cannot issue the server's own certificate", result.explanation ?? result.detail),
    );
  issued({ ...about, certificate: result.certificate });
  const leaf = toPem('CERTIFICATE', new Uint8Array(Buffer.from(result.certificate.der, 'base64')));
  return { cert: leaf + authority.chainPem, key: key.toPem() };
}

/**
 * A self-signed certificate, which clients will reject. It lets a server start whose CA was revoked,
 * so that it can publish CRLs and be given a new key.
 */
export function placeholderIdentity(nowMs: number): TlsIdentity {
  const key = generateCaKey('ec:P-256', randomBytes);
  const name = encodeName({ commonName: 'Akamu (the intermediate CA was revoked)' });
  const plan = {
    serial: positiveSerial(randomBytes(16)),
    issuer: name,
    subject: name,
    notBeforeMs: floorToSecond(nowMs),
    notAfterMs: floorToSecond(nowMs + LIFETIME_MS),
    spki: key.publicKey.spki,
    extensions: [basicConstraintsLeaf()],
  };
  return { cert: toPem('CERTIFICATE', signCertificate(plan, key)), key: key.toPem() };
}

/** The cap on our own certificates. An expired parent must not keep the server from starting. */
export function latestExpiry(
  { expiresMs, chainExpiresMs }: CertificateAuthority,
  nowMs: number,
): number {
  return nowMs < chainExpiresMs ? Math.min(expiresMs, chainExpiresMs) : expiresMs;
}

/** Throws unless the issuance gate allows one of the CA's own certificates. */
export function requireApproval(
  holder: OwnApplication['for'],
  { id, expiresMs, revocation }: CertificateAuthority,
  identifiers: readonly Identifier[],
  nowMs: number,
): void {
  const ca = { id, validUntilMs: expiresMs, isRevoked: revocation !== undefined };
  const denial = gate({ for: holder, ca, identifiers }, nowMs);
  if (denial === undefined) return;
  throw new OperatorError(
    withContext(
      `cannot issue the ${holder}'s own certificate`,
      denial.explanation ?? denial.detail,
    ),
  );
}
