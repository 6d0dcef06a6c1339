// The readings behind notifications, and their wording.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../core/lib/time.ts';
import { certificateOf, NOW, onEachDatabase } from '../acme/queries/testing/databases.ts';
import type { OpenedCa } from '../ca/authority/ca.ts';
import { expiringCas, expiringCertificates, memberAlerts } from './alerts.ts';

onEachDatabase('expiring certificates', {
  'omitted certificates and names are counted': async ({ reader, write }) => {
    const records = Array.from({ length: 53 }, (_, at) => {
      return certificateOf(at, { names: [...'abcde'].map((name) => name + at), from: -99, to: 1 });
    });
    await write(...records);
    const { title, lines } = (await expiringCertificates(reader, 0, NOW))!;
    assert.match(title, /^53 certificates/);
    assert.equal(
      [lines[0], lines[50]],
      ['2027-01-31  a0, b0, c0, and 2 more  (000000)', 'and 3 more'],
    );
  },
}).run();

test('a member is down since it last answered a call, or else since this node started', () => {
  const member = (node: string, reachable: boolean | null, lastCallMs: number | null): object => {
    return { node, url: `http://${node}`, reachable, lastCallMs };
  };
  const members = [
    member('own', null, null),
    member('there', true, 1000),
    member('restarting', false, 60_000),
    member('gone', false, 400_000),
    member('unseen', null, null),
  ];
  const status = { members, names: { gone: 'node3' } } as never;
  const alerts = memberAlerts(status, 'own', 7000);
  assert.is(alerts[2]!.title, 'Node node3 is unreachable');
  assert.equal(
    alerts.map(({ id, reading }) => [id, reading]),
    Object.entries({ there: null, restarting: 60_000, gone: 400_000, unseen: 7000 }).map(
      ([id, downMs]) => [`member/${id}`, { kind: 'outage', downMs }],
    ),
  );
});

test("a CA's expiry is announced at several thresholds, each with its own ID", () => {
  const endMs = 3650 * DAY_MS;
  const ca = { id: 'a', successors: [], startsMs: 0, expiresMs: endMs, rootExpiresMs: 2 * endMs };
  const idsAt = (days: number): readonly string[] => {
    const authorities = new Map([['a', ca as unknown as OpenedCa]]);
    return expiringCas(authorities, endMs - days * DAY_MS).map(({ id }) => id);
  };
  assert.equal(idsAt(91), []);
  const response = [89, 31, 29, 8, 6, 0.5, -1].map((days) => idsAt(days)[0]!.split('/').at(-1));
  assert.equal(response, ['90', '90', '30', '30', '7', '1', '0']);
});

test.run();
