import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Subordinate } from '../../../core/features/ca/subordinates.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import type { AuthorityConfig } from '../config.ts';
import { openCa } from '../testing/open-ca.ts';
import { subordinateOf } from '../testing/subordinate.ts';
import { readableCertificates } from './chain-record.ts';
import { keyHash } from './derive.ts';

const directory = tempDir();
const context = { nowMs: Date.now(), random: randomBytes };

/** A CA with a root of its own. */
function configOf(id: string): AuthorityConfig {
  return {
    id,
    keyFile: join(directory, id, 'key.pem'),
    certFile: join(directory, id, 'cert.pem'),
    commonName: id,
    validityDays: 90,
    keyType: 'ec:P-256',
    caValidityYears: 2,
  };
}

function recordUnder(config: AuthorityConfig, atMs: number): Subordinate {
  const ca = openCa(config, context);
  const { pem } = subordinateOf(config, ca, 'Mesh');
  const certificate = readableCertificates({ pem })[0]!;
  const { serial, notAfterMs } = certificate;
  const parent = keyHash(ca.history!.files.parents[0]!);
  return { parent, serial, key: keyHash(certificate), subject: 'CN=Mesh', notAfterMs, pem, atMs };
}

test("a subordinate CA is not replaced by one with its subject under another CA's root", () => {
  const production = configOf('production');
  const subordinates = [recordUnder(production, 1), recordUnder(configOf('staging'), 2)];
  const { history } = openCa(production, { ...context, subordinates });
  assert.equal(
    history!.subordinates.map(({ state }) => state(context.nowMs)),
    ['valid'],
  );
});

test.run();
