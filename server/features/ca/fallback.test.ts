// A node whose default chain expires during a move to a new root.

import { mkdirSync, writeFileSync } from 'node:fs';
import * as assert from 'uvu/assert';
import { standingOf } from '../../../core/features/ca/standing.ts';
import { fromPem } from '../../../io/pki/pem.ts';
import { formatIssuer, parseCertificate } from '../../../io/pki/x509/certificate.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { certify, day, pemOf } from '../../ca/testing/pki.ts';
import { setClock } from '../../testing/clock.ts';
import { fixSuite } from '../../testing/fixes.ts';
import { issuerStandings } from './issuers.ts';
import { type Host, withHost } from './testing/host.ts';

allowWarnings(
  'the certificate',
  'Akamu has seen no full CRL',
  'ca: the certificate of',
  'clients that do not trust',
  'this permanently cuts off clients',
  'ca-expiring',
  'intermediate revoked',
  'this CA was created with',
);

const test = fixSuite();

/** Starts a move from a root that is about to expire. Returns that time. */
async function startMove(host: Host, pathLength: number): Promise<number> {
  setClock(day(0));
  const notAfterMs = day(1);
  const root = certify('Old', { notAfterMs, pathLength });
  const issuing = certify('CA', { by: root, notAfterMs });
  mkdirSync(host.path('ca'));
  writeFileSync(host.path('ca/cert.pem'), pemOf(issuing) + pemOf(root));
  writeFileSync(host.path('ca/key.pem'), issuing.key.toPem(), { mode: 0o600 });
  writeFileSync(host.path('old.key'), root.key.toPem(), { mode: 0o600 });
  await host.start();
  const keys = `--root-key ${host.path('old.key')} --new-root-key ${host.path('new.key')}`;
  assert.match(await host.run(`ca new-root ${keys} --delay 0`), /^0 /);
  return notAfterMs;
}

async function advanceTo(host: Host, atMs: number): Promise<void> {
  setClock(atMs);
  await host.node.caWatch.refresh();
}

async function servedRoot({ node }: Host): Promise<string> {
  await node.caWatch.refresh();
  const chain = fromPem(await (await fetch(`${node.acmeUrl}/ca/chain`)).text());
  return /\d/.test(formatIssuer(parseCertificate(chain.at(-1)!.der))) ? 'new' : 'old';
}

for (const [crossSigned, pathLength] of [
  ['root', 2],
  ['intermediate', 1],
] as const) {
  test(`the alternate takes over from an expired chain with a cross-signed ${crossSigned}`, () =>
    withHost(async (host) => {
      const expiryMs = await startMove(host, pathLength);
      const { records } = host.node.caWatch.source;
      const standings = () => {
        const { id } = host.node.authorities.get('main')!.successors[0]!;
        return [expiryMs - 1, expiryMs].map((issuedMs) => {
          const leaf = { ca: id, issuedMs, notAfterMs: Infinity, isRevoked: false };
          return standingOf(leaf, issuerStandings(host.node.authorities), Date.now());
        });
      };
      assert.is(await servedRoot(host), 'old');
      assert.equal(standings(), ['valid', 'valid']);

      await advanceTo(host, expiryMs);
      assert.is(await servedRoot(host), 'new');
      assert.equal(host.node.caWatch.source.records, records);
      assert.equal(standings(), ['untrusted', 'valid']);
      assert.not.match(await host.run('status'), /ca-expired|ca-rejected|check-failed/);

      const retire = `ca retire-root --root-key ${host.path('old.key')}`;
      for (const line of [retire, `ca renew --root-key ${host.path('new.key')}`]) {
        assert.match(await host.run(line), /^1 .*finish with akamu ca switch-root/);
      }
      assert.match(await host.run('ca switch-root'), /^0 (?!.*no change)/);
      assert.match(await host.run('ca switch-root --back'), /^1 .*expired/);
      assert.match(await host.run(retire), /^0 .*retired the root/);
      assert.is(await servedRoot(host), 'new');
      assert.equal(standings(), ['untrusted', 'valid']);
    }));
}

test('the default chain returns when a clock that was ahead is corrected', () =>
  withHost(async (host) => {
    const expiryMs = await startMove(host, 2);
    await advanceTo(host, expiryMs);
    assert.is(await servedRoot(host), 'new');
    setClock(expiryMs - 1);
    assert.is(await servedRoot(host), 'old');
  }));

test.run();
