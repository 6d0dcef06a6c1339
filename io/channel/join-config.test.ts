import { randomBytes } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { answerEnquiry, concludeEnquiry, makeEnquiry, requireEnquiry } from './join-config.ts';

const [KEY, OTHER] = [new Uint8Array(32).fill(1), new Uint8Array(32).fill(2)];
const TOLD = { settings: { eab: 'a secret of clients' } };

test('what is told comes through, and nobody on the way can read it', () => {
  const enquiry = makeEnquiry(KEY);
  requireEnquiry(KEY, enquiry);
  const answer = answerEnquiry(KEY, enquiry, TOLD);
  assert.not(Buffer.from(answer).includes('secret'));
  assert.equal(concludeEnquiry(KEY, enquiry, answer), TOLD);
});

test('a question without the key of the CA is refused, whatever its length', () => {
  const strangers = [0, 31, 32, 64, 65, 9_999].map((length) => new Uint8Array(randomBytes(length)));
  const longer = new Uint8Array([...makeEnquiry(KEY), 0]);
  for (const enquiry of [...strangers, makeEnquiry(OTHER), longer]) {
    assert.throws(() => requireEnquiry(KEY, enquiry), /not created with this cluster's CA key/);
  }
});

test('an answer to another question, of another CA or with one bit changed is refused', () => {
  const [enquiry, another] = [makeEnquiry(KEY), makeEnquiry(KEY)];
  const answer = answerEnquiry(KEY, enquiry, TOLD);
  const changed = answer.map((byte, at) => (at === 20 ? byte ^ 1 : byte));
  assert.throws(() => concludeEnquiry(KEY, another, answer), /another request/);
  assert.throws(() => concludeEnquiry(OTHER, enquiry, answer), /another request/);
  assert.throws(() => concludeEnquiry(KEY, enquiry, changed), /another request/);
});

test.run();
