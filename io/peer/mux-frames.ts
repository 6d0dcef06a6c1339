// The wire format of a multiplexed peer connection. After an HTTP upgrade, each fast-channel request
// and response is one frame: body length (4 bytes), call ID (4), HTTP status (2; 0 in a request) and
// body. Frames are not authenticated, but their bodies are, exactly as in a plain POST.

import { GOSSIP_PATHS } from './paths.ts';

export const MUX_PATH = '/admin/gossip/mux';
export const MUX_PROTOCOL = 'akamu-mux/1';
/** The status for a call that was not run, because the connection is about to close. */
export const CLOSING = 421;

const HEADER_BYTES = 10;

export interface Frame {
  readonly id: number;
  readonly status: number;
  readonly body: Buffer;
}

export function encodeFrame(id: number, status: number, body: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(HEADER_BYTES + body.length);
  frame.writeUInt32BE(body.length, 0);
  frame.writeUInt32BE(id, 4);
  frame.writeUInt16BE(status, 8);
  frame.set(body, HEADER_BYTES);
  return frame;
}

/** Splits a byte stream into frames. */
export class FrameReader {
  #chunks: Buffer[] = [];
  #buffered = 0;
  /** Chunks are joined only once they hold this much, so a large frame is copied only once. */
  #needed = HEADER_BYTES;

  /** Bytes of an incomplete frame. */
  get buffered(): number {
    return this.#buffered;
  }

  /** The frames that this chunk completes; undefined if one exceeds the size limit. */
  read(chunk: Buffer): readonly Frame[] | undefined {
    this.#chunks.push(chunk);
    this.#buffered += chunk.length;
    if (this.#buffered < this.#needed) return [];
    let rest = this.#chunks.length === 1 ? chunk : Buffer.concat(this.#chunks);
    const frames: Frame[] = [];
    for (;;) {
      const length = rest.length < HEADER_BYTES ? 0 : rest.readUInt32BE(0);
      if (length > GOSSIP_PATHS.fast.maxBytes) return undefined;
      this.#needed = HEADER_BYTES + length;
      if (rest.length < this.#needed) break;
      const body = rest.subarray(HEADER_BYTES, this.#needed);
      frames.push({ id: rest.readUInt32BE(4), status: rest.readUInt16BE(8), body });
      rest = rest.subarray(this.#needed);
    }
    // A copy, because a view would keep the completed frames in memory without counting them.
    this.#chunks = rest.length === 0 ? [] : [frames.length === 0 ? rest : Buffer.from(rest)];
    this.#buffered = rest.length;
    return frames;
  }
}
