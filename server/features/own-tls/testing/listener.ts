// A server on loopback that reports what a client has entrusted to it, and over what kind of
// connection. It speaks each protocol only as far as the client's first request, and then hangs up.

import { EventEmitter, once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { createSecureContext, type SecureContext, TLSSocket } from 'node:tls';
import type { TlsIdentity } from '../../../http/tls.ts';

export type Protocol = (connection: Connection) => Promise<void>;

/** The report about a client that connected, but sent no request and no credentials. */
export const NOTHING = 'nothing';

/** Only a failing test waits this long. */
const PATIENCE_MS = 3_000;
const TLS_HANDSHAKE = 0x16;
const contexts = new WeakMap<TlsIdentity, SecureContext>();

/** The report about a request over TLS to `host`. `client` is the name in the client certificate. */
export function overTls(host: string, client?: string, isProxied = false): string {
  // RFC 6066 §3: SNI must not be an IP address.
  return describe('TLS', /^[\d.]+$/.test(host) ? undefined : host, client, isProxied);
}

export class Listener {
  port = 0;
  #visit = new Visit(undefined);

  static async start(protocol: Protocol): Promise<Listener> {
    const listener = new Listener();
    listener.#server.on('connection', (socket) => listener.#visit.serve(socket, protocol));
    await once(listener.#server.listen(0, '127.0.0.1').unref(), 'listening');
    listener.port = (listener.#server.address() as AddressInfo).port;
    return listener;
  }

  readonly #server = createServer({ noDelay: true });

  /**
   * Presents `identity`, or offers no TLS without one. Resolves to the report once `call` has
   * settled, and a client has connected and left.
   */
  async report(identity: TlsIdentity | undefined, call?: () => Promise<unknown>): Promise<string> {
    const visit = new Visit(identity);
    this.#visit = visit;
    await call?.().catch(() => {});
    return visit.report();
  }

  close(): void {
    this.#server.close();
  }
}

/** The connections that one report covers. */
class Visit extends EventEmitter {
  readonly #identity: TlsIdentity | undefined;
  readonly #connections: Connection[] = [];
  #openCount = 0;

  constructor(identity: TlsIdentity | undefined) {
    super();
    this.#identity = identity;
  }

  serve(socket: Socket, protocol: Protocol): void {
    const connection = new Connection(socket, this.#identity);
    this.#connections.push(connection);
    this.#openCount++;
    socket.on('error', () => {}).on('close', () => --this.#openCount === 0 && this.emit('left'));
    void protocol(connection);
  }

  async report(): Promise<string> {
    if (this.#connections.length === 0 || this.#openCount > 0) {
      const timer = setTimeout(() => this.emit('error', new Error('no client left')), PATIENCE_MS);
      await once(this, 'left').finally(() => clearTimeout(timer));
    }
    const reports = new Set(this.#connections.flatMap(({ received }) => received ?? []));
    return [...reports].join(' and ') || NOTHING;
  }
}

class Connection {
  received: string | undefined;
  isProxied = false;
  #socket: Socket;
  readonly #identity: TlsIdentity | undefined;

  constructor(socket: Socket, identity: TlsIdentity | undefined) {
    this.#socket = socket;
    this.#identity = identity;
  }

  get offersTls(): boolean {
    return this.#identity !== undefined && !(this.#socket instanceof TLSSocket);
  }

  /** The next chunk. It never resolves if the client leaves instead. */
  read(): Promise<Buffer> {
    const socket = this.#socket;
    return new Promise((resolve) => {
      const take = (chunk: Buffer): void => {
        socket.pause();
        resolve(chunk);
      };
      socket.once('data', take).resume();
    });
  }

  write(data: string | Buffer): void {
    this.#socket.write(data);
  }

  /** `early` is the part of the handshake that was already read. */
  startTls(early?: Buffer): void {
    if (early?.length) this.#socket.unshift(early);
    const identity = this.#identity!;
    const secureContext = contexts.get(identity) ?? createSecureContext(identity);
    contexts.set(identity, secureContext);
    const options = { isServer: true, secureContext, requestCert: true, rejectUnauthorized: false };
    const secure = new TLSSocket(this.#socket, options);
    // A greeting that waits for the handshake would keep the socket open after the client has left.
    this.#socket = secure.on('error', () => secure.destroy()).on('end', () => secure.destroy());
  }

  /** Notes that a request has arrived, and hangs up. */
  accept(reply: string | Buffer): void {
    const socket = this.#socket;
    if (socket instanceof TLSSocket) {
      const { servername } = socket as { servername?: string };
      const client = socket.getPeerCertificate().subjectaltname?.replace('DNS:', '');
      this.received = describe('TLS', servername, client, this.isProxied);
    } else this.received = describe('cleartext', undefined, undefined, this.isProxied);
    this.hangUp(reply);
  }

  hangUp(reply: string | Buffer): void {
    this.#socket.end(reply).resume();
  }
}

/** HTTPS or syslog. It is also an HTTP proxy, whose tunnels all lead to itself. */
export function implicitTls(reply: () => string = () => '{}'): Protocol {
  return async (connection) => {
    let first = await connection.read();
    if (String(first).startsWith('CONNECT ')) {
      connection.isProxied = true;
      connection.write('HTTP/1.1 200 OK\r\n\r\n');
      first = await connection.read();
    }
    if (first[0] === TLS_HANDSHAKE) {
      if (!connection.offersTls) return connection.hangUp('HTTP/1.1 400 Bad Request\r\n\r\n');
      connection.startTls(first);
      await connection.read();
    }
    const head = 'HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Type: application/json';
    connection.accept(`${head}\r\n\r\n${reply()}`);
  };
}

/** RFC 3207. The first request is a login or a sender. */
export const smtp: Protocol = (connection) => {
  connection.write('220 test\r\n');
  return smtpCommands(connection);
};

/** RFC 8314 §3.3. */
export const smtps: Protocol = (connection) => {
  if (connection.offersTls) connection.startTls();
  return smtp(connection);
};

async function smtpCommands(connection: Connection): Promise<void> {
  const command = await connection.read();
  if (command[0] === TLS_HANDSHAKE) return connection.hangUp('');
  if (String(command).startsWith('EHLO ')) {
    const startTls = connection.offersTls ? '250-STARTTLS\r\n' : '';
    connection.write(`250-test\r\n${startTls}250 AUTH PLAIN\r\n`);
  } else if (String(command) !== 'STARTTLS\r\n') return connection.accept('421 closing\r\n');
  else if (connection.offersTls) {
    connection.write('220 go on\r\n');
    connection.startTls();
  } else connection.write('502 not implemented\r\n');
  return smtpCommands(connection);
}

/** The first request is the StartupMessage. The reply is an error with one of these SQLSTATEs. */
export function postgresRefusing(withTls: string, inCleartext: string): Protocol {
  const SSL_REQUEST = 80_877_103;
  return async (connection) => {
    let code = inCleartext;
    if ((await connection.read()).readUInt32BE(4) === SSL_REQUEST) {
      connection.write(connection.offersTls ? 'S' : 'N');
      if (connection.offersTls) {
        connection.startTls();
        code = withTls;
      }
      await connection.read();
    }
    const fields = `SFATAL\0C${code}\0Mrefused\0\0`;
    connection.accept(`E\0\0\0${String.fromCharCode(4 + fields.length)}${fields}`);
  };
}

/** It replies that it is still starting. */
export const postgres: Protocol = postgresRefusing('57P03', '57P03');

/** It accepts any login, and reports it as "a login" unless a statement follows. */
export function mariadb(version: string, redirectUrl?: string): Protocol {
  const [SSL, PROTOCOL_41, SECURE_CONNECTION] = [0x800, 0x200, 0x8000];
  const SSL_REQUEST_BYTES = 36;
  const packet = (sequence: number, payload: Buffer): Buffer =>
    Buffer.concat([Buffer.of(payload.length, 0, 0, sequence), payload]);
  return async (connection) => {
    const flags = PROTOCOL_41 | SECURE_CONNECTION | (connection.offersTls ? SSL : 0);
    const greeting = Buffer.concat([
      Buffer.from(`\n${version}-MariaDB\0\x01\0\0\0saltsalt\0`),
      // The collation, the status, PLUGIN_AUTH and the salt's length follow the flags.
      Buffer.of(0, flags >> 8, 45, 2, 0, 8, 0, 21, ...Buffer.alloc(10)),
      Buffer.from('saltsaltsalt\0mysql_native_password\0'),
    ]);
    connection.write(packet(0, greeting));
    let login = await connection.read();
    if (login.readUInt16LE(4) & SSL) {
      connection.startTls(login.subarray(SSL_REQUEST_BYTES));
      login = await connection.read();
    }
    connection.received = 'a login';
    connection.write(packet(login[3]! + 1, okPayload(redirectUrl)));
    await connection.read();
    connection.accept('');
  };
}

/** A redirect is a change of the session's variable `redirect_url`. */
function okPayload(redirectUrl: string | undefined): Buffer {
  if (redirectUrl === undefined) return Buffer.of(0, 0, 0, 2, 0, 0, 0);
  const STATE_CHANGED = 0x40;
  const withLength = (text: string): string => String.fromCharCode(text.length) + text;
  const change = `\0${withLength(withLength('redirect_url') + withLength(redirectUrl))}`;
  const head = Buffer.of(0, 0, 0, 2, STATE_CHANGED, 0, 0, 0);
  return Buffer.concat([head, Buffer.from(withLength(change))]);
}

function describe(
  kind: string,
  serverName: string | undefined,
  client: string | undefined,
  isProxied: boolean,
): string {
  const parts = [kind, serverName && `to ${serverName}`, client && `as ${client}`];
  return [...parts, isProxied && 'by proxy'].filter(Boolean).join(' ');
}
