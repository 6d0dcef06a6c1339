// Without a terminal, a new chain needs --yes only if it breaks valid certificates.

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { contextTag, encode, sequence } from '../../../../io/pki/der.ts';
import { extension } from '../../../../io/pki/x509/extensions.ts';
import type { Issuer } from '../../../../io/pki/x509/issuer.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { certify, crlFile, day, pemOf, type TestCa } from '../../../ca/testing/pki.ts';
import { type Host, withHost } from '../testing/host.ts';

allowWarnings(
  'clients would reject',
  'imported certificate that may have',
  'this CA was created with',
);

const REFUSED = /^1 .*no terminal to confirm on.*pass --yes.*the CA was not changed/;

/** Starts a CA that has issued one certificate. */
async function startCa(host: Host, issuing: TestCa, ...parents: readonly Issuer[]): Promise<void> {
  mkdirSync(host.path('ca'));
  writeFileSync(host.path('ca/cert.pem'), [issuing, ...parents].map(pemOf).join(''));
  writeFileSync(host.path('ca/key.pem'), issuing.key.toPem(), { mode: 0o600 });
  await host.start();
  assert.match(await host.run(`cert create a.test --out ${host.path('a.crt')}`), /^0 /);
}

function fileWith(host: Host, pem: string): string {
  writeFileSync(host.path('given.pem'), pem);
  return host.path('given.pem');
}

/** Names its issuer's certificate by the serial number, as easy-rsa does. */
function pinnedLeaf(by: Issuer): string {
  const serial = encode(contextTag(2, 'primitive'), Buffer.from(by.certificate.serial, 'hex'));
  const value = sequence(encode(contextTag(0, 'primitive'), by.keyId), serial);
  const extensions = [extension('authorityKeyIdentifier', 'not critical', value)];
  return pemOf(certify('alice', { by, extensions }));
}

for (const state of ['running', 'stopped']) {
  for (const isPinned of [true, false]) {
    test(`renewing a ${state} CA needs ${isPinned ? '--yes if it breaks a' : 'no flag if it breaks no'} certificate`, () =>
      withHost(async (host) => {
        const root = certify('Root', { notAfterMs: day(200) });
        await startCa(host, root);
        const { caWatch } = host.node;
        if (isPinned) {
          assert.match(await host.run(`cert import ${fileWith(host, pinnedLeaf(root))}`), /^0 /);
        }
        if (state === 'stopped') await host.stop();
        const stored = () =>
          caWatch.source.files.length + readFileSync(host.path('ca/cert.pem'), 'utf8');
        const before = stored();
        if (isPinned) {
          assert.match(await host.run('ca renew --dry-run'), /^0 .*would reject 1 certificate/);
          assert.match(await host.run('ca renew'), REFUSED);
          assert.is(stored(), before);
        }
        assert.match(await host.run(isPinned ? 'ca renew --yes' : 'ca renew'), /^0 /);
        assert.is.not(stored(), before);
      }));
  }
}

test('a CRL that breaks certificates needs --yes with a chain, but not on its own', () =>
  withHost(async (host) => {
    allowWarnings(
      'this breaks the chain',
      'this permanently revokes',
      'this stops CA main from issuing',
      'ca-revoked',
      'intermediate revoked',
    );
    const root = certify('Root');
    const issuing = certify('CA', { by: root });
    await startCa(host, issuing, root);
    const next = certify('Next', { by: root });
    const key = host.path('next.key');
    writeFileSync(key, next.key.toPem(), { mode: 0o600 });
    const { pem } = crlFile(root, issuing);
    const line = `ca import ${fileWith(host, pemOf(next) + pem)} --key ${key}`;
    assert.match(await host.run(line), REFUSED);
    const alone = await host.run(`ca import ${fileWith(host, pem)}`);
    assert.match(alone, /^0 .*breaks the chain of 1 certificate/);
  }));

test.run();
