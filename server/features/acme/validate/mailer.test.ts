// Which mail servers get a password or a mail, what their rejections mean, and aborting a delivery.

import dns from 'node:dns';
import { once } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import { type AddressInfo, createServer } from 'node:net';
import os from 'node:os';
import { createSecureContext } from 'node:tls';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skipIf } from '../../../../core/testing/skip.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { NO_LOOPBACK_RANGE } from '../../../../tools/rig/requirements.ts';
import { FILE_CA, serversOf } from '../../own-tls/testing/identities.ts';
import { Listener, NOTHING, overTls, smtp, smtps } from '../../own-tls/testing/listener.ts';
import { type MailError, sendMail } from './mailer.ts';
import { makeChallengeCertificate } from './testing/certificate.ts';
import { MailServer } from './testing/mail-server.ts';

allowWarnings('NodemailerWarning');

const MAIL = { from: 'ca@a.test', to: 'ops@a.test', subject: 'x', text: 'x' };
const SELF_SIGNED = makeChallengeCertificate({ names: [{ type: 'dns', value: 'mail.test' }] });
const SERVERS = Object.entries(serversOf(FILE_CA));
const TRUST = { secureContext: createSecureContext({ ca: FILE_CA.pem }) };

/** `edit` changes the server's URL. Resolves to the outcome. */
async function send(server: MailServer, edit = (url: string) => url): Promise<string> {
  const url = edit(await server.listen());
  return sendMail({ url, tls: () => ({ secureContext: createSecureContext({ ca: [] }) }) }, MAIL)
    .then(
      () => `sent ${server.mails.length}`,
      ({ kind, message }: MailError) => `${kind}: ${message}`,
    )
    .finally(() => server.close());
}

// One letter for each server: TLS, cleartext, or a dash for nothing.
for (const [template, letters] of [
  // Valid, wrong name, expired, unknown CA, no TLS.
  ['smtps://ca:hunter2@0.0.0.0:PORT', 'T----'],
  ['smtps://127.0.0.1:PORT', 'T----'],
  ['smtp://ca:hunter2@0.0.0.0:PORT', 'T----'],
  ['smtp://0.0.0.0:PORT', 'T---c'],
  ['smtp://ca:hunter2@127.0.0.1:PORT', 'TTTTc'],
  ['smtp://localhost:PORT', 'TTTTc'],
  // The library reads options from the URL.
  ['smtp://ca:hunter2@0.0.0.0:PORT?requireTLS=false&tls.rejectUnauthorized=false', 'T----'],
  ['smtps://ca:hunter2@0.0.0.0:PORT?secure=false', 'T----'],
] as const) {
  test(`${template}: only the servers that the URL allows get a login or a mail`, async () => {
    const listener = await Listener.start(template.startsWith('smtps:') ? smtps : smtp);
    const url = template.replace('PORT', String(listener.port));
    const reports = { T: overTls('127.0.0.1'), c: 'cleartext', '-': NOTHING };
    for (const [index, [server, identity]] of SERVERS.entries()) {
      const expected = reports[letters[index] as keyof typeof reports];
      const report = await listener.report(identity, () =>
        sendMail({ url, tls: () => TRUST }, MAIL),
      );
      assert.is(report, expected, `${server} must get ${expected}`);
    }
    listener.close();
  });
}

test('aborting a delivery closes its connection', async () => {
  const server = createServer().unref();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `smtp://127.0.0.1:${(server.address() as AddressInfo).port}`;
  let delivery: { readonly destroy: () => void };
  const outcome = sendMail({ url, tls: () => TRUST }, MAIL, (handle) => {
    delivery = handle;
  }).catch(({ message }: MailError) => message);
  const [socket] = await once(server, 'connection', { signal: AbortSignal.timeout(60_000) });
  socket.on('error', () => {}).write('220 test\r\n');
  await once(socket, 'data');
  delivery!.destroy();
  // A client that is still there would go on, and fail on this reply to EHLO.
  socket.write('421 closing\r\n');
  await new Promise((resolve) => socket.once('close', resolve));
  server.close();
  assert.match(String(await outcome), /abort/i, 'the abort must end the delivery');
});

/** Replaces members of a built-in module for the duration of `run`. */
async function withStandIns(module: object, members: object, run: () => Promise<void>) {
  const original = Object.keys(members).map((name) => [name, Reflect.get(module, name)]);
  Object.assign(module, members);
  syncBuiltinESMExports();
  await run().finally(() => {
    Object.assign(module, Object.fromEntries(original));
    syncBuiltinESMExports();
  });
}

test("only the system's resolver, which reads /etc/hosts, looks up the server", () => {
  const queries: string[] = [];
  class Resolver {
    resolve4 = (name: string, done: (error: null, addresses: string[]) => void) => {
      queries.push(name);
      setImmediate(done, null, []);
    };
    resolve6 = this.resolve4;
  }
  const system = dns.lookup;
  const lookup = (_: string, options: never, done: never) => system('127.0.0.1', options, done);
  return withStandIns(dns, { Resolver, lookup }, async () => {
    const named = (url: string) => url.replace('127.0.0.1', 'mail.test');
    assert.is(await send(new MailServer(), named), 'sent 1');
    assert.equal(queries, []);
  });
});

skipIf(test, NO_LOOPBACK_RANGE)(
  'EHLO has the full hostname, or else the address of the connection',
  async () => {
    for (const [hostname, query, expected] of [
      ['ca', '?localAddress=127.0.0.2', '[127.0.0.2]'],
      ['ca.a.test', '', 'ca.a.test'],
      ['ca', '?name=pki.a.test', 'pki.a.test'],
    ] as const) {
      await withStandIns(os, { hostname: () => hostname }, async () => {
        const server = new MailServer();
        await send(server, (url) => url + query);
        assert.equal(server.clientNames, [expected]);
      });
    }
  },
);

test('a server that is down is a temporary failure', async () => {
  const server = new MailServer();
  const outcome = await send(server, (url) => {
    server.close();
    return url;
  });
  assert.is(outcome, 'connection: connection refused');
});

test('a server on this host may offer STARTTLS with a self-signed certificate', async () => {
  const named = (url: string) => url.replace('127.0.0.1', 'localhost');
  assert.is(await send(new MailServer(SELF_SIGNED), named), 'sent 1');
});

test('under any other name, its certificate is verified', async () => {
  // The same socket, at an address that does not count as loopback.
  const unspecified = (url: string) => url.replace('127.0.0.1', '0.0.0.0');
  const outcome = await send(new MailServer(SELF_SIGNED), unspecified);
  assert.match(outcome, /^connection: .*certificate; add the server's CA to the system trust/);
});

test("a wrong password is the operator's error, and is not repeated", async () => {
  const outcome = await send(new MailServer(), (url) => url.replace('//', '//ca:hunter2@'));
  assert.match(outcome, /^setup: .*535 5\.7\.8.*password in smtp_url/);
  assert.not.match(outcome, 'hunter2');
});

test('only a reply about the mailbox is blamed on the recipient', async () => {
  for (const [reply, kind] of [
    ['550 5.1.1 <ops@a.test>: Recipient address rejected: User unknown', 'recipient'],
    ['552 5.2.2 Mailbox full', 'recipient'],
    ['550 5.4.1 Recipient address rejected: Access denied', 'recipient'],
    ['550 5.4.1 Relay Access Denied', 'setup'],
    ['554 5.7.1 <ops@a.test>: Relay access denied', 'setup'],
    ['550 5.1.8 <ca@a.test>: Sender address rejected', 'setup'],
    ['550 relay not permitted', 'setup'],
    ['530 Authentication required', 'setup'],
    ['450 4.2.0 Greylisted', 'connection'],
  ] as const) {
    const server = new MailServer();
    server.recipientAnswer = reply;
    assert.match(await send(server), new RegExp(`^${kind}: `), reply);
  }
});

test.run();
