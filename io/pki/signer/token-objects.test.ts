// What Akamu does with the objects of a token that refuses or misbehaves. The session is a stand-in.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { CryptokiError, type Session } from './cryptoki.ts';
import { CKA, CKR } from './cryptoki-constants.ts';
import { TokenObjects } from './token-objects.ts';
import type { TokenUri } from './token-uri.ts';

const refusal = (name: keyof typeof CKR) => new CryptokiError('Call', CKR[name]);
const failWith = (error: Error) => (): never => {
  throw error;
};

function objectsOf(session: Partial<Session>): TokenObjects {
  const empty = { find: () => [], read: () => Buffer.alloc(0) };
  return new TokenObjects({ ...empty, ...session } as Session, { object: 'ca' } as TokenUri);
}

test('a key is generated only if its name is free, and stays only under that name', () => {
  const destroyed: bigint[] = [];
  const cases: readonly (readonly [Partial<Session>, RegExp])[] = [
    [{ find: () => [1n] }, /already has this key/],
    [{ find: () => [1n, 2n] }, /several keys match/],
    [{ generate: failWith(refusal('MECHANISM_INVALID')) }, /cannot generate it/],
    [{ generate: failWith(new Error('bug')) }, /^bug$/],
    [{ generate: () => [1n, 2n], destroy: (each) => void destroyed.push(each) }, /did not keep/],
  ];
  for (const [session, message] of cases)
    assert.throws(() => objectsOf(session).generate('ed25519'), message);
  assert.equal(destroyed, [1n, 2n]);
});

test('an error is blamed on the message only if the token rejects it as input, and signs another', () => {
  const signAfter = (...errors: Error[]) => {
    const sign = () => (errors.length > 0 ? failWith(errors.shift()!)() : Buffer.of(0));
    return objectsOf({ find: () => [1n], sign }).sign('ed25519', 'AA');
  };
  const tooLong = refusal('DATA_LEN_RANGE');
  assert.equal(signAfter(), { signature: 'AA' });
  assert.equal(signAfter(tooLong), { refusal: tooLong.message });
  assert.throws(() => signAfter(tooLong, tooLong), /DATA_LEN_RANGE/);
  assert.throws(() => signAfter(refusal('DEVICE_ERROR')), /DEVICE_ERROR/);
});

test('a key without a name has no related objects, and an unknown curve is refused', async () => {
  const keys = [[1n]];
  const objects = objectsOf({
    find: () => keys.shift() ?? failWith(new Error('a second search'))(),
    read: (_, type) => Buffer.from(type === CKA.ecParams ? 'unknown' : ''),
    readNumber: () => 3,
  });
  assert.match(String(await objects.publicKey().catch(String)), 'not supported');
});

test.run();
