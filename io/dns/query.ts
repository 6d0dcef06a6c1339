// Sends one DNS query over UDP, and again over TCP if the response is truncated (RFC 1035 §4.2).
// Invariant: each query has its own socket and a random ID, and only a response that repeats the ID
// and the question counts (RFC 5452 §9.1).

import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { connect } from 'node:net';
import {
  DnsError,
  type DnsResponse,
  HEADER_BYTES,
  RECORD_TYPES,
  type RecordType,
  readResponse,
} from './response.ts';

export interface DnsAddress {
  readonly host: string;
  readonly port: number;
}

export interface QueryOptions {
  /** The timeout of the first try. It doubles with each further one. */
  readonly timeoutMs: number;
  readonly tries: number;
  readonly signal: AbortSignal;
}

/** Opens a socket and sends the query. Returns a function that closes the socket. */
type Transport = (
  server: DnsAddress,
  query: Buffer,
  received: (message: Buffer) => void,
  fail: (code: string) => void,
) => () => void;

const RESPONSE = 0x80;
const TRUNCATED = 0x02;

/** Rejects with a DnsError. */
export async function queryDns(
  server: DnsAddress,
  name: string,
  type: RecordType,
  { timeoutMs, tries, signal }: QueryOptions,
): Promise<DnsResponse> {
  for (let tried = 0; ; tried++) {
    const query = queryFor(name, type);
    const over = (transport: Transport): Promise<Buffer> => {
      return exchange(transport, server, query, timeoutMs * 2 ** tried, signal);
    };
    try {
      const message = await over(udp);
      return readResponse((message[2]! & TRUNCATED) === 0 ? message : await over(tcp), name);
    } catch (error) {
      if (tried + 1 >= tries || (error as DnsError).code !== 'ETIMEOUT') throw error;
    }
  }
}

function exchange(
  transport: Transport,
  server: DnsAddress,
  query: Buffer,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<Buffer> {
  if (signal.aborted) return Promise.reject(new DnsError('ECANCELLED'));
  let cleanUp = (): void => {};
  return new Promise<Buffer>((resolve, reject) => {
    const fail = (code: string): void => reject(new DnsError(code));
    const cancel = (): void => fail('ECANCELLED');
    const received = (message: Buffer): void => {
      if (isResponseTo(query, message)) resolve(message);
    };
    const close = transport(server, query, received, fail);
    const timer = setTimeout(fail, timeoutMs, 'ETIMEOUT');
    signal.addEventListener('abort', cancel);
    cleanUp = () => {
      clearTimeout(timer);
      signal.removeEventListener('abort', cancel);
      close();
    };
  }).finally(() => cleanUp());
}

const udp: Transport = ({ host, port }, query, received, fail) => {
  const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4');
  const check = (error?: Error | null): void => {
    if (error) fail('ECONNREFUSED');
  };
  socket.on('message', received).on('error', check);
  // A connected socket receives only from the server.
  socket.connect(port, host, (error?: Error) => (error ? check(error) : socket.send(query, check)));
  return () => socket.close();
};

/** §4.2.2: each message has a two-byte length prefix. */
const tcp: Transport = (server, query, received, fail) => {
  const socket = connect(server);
  let data: Buffer = Buffer.alloc(0);
  socket.on('data', (chunk: Buffer) => {
    data = Buffer.concat([data, chunk]);
    if (data.length < 2 || data.length < 2 + data.readUInt16BE(0)) return;
    received(data.subarray(2, 2 + data.readUInt16BE(0)));
    socket.destroy();
  });
  socket.on('error', () => fail('ECONNREFUSED')).on('close', () => fail('EBADRESP'));
  socket.write(Buffer.concat([uint16(query.length), query]));
  return () => socket.destroy();
};

function queryFor(name: string, type: RecordType): Buffer {
  const labels = name.match(/[^.]+/g) ?? [];
  return Buffer.concat([
    uint16(randomInt(0x1_0000)),
    // Recursion desired, one question.
    Buffer.of(1, 0, 0, 1, 0, 0, 0, 0, 0, 0),
    ...labels.flatMap((label) => [Buffer.of(label.length), Buffer.from(label, 'latin1')]),
    Buffer.of(0),
    uint16(RECORD_TYPES[type]),
    // Class IN.
    uint16(1),
  ]);
}

function isResponseTo(query: Buffer, message: Buffer): boolean {
  if (message.length < HEADER_BYTES || (message[2]! & RESPONSE) === 0) return false;
  const questionIn = (bytes: Buffer) => bytes.toString('latin1', HEADER_BYTES, query.length);
  // Some servers omit the question when they refuse a query.
  const isBareError = message.readUInt16BE(4) === 0 && ![0, 3].includes(message[3]! & 0x0f);
  const isSame = questionIn(message).toLowerCase() === questionIn(query).toLowerCase();
  return message.readUInt16BE(0) === query.readUInt16BE(0) && (isSame || isBareError);
}

function uint16(value: number): Buffer {
  return Buffer.of(value >> 8, value & 0xff);
}
