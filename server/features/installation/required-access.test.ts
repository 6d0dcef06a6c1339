import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseConfig } from '../../config/testing/settings.ts';
import { requiredAccess } from './required-access.ts';

test("the EST listener's key must be readable, whether or not ACME has TLS", () => {
  for (const enabled of [true, false]) {
    const config = parseConfig(`est_listen_addr = "127.0.0.1:9443"
[tls]\nenabled = ${enabled}\ncert_file = "est.crt"\nkey_file = "est.key"`);
    const files = requiredAccess(config).filter(({ path }) => path[0] === 'tls');
    assert.equal(
      files.map(({ file, mode }) => `${mode} ${file}`),
      ['read est.crt', 'read est.key'],
    );
  }
});

test.run();
