// A user who orders a certificate for an email address, and copies the token and the response
// between an ACME client and a separate mail client: DIRECTORY-URL ADDRESS SMTP-URL MAILBOX
// SIGNING-KEY CHAIN-FILE. The library acme-client speaks ACME, nodemailer writes the reply and
// signs it as the domain's mail server would, and OpenSSL generates the CSR.

import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import * as acme from 'acme-client';
import { createTransport } from 'nodemailer';
import { POLLING } from './polling.ts';

/** The library does not know this challenge. */
interface EmailChallenge {
  readonly type: string;
  readonly url: string;
  readonly token: string;
  readonly from: string;
}

const TIMEOUT_MS = 60_000;
const [
  directoryUrl = '',
  address = '',
  smtpUrl = '',
  mailbox = '',
  signingKey = '',
  chainFile = '',
] = process.argv.slice(2);

const accountKey = await acme.crypto.createPrivateEcdsaKey();
const client = new acme.Client({ directoryUrl, accountKey, ...POLLING });
await client.createAccount({ termsOfServiceAgreed: true });
const order = await client.createOrder({ identifiers: [{ type: 'email', value: address }] });
const [authorization] = await client.getAuthorizations(order);
const challenge = authorization!.challenges[0]! as unknown as EmailChallenge;

const mail = await arrived();
const header = (name: string): string => {
  return new RegExp(`^${name}: (.*(?:\r\n[ \t].*)*)`, 'im').exec(mail)?.[1] ?? '';
};
if (!header('From').includes(challenge.from)) throw new Error(`a mail of ${header('From')}`);
const part1 = header('Subject')
  .replace(/^ACME:\s*/, '')
  .replace(/\s/g, '');
const { crv, kty, x, y } = acme.crypto.getJwk(accountKey) as acme.EcdsaPublicJwk;
const digest = (text: string): string => createHash('sha256').update(text).digest('base64url');
const thumbprint = digest(JSON.stringify({ crv, kty, x, y }));
const response = digest(`${part1}${challenge.token}.${thumbprint}`);

const lines = mail.split('\r\n');
const quote = lines.slice(lines.indexOf('') + 1).map((line) => `> ${line}`);
const text = `Here you are.

-----BEGIN ACME RESPONSE-----
${response}
-----END ACME RESPONSE-----

${quote.join('\n')}`;
const domain = address.split('@')[1]!;
const dkim = { domainName: domain, keySelector: 'k', privateKey: readFileSync(signingKey, 'utf8') };
await createTransport({ url: smtpUrl, dkim }).sendMail({
  from: { name: 'Alice "A." Example', address },
  to: header('Reply-To') || header('From'),
  subject: `Re: ${header('Subject')}`,
  inReplyTo: header('Message-ID'),
  references: header('Message-ID'),
  text,
  html: `<p>Here you are.</p><pre>${response}</pre>`,
});

const { api } = client as unknown as {
  api: { completeChallenge(url: string, answer: object): Promise<unknown> };
};
await api.completeChallenge(challenge.url, {});
await client.waitForValidStatus(challenge as never);
const keyFile = `${chainFile}.key`;
const request = ['req', '-new', '-newkey', 'rsa:2048', '-nodes', '-keyout', keyFile];
const names = ['-subj', '/CN=Alice Example', '-addext', `subjectAltName=email:${address}`];
const csr = execFileSync('openssl', [...request, ...names], {
  stdio: ['ignore', 'pipe', 'ignore'],
});
writeFileSync(chainFile, await client.getCertificate(await client.finalizeOrder(order, csr)));

async function arrived(): Promise<string> {
  const endMs = performance.now() + TIMEOUT_MS;
  while (!existsSync(mailbox)) {
    if (performance.now() > endMs) throw new Error('no mail has come');
    await sleep(50);
  }
  return readFileSync(mailbox, 'latin1');
}
