import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Secrets, shareId } from './secrets.ts';

let monoMs = 0;

/** A node with the members b and c. `own` is newest first, and `pending` are the shares of b. */
function secretsOf(own: readonly string[], pending: readonly string[] = []): Secrets {
  const secrets = new Secrets(
    () =>
      [...own, 'unmarked first'].map((fingerprint) => ({
        fingerprint,
        isEnforced: !fingerprint.startsWith('unmarked'),
      })),
    () => monoMs,
  );
  const shares = pending.flatMap((each) => [shareId('b', each), shareId('stranger', each)]);
  secrets.setMembers(new Map(Object.entries({ b: {}, c: {} })), shares);
  return secrets;
}

test('an unmarked secret is required in handshakes, but not in sealed messages', () => {
  const secrets = secretsOf(['unmarked second']);
  assert.ok(secrets.admitSealed('b', () => false));
  assert.ok(secrets.admitHandshake('b', 'unmarked second'));
  assert.not(secrets.admitHandshake('b', 'unmarked first'));
});

test('an unmarked secret does not end the enforcement of an earlier one', () => {
  assert.is(secretsOf(['unmarked second', 's1']).requiredOf('b'), 's1');
});

test('a member without a pending share must prove the newest secret', () => {
  const secrets = secretsOf(['s2', 's1']);
  assert.ok(secrets.admitSealed('b', (secret) => secret === 's2'));
  assert.not(secrets.admitSealed('b', (secret) => secret !== 's2'));
  assert.not(secrets.admitHandshake('b', 's1'));
});

test('a pending share excuses only its member, and only from its secret', () => {
  const secrets = secretsOf(['s2', 's1'], ['s2']);
  assert.is(secrets.requiredOf('b'), 's1');
  assert.is(secrets.requiredOf('c'), 's2');
  assert.ok(secrets.admitHandshake('b', 's2'));
  assert.ok(secrets.admitHandshake('b', 's1'));
  assert.not(secrets.admitHandshake('b', 'unmarked first'));
  assert.not(secrets.admitHandshake('c', 's1'));
});

test('a pending share does not excuse a node that is not a member', () => {
  const secrets = secretsOf(['s1'], ['s1']);
  assert.not(secrets.admitHandshake('stranger', 'unmarked first'));
  assert.not(secrets.isOutdated('stranger'));
  assert.ok(secrets.admitHandshake('stranger', 's1'));
});

test('a member that has missed several rekeys proves the secret from before them', () => {
  const secrets = secretsOf(['s3', 's2', 's1'], ['s3', 's2']);
  assert.is(secrets.requiredOf('b'), 's1');
  assert.ok(secrets.admitHandshake('b', 's1'));
});

test('a skipped share excuses nothing once a later one is confirmed', () => {
  const secrets = secretsOf(['s3', 's2', 's1'], ['s2']);
  assert.is(secrets.requiredOf('b'), 's3');
  assert.not(secrets.admitHandshake('b', 's2'));
  assert.not(secrets.admitHandshake('b', 's1'));
});

test('of two concurrent secrets, a member proves the highest that it has confirmed', () => {
  const requiredWith = (...pending: string[]) =>
    secretsOf(['high', 'low'], pending).requiredOf('b');
  assert.is(requiredWith('high', 'low'), undefined);
  assert.is(requiredWith('high'), 'low');
  assert.is(requiredWith('low'), 'high');
  assert.is(requiredWith(), 'high');
});

test('a refused member counts as outdated until a sealed message proves the secret', () => {
  const secrets = secretsOf(['s1']);
  secrets.admitSealed('b', () => false);
  secrets.admitHandshake('c', 'unmarked first');
  for (const node of ['b', 'c']) {
    assert.ok(secrets.isOutdated(node));
    secrets.admitSealed(node, () => true);
    assert.not(secrets.isOutdated(node));
  }
});

test('a member that has stopped calling no longer counts as outdated', () => {
  const secrets = secretsOf(['s1']);
  secrets.admitSealed('b', () => false);
  monoMs += 599_999;
  assert.ok(secrets.isOutdated('b'));
  monoMs += 1;
  assert.not(secrets.isOutdated('b'));
});

test.run();
