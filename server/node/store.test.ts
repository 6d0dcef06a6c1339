// Which errors are retried when a database server is first opened. The server is a fake that only
// rejects connections with a reason.

import { createServer } from 'node:net';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../../core/modules.ts';
import type { Log } from '../../io/log.ts';
import { MemoryStore } from '../../io/store/memory.ts';
import { textLog } from '../../io/testing/logs.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import { freeStablePort } from '../../tools/rig/ports.ts';
import { awaitStore, warnIfStartHangs } from './store.ts';

/** A fake PostgreSQL server that answers every connection with this ErrorResponse. */
function refusing(code: string): ReturnType<typeof createServer> {
  const fields = Buffer.from(`SFATAL\0C${code}\0Mnot for you\0\0`);
  const length = Buffer.alloc(4);
  length.writeInt32BE(fields.length + 4);
  const answer = Buffer.concat([Buffer.from('E'), length, fields]);
  return createServer((socket) =>
    socket.on('error', () => {}).once('data', () => socket.end(answer)),
  );
}

test('startup waits for a late database server, logs that once, and reports any error after it', async () => {
  allowWarnings('waiting for the database');
  const port = await freeStablePort();
  const url = `postgres://akamu@127.0.0.1:${port}/akamu?sslmode=disable`;
  const lines: string[] = [];
  const write = (line: string): void => {
    lines.push(line);
    // The server was down. Now it is up, but the database is missing.
    server.listen(port, '127.0.0.1');
  };
  const log = textLog(write);
  const server = refusing('3D000');
  const error = await awaitStore(SCHEMA, { url, maxConnections: 1, requireTls: false }, log).catch(
    (e) => e,
  );
  server.close();
  assert.match(String(error), /not for you; create it: CREATE DATABASE/);
  assert.is(lines.length, 1, lines.join(''));
  assert.match(lines[0]!, /WARN node: waiting for the database reason=.*ECONNREFUSED/);
});

test('a startup that hangs is logged, and one that is busy or has finished is not', async () => {
  let cancel = (): void => {};
  const lines: string[] = [];
  await new Promise<void>((resolve) => {
    const logAs = (name: string): Log => {
      const warn = (_: string, message: string): void => {
        lines.push(`${name}: ${message}`);
        resolve();
      };
      return { warn } as unknown as Log;
    };
    const hung = new MemoryStore(SCHEMA);
    let recordsRead = 0;
    const busy = { stats: () => ({ ...hung.stats(), recordsRead: ++recordsRead }) };
    cancel = warnIfStartHangs(busy, logAs('busy'), 1);
    warnIfStartHangs(hung, logAs('finished'), 1)();
    warnIfStartHangs(hung, logAs('hung'), 1);
  });
  cancel();
  assert.equal(lines, ['hung: storage is not responding; waiting to start']);
});

test.run();
