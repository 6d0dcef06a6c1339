// The user and password that each kind of connection sends, if several places have one. A
// stand-in for PostgreSQL asks for the password in the clear, and hangs up.

import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../../core/modules.ts';
import { subsets } from '../../core/testing/combinations.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import type { DatabaseConfig } from '../config/node/settings.ts';
import { configWith } from '../config/testing/settings.ts';
import { openReader, openSnapshot, openStore } from './store.ts';

/** The message AuthenticationCleartextPassword. */
const ASK_FOR_PASSWORD = Buffer.from('520000000800000003', 'hex');

const CONNECTIONS: Record<string, (database: DatabaseConfig) => Promise<unknown>> = {
  'the store': (database) => openStore(SCHEMA, database, { mustExist: true }),
  'a snapshot': openSnapshot,
  'a search': (database) => {
    const reader = openReader(database);
    return reader.rows('SELECT 1', []).finally(() => reader.close());
  },
};

const logins = new Set<string>();
const server = createServer((socket) => {
  let received = '';
  socket.on('error', () => {});
  socket.once('data', () => socket.write(ASK_FOR_PASSWORD));
  socket.on('data', (chunk) => {
    received += chunk.toString('latin1');
    // The user is in the StartupMessage. A PasswordMessage has a type, four bytes of length and text.
    const [, user, password] = /user\0([^\0]*).*p\0{3}.([^\0]*)\0$/s.exec(received) ?? [];
    if (password === undefined) return;
    logins.add(`${user}:${password}`);
    socket.destroy();
  });
});
const { PGUSER } = process.env;

test.before(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
});
test.after(() => {
  server.close();
  setUserVariable(PGUSER);
});

function setUserVariable(value: string | undefined): void {
  if (value === undefined) delete process.env['PGUSER'];
  else process.env['PGUSER'] = value;
}

function urlWith(login: string): string {
  const { port } = server.address() as AddressInfo;
  return `postgres://${login}@127.0.0.1:${port}/akamu?sslmode=disable`;
}

function assertLogin(inUrl: string, password: string | undefined, expected: string) {
  const { database } = configWith({ database: { url: urlWith(inUrl), password } });
  return assertEachLogsIn(database, expected);
}

async function assertEachLogsIn(database: DatabaseConfig, expected: string) {
  for (const [name, connect] of Object.entries(CONNECTIONS)) {
    logins.clear();
    await connect(database).catch(() => {});
    assert.equal(
      [...logins],
      [expected],
      `${name} must log in as ${expected} with ${database.url}`,
    );
  }
}

test('[database] password overrides the password in the URL', async () => {
  for (const sources of subsets(['setting', 'url']).slice(1)) {
    const password = sources.find((each) => each === 'setting');
    await assertLogin(sources.includes('url') ? 'a:url' : 'a', password, `a:${sources[0]}`);
  }
});

test("the user is the one in the URL, or else in PGUSER, or else the process's", async () => {
  for (const sources of subsets(['url', 'variable'])) {
    setUserVariable(sources.find((each) => each === 'variable'));
    const expected = `${sources[0] ?? userInfo().username}:secret`;
    await assertLogin(sources.includes('url') ? 'url' : '', 'secret', expected);
  }
});

test('a password file is read again for each connection, unless it is unusable', async () => {
  const file = join(tempDir(), 'password');
  writeFileSync(file, 'first\n');
  const { database } = configWith({ database: { url: urlWith('a'), password: { file } } });
  await assertEachLogsIn(database, 'a:first');
  writeFileSync(file, 'second\n');
  await assertEachLogsIn(database, 'a:second');
  writeFileSync(file, '');
  await assertEachLogsIn(database, 'a:first');
});

test.run();
