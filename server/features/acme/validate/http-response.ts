// Sends a GET on a socket that the address policy has approved, and reads the response.
// Invariant: the limits bound what is read, and a malformed response is a ProbeFailure.
// The parser is lenient, because small servers end lines with a bare LF (RFC 9112 §2.2). That is safe
// only because the socket is never reused.

import { type IncomingMessage, request } from 'node:http';
import type { Socket } from 'node:net';
import { errorCode } from '../../../../core/lib/errors.ts';
import { failed, quoted, reasonOf } from './failure.ts';
import { type HttpTarget, hostField } from './http-target.ts';
import type { ValidationLimits } from './limits.ts';

export interface HttpAnswer {
  readonly status: number;
  readonly location: string | undefined;
  /** Empty unless the status is 200, since no other body is needed. */
  readonly body: Buffer;
  /** True if the body was truncated at the limit. */
  readonly truncated: boolean;
}

const PROTOCOL = 'HTTP/1.';

/** Rejects with a ProbeFailure. The caller must destroy the socket afterwards. */
export function getOnce(
  socket: Socket,
  target: HttpTarget,
  { headBytes, bodyBytes }: ValidationLimits,
): Promise<HttpAnswer> {
  const { promise, resolve, reject } = Promise.withResolvers<HttpAnswer>();
  const fail = (reason: string): void => reject(failed('connection', reason));
  const tooLong = `the response headers exceed ${headBytes} bytes`;
  let response: IncomingMessage | undefined;
  let body = Buffer.alloc(0);
  let start = '';
  let receivedBytes = 0;

  function finish(): void {
    resolve({
      status: response!.statusCode!,
      location: response!.headers.location,
      body: body.subarray(0, bodyBytes),
      truncated: body.length > bodyBytes,
    });
  }

  function onResponse(message: IncomingMessage): void {
    response = message;
    const coding = message.headers['transfer-encoding'] ?? 'chunked';
    if (message.statusCode !== 200) finish();
    else if (coding.toLowerCase() !== 'chunked')
      fail(`the response has an unknown Transfer-Encoding ${quoted(coding)}`);
    message.on('end', finish);
    message.on('error', () => fail('the connection closed before the end of the body'));
    message.on('data', (chunk: Buffer) => {
      body = Buffer.concat([body, chunk]);
      if (body.length > bodyBytes) finish();
    });
  }

  function onError(error: Error & { readonly reason?: string }): void {
    // Bytes after a complete response do not matter.
    if (response?.complete) return;
    if (errorCode(error) === 'HPE_HEADER_OVERFLOW') fail(tooLong);
    else if (error.reason !== undefined) fail(`the response is malformed: ${error.reason}`);
    else if (!socket.readableEnded) fail(reasonOf(error));
    else if (receivedBytes === 0) fail('the connection closed without a response');
    else fail('the connection closed in the middle of the headers');
  }

  /** `maxHeaderSize` does not count white space, earlier interim responses or chunk sizes. */
  function checkSize(): void {
    const contentBytes = body.length + (response?.readableLength ?? 0);
    if (receivedBytes - contentBytes > headBytes) fail(tooLong);
  }

  request({
    createConnection: () => socket,
    path: target.path,
    headers: { Host: hostField(target), 'User-Agent': 'akamu', Accept: '*/*', Connection: 'close' },
    maxHeaderSize: headBytes,
    insecureHTTPParser: true,
  })
    .on('response', onResponse)
    .on('upgrade', onResponse)
    .on('error', onError)
    .end();
  // This listener runs before the parser, which also accepts HTTP/2.0, RTSP and others.
  socket.on('data', (chunk: Buffer) => {
    if (start.length < PROTOCOL.length) start += chunk.toString('latin1');
    if (!PROTOCOL.startsWith(start.slice(0, PROTOCOL.length)))
      fail(`the response is not HTTP/1.1: ${quoted(start.split('\n', 1)[0]!)}`);
    receivedBytes += chunk.length;
    process.nextTick(checkSize);
  });
  return promise;
}
