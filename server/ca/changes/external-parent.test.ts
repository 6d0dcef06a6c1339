// The requests for another team's CA, and the chain that is built from its response.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { fromPem } from '../../../io/pki/pem.ts';
import { sealKey } from '../history/sealed-key.ts';
import {
  assertOutcomes,
  CONFIG,
  caOf,
  certificates,
  certify,
  day,
  NOW,
  NOW_MS,
  proposalOf,
  SECRET,
  type TestCa,
} from '../testing/pki.ts';
import { importableKeys, importChain, nextRequest } from './external-parent.ts';
import type { CaState } from './proposal.ts';

const root = certify('Root');
const issuing = certify('Issuing', { by: root });
const ca = caOf(issuing, root);
const successor = certify('Successor', { by: root });
const file = (...cas: TestCa[]) => ({ certificates: certificates(...cas), pem: '' });

test('a request keeps the subject, or for a new key adds the date and the configured fields', () => {
  const textOf = (pem: string) => Buffer.from(fromPem(pem)[0]!.der).toString('latin1');
  const config = { ...CONFIG, organization: 'Acme Works' };
  const detailed = { ...config, organizationalUnit: 'Plant' };
  assert.not.match(textOf(nextRequest(ca.history, detailed, NOW)), /Issuing \d|Plant/);
  const dated = textOf(nextRequest(ca.history, config, NOW, successor.key));
  assert.match(dated, /Issuing \d{4}-/);
  assert.not.match(dated, 'Acme Works');
  assert.match(textOf(nextRequest(ca.history, detailed, NOW, successor.key)), /Plant.*Issuing \d/s);
});

test("a pending request's key can be imported once, unless the secret was rotated since", () => {
  const pem = nextRequest(ca.history, CONFIG, NOW, successor.key);
  const pending = ca.with({ pem, key: sealKey(SECRET, successor.key) });
  const assertKeys = (state: CaState, given: TestCa, ...expected: TestCa[]) =>
    assert.equal(
      importableKeys(state, file(given)).map(({ publicKey }) => publicKey.spkiHash),
      expected.map(({ key }) => key.publicKey.spkiHash),
    );
  const secret = SECRET.rotate(new Uint8Array(32).fill(1));
  assertKeys(pending, successor, successor, issuing);
  assertKeys(pending, issuing, issuing);
  assertKeys({ ...ca, nextKeys: [issuing.key, successor.key] }, successor, successor, issuing);
  assertKeys(
    { ...pending.after(proposalOf(successor, root)), secret },
    successor,
    successor,
    issuing,
  );
  assert.throws(() => importableKeys({ ...pending, secret }, file(successor)), /before .* rekey/);
});

test('an imported chain must be complete, and leads to the trusted root by default', () => {
  const chain = (given: TestCa[], ...known: TestCa[]) =>
    importChain(file(...given), [successor.key, issuing.key], certificates(...known), [], NOW_MS)
      .certificates;
  const longer = certify('Issuing', { by: root, key: issuing.key, notAfterMs: day(200) });
  assert.equal(chain([issuing, longer], root), certificates(longer, root));
  assert.equal(chain([longer], issuing), certificates(longer));
  const old = certify('Old');
  const cross = certify('Root', { by: old, key: root.key });
  assert.equal(chain([issuing, root, cross], old), certificates(issuing, cross, old, root));
  assert.equal(chain([issuing, cross, old], root), certificates(issuing, root, cross, old));
  assertOutcomes([
    [() => chain([root]), /no certificate in the file matches/],
    [() => chain([issuing]), /Root.* is missing/],
    [() => chain([issuing], old), /Root.* is missing/],
  ]);
});

test.run();
