// A change is refused if OpenSSL accepts the CA's leaves before it, but not after it.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { nullValue } from '../../../io/pki/der.ts';
import { extension } from '../../../io/pki/x509/extensions.ts';
import { generateCaKey } from '../../../io/pki/x509/keys.ts';
import { nameConstraints } from '../chain/name-constraints.ts';
import {
  ACCEPTED,
  CONFIG,
  caOf,
  certificates,
  certify,
  day,
  NOW,
  type Terms,
} from '../testing/pki.ts';
import { type Change, tryLeaves } from './trial-leaves.ts';

const UNKNOWN = { more: [extension('1.3.6.1.4.1.32473.9', 'critical', nullValue())] };
const root = certify('Root');
const issuing = certify('CA', { by: root });
const other = certify('Other');
const current = caOf(issuing, root).files;
const renewed = (terms: Terms, name = 'CA') =>
  caOf(certify(name, { by: root, key: issuing.key, ...terms }), terms.by ?? root).files;
const rootWith = (terms: Terms) => certificates(certify('Root', { key: root.key, ...terms }));
const middle = certify('Middle', { by: root });
const deeper = caOf(certify('CA 2', { by: middle }), middle, root).files;
const narrowed = renewed({ more: nameConstraints(['a.test']) });
const moved = renewed({ by: other });

const mlDsaKey = generateCaKey('ml-dsa-44', NOW.random);
const mlDsa = (terms: Terms) => renewed({ key: mlDsaKey, ...terms });

const partial = caOf(issuing).files;
const disjoint = renewed({ more: nameConstraints(['b.test']) });
const [strict, expired] = [rootWith({ pathLength: 1 }), rootWith({ notAfterMs: day(-1) })];
const ownName = { type: 'dns', value: 'b.test' } as const;
const UNCHANGED = { current, next: current, changesRoot: false, heldRoots: [], ownName: undefined };

const CASES: readonly [what: string, Partial<Change>, RegExp][] = [
  ['an unknown critical extension', { next: renewed(UNKNOWN) }, /reject new cert/],
  ['an expired certificate', { next: renewed({ notAfterMs: day(-1) }) }, /expires before/],
  ['a CA that is rejected already', { current: renewed(UNKNOWN), next: moved }, ACCEPTED],
  ['a CA without its root', { current: partial, next: moved, changesRoot: true }, ACCEPTED],
  ['another name for the key', { next: renewed({}, 'Renamed') }, /reject existing cert/],
  ['a new key', { next: deeper, heldRoots: rootWith({}) }, ACCEPTED],
  ['another root', { next: moved }, /reject new cert/],
  ['another root on request', { next: moved, changesRoot: true, heldRoots: strict }, ACCEPTED],
  ['a stricter earlier root', { next: deeper, heldRoots: strict }, /earlier root/],
  ['an expired earlier root', { next: deeper, heldRoots: expired }, ACCEPTED],
  ['an ML-DSA CA', { current: mlDsa({}), next: mlDsa({}) }, ACCEPTED],
  ['a faulty ML-DSA CA', { current: mlDsa({}), next: mlDsa(UNKNOWN) }, /reject new cert/],
  ['narrower names', { next: narrowed }, ACCEPTED],
  ['names without the server', { next: narrowed, ownName }, /for b.test/],
  ['disjoint names', { current: narrowed, next: disjoint }, ACCEPTED],
];

for (const [what, changes, expected] of CASES) {
  test(`the trial of ${what}`, async () => {
    const trial = tryLeaves({ ...UNCHANGED, ...changes }, CONFIG, NOW);
    assert.match(await trial.then(() => 'accepted', String), expected);
  });
}

test.run();
