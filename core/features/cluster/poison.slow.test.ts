// Invalid records from a member with valid keys: real records with one mutation. No step may throw,
// even after a restart, and honest requests must still be served.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { recordToRow } from '../../../io/store/changes.ts';
import { replicaFrom } from '../../crdt/metadata.ts';
import type { StoredRecord } from '../../crdt/record.ts';
import { fromBase64Url } from '../../lib/bytes.ts';
import type { Json } from '../../lib/json.ts';
import { SCHEMA } from '../../modules.ts';
import { Client, path } from '../../testing/client.ts';
import { Cluster } from '../../testing/cluster.ts';
import { EMPTY_PAGE } from '../../testing/empty-page.ts';
import { plainIssue, type Rig } from '../../testing/rig.ts';

const HOUR_MS = 3_600_000;
const LIES = 100;
const NO_CSR = { ok: false, problem: 'badCSR', detail: 'no CSR' } as const;
const EAB = new Map([['kid-1', new Uint8Array(32).fill(7)]]);

/** Replacement values for mutations. */
const ABSURD: readonly Json[] = [
  null,
  true,
  -1,
  0,
  0.5,
  1e300,
  Number.MAX_SAFE_INTEGER,
  '',
  'zzz',
  '\0',
  '../..',
  'x'.repeat(5000),
  [],
  ['zzz'],
  [null],
  {},
  { value: 1 },
  'processing',
  'revoked',
  'valid',
];

/** A small PRNG (mulberry32), so that a failure has a seed. */
function draws(seed: number): (below: number) => number {
  let state = seed;
  return (below) => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) % below;
  };
}

interface World {
  readonly cluster: Cluster;
  readonly client: Client;
  readonly records: readonly StoredRecord[];
  readonly targets: readonly string[];
}

/** A two-node cluster with records of every kind. */
function world(): World {
  const cluster = new Cluster(['a', 'b'], {
    policy: { eabKeys: EAB },
    issuer: (request) => (fromBase64Url(request.csr) ? plainIssue(request) : NO_CSR),
    validator: ({ identifier }) => (identifier.value.startsWith('slow') ? undefined : { ok: true }),
  });
  const rig = cluster.rig('a');
  const client = new Client(rig);
  client.register({ externalAccountBinding: client.binding('kid-1', EAB.get('kid-1')!) });
  const { url } = client.certificate(['one.example.com']);
  const second = client.certificate(['two.example.com']);
  client.revoke(second.pem);
  const open = client.order(['slow.example.com', 'open.example.com']).body;
  client.prove(open);
  cluster.run(2);
  client.get('/ca/crl');
  const authorizations = (open['authorizations'] as string[]).map(path);
  const targets = [path(url), path(second.url), ...authorizations, path(client.kid)];
  return { cluster, client, records: [...rig.database.values()], targets };
}

/** The same JSON with one mutation. */
function mutate(json: Json, below: (n: number) => number): Json {
  if (typeof json !== 'object' || json === null || below(4) === 0) {
    return ABSURD[below(ABSURD.length)]!;
  }
  const names = Object.keys(json);
  if (names.length === 0) return ABSURD[below(ABSURD.length)]!;
  const name = names[below(names.length)]!;
  if (Array.isArray(json)) {
    return json.map((member, i) => (String(i) === name ? mutate(member, below) : member));
  }
  const { [name]: member, ...others } = json as { readonly [name: string]: Json };
  return below(3) === 0 ? others : { ...others, [name]: mutate(member!, below) };
}

/** A mutated record, under its own ID or another, built to win against the real one. */
function lieOf(records: readonly StoredRecord[], seed: number): Json {
  const below = draws(seed);
  const { kind, id, fields } = records[below(records.length)]!;
  let lie: Json = fields;
  for (let i = 0; i <= below(2); i++) lie = mutate(lie, below);
  const first = JSON.stringify(lie).replace(/"at":"[^"]*"/g, '"at":"000000000000-0000-liar"');
  const ids = [id, id, `liar-${seed}`, 'zz', '00'];
  return [kind, ids[below(ids.length)]!, 'liar.1', 1 + seed, JSON.parse(first) as Json];
}

function deliver(rig: Rig, records: readonly Json[]): void {
  rig.submit({ kind: 'sync-response', from: 'b', page: { ...EMPTY_PAGE, records } });
}

/** Exercises everything that a node does with its records. */
function live({ cluster, client, targets }: World): void {
  const before = cluster.rig('a');
  for (const record of before.database.values()) recordToRow(SCHEMA, record);
  assert.ok(replicaFrom(SCHEMA, before.metadata, 'boot') !== undefined);
  assert.ok(
    'origin' in (replicaFrom(SCHEMA, before.metadata, 'boot') ?? {}),
    'facts that can be read',
  );
  const { database, metadata } = before;
  cluster.restart('a', { database, metadata });
  const rig = cluster.rig('a');
  rig.now = before.now;
  client.rig = rig;
  cluster.run(1);
  for (const target of targets) client.post(target, undefined);
  client.post(`${path(client.kid)}/orders`, undefined);
  client.post('/acme/new-account', {}, { header: { jwk: client.jwk } });
  client.certificate(['one.example.com']);
  rig.submit({ kind: 'command', request: -1, command: { kind: 'status' } });
  for (let hours = 0; hours < 3; hours++) rig.advance(HOUR_MS);
}

test('a peer that sends invalid records is rejected and logged, and the node keeps running', () => {
  let refused = 0;
  for (let seed = 0, fixture = world(); seed < LIES; seed++) {
    // Accepted mutations persist, so start over periodically.
    if (seed % 25 === 24) fixture = world();
    const lie = lieOf(fixture.records, seed);
    try {
      deliver(fixture.cluster.rig('a'), [lie]);
      refused += blamed(fixture.cluster.rig('a'));
      live(fixture);
    } catch (error) {
      throw new Error(`seed ${seed}: ${JSON.stringify(lie).slice(0, 500)}`, { cause: error });
    }
  }
  assert.ok(refused > LIES / 4, `${refused} refused`);
});

/** How often the peer has been logged for sending invalid data. */
function blamed(rig: Rig): number {
  return rig.logs.filter(({ message, fields }) => {
    return message === 'rejected invalid data from peer' && fields['peer'] === 'b';
  }).length;
}

test.run();
