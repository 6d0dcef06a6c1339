// Notices the connections to the ACME listener that fail before their first request is served.
// Invariant: a connection that only opens, probes TLS, checks our health or sends garbage is ignored.

import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { errorCode } from '../../../../core/lib/errors.ts';
import type { Config } from '../../../config/config.ts';
import { type ConnectionObserver, connectionAddress } from '../../../http/client-address.ts';
import { TLS_HANDSHAKE } from '../../../http/dual-protocol.ts';
import type { Caller } from './attempts.ts';
import type { ClientOutcomes } from './outcomes.ts';
import { shorten } from './tally.ts';

const ACME_REQUEST = /^(?:GET|HEAD|POST) \S*\/acme\//;
/** OpenSSL 3.2 renamed the `SSLV3` in these codes. */
const CERTIFICATE_ALERT =
  /_ALERT_(UNKNOWN_CA|(?:BAD|UNSUPPORTED)_CERTIFICATE|CERTIFICATE_[A-Z]+|DECRYPT_ERROR)$/;
/** Not `certificate_unknown`, which Chrome sends at each visit until the root is installed. */
const ROOT_ALERT = /_ALERT_(?:UNKNOWN_CA|BAD_CERTIFICATE|DECRYPT_ERROR)$/;
const REJECTED = "the client rejects this node's TLS certificate";

export class HandshakeObserver implements ConnectionObserver {
  readonly #tls: Config['tls'];
  readonly #outcomes: ClientOutcomes;

  constructor(server: Server, { tls, baseUrl, formerBaseUrls }: Config, outcomes: ClientOutcomes) {
    this.#tls = tls;
    this.#outcomes = outcomes;
    if (!tls.enabled) return;
    // A socket remembers its address once it is read, but cannot read it after a reset.
    server.on('connection', (socket: Socket) => socket.remoteAddress);
    const hosts = [baseUrl, ...formerBaseUrls].map((url) => new URL(url).hostname);
    const otherHost = ({ servername }: TLSSocket) =>
      servername && !hosts.includes(servername.toLowerCase()) ? servername : undefined;
    server.prependListener('tlsClientError', (error: Error, socket: TLSSocket) => {
      const code = errorCode(error) ?? '';
      const text = describeTlsError(code, tls.protocols);
      const host = CERTIFICATE_ALERT.test(code) && otherHost(socket);
      const cause = ROOT_ALERT.test(code) ? 'untrusted-root' : code;
      if (host) this.#fail(socket, 'unknown', 'unknown-url', `${REJECTED} for ${host}`);
      else if (text !== undefined) this.#fail(socket, 'unknown', cause, text);
    });
    // certbot and curl check the name after the handshake. Unlike TLS probes, they offer HTTP.
    server.on('secureConnection', (socket: TLSSocket) => {
      const host = socket.alpnProtocol && otherHost(socket);
      const fail = () => this.#fail(socket, 'unknown', 'unknown-url', `${REJECTED} for ${host}`);
      if (host) socket.once('close', () => socket.bytesRead === 0 && fail());
    });
  }

  onFirstBytes(socket: Socket, start: Buffer): void {
    const { enabled } = this.#tls;
    if (!(enabled ? isAcmeRequest(start) : start[0] === TLS_HANDSHAKE)) return;
    const [used, served] = enabled ? ['HTTP', 'HTTPS'] : ['HTTPS', 'HTTP'];
    const text = `the client uses ${used}, but listen_addr serves ${served}`;
    this.#fail(socket, 'unknown', 'scheme', text);
  }

  onRejectedHeader(socket: Socket, text: string): void {
    this.#fail(socket, 'load-balancer', 'proxy-header', text);
  }

  onRejectedCertificate(socket: Socket, reason: string, request: Buffer): void {
    const text = `client certificate rejected: ${reason}`;
    if (isAcmeRequest(request)) this.#fail(socket, 'unknown', 'client-certificate', text);
  }

  #fail(socket: Socket, kind: Caller['kind'], cause: string, text: string): void {
    const caller = { address: connectionAddress(socket) ?? '', kind };
    this.#outcomes.noteHandshakeFailure(caller, { atMs: Date.now(), cause, text: shorten(text) });
  }
}

function isAcmeRequest(start: Buffer): boolean {
  return ACME_REQUEST.test(start.toString('latin1', 0, 256));
}

/** Undefined for the errors of scans, such as an obsolete protocol version or cipher. */
function describeTlsError(code: string, protocols: readonly string[]): string | undefined {
  const [, alert] = CERTIFICATE_ALERT.exec(code) ?? [];
  if (alert !== undefined) return `${REJECTED} (${alert.toLowerCase()})`;
  if (code === 'ERR_SSL_NO_SUITABLE_SIGNATURE_ALGORITHM')
    return "the client does not support the key type of this node's TLS certificate";
  if (code === 'ERR_SSL_UNSUPPORTED_PROTOCOL' && protocols.length === 1)
    return `the client does not support ${protocols[0]}, which [tls] protocols requires`;
  return undefined;
}
