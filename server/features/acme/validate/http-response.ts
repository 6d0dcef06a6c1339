// Incrementally parses one HTTP/1.1 response (RFC 9112), skipping interim responses.
// Invariant: the head and body limits bound memory use, and a malformed response is a ProbeFailure.
// Lines may end in a bare LF, which §2.2 allows and small servers send.

import { failed, quoted } from './failure.ts';
import {
  BodyCollector,
  type BodyFraming,
  ChunkedBody,
  CountedBody,
  UntilClosed,
} from './http-body.ts';

export interface HttpAnswer {
  readonly status: number;
  /** By lower-case name; repeated fields joined with a comma (RFC 9110 §5.2). */
  readonly fields: ReadonlyMap<string, string>;
  /** Empty unless the status is 200, since no other body is needed. */
  readonly body: Buffer;
  /** True if the body was truncated at the limit. */
  readonly truncated: boolean;
}

interface Head {
  readonly status: number;
  readonly fields: ReadonlyMap<string, string>;
}

const LINE_FEED = 0x0a;

export class ResponseReader {
  /** The heads of interim responses, then the final one. Its size is the limit for all of them. */
  readonly #heads: Buffer;
  readonly #body: BodyCollector;
  #headStart = 0;
  #headEnd = 0;
  #head: Head | undefined;
  #framing: BodyFraming | undefined;

  constructor(limits: { readonly headBytes: number; readonly bodyBytes: number }) {
    this.#heads = Buffer.alloc(limits.headBytes);
    this.#body = new BodyCollector(limits.bodyBytes);
  }

  /** Consumes a chunk. Returns the response once it is complete. Throws a ProbeFailure. */
  push(chunk: Buffer): HttpAnswer | undefined {
    if (this.#framing !== undefined) return this.#pushBody(chunk);
    const rest = this.#takeHead(chunk);
    if (rest === undefined) return undefined;
    if (this.#head!.status !== 200) return this.#answer();
    this.#framing = framingOf(this.#head!.fields);
    return this.#pushBody(rest);
  }

  /** Called on close. Returns the response if that completes it, or throws a ProbeFailure. */
  end(): HttpAnswer {
    if (this.#framing === undefined) {
      const what = this.#headEnd === 0 ? 'without a response' : 'in the middle of the headers';
      throw failed('connection', `the connection closed ${what}`);
    }
    const missing = this.#framing.ended();
    if (missing !== undefined) throw failed('connection', missing);
    return this.#answer();
  }

  /** Skips interim responses. Once the final head is complete, returns the bytes after it. */
  #takeHead(chunk: Buffer): Buffer | undefined {
    for (const [at, byte] of chunk.entries()) {
      if (this.#headEnd === this.#heads.length) {
        throw failed('connection', `the response headers exceed ${this.#heads.length} bytes`);
      }
      this.#heads[this.#headEnd++] = byte;
      if (byte !== LINE_FEED) continue;
      const head = this.#heads.subarray(this.#headStart, this.#headEnd);
      const [blankLine] = /\n\r?\n$/.exec(head.subarray(-3).toString('latin1')) ?? [];
      if (blankLine === undefined) continue;
      this.#head = parseHead(head.toString('latin1', 0, head.length - blankLine.length));
      this.#headStart = this.#headEnd;
      // RFC 9110 §15.2: skip any number of interim responses. 101 was not requested, so is final.
      if (this.#head.status >= 200 || this.#head.status === 101) return chunk.subarray(at + 1);
    }
    refuseOtherProtocols(this.#heads.subarray(this.#headStart, this.#headEnd));
    return undefined;
  }

  #pushBody(chunk: Buffer): HttpAnswer | undefined {
    const complete = this.#framing!.push(chunk, this.#body);
    return complete || this.#body.overflowed ? this.#answer() : undefined;
  }

  #answer(): HttpAnswer {
    const { status, fields } = this.#head!;
    return { status, fields, body: this.#body.content(), truncated: this.#body.overflowed };
  }
}

function parseHead(text: string): Head {
  const [statusLine = '', ...lines] = text.split('\n');
  const status = /^HTTP\/1\.[01] ([1-9]\d\d)(?: |\r?$)/.exec(statusLine)?.[1];
  if (status === undefined) {
    throw failed('connection', `the response is not HTTP/1.1: ${quoted(statusLine)}`);
  }
  const fields = new Map<string, string>();
  for (const line of lines) {
    const colon = line.indexOf(':');
    // A line without a name continues the one before (obs-fold) or is noise; neither matters here.
    if (colon <= 0 || line.startsWith(' ') || line.startsWith('\t')) continue;
    const name = line.slice(0, colon).toLowerCase();
    const value = line.slice(colon + 1).trim();
    const earlier = fields.get(name);
    fields.set(name, earlier === undefined ? value : `${earlier}, ${value}`);
  }
  return { status: Number(status), fields };
}

/** RFC 9112 §6.3: Transfer-Encoding overrides Content-Length; with neither, read until close. */
function framingOf(fields: ReadonlyMap<string, string>): BodyFraming {
  const coding = fields.get('transfer-encoding');
  if (coding !== undefined) {
    if (coding.toLowerCase() === 'chunked') return new ChunkedBody();
    throw failed('connection', `the response has an unknown Transfer-Encoding ${quoted(coding)}`);
  }
  const length = fields.get('content-length');
  if (length === undefined) return new UntilClosed();
  const [first = '', ...others] = length.split(',').map((part) => part.trim());
  if (!/^\d{1,15}$/.test(first) || others.some((other) => other !== first)) {
    throw failed('connection', `the response has a malformed Content-Length ${quoted(length)}`);
  }
  return new CountedBody(Number(first));
}

/** Rejects a response that does not start like HTTP immediately, without waiting for a timeout. */
function refuseOtherProtocols(head: Buffer): void {
  const start = 'HTTP/1.';
  if (start.startsWith(head.toString('latin1', 0, start.length))) return;
  throw failed('connection', `the response is not HTTP/1.1: ${quoted(head.toString('latin1'))}`);
}
