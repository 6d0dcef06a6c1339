// Tests of the marker on databases in memory. ../recovery.slow.test.ts has it in a real server.

import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { HAD_OPERATOR } from '../../../../core/features/operators/journal-rule.ts';
import { SCHEMA } from '../../../../core/modules.ts';
import { createProcessLog } from '../../../../io/log.ts';
import { MemoryStore } from '../../../../io/store/memory.ts';
import { batchOf } from '../../../../io/store/testing/samples.contract.ts';
import { checkContext } from '../../../testing/checks.ts';
import { DATA_LOSS_CHECK } from './check.ts';
import { entryText, MAX_REVOCATIONS, summarize } from './entries.ts';
import { Marker } from './marker.ts';

const EXPIRES_MS = Date.UTC(2200, 0);
const root = mkdtempSync(join(tmpdir(), 'akamu-marker-'));
let file = '';
let logged: string[] = [];
test.before.each(() => {
  file = join(mkdtempSync(join(root, 'node-')), 'marker');
  logged = [];
});
test.after(() => rmSync(root, { recursive: true }));

const dot = { origin: 'node.1', seq: 1 };

function operator(status: string): StoredRecord {
  return { kind: 'operator', id: 'o', dot, fields: { status } };
}

function revoked(atMs: number): StoredRecord {
  const fields = {
    status: 'revoked',
    made: { at: '0', value: { notAfterMs: EXPIRES_MS } },
    revocation: { at: '0', value: { atMs, reason: 1 } },
  };
  return { kind: 'certificate', id: String(atMs), dot, fields };
}

/** Starts a node on a database with these records. */
async function boot(records: readonly StoredRecord[], caKeyId = 'ca') {
  const store = new MemoryStore(SCHEMA);
  await store.commit(batchOf(records));
  const log = createProcessLog({ level: 'warn', format: 'text' }, false, (line) =>
    logged.push(line),
  );
  const marker = new Marker(file, log);
  marker.bind([caKeyId]);
  await marker.compare(store);
  await marker.catchUp(store);
  await marker.flush();
  return { marker, store, lost: (nowMs = 0) => summarize(marker.missing(nowMs)) };
}

test('a loss is reported once a cluster node is ready, and until peers fill the gap', async () => {
  await boot([revoked(1)]);
  const { marker } = await boot([]);
  const codes = async (unreadyReason?: string) => {
    const context = { marker, config: { gossip: {} }, engine: { unreadyReason }, nowMs: 0 };
    const found = await DATA_LOSS_CHECK.run(checkContext(context), []);
    return found === 'unknown' ? found : found.map(({ code }) => code);
  };
  assert.is(await codes('syncing'), 'unknown');
  assert.equal(await codes(), ['data-loss']);
  marker.noteCommit(batchOf([revoked(1)]));
  assert.equal(await codes(), []);
});

test('the advice for a lost revocation is to repeat it, not to accept the loss', async () => {
  await boot([revoked(1), operator('active')]);
  const { marker } = await boot([]);
  const commands = async () => {
    const found = await DATA_LOSS_CHECK.run(checkContext({ marker, config: {}, nowMs: 0 }), []);
    return found === 'unknown' ? found : found.map(({ command }) => command);
  };
  assert.equal(await commands(), ['akamu revoke SERIAL_OR_FILE --reason REASON']);
  marker.noteCommit(batchOf([revoked(1)]));
  assert.equal(await commands(), ['akamu node accept-loss']);
});

test('a lost revocation says that it was for key compromise', async () => {
  await boot([revoked(1)]);
  const { marker } = await boot([]);
  assert.equal(marker.missing(0).map(entryText), ['revocation: 1 (keyCompromise)']);
});

test('a loss outlasts restarts and newer revocations, but not the certificate', async () => {
  await boot([revoked(1), operator('disabled')]);
  const newer = Array.from({ length: MAX_REVOCATIONS + 5 }, (_, index) => revoked(index + 2));
  await boot([...newer, operator('active')]);
  const { lost } = await boot([...newer, operator('active')]);
  assert.is(lost(), '1 operator removal and 1 revocation');
  assert.is(lost(EXPIRES_MS + 1), '1 operator removal');
  assert.is((await boot(newer.slice(0, -1))).lost(), '2 revocations');
  assert.is((await boot([])).lost(), `at least ${MAX_REVOCATIONS + 2} revocations`);
});

test('a loss is accepted only if that can be saved, and tokens stay required', async () => {
  await boot([operator('active')]);
  const { marker, lost } = await boot([]);
  mkdirSync(`${file}.new`);
  assert.match((await marker.acceptLoss())!, 'EISDIR');
  assert.is(lost(), '1 operator');
  rmSync(`${file}.new`, { recursive: true });
  assert.is(await marker.acceptLoss(), undefined);
  const next = await boot([]);
  assert.equal([lost(), next.lost()], ['', '']);
  assert.ok((await next.store.load([HAD_OPERATOR]))[0]);
});

test('an operator that was garbage-collected is no loss', async () => {
  const { marker } = await boot([operator('active')]);
  marker.noteCommit(batchOf([], [operator('active')]));
  await marker.flush();
  assert.is((await boot([])).lost(), '');
});

test("a new CA ignores its predecessor's marker", async () => {
  await boot([operator('active')]);
  const { lost, store } = await boot([], 'another');
  assert.equal([lost(), await store.load([HAD_OPERATOR])], ['', [undefined]]);
});

test('nothing is written unless there is something new to remember', async () => {
  const { marker } = await boot([revoked(1)]);
  rmSync(file);
  marker.noteCommit(batchOf([revoked(1), { ...revoked(2), fields: { status: 'valid' } }]));
  await marker.flush();
  assert.not(existsSync(file));
});

test('a damaged or unwritable marker is logged, and does not stop the node', async () => {
  writeFileSync(file, '{}');
  await boot([]);
  file = join(root, 'nowhere', 'marker');
  await boot([revoked(1)]);
  assert.match(logged.join(''), /unknown format.*cannot update the marker/s);
});

test('an unwritable marker is a failure until it has been saved', async () => {
  const directory = join(root, 'later');
  file = join(directory, 'marker');
  const { marker } = await boot([revoked(1)]);
  assert.match(marker.failures[0]!.reason, 'ENOENT');
  mkdirSync(directory);
  await marker.flush();
  assert.equal([marker.failures, existsSync(file)], [[], true]);
});

test('losing a disabled person is reported, because single sign-on would let them in again', async () => {
  const made = { at: '0', value: { name: 'oidc:jane', issuer: 'https://login.test' } };
  const person = { ...operator('disabled'), fields: { status: 'disabled', made } };
  await boot([person]);
  assert.is((await boot([])).lost(), '1 disabled single sign-on operator');
  assert.is((await boot([person])).lost(), '');
});

test.run();
