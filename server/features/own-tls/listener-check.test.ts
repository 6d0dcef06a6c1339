// The finding about the ACME listener's certificate.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../core/lib/time.ts';
import { AcmeClient } from '../../testing/acme-client.ts';
import { runChecks } from '../../testing/checks.ts';
import { withMembers } from '../../testing/members.ts';
import { LISTENER_CHECK } from './listener-check.ts';

test('a certificate that is for another host, about to expire or without its intermediate is reported', () =>
  withMembers(async (start) => {
    const member = await start('a');
    const client = new AcmeClient();
    await client.register(member);
    const config = {
      baseUrl: 'https://ca.example.com',
      formerBaseUrls: [],
      ca: [],
      tls: { certFile: 'tls.pem' },
    };
    const found = async (name: string, days: number, edit = (pem: string) => pem) => {
      const { pem } = await client.certificate([member], name);
      const findings = await runChecks([LISTENER_CHECK], {
        config,
        authorities: member.authorities,
        listenerCertificate: edit(pem),
        nowMs: Date.now() + days * DAY_MS,
      });
      return findings.map(({ code, fix }) => `${code}: ${fix}`).join();
    };
    const replace = 'tls-certificate: replace tls.pem, then run';
    assert.is(await found('other.example.com', 0), replace);
    assert.is(await found('ca.example.com', 85), replace);
    assert.is(await found('ca.example.com', 0), '');
    const leafOnly = (pem: string) => pem.slice(0, pem.lastIndexOf('-----BEGIN'));
    assert.is(await found('ca.example.com', 85, leafOnly), replace);
    assert.match(
      await found('ca.example.com', 0, leafOnly),
      'append the intermediate to tls.pem from https://ca.example.com/ca/main/issuer.cer',
    );
  }));

test.run();
