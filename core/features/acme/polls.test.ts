import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Client, path, read } from '../../testing/client.ts';
import { Cluster } from '../../testing/cluster.ts';
import { encodeCsr, Rig } from '../../testing/rig.ts';

const REFUSED = { ok: false, problem: 'connection', detail: 'refused', mayPass: true } as const;

/** Starts work that never ends. `isHeld` polls it after a delay. */
function working(rig: Rig, kind: 'authorization' | 'order') {
  const client = Client.registered(rig);
  const { body } = client.order(['www.example.com']);
  if (kind === 'authorization') rig.validator = () => undefined;
  rig.issuer = () => undefined;
  client.prove(body);
  // From now on, time passes only when the test says so.
  rig.settle = () => {};
  const finalize = path(body['finalize']);
  if (kind === 'order')
    client.begin(finalize, { csr: encodeCsr({ names: body['identifiers'], spkiHash: 'leaf' }) });
  const url =
    kind === 'order' ? finalize.replace('/finalize', '') : path(body['authorizations'][0]);
  const isHeld = (afterMs: number): boolean => {
    rig.advance(afterMs);
    return rig.response(client.begin(url, undefined).id) === undefined;
  };
  const fail = (): void => {
    const { authorization, request } = rig.effects.findLast((each) => each.kind === 'validate')!;
    rig.submit({ kind: 'validated', authorization, attempt: request, result: REFUSED });
  };
  return { isHeld, fail, poll: () => client.begin(url, undefined).id };
}

for (const kind of ['authorization', 'order'] as const) {
  test(`in a cluster, a poll of an ${kind} is held only in the first two seconds of the work`, () => {
    const { isHeld } = working(new Cluster(['a', 'b']).rig('a'), kind);
    assert.equal([isHeld(0), isHeld(1900), isHeld(200), isHeld(5000)], [true, true, false, false]);
  });

  test(`a poll of an ${kind} that is not held asks for a longer pause`, () => {
    const rig = new Cluster(['a', 'b']).rig('a');
    const { poll } = working(rig, kind);
    const pauses = [1, 2].map(() => {
      const request = poll();
      rig.advance(3000);
      return read(rig.response(request)!).header('Retry-After');
    });
    assert.equal(pauses, ['1', '2']);
  });

  test(`a node without peers holds every poll of an ${kind}`, () => {
    for (const rig of [new Rig(), new Cluster(['a']).rig('a')])
      assert.ok(working(rig, kind).isHeld(5000));
  });
}

test('no poll is held beyond those two seconds', () => {
  const rig = new Cluster(['a', 'b']).rig('a');
  const { poll } = working(rig, 'authorization');
  rig.advance(1500);
  const request = poll();
  rig.advance(600);
  assert.is(rig.response(request)?.status, 200);
});

test('after a failed attempt, a poll is held around the start of the next one', () => {
  const { isHeld, fail } = working(new Cluster(['a', 'b']).rig('a'), 'authorization');
  fail();
  assert.ok(isHeld(0), 'the second attempt begins after half a second');
  for (let failures = 1; failures < 4; failures++) fail();
  assert.equal([isHeld(0), isHeld(3500), isHeld(2000), isHeld(1000)], [false, true, true, false]);
});

test.run();
