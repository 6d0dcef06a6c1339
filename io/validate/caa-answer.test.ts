// Answers that no DNS server should give: each is refused with a sentence, in time.

import { type AddressInfo, createServer } from 'node:net';
import fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { askForCaa } from './caa-answer.ts';

let reply: (question: Buffer) => Buffer = () => Buffer.alloc(0);
const server = createServer((socket) => {
  socket.on('error', () => socket.destroy());
  socket.on('data', (question: Buffer) => socket.end(reply(question)));
});

test.before(() => new Promise<void>((done) => server.listen(0, '127.0.0.1', done)));
test.after(() => new Promise<void>((done) => server.close(() => done())));

function ask(): Promise<string> {
  const { port } = server.address() as AddressInfo;
  return askForCaa({ host: '127.0.0.1', port }, 'a.test', 500).then(
    (found) => JSON.stringify(found),
    (error: Error) => error.message,
  );
}

function framed(message: Buffer): Buffer {
  return Buffer.concat([Buffer.of(message.length >> 8, message.length & 0xff), message]);
}

test('a server that hangs up or answers something else is told so', async () => {
  reply = () => Buffer.alloc(0);
  assert.match(await ask(), /closed the connection/);
  reply = (question) => question;
  assert.match(await ask(), /the DNS server failed/, 'a question is no answer');
  reply = (question) => {
    const message = Buffer.from(question.subarray(2));
    message.writeUInt16BE(0x8185, 2);
    return framed(message);
  };
  assert.match(await ask(), /the DNS server failed \(5\)/);
});

test('property: whatever stands behind the header, there is an answer or a sentence', async () => {
  await fc.assert(
    fc.asyncProperty(fc.uint8Array({ maxLength: 60 }), async (bytes) => {
      reply = (question) => {
        const header = Buffer.from(question.subarray(2, 14));
        header.writeUInt16BE(0x8180, 2);
        header.writeUInt16BE(1 + (bytes[0] ?? 0), 6);
        return framed(Buffer.concat([header, bytes]));
      };
      assert.match(await ask(), /^\[|malformed/);
    }),
    { numRuns: 100 },
  );
});

test.run();
