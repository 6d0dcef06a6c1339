import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../lib/time.ts';
import { Client, serialIn } from '../../../testing/client.ts';
import { accepted, refused } from '../../../testing/expect.ts';
import { POLICY, Rig } from '../../../testing/rig.ts';
import type { Policy } from '../policy.ts';

/** A certificate from the issuer `id`, on a node that then has only the default CA's first key. */
function orphaned(id: string, issuers: Policy['issuers'] = []) {
  const before = { ...POLICY, cas: [{ ...POLICY.cas[0], id }] } as const;
  const rig = new Rig({ policy: before });
  const client = Client.registered(rig);
  const { url, pem } = client.certificate(['a.example.com']);
  rig.configure({ ...POLICY, issuers });
  const serial = serialIn(url);
  const revoke = () => JSON.parse(rig.administer({ kind: 'revoke', serial })!.body as string);
  return { rig, client, pem, serial, revoke, restore: () => rig.configure(before) };
}

test('RFC 8555 §7.6: a revocation that no CRL lists is stored, but not confirmed', () => {
  const { client, pem, serial, restore } = orphaned('old');
  for (const _ of ['first', 'again']) {
    refused(client.revoke(pem), 'serverInternal', /no CRL lists it, because CA "old"/, 503);
  }
  restore();
  assert.is(accepted(client.get(`/ca/old/status/${serial}`)).body['status'], 'revoked');
  refused(client.revoke(pem), 'alreadyRevoked', /already revoked/);
});

test('each reason for a missing CRL has its own fix', () => {
  const key = { id: 'default.2', keyId: '', untrusted: [] };
  for (const [id, issuers, fix] of [
    ['old.2', [], /put its \[\[ca\]\] section back/],
    ['default.2', [], /try again shortly/],
    ['default.2', [key], /next_key_files/],
    ['default.2', [{ ...key, isWithdrawn: true }], /parent revoke its intermediate/],
  ] as const) {
    assert.match(orphaned(id, issuers).revoke().missingCrl.fix, fix);
  }
});

test('an expired certificate needs no CRL', () => {
  const { rig, revoke } = orphaned('old');
  rig.advance(91 * DAY_MS);
  const { status, missingCrl } = revoke();
  assert.equal([status, missingCrl], ['revoked', undefined]);
});

test.run();
