import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sha256 } from '../../../../io/pki/crypto/primitives.ts';
import { WantedEntries } from './entry-search.ts';

test('what was wanted is missing until it is met, also where hashes compete for a place', () => {
  const wanted = new WantedEntries();
  // All of them begin alike, so they want one slot.
  const hashes = Array.from({ length: 500 }, (_, at) => {
    const hash = sha256(String(at));
    return hash.fill(at < 250 ? 0 : 255, 0, 4);
  });
  const [some, others] = [hashes.slice(0, 400), hashes.slice(400)];
  for (const hash of [...some, ...some]) wanted.add(hash);
  assert.is(wanted.size, 400);
  for (const hash of [...some.slice(0, 300), ...others]) wanted.meet(hash);
  const missing = hashes.filter((hash) => wanted.isMet(hash) === false);
  assert.equal(missing, some.slice(300));
  assert.is(wanted.isMet(others[0]!), undefined);
});

test.run();
