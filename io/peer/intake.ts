// Reads request bodies on the gossip paths. Limits the size of each body, the total bytes in
// flight, and the bytes and requests in flight per address.

import type { IncomingMessage } from 'node:http';

export type BodyError = 'too large' | 'busy' | 'disconnected';

const MIB = 1024 * 1024;

const LIMITS = {
  /** Bytes of bodies being received or processed, in total and per address. */
  bytes: 96 * MIB,
  bytesOfOne: 48 * MIB,
  /** Requests in flight per address. Even one with an empty body has a cost. */
  requestsOfOne: 2_048,
};

export type IntakeLimits = Readonly<typeof LIMITS>;

export interface Ticket {
  /** Counts more bytes, or fewer. Returns false if an increase exceeds the limits. */
  readonly reserve: (bytes: number) => boolean;
  readonly release: () => void;
}

interface Load {
  bytes: number;
  requests: number;
}

export class Intake {
  readonly #limits: IntakeLimits;
  readonly #loads = new Map<string, Load>();
  #bytes = 0;

  constructor(limits: IntakeLimits = LIMITS) {
    this.#limits = limits;
  }

  /**
   * Reads a body and passes it to `work`. It counts toward the limits until `work` finishes.
   * Returns a BodyError if the body cannot be read; `gone` means that the caller disconnected.
   */
  async take<T>(
    message: IncomingMessage,
    maxBytes: number,
    work: (body: Uint8Array) => Promise<T>,
  ): Promise<T | BodyError> {
    const ticket = this.admit(message.socket.remoteAddress);
    if (ticket === undefined) return 'busy';
    try {
      const body = await collect(message, maxBytes, ticket.reserve);
      return typeof body === 'string' ? body : await work(body);
    } finally {
      ticket.release();
    }
  }

  /** Counts one request until its ticket is released. Undefined if the address has too many. */
  admit(address: string = ''): Ticket | undefined {
    const load = this.#loads.getOrInsert(address, { bytes: 0, requests: 0 });
    if (load.requests >= this.#limits.requestsOfOne) return undefined;
    load.requests++;
    let taken = 0;
    return {
      reserve: (bytes) => {
        taken += bytes;
        return this.#reserve(load, bytes) || bytes <= 0;
      },
      release: () => {
        this.#reserve(load, -taken);
        load.requests--;
        if (load.requests === 0) this.#loads.delete(address);
      },
    };
  }

  #reserve(load: Load, bytes: number): boolean {
    load.bytes += bytes;
    this.#bytes += bytes;
    const { bytes: max, bytesOfOne } = this.#limits;
    return load.bytes <= bytesOfOne && this.#bytes <= max;
  }
}

function collect(
  message: IncomingMessage,
  maxBytes: number,
  reserve: (bytes: number) => boolean,
): Promise<Uint8Array | BodyError> {
  if (Number(message.headers['content-length'] ?? 0) > maxBytes) {
    return Promise.resolve('too large');
  }
  return new Promise((resolve) => {
    const chunks: Buffer[] = [];
    let length = 0;
    const end = (result: Uint8Array | BodyError): void => {
      message.off('data', take);
      message.pause();
      resolve(result);
    };
    const take = (chunk: Buffer): void => {
      length += chunk.length;
      if (length > maxBytes) end('too large');
      else if (!reserve(chunk.length)) end('busy');
      else chunks.push(chunk);
    };
    message.on('data', take);
    message.on('end', () => resolve(chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks)));
    message.on('error', () => resolve('disconnected'));
    message.on('close', () => resolve('disconnected'));
  });
}
