// Determines where a request to the admin listener comes from: this host or another, a program or a
// web page, and which site. Invariant: a remote connection never counts as local, and a cross-site
// request counts as forged, whatever cookies it carries.

import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';

/**
 * Whether the client disconnected before its address could be read. A Unix socket has no remote
 * address either, but it also has no local port.
 */
export function isDisconnected({ socket }: IncomingMessage): boolean {
  const { remoteAddress, localPort, destroyed } = socket;
  return remoteAddress === undefined && (destroyed || localPort !== undefined);
}

/** Cached while the connection is open: a closed one has no addresses, like a Unix socket. */
const HERE = new WeakMap<Socket, boolean>();

/** Whether the connection is local: over loopback, one of our addresses, or a Unix socket. */
export function isLocalConnection({ socket }: IncomingMessage): boolean {
  const isHere = HERE.get(socket) ?? (!socket.destroyed && beginsHere(socket));
  HERE.set(socket, isHere);
  return isHere;
}

function beginsHere({ remoteAddress, localAddress, localPort }: Socket): boolean {
  // A Unix socket has no addresses; its file mode controls access.
  if (remoteAddress === undefined) return localPort === undefined;
  // A host that connects to one of its own addresses uses it as the source address too.
  return isLoopback(remoteAddress) || remoteAddress === localAddress;
}

/** Whether both ends are loopback addresses, as on a listener that is bound to loopback. */
export function isOverLoopback({
  remoteAddress,
  localAddress,
}: Pick<Socket, 'remoteAddress' | 'localAddress'>): boolean {
  return isLoopback(remoteAddress ?? '') && isLoopback(localAddress ?? '');
}

export function isEncrypted({ socket }: IncomingMessage): boolean {
  return (socket as Partial<TLSSocket>).encrypted === true;
}

/** Browsers add these headers to requests that a page makes. */
export function isFromBrowser({ headers }: IncomingMessage): boolean {
  return headers.origin !== undefined || headers['sec-fetch-site'] !== undefined;
}

/** Whether this is a cross-site request. A URL typed into the address bar is not. */
export function isForged({ method, headers }: IncomingMessage): boolean {
  const { origin, host, 'sec-fetch-site': site } = headers;
  if (site !== undefined) return site !== 'same-origin' && !(site === 'none' && method === 'GET');
  return origin !== undefined && URL.parse(origin)?.host !== host;
}

function isLoopback(remoteAddress: string): boolean {
  const plain = remoteAddress.startsWith('::ffff:') ? remoteAddress.slice(7) : remoteAddress;
  return plain === '::1' || /^127\.\d+\.\d+\.\d+$/.test(plain);
}

/** The query string. Avoids URL parsing, because programs may send targets such as `//`. */
export function queryString({ url = '' }: IncomingMessage): string {
  return url.split('?').slice(1).join('?');
}
