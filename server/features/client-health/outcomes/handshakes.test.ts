// A restarted server, whose three clients share an address, and real connections that fail early.

import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { type ConnectionOptions, connect as connectTls } from 'node:tls';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { AcmeClient } from '../../../testing/acme-client.ts';
import type { Member, MemberOptions } from '../../../testing/member.ts';
import { withMembers } from '../../../testing/members.ts';

const HOST = '127.0.0.1';
/** With the PROXY protocol, the server reads the first bytes of every connection. */
const UNSAMPLED = '[server]\nproxy_protocol = true\ntrusted_proxies = ["10.9.9.9/32"]';
/** A TLS record with the fatal alert `unknown_ca`, which Node.js itself never sends. */
const UNKNOWN_CA = Buffer.from('15030300020230', 'hex');

function clientHello(servername = 'acme.test'): Promise<Buffer> {
  return new Promise((write) =>
    connectTls({ servername, socket: new Duplex({ read: () => {}, write }) }),
  );
}

function get(path: string): string {
  return `GET ${path} HTTP/1.1\r\nHost: acme.test\r\nConnection: close\r\n\r\n`;
}

async function issue(member: Member, name: string): Promise<void> {
  const client = Object.assign(new AcmeClient(), { sender: { from: HOST } });
  await client.register(member);
  await client.certificate([member], name);
}

/** Sends the data on several connections, and returns the text of the warning, if any. */
type Attempt = (data: string | Buffer, tls?: ConnectionOptions) => Promise<string>;

function afterRestart(
  options: Pick<MemberOptions, 'settings' | 'servesTls'>,
  run: (attempt: Attempt, member: Member) => Promise<void>,
): Promise<void> {
  return withMembers(async (start) => {
    const before = await start('a');
    for (const name of ['a.test', 'b.test', 'c.test']) await issue(before, name);
    await before.close();
    const member = await start('a', options);
    const address = { host: HOST, port: Number(new URL(member.acmeUrl).port) };
    await run(async (data, tls) => {
      for (let count = 0; count < 8; count++) {
        const socket: Socket = tls
          ? connectTls({ ...address, rejectUnauthorized: false, ...tls })
          : connect(address);
        if (data.length === 0) socket.once(tls ? 'secureConnect' : 'connect', () => socket.end());
        else socket.write(data);
        await once(socket.resume(), 'close').catch(() => {});
      }
      await member.health.refresh();
      const found = member.health.findings.find(({ code }) => code === 'requests-failing');
      return found === undefined ? '' : `${found.message}. ${found.details}. ${found.fix}`;
    }, member);
  });
}

test('health checks and scans raise nothing, but clients that stop at the handshake do', () => {
  allowWarnings('header from an untrusted address', 'client certificate rejected');
  const settings = `${UNSAMPLED}
    [tls]\nprotocols = ["TLSv1.3"]\n[tls.client_auth]\nrequired = true`;
  return afterRestart({ settings, servesTls: true }, async (attempt, member) => {
    for (const data of ['', 'SSH-2.0-scan\r\n', get('/readyz')])
      assert.equal([await attempt(data), await attempt(data, {})], ['', '']);
    const oldName = { servername: 'old.test', ALPNProtocols: ['http/1.1'] };
    assert.is(await attempt('', { servername: 'old.test' }), '');
    assert.is(await attempt('', { ...oldName, servername: 'ACME.test' }), '');
    assert.is(await attempt(get('/readyz'), oldName), '');
    const accidents: [string, ...Parameters<Attempt>][] = [
      ['the client sent no certificate', get('/acme/directory'), {}],
      ['the client uses HTTP, but', get('/acme/directory')],
      ['does not support TLSv1.3', '', { maxVersion: 'TLSv1.2' }],
      ['does not support the key type', '', { sigalgs: 'ed25519' }],
      ['TLS certificate .unknown_ca.*root', Buffer.concat([await clientHello(), UNKNOWN_CA])],
      [
        'for old.test.*former_base_urls',
        Buffer.concat([await clientHello('old.test'), UNKNOWN_CA]),
      ],
      ['for old.test.*former_base_urls', '', oldName],
      ['add it to .server. trusted_proxies', 'PROXY UNKNOWN\r\n'],
    ];
    let limit = 99;
    for (const [cause, ...connection] of accidents) {
      assert.match(await attempt(...connection), new RegExp(`handshake step.*${cause}`));
      await issue(member, 'a.test');
      assert.is(await attempt(''), '');
      member.reload({ settings: `${settings}\n[policy]\norders_per_account = ${limit--}` });
    }
  });
});

test('a missing directory and TLS on a plain listener count only after a change', () =>
  afterRestart({ settings: UNSAMPLED }, async (attempt, member) => {
    for (const path of ['/acme/directory', '/directory', '/wp-login.php'])
      assert.is(await attempt(get(path)), '');
    assert.match(await attempt(get('/acme/removed/directory')), /account step.*removed.* 404/);
    await issue(member, 'a.test');
    member.reload({});
    assert.is(await attempt('', {}), '');
    member.reload({ settings: `${UNSAMPLED}\n[policy]\norders_per_account = 9` });
    assert.match(await attempt('', {}), 'the client uses HTTPS, but listen_addr serves HTTP');
  }));

test.run();
