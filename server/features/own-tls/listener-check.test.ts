// The finding about the ACME listener's certificate.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../core/lib/time.ts';
import { AcmeClient } from '../../testing/acme-client.ts';
import { codesOf } from '../../testing/checks.ts';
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
      tls: { certFile: 'tls.pem' },
    };
    const found = async (name: string, days: number, edit = (pem: string) => pem) => {
      const { pem } = await client.certificate([member], name);
      return codesOf([LISTENER_CHECK], {
        config,
        authorities: member.authorities,
        listenerCertificate: edit(pem),
        nowMs: Date.now() + days * DAY_MS,
      });
    };
    assert.equal(await found('other.example.com', 0), ['tls-certificate']);
    assert.equal(await found('ca.example.com', 85), ['tls-certificate']);
    assert.equal(await found('ca.example.com', 0), []);
    const leafOnly = (pem: string) => pem.slice(0, pem.lastIndexOf('-----BEGIN'));
    assert.equal(await found('ca.example.com', 0, leafOnly), ['tls-certificate']);
  }));

test.run();
