// What one member with valid keys can do to the others through the real channel: at worst it is
// rejected and logged. The nodes stay up, stay connected and keep serving, even after a restart.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Json } from '../../../../core/lib/json.ts';
import { EMPTY_PAGE, EMPTY_REQUEST } from '../../../../core/testing/empty-page.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { allowWarnings, NODE_STOPS } from '../../../../io/testing/warnings.ts';
import { until } from '../../../../tools/rig/until.ts';
import { AcmeClient } from '../../../testing/acme-client.ts';
import { Liar } from '../../../testing/byzantine.ts';
import { Member } from '../../../testing/member.ts';

const LATE = 'ffffffffffff-ffff-liar';
const EARLY = '000000000000-0000-liar';
const MAX = Number.MAX_SAFE_INTEGER;

const directory = tempDir();
let victim: Member;
let witness: Member;
let liar: Liar;
let victimId = '';
let sentCount = 0;

test.before(async () => {
  victim = await Member.start({ directory, name: 'victim', gossip: {} });
  witness = await Member.start({ directory, name: 'witness', gossip: { peers: [victim.url] } });
  victim.reload({ gossip: { peers: [witness.url] } });
  liar = new Liar(directory);
  victimId = await liar.join(victim.url);
  await until(
    async () => typeof (await liar.sync(victim.url, victimId, EMPTY_REQUEST, null)) !== 'number',
    () => 'the liar is no member',
  );
});

test.after(async () => {
  await Promise.all([victim.close(), witness.close(), liar.close()]);
});

/** Pushes records under its own dots. */
function deliver(records: readonly (readonly [kind: string, id: string, fields: Json])[]): void {
  const dotted = records.map(([kind, id, fields]) => [kind, id, 'liar.1', ++sentCount, fields]);
  hand({ records: dotted });
}

/** Does not wait, because a rejected request gets no response for a while. */
function hand(lie: { readonly [member: string]: Json }): void {
  liar.sync(victim.url, victimId, EMPTY_REQUEST, { ...EMPTY_PAGE, ...lie }).catch(() => {});
}

function blamed(): number {
  return victim.lines.filter((line) => line.includes(`peer="${liar.node}"`)).length;
}

/** Both still issue, with each other's nonces. */
async function serve(name: string): Promise<void> {
  await Promise.all([victim.ready(), witness.ready()]);
  const client = new AcmeClient();
  await client.register(victim);
  await client.certificate([victim, witness], name);
}

/** At most five times, because the log is rate-limited after that. */
async function blamesFor(records: Parameters<typeof deliver>[0]): Promise<void> {
  const before = blamed();
  deliver(records);
  await until(
    () => blamed() > before,
    () => `nobody was blamed:\n${victim.lines.join('\n')}`,
  );
}

test('unreadable records are rejected, and the sender is logged', async () => {
  allowWarnings('peer sent an invalid record', ...NODE_STOPS);
  const made = { at: EARLY, value: {} };
  await blamesFor([['authorization', 'a', {}]]);
  await blamesFor([['authorization', 'a', { made, status: 'pending', 'http-01': 'processing' }]]);
  await blamesFor([['order', 'o', { made, status: 'processing' }]]);
  await blamesFor([['certificate', 'zz', { status: 'revoked' }]]);
  await serve('a.example.com');
});

test('a descriptor that its node did not sign is rejected, whichever peer relays it', async () => {
  allowWarnings('peer sent an invalid record');
  const last = (value: Json): Json => ({ version: MAX, at: LATE, value });
  const { node } = witness;
  const forged = { node, url: 'http://127.0.0.1:1', kem: 'AA', certificate: 'AA', madeMs: 0 };
  await blamesFor([['node', node, { descriptor: last(forged), status: 'member' }]]);
  await serve('b.example.com');
});

test('too many origins for one read, and maxed-out counters, stop no node', async () => {
  const digest = { day: 0, sum: null };
  const vector = Array.from({ length: 9_000 }, (_, i) => [`o${10_000 + i}.1`, 1]);
  hand({ complete: { vector, digest } });
  deliver([['crl', 'main', { number: MAX }]]);
  const flood = Array.from({ length: 2_000 }, (_, i) => ['future', `f${i}`, { 'x-a': i }] as const);
  deliver(flood);
  const requests = Array.from({ length: 8 }, () =>
    liar.sync(victim.url, victimId, EMPTY_REQUEST, null),
  );
  assert.ok((await Promise.all(requests)).every((answer) => typeof answer === 'object'));
  await serve('c.example.com');
  assert.not(victim.lines.some((line) => line.includes('request processing failed')));
});

test('none of this stops a node from restarting or reaching its peers', async () => {
  const { port } = victim;
  await victim.close();
  victim = await Member.start({
    directory,
    name: 'victim',
    port,
    gossip: { peers: [witness.url] },
  });
  await serve('d.example.com');
  assert.not(
    victim.lines.some((line) => line.startsWith('ERROR')),
    victim.lines.join('\n'),
  );
});

test.run();
