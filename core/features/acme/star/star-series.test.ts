// Replacing a certificate of an auto-renewing order at an operator's request.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS, formatTime } from '../../../lib/time.ts';
import { Client, derOf, type JsonBody, path, type Reply } from '../../../testing/client.ts';
import { Cluster } from '../../../testing/cluster.ts';
import { accepted, refused } from '../../../testing/expect.ts';
import { POLICY, Rig } from '../../../testing/rig.ts';
import type { Policy } from '../policy.ts';

const OFFER: Partial<Policy> = {
  autoRenewal: { minLifetimeMs: DAY_MS, maxDurationMs: 365 * DAY_MS },
};
const NAMES = ['a', 'b', 'c'];

/** An order with its first certificate. */
const valid = (client: Client, more: JsonBody = {}): JsonBody => {
  const end = formatTime(client.rig.now.wallMs + 30 * DAY_MS);
  const wish = { 'end-date': end, lifetime: (4 * DAY_MS) / 1000, ...more };
  const created = accepted(client.order(['a.example'], { 'auto-renewal': wish }), 201).body;
  client.prove(created);
  return accepted(client.finalize(created)).body;
};

const fetched = (client: Client, { 'star-certificate': url }: JsonBody): Reply => {
  return client.post(path(url), undefined);
};

const serialIn = (pem: string): string => {
  return JSON.parse(Buffer.from(derOf(pem), 'base64url').toString()).serial;
};

test('RFC 8739 §3.5: a recalled certificate is replaced by one for the same period', () => {
  const client = Client.registered(new Rig({ policy: OFFER }));
  const created = valid(client);
  const serialOf = (): string => serialIn(accepted(fetched(client, created)).text);
  const recall = (serial: string, reason = 4): void => {
    client.rig.administer({ kind: 'recall', recall: `of-${serial}`, serials: [serial], reason });
  };
  const { issuer } = client.rig;
  const first = serialOf();
  recall(first, 1);
  assert.is(serialOf(), first, 'another would have the same lost key');
  recall(first);
  client.rig.issuer = () => ({ ok: false, problem: 'caa', detail: 'forbidden' });
  assert.equal([serialOf(), serialOf()], [first, first], 'it serves while there is no other');
  client.rig.issuer = issuer;
  client.rig.advance(60_000);
  const second = serialOf();
  assert.is.not(second, first);
  client.rig.administer({ kind: 'end-recall', recall: `of-${first}`, serials: [first] });
  assert.is(serialOf(), second, 'what was replaced does not come back');
  client.rig.administer({ kind: 'revoke', serial: second, reason: 4 });
  const third = serialOf();
  assert.is(new Set([first, second, third]).size, 3);
  const periods = client.rig.issueRequests.map(({ notBeforeMs, notAfterMs }) => {
    return `${notBeforeMs} ${notAfterMs}`;
  });
  assert.equal([periods.length, new Set(periods).size], [4, 1]);
  client.rig.administer({ kind: 'revoke', serial: third });
  refused(fetched(client, created), 'autoRenewalCanceled', /was canceled/);
});

test('a certificate replaced many times in one period is found after a restart', () => {
  const client = Client.registered(new Rig({ policy: OFFER }));
  const created = valid(client);
  const serials = new Set<string>();
  for (let time = 0; time < 70; time++) {
    const serial = serialIn(accepted(fetched(client, created)).text);
    serials.add(serial);
    client.rig.administer({ kind: 'revoke', serial, reason: 4 });
  }
  const last = serialIn(accepted(fetched(client, created)).text);
  assert.is(serials.size, 70);
  const { database, metadata, now } = client.rig;
  client.rig = new Rig({ policy: OFFER, database, metadata });
  client.rig.now = now;
  assert.is(serialIn(accepted(fetched(client, created)).text), last);
});

test('a certificate whose issuer is revoked is replaced at once, with the next key', () => {
  const rig = new Rig({ policy: OFFER });
  const client = Client.registered(rig);
  const created = valid(client);
  const [first] = POLICY.cas;
  const next = { ...first, id: `${first.id}.next`, successorOf: first.id };
  const cas = [next, { ...first, isRevoked: true }] as const;
  const issuers = [{ ...first, untrusted: [{ fromMs: 0 }] }];
  rig.submit({
    kind: 'configure',
    policy: { ...POLICY, ...OFFER, cas, issuers },
    peers: undefined,
  });
  accepted(fetched(client, created));
  accepted(fetched(client, created));
  assert.equal(
    rig.issueRequests.map(({ ca }) => ca),
    [first.id, next.id],
  );
});

test('only one node issues the replacement for a recalled certificate', () => {
  const cluster = new Cluster(NAMES, { policy: OFFER });
  const client = Client.registered(cluster.rig('a'));
  const created = valid(client, { 'allow-certificate-get': true });
  const before = accepted(fetched(client, created)).text;
  const serials = [serialIn(before)];
  const command = { kind: 'recall', recall: 'r', serials, reason: 4 } as const;
  cluster.run(3);
  cluster.rig('b').administer(command);
  cluster.run(3);
  const texts = NAMES.map((name) => {
    client.rig = cluster.rig(name);
    const { text } = accepted(client.get(path(created['star-certificate'])));
    cluster.run(3);
    return text;
  });
  assert.equal([new Set(texts).size, texts.includes(before)], [1, false]);
  const requests = NAMES.flatMap((name) => cluster.rig(name).issueRequests);
  assert.is(requests.length, 2);
});

test('an untrusted certificate is not replaced until its replacement would be trusted', () => {
  const rig = new Rig({ policy: OFFER });
  const client = Client.registered(rig);
  const created = valid(client);
  // A node whose clock is ahead has replaced the chain.
  const untilMs = rig.now.wallMs + 10_000;
  const issuers = [{ ...POLICY.cas[0], untrusted: [{ fromMs: 0, untilMs }] }];
  rig.submit({ kind: 'configure', policy: { ...POLICY, ...OFFER, issuers }, peers: undefined });
  const { issuer } = rig;
  rig.issuer = (request) => {
    assert.ok(rig.issueRequests.length < 10, 'it issues in a loop');
    return issuer(request);
  };
  accepted(fetched(client, created));
  assert.is(rig.issueRequests.length, 1);
  rig.now = { ...rig.now, wallMs: untilMs };
  accepted(fetched(client, created));
  assert.is(rig.issueRequests.length, 2);
});

test.run();
