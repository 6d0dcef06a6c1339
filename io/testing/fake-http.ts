// Requests and responses without a connection, for tests that need thousands of them, or that must
// decide when each part of a body arrives.

import { EventEmitter } from 'node:events';
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';

/** A GET request from this host, unless `parts` says otherwise. The test emits its body. */
export function fakeRequest(parts: object = {}): IncomingMessage {
  const socket = { remoteAddress: '127.0.0.1', localAddress: '127.0.0.1', localPort: 1 };
  const defaults = { socket, method: 'GET', url: '/', headers: {}, complete: true, pause() {} };
  return Object.assign(new EventEmitter(), defaults, parts) as unknown as IncomingMessage;
}

/** Sends a request to a listener. Resolves to the status and the body of the response. */
export function respondTo(
  listener: RequestListener,
  message: IncomingMessage,
  body = '',
): Promise<string> {
  return new Promise((resolve) => {
    const reply: object = Object.assign(new EventEmitter(), {
      writeHead: (status: number) =>
        Object.assign(reply, { end: (content: unknown) => resolve(`${status} ${content}`) }),
    });
    listener(message, reply as ServerResponse);
    message.emit('data', Buffer.from(body));
    message.emit('end');
  });
}

/** Sends a request from a client that disconnects before the response. */
export function disconnectFrom(
  listener: RequestListener,
  message: IncomingMessage,
  when: 'during the body' | 'after the body',
): void {
  const reply = Object.assign(new EventEmitter(), { destroyed: false, writeHead() {}, end() {} });
  listener(message, reply as unknown as ServerResponse);
  message.emit('data', Buffer.from('a'));
  if (when === 'after the body') message.emit('end');
  reply.destroyed = true;
  message.emit('close');
  reply.emit('close');
}
