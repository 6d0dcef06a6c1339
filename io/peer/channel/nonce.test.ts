// A resumed memory snapshot repeats its keys, numbers and times, and perhaps its random numbers.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { ML_KEM_768 } from '../identity/kem.ts';
import { markedKey } from '../identity/marked-key.ts';
import { envelop } from './auth-enveloped-data.ts';
import { sealFastAnswer, sealFastRequest } from './fast-channel.ts';
import { withFixedRandom } from './testing/fixed-random.ts';
import { b64, cat, derAt, hex, unb64 } from './testing/reference.ts';
import { HEADER, LONG } from './testing/vectors.ts';

const FAST = { ...HEADER, session: { ...HEADER, key: b64(markedKey()) } };

test('fast requests share a nonce only if they are identical', () => {
  const nonceOf = (content: string, header = FAST) =>
    hex(sealFastRequest(header, cat(content)).body.subarray(53, 65));
  assert.is(nonceOf('one'), nonceOf('one'));
  assert.is.not(nonceOf('one'), nonceOf('two'));
  assert.is.not(nonceOf('one'), nonceOf('one', { ...FAST, number: FAST.number + 1 }));
  assert.is.not(nonceOf('one'), nonceOf('one', { ...FAST, issueMs: FAST.issueMs + 1 }));
});

test('fast responses share a nonce only if they and their requests are identical', () => {
  const nonceOf = (request: string, response: string) => {
    const { due } = sealFastRequest(FAST, cat(request));
    return hex(sealFastAnswer(due, cat(response)).subarray(0, 12));
  };
  assert.is(nonceOf('request', 'one'), nonceOf('request', 'one'));
  assert.is.not(nonceOf('request', 'one'), nonceOf('request', 'two'));
  assert.is.not(nonceOf('request', 'one'), nonceOf('another', 'one'));
});

test('different CMS envelopes get different nonces from the same random numbers', () => {
  const to = { keyId: new Uint8Array(20), publicKey: unb64(LONG.bob.descriptor.kem) };
  const nonceOf = (content: string) => {
    const der = withFixedRandom(Uint8Array.of(7), () => envelop(ML_KEM_768, to, cat(content)));
    return hex(derAt(cat(der), 0, 2, 1, 1, 0));
  };
  assert.is(nonceOf('one'), nonceOf('one'), 'the generator must be fixed');
  assert.is.not(nonceOf('one'), nonceOf('two'));
});

test.run();
