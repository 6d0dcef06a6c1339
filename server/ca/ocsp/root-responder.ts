// OCSP for intermediates and subordinate CAs, if the root key is available. Like any CA, the root
// certifies a weekly responder (responder.ts), which signs the responses.
// Invariant: the root key is read only to certify a responder, and is not kept in memory.

import { withSuccessors } from '../../../core/features/ca/rollover.ts';
import { equalBytes } from '../../../core/lib/bytes.ts';
import { unlessThrown } from '../../../io/operator-error.ts';
import { fromPem } from '../../../io/pki/pem.ts';
import type { KeyAccess } from '../../../io/pki/signer/password.ts';
import { isTokenUri } from '../../../io/pki/signer/token-uri.ts';
import {
  type Certificate,
  isSelfIssued,
  parseCertificate,
} from '../../../io/pki/x509/certificate.ts';
import { makeIssuer } from '../../../io/pki/x509/issuer.ts';
import type { Standing } from '../../../io/pki/x509/ocsp-response.ts';
import { type PublicKey, readPublicKey } from '../../../io/pki/x509/public-key.ts';
import { isSignedBy } from '../../../io/pki/x509/signed-by.ts';
import type { Signer } from '../../../io/pki/x509/signer.ts';
import type { OpenedCa } from '../ca.ts';
import { chainLimits } from '../chain/limits.ts';
import { CaError } from '../config.ts';
import { openKey } from '../files/read.ts';
import { keyHash } from '../history/derive.ts';
import { type Responder, responderAt } from './responder.ts';

export interface RootAuthority {
  /** ID of the CA under this root. */
  readonly id: string;
  readonly certificate: Certificate;
  readonly publicKey: PublicKey;
  /** The status of the known certificates that it issued, by serial number. */
  readonly standings: ReadonlyMap<string, Standing>;
  /** Undefined if the root key is unavailable or the root cannot delegate to a responder. */
  readonly responderAt: (nowMs: number) => Promise<Responder | undefined>;
}

/** How long to wait before looking for a missing key again. */
const RETRY_MS = 60_000;

/** A CA's root; undefined if it is unknown or is not the direct parent. */
export function openRootAuthority(
  ca: OpenedCa,
  keyFile: string,
  access: KeyAccess,
): RootAuthority | undefined {
  const { id, rootPem, rootRevoked, history } = ca;
  if (rootPem === undefined) return undefined;
  const certificate = parseCertificate(fromPem(rootPem)[0]!.der);
  const key = readPublicKey(certificate.spki);
  if (!key.ok) return undefined;
  const issuers = withSuccessors(ca).map(({ issuer }) => issuer);
  const issued = issuers.filter((below) => {
    return !isSelfIssued(below.certificate) && isSignedBy(below.certificate, certificate);
  });
  if (issued.length === 0) return undefined;
  const standings = new Map<string, Standing>();
  for (const below of issued) {
    const { serial, notBeforeMs, notAfterMs: expiresMs } = below.certificate;
    // The root's CRL may list only another certificate of the same key.
    const { spkiHash } = below.key.publicKey;
    const compromise = history?.issuers.find((each) => each.key === spkiHash)?.compromise;
    const sinceMs = compromise?.atMs ?? notBeforeMs;
    standings.set(serial, { status: compromise ?? 'good', sinceMs, expiresMs });
  }
  for (const { record, certificate: signed } of history?.subordinates ?? []) {
    if (record.parent !== keyHash(certificate)) continue;
    const { serial, notBeforeMs: sinceMs, notAfterMs: expiresMs } = signed;
    standings.set(serial, { status: 'good', sinceMs, expiresMs });
  }
  for (const { serial, atMs, reason } of rootRevoked) {
    const expiresMs = standings.get(serial)?.expiresMs ?? certificate.notAfterMs;
    standings.set(serial, { status: { atMs, reason }, sinceMs: atMs, expiresMs });
  }
  let retryMs = Number.NEGATIVE_INFINITY;
  return {
    id,
    certificate,
    publicKey: key.value,
    standings,
    responderAt: async (nowMs) => {
      if (performance.now() < retryMs) return undefined;
      const root = onlineRootKey(keyFile, access, certificate);
      const limits = chainLimits([certificate]);
      const next = root && (await responderAt(makeIssuer(root, certificate.der), limits, nowMs));
      // A responder without a certificate would be the root itself.
      if (next?.certificate !== undefined) return next;
      retryMs = performance.now() + RETRY_MS;
      return undefined;
    },
  };
}

/** The root's key, if the server can open it. */
export function onlineRootKey(
  file: string,
  access: KeyAccess,
  { spki }: Certificate,
): Signer | undefined {
  // A root in a token is for commands only: opening it would block the server.
  if (isTokenUri(file)) return undefined;
  const key = unlessThrown(CaError, () => openKey('root key file', file, access));
  return key && equalBytes(key.publicKey.spki, spki) ? key : undefined;
}
