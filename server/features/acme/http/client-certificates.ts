// Client certificates on the ACME listener ([tls.client_auth]): the trusted CAs, and which clients
// are admitted. Invariant: a rejected connection never reaches the HTTP server, and an untrusted
// certificate is rejected even if client certificates are optional. No handler reads the certificate.

import { X509Certificate } from 'node:crypto';
import type { Server } from 'node:http';
import type { ServerOptions } from 'node:https';
import type { TLSSocket } from 'node:tls';
import { withSuccessors } from '../../../../core/features/ca/rollover.ts';
import { errorMessage } from '../../../../core/lib/errors.ts';
import type { Log } from '../../../../io/log.ts';
import { PeerLog } from '../../../../io/peer/peer-log.ts';
import { readTrustAnchors, tlsTrust } from '../../../../io/pki/trust-anchors.ts';
import type { OpenedCa } from '../../../ca/ca.ts';
import type { Config } from '../../../config/config.ts';
import { connectionAddress } from '../../../http/client-address.ts';
import {
  isOwnLeaf,
  isRevokedBy,
  NO_RESUMPTION,
  presentedChain,
  revokedChainError,
} from '../../ca/distrust.ts';

/** The IDs of the issuers that have revoked this serial number. Rejects if that is unknown. */
type RevokedBy = (serial: string) => Promise<readonly string[]>;

/** How long a rejected client has to show whether it came for a certificate or a health check. */
const FIRST_REQUEST_MS = 1_000;

/** TLS options for client authentication. `own`: our CAs. Throws if a CA file is unusable. */
export function clientTrust(
  { tls: { clientAuth } }: Pick<Config, 'tls'>,
  own: () => Iterable<OpenedCa>,
): () => ServerOptions {
  if (clientAuth === undefined) return () => ({});
  const { caFiles } = clientAuth;
  return () => {
    const anchors =
      caFiles.length === 0 ? [...own()].flatMap(issuersOf) : caFiles.flatMap(readTrustAnchors);
    // `admitClients` does the rejecting.
    return {
      ...NO_RESUMPTION,
      requestCert: true,
      rejectUnauthorized: false,
      ca: tlsTrust(anchors),
    };
  };
}

/** Closes connections from clients that the configuration does not admit. `own`: our CAs. */
export function admitClients(
  server: Server,
  { tls }: Pick<Config, 'tls'>,
  own: () => Iterable<OpenedCa>,
  revokedBy: RevokedBy,
  log: Log,
  onRejected?: (socket: TLSSocket, reason: string, request: Buffer) => void,
): void {
  const { clientAuth } = tls;
  if (clientAuth === undefined) return;
  const notices = new PeerLog(log, undefined, 'tls');
  const [serve] = server.listeners('secureConnection') as ((socket: TLSSocket) => void)[];
  server.off('secureConnection', serve!);
  server.on('secureConnection', async (socket: TLSSocket) => {
    // The client may disconnect during the lookup.
    socket.on('error', () => {});
    const reason = await refusalOf(socket, clientAuth, [...own()], revokedBy).catch(
      (error: unknown) => `cannot check whether it was revoked: ${errorMessage(error)}`,
    );
    if (socket.destroyed) return;
    if (reason === undefined) {
      serve!.call(server, socket);
      return;
    }
    const from = connectionAddress(socket);
    notices.log('warn', 'client certificate rejected', undefined, { from, reason });
    setTimeout(() => socket.destroy(), FIRST_REQUEST_MS).unref();
    socket.once('data', (request: Buffer) => {
      onRejected?.(socket, reason, request);
      socket.destroy();
    });
  });
}

/** The certificates that sign for a CA, before and after re-keying. Its root may have other CAs. */
function issuersOf(ca: OpenedCa): readonly X509Certificate[] {
  return withSuccessors(ca).map(({ issuer }) => new X509Certificate(issuer.certificate.der));
}

async function refusalOf(
  socket: TLSSocket,
  { required, caFiles }: NonNullable<Config['tls']['clientAuth']>,
  own: readonly OpenedCa[],
  revokedBy: RevokedBy,
): Promise<string | undefined> {
  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined) {
    return required
      ? 'the client sent no certificate, but [tls.client_auth] requires one'
      : undefined;
  }
  // Where it is optional, one that has expired or was revoked counts as none. A browser keeps
  // offering it, and its owner has to log in for a new one.
  const error = socket.authorized ? undefined : String(socket.authorizationError);
  if (error !== undefined) return !required && error === 'CERT_HAS_EXPIRED' ? undefined : error;
  const isOwn = isOwnLeaf(certificate, own);
  // An imported CA, such as a company's root, may also have signed other CAs.
  if (!isOwn && caFiles.length === 0) {
    return 'the certificate is from a subordinate CA; list that CA in ca_files';
  }
  if (!required) return undefined;
  const chainError = revokedChainError(presentedChain(certificate), own);
  if (chainError !== undefined || !isOwn) return chainError;
  const serial = certificate.serialNumber.toLowerCase();
  const isRevoked = isRevokedBy(await revokedBy(serial), certificate, own);
  return isRevoked ? `certificate ${serial} was revoked` : undefined;
}
