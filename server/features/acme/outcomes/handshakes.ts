// Notices the connections to the ACME listener that fail before their first request is served.
// Invariant: a connection that only opens, shakes hands, checks our health or sends garbage is ignored.

import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import { errorCode } from '../../../../core/lib/errors.ts';
import type { Config } from '../../../config/config.ts';
import { type ConnectionObserver, connectionAddress } from '../../../http/client-address.ts';
import { TLS_HANDSHAKE } from '../../../http/dual-protocol.ts';
import type { Caller, Stop } from './attempts.ts';
import type { ClientOutcomes } from './outcomes.ts';

const ACME_REQUEST = /^(?:GET|HEAD|POST) \S*\/acme\//;
/** OpenSSL 3.2 renamed the `SSLV3` in these codes. */
const CERTIFICATE_ALERT =
  /_ALERT_(UNKNOWN_CA|(?:BAD|UNSUPPORTED)_CERTIFICATE|CERTIFICATE_[A-Z]+|DECRYPT_ERROR)$/;

export class HandshakeObserver implements ConnectionObserver {
  readonly #tls: Config['tls'];
  readonly #outcomes: ClientOutcomes;

  constructor(server: Server, { tls }: Config, outcomes: ClientOutcomes) {
    this.#tls = tls;
    this.#outcomes = outcomes;
    if (!tls.enabled) return;
    // A socket remembers its address once it is read, but cannot read it after a reset.
    server.on('connection', (socket: Socket) => socket.remoteAddress);
    server.prependListener('tlsClientError', (error: Error, socket: Socket) => {
      const cause = errorCode(error) ?? '';
      const text = describeTlsError(cause, tls.protocols);
      if (text !== undefined) this.#fail(socket, 'unknown', { cause, text });
    });
  }

  onFirstBytes(socket: Socket, start: Buffer): void {
    const { enabled } = this.#tls;
    if (!(enabled ? isAcmeRequest(start) : start[0] === TLS_HANDSHAKE)) return;
    const [used, served] = enabled ? ['HTTP', 'HTTPS'] : ['HTTPS', 'HTTP'];
    const text = `the client uses ${used}, but listen_addr serves ${served}`;
    this.#fail(socket, 'unknown', { cause: 'scheme', text });
  }

  onRejectedHeader(socket: Socket, text: string): void {
    this.#fail(socket, 'load-balancer', { cause: 'proxy-header', text });
  }

  onRejectedCertificate(socket: Socket, reason: string, request: Buffer): void {
    const text = `client certificate rejected: ${reason}`;
    if (isAcmeRequest(request))
      this.#fail(socket, 'unknown', { cause: 'client-certificate', text });
  }

  #fail(socket: Socket, kind: Caller['kind'], failure: Pick<Stop, 'cause' | 'text'>): void {
    const caller = { address: connectionAddress(socket) ?? '', kind };
    this.#outcomes.noteHandshakeFailure(caller, {
      ...failure,
      step: 'handshake',
      atMs: Date.now(),
    });
  }
}

function isAcmeRequest(start: Buffer): boolean {
  return ACME_REQUEST.test(start.toString('latin1', 0, 256));
}

/** Undefined for the errors of scans, such as an obsolete protocol version or cipher. */
function describeTlsError(code: string, protocols: readonly string[]): string | undefined {
  const [, alert] = CERTIFICATE_ALERT.exec(code) ?? [];
  if (alert !== undefined)
    return `the client rejects this node's TLS certificate (${alert.toLowerCase()})`;
  if (code === 'ERR_SSL_NO_SUITABLE_SIGNATURE_ALGORITHM')
    return "the client does not support the key type of this node's TLS certificate";
  if (code === 'ERR_SSL_UNSUPPORTED_PROTOCOL' && protocols.length === 1)
    return `the client does not support ${protocols[0]}, which [tls] protocols requires`;
  return undefined;
}
