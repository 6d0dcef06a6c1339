import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { MAX_SECRET_ROTATIONS } from '../../../core/features/cluster/rekey.ts';
import { packText } from './content.ts';
import { hasProof, type Opened } from './secret-proof.ts';
import { sha256 } from './testing/reference.ts';
import { HEADER, LONG, sealedMessagesOf } from './testing/vectors.ts';

const TEST_KEY = sha256('test proof key');

function deliver(keys: readonly Uint8Array[]): Opened {
  const body = sealedMessagesOf(LONG.alice).seal(HEADER, '1', keys);
  return sealedMessagesOf(LONG.bob).open(HEADER.from, body);
}

test('a proof fits no other key, content or header', () => {
  const { header, packed } = deliver([TEST_KEY]);
  assert.ok(hasProof(TEST_KEY, { header, packed }));
  assert.not(hasProof(sha256('another test key'), { header, packed }));
  assert.not(hasProof(TEST_KEY, { header, packed: packText('2') }));
  for (const [name, value] of Object.entries(HEADER)) {
    const changed = { ...header, [name]: typeof value === 'number' ? value + 1 : `${value}x` };
    assert.not(hasProof(TEST_KEY, { header: changed, packed }), `the proof must cover ${name}`);
  }
});

test('an empty or truncated proof is rejected', () => {
  const { header, packed } = deliver([TEST_KEY]);
  const proofs = ['', header.proofs![0]!.slice(0, -1)];
  assert.not(hasProof(TEST_KEY, { header: { ...header, proofs }, packed }));
});

test('without an enforced secret, the header has no member for proofs', () => {
  const opened = deliver([]);
  assert.equal(opened.header, { ...HEADER, version: 1 });
  assert.not(hasProof(TEST_KEY, opened));
});

test('a header holds a proof for each of the maximum number of rotations', () => {
  const keys = Array.from({ length: MAX_SECRET_ROTATIONS }, (_, i) => sha256(`test key ${i}`));
  const opened = deliver(keys);
  assert.is(new Set(opened.header.proofs).size, MAX_SECRET_ROTATIONS);
  assert.ok(hasProof(keys[0]!, opened));
  assert.ok(hasProof(keys.at(-1)!, opened));
});

test.run();
