import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { OperatorError } from '../../operator-error.ts';
import { keyName, withKeyName } from './key-name.ts';

test("a key's name has no PIN, wherever that is in the URI", () => {
  assert.is(keyName('keys/why?.pem'), 'keys/why?.pem');
  assert.is(keyName('pkcs11:object=ca?pin-value=1234'), 'pkcs11:object=ca');
  assert.is(keyName('pkcs11:PIN-VALUE=1234;object=ca'), 'pkcs11:pin-value=[redacted];object=ca');
});

test("only an error for the operator gets the key's name", () => {
  const failWith = (error: Error) => () =>
    withKeyName('ca.pem', () => {
      throw error;
    });
  assert.throws(failWith(new OperatorError('broken')), /^ca\.pem: broken/);
  assert.throws(failWith(new TypeError('bug')), /^bug$/);
});

test.run();
