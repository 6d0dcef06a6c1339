import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { keyName } from './key-name.ts';

test("a key's name has no PIN, wherever that is in the URI", () => {
  assert.is(keyName('pkcs11:object=ca?pin-value=1234'), 'pkcs11:object=ca');
  assert.is(keyName('pkcs11:PIN-VALUE=1234;object=ca'), 'pkcs11:pin-value=[redacted];object=ca');
});

test.run();
