// A user gets a certificate for an email address through our loopback mail server, then signs and
// encrypts with it.
// Invariant: the mail server delivers replies as Postfix does: `akamu mail-reply -`, with the mail
// as its input. Never here: what people and their programs do (clients/npm/mail.ts).

import { generateKeyPairSync } from 'node:crypto';
import { existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { MailServer } from '../../../server/features/acme/validate/testing/mail-server.ts';
import { type AkamuProcess, ENTRY_POINT } from '../../rig/akamu-process.ts';
import { leafOf } from '../checks/openssl.ts';
import type { Fixture } from '../fixture/fixture.ts';
import { succeed } from '../program.ts';
import { expect, type Scenario } from '../scenario.ts';

const PROGRAM = fileURLToPath(new URL('../clients/npm/mail.ts', import.meta.url));
const POLL_MS = 50;
/** Mail servers provide a pipe, not a file. */
const HAND_OVER = 'cat "$1" | "$2" "$3" mail-reply --config "$4" -';

export const MAIL_SCENARIOS: readonly Scenario[] = [
  {
    title: 'a user replies to a mail and gets a certificate that OpenSSL signs and encrypts with',
    programs: ['openssl', 'sh'],
    play: proveByMail,
  },
];

async function proveByMail(fixture: Fixture): Promise<void> {
  const domain = fixture.host('mail');
  const address = `Alice@${domain}`;
  const ca = 'acme@ca.example.test';
  const post = new MailServer();
  const smtpUrl = await post.listen();
  fixture.onEnd(() => post.close());
  const settings = { domains: [domain], from_address: ca, smtp_url: smtpUrl };
  const lines = Object.entries(settings).map(
    ([name, value]) => `${name} = ${JSON.stringify(value)}`,
  );
  const akamu = await fixture.server({ more: `[email_challenge]\n${lines.join('\n')}\n` });
  const home = fixture.path('person');
  mkdirSync(home);
  const file = (name: string): string => join(home, name);
  publishKey(fixture, domain, file('dkim.pem'));
  const rounds = { isOver: false };
  const delivered = deliver(post, ca, akamu, home, rounds);
  const chainFile = file('chain.pem');
  const person = [akamu.directoryUrl, address, smtpUrl, file('mailbox'), file('dkim.pem')];
  const trust = { NODE_EXTRA_CA_CERTS: akamu.trustFile };
  await succeed(process.execPath, [PROGRAM, ...person, chainFile], trust).finally(() => {
    rounds.isOver = true;
  });
  expect('what the mail server heard', await delivered, [`accepted: ${address} is validated`]);
  expect('mails', post.mails.length, 2);
  expect('the names', leafOf({ chainFile, akamu }).subjectAltName, `email:${address}`);
  await useForMail(akamu, address, chainFile, home);
}

/** The DKIM key of the domain's mail server (RFC 6376 §3.6.1). */
function publishKey({ dnsApi }: Fixture, domain: string, keyFile: string): void {
  const { privateKey, publicKey } = generateKeyPairSync('rsa', {
    modulusLength: 2048,
    publicKeyEncoding: { type: 'spki', format: 'der' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  });
  writeFileSync(keyFile, privateKey);
  const record = `v=DKIM1; k=rsa; p=${publicKey.toString('base64')}`;
  dnsApi.dns.set(`k._domainkey.${domain}`, 'TXT', [record]);
}

/**
 * Delivers the CA's mail to `akamu mail-reply`, collecting its output, and the rest to the mailbox.
 */
async function deliver(
  post: MailServer,
  ca: string,
  akamu: AkamuProcess,
  home: string,
  rounds: { readonly isOver: boolean },
): Promise<readonly string[]> {
  const output: string[] = [];
  for (let next = 0; !rounds.isOver || next < post.mails.length; await sleep(POLL_MS)) {
    const mail = post.mails[next];
    if (mail === undefined) continue;
    const file = join(home, `mail-${next++}`);
    // Postfix pipes mail with LF line endings, and prepends a line of its own.
    const envelope = `From somebody ${new Date(0).toUTCString()}\nDelivered-To: ${mail.to[0]}\n`;
    writeFileSync(file, envelope + mail.text.replaceAll('\r\n', '\n'), 'latin1');
    if (mail.to.includes(ca)) {
      const args = [file, process.execPath, ENTRY_POINT, akamu.configFile];
      output.push((await succeed('sh', ['-c', HAND_OVER, 'sh', ...args])).trim());
    } else {
      writeFileSync(`${file}.new`, mail.text, 'latin1');
      if (!existsSync(join(home, 'mailbox'))) renameSync(`${file}.new`, join(home, 'mailbox'));
    }
  }
  return output;
}

/** RFC 8551: signs an email, verifies it against the root, and decrypts a reply. */
async function useForMail(
  { rootFile, issuerFile }: AkamuProcess,
  address: string,
  chainFile: string,
  home: string,
): Promise<void> {
  const file = (name: string): string => join(home, name);
  const openssl = (...args: readonly string[]): Promise<string> => succeed('openssl', args);
  const key = ['-inkey', `${chainFile}.key`];
  writeFileSync(file('letter'), 'Dear Bob,\r\nit works.\r\n');
  const strict = ['-x509_strict', '-purpose', 'smimesign', '-verify_email', address];
  const trust = ['-CAfile', rootFile, ...strict];
  await openssl('verify', ...trust, '-untrusted', chainFile, chainFile);
  const signer = ['-signer', chainFile, ...key, '-certfile', issuerFile];
  await openssl('cms', '-sign', '-in', file('letter'), ...signer, '-out', file('signed'));
  await openssl('cms', '-verify', '-in', file('signed'), ...trust, '-out', file('read'));
  await openssl('cms', '-encrypt', '-in', file('letter'), '-out', file('sealed'), chainFile);
  const opened = ['-recip', chainFile, ...key];
  expect(
    'what Bob wrote',
    await openssl('cms', '-decrypt', '-in', file('sealed'), ...opened),
    'Dear Bob,\r\nit works.\r\n',
  );
}
