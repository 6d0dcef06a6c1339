// Queries and parses CAA records directly (RFC 1035 §4, RFC 8659 §4.1). Needed because c-ares
// rejects records with an empty value as malformed, and many zones use those to forbid issuance.
// Invariant: one query over one connection, with a timeout.

import { randomInt } from 'node:crypto';
import { connect, type Socket } from 'node:net';

/** One CAA property (RFC 8659 §4.1); the tag is in lower case. */
export interface CaaProperty {
  readonly critical: boolean;
  readonly tag: string;
  readonly value: string;
}

const CAA = 257;
const NAME_ERROR = 3;
const HEADER_BYTES = 12;
const MAX_BYTES = 65_535;
const MALFORMED = 'the DNS response is malformed';

/** Queries a DNS server over TCP. Rejects with a readable message on a bad response. */
export function askForCaa(
  server: { readonly host: string; readonly port: number },
  name: string,
  timeoutMs: number,
): Promise<readonly CaaProperty[]> {
  const id = randomInt(0x1_0000);
  return new Promise((resolve, reject) => {
    const socket = connect({ ...server, timeout: timeoutMs });
    let received: Buffer = Buffer.alloc(0);
    socket.on('connect', () => send(socket, questionFor(id, name)));
    socket.on('data', (chunk: Buffer) => {
      received = Buffer.concat([received, chunk]);
      if (received.length < 2 || received.length < 2 + received.readUInt16BE(0)) return;
      socket.destroy();
      try {
        resolve(readAnswer(received.subarray(2, 2 + received.readUInt16BE(0)), id));
      } catch (error) {
        reject(error instanceof RangeError ? new Error(MALFORMED) : error);
      }
    });
    socket.on('timeout', () => socket.destroy(new Error('the DNS query timed out')));
    socket.on('error', reject);
    socket.on('close', () => reject(new Error('the DNS server closed the connection')));
  });
}

/** RFC 1035 §4.2.2: the message has a two-byte length prefix. */
function send(socket: Socket, message: Buffer): void {
  const size = Buffer.alloc(2);
  size.writeUInt16BE(message.length);
  socket.write(Buffer.concat([size, message]));
}

function questionFor(id: number, name: string): Buffer {
  const labels = name.split('.').map((label) => {
    return Buffer.concat([Buffer.of(label.length), Buffer.from(label, 'latin1')]);
  });
  // Recursion desired, one question; class IN.
  const header = Buffer.of(id >> 8, id & 0xff, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0);
  return Buffer.concat([header, ...labels, Buffer.of(0, CAA >> 8, CAA & 0xff, 0, 1)]);
}

/** Parses a complete message. Throws if it is malformed, including on a read past its end. */
function readAnswer(message: Buffer, id: number): readonly CaaProperty[] {
  const flags = message.readUInt16BE(2);
  const code = flags & 0x0f;
  const isAnswer = message.readUInt16BE(0) === id && (flags & 0x8000) !== 0;
  if (!isAnswer || (code !== 0 && code !== NAME_ERROR))
    throw new Error(`the DNS server failed (${code})`);
  const found: CaaProperty[] = [];
  let at = HEADER_BYTES;
  for (let questions = message.readUInt16BE(4); questions > 0; questions--) {
    at = behindName(message, at) + 4;
  }
  for (let answers = message.readUInt16BE(6); answers > 0; answers--) {
    at = behindName(message, at);
    const end = at + 10 + message.readUInt16BE(at + 8);
    if (end > message.length) throw new Error(MALFORMED);
    if (message.readUInt16BE(at) === CAA) found.push(readProperty(message.subarray(at + 10, end)));
    at = end;
  }
  return found;
}

function readProperty(data: Buffer): CaaProperty {
  const behindTag = 2 + data.readUInt8(1);
  if (behindTag === 2 || behindTag > data.length) throw new Error(MALFORMED);
  return {
    critical: (data.readUInt8(0) & 0x80) !== 0,
    tag: data.toString('latin1', 2, behindTag).toLowerCase(),
    value: data.toString('latin1', behindTag),
  };
}

/** The offset after a name's last label or compression pointer (RFC 1035 §4.1.4). */
function behindName(message: Buffer, start: number): number {
  let at = start;
  for (let size = message.readUInt8(at); size > 0 && at < MAX_BYTES; size = message.readUInt8(at)) {
    if (size >= 0xc0) return at + 2;
    at += 1 + size;
  }
  return at + 1;
}
