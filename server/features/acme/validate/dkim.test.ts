// DKIM signatures: the signed mail of RFC 8463 appendix A.3, and what every signature must cover.

import { createHash, generateKeyPairSync, sign } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { NoSuchRecord } from '../../../../io/dns/resolver.ts';
import { verifyDkim } from './dkim.ts';
import { readMail } from './mail-message.ts';

const DOMAIN = 'football.example.com';
const SIGNED_MS = 1_528_637_909_000;
const RSA =
  'MIGfMA0GCSqGSIb3DQEBAQUAA4GNADCBiQKBgQDkHlOQoBTzWRiGs5V6NpP3idY6Wk08a5qhdR6wy5bdOKb2jLQiY/J1' +
  '6JYi0Qvx/byYzCNb3W91y3FutACDfzwQ/BC/e/8uBsCR+yz1Lxj+PL6lHvqMKrM3rG4hstT5QjvHO9PzoxZyVYLzBfO2' +
  'EeC3Ip3G+2kryOTIKT+l/K4w3QIDAQAB';
const KEYS: { readonly [recordName: string]: string } = {
  [`brisbane._domainkey.${DOMAIN}`]:
    'v=DKIM1; k=ed25519; p=11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo=',
  [`test._domainkey.${DOMAIN}`]: `v=DKIM1; k=rsa; p=${RSA}`,
};
const BY_ED25519 = `DKIM-Signature: v=1; a=ed25519-sha256; c=relaxed/relaxed;
 d=football.example.com; i=@football.example.com;
 q=dns/txt; s=brisbane; t=1528637909; h=from : to :
 subject : date : message-id : from : subject : date;
 bh=2jUSOH9NhtVGCQWNr9BrIAPreKQjO6Sn7XIkfJVOzv8=;
 b=/gCrinpcQOoIfuHNQIbq4pgh9kyIK3AQUdt9OdqQehSwhEIug4D11Bus
 Fa3bT3FY5OsU7ZbnKELq+eXdp1Q1Dw==
`;
const BY_RSA = `DKIM-Signature: v=1; a=rsa-sha256; c=relaxed/relaxed;
 d=football.example.com; i=@football.example.com;
 q=dns/txt; s=test; t=1528637909; h=from : to : subject :
 date : message-id : from : subject : date;
 bh=2jUSOH9NhtVGCQWNr9BrIAPreKQjO6Sn7XIkfJVOzv8=;
 b=F45dVWDfMbQDGHJFlXUNB2HKfbCeLRyhDXgFpEL8GwpsRe0IeIixNTe3
 DhCVlUrSjV4BwcVcOF6+FF3Zo9Rpo1tFOeS9mPYQTnGdaSGsgeefOsk2Jz
 dA+L10TeYt9BgDfQNZtKdN1WO//KgIqXP7OdEFE4LjFYNcUxZQ4FADY+8=
`;
const MAIL = `From: Joe SixPack <joe@football.example.com>
To: Suzie Q <suzie@shopping.example.net>
Subject: Is dinner ready?
Date: Fri, 11 Jul 2003 21:00:37 -0700 (PDT)
Message-ID: <20030712040037.46341.5F8J@football.example.com>

Hi.

We lost the game.  Are you hungry yet?

Joe.

`;

async function verify(
  text: string,
  keys: { readonly [recordName: string]: string } = KEYS,
  domain = DOMAIN,
  nowMs = SIGNED_MS,
): Promise<string | undefined> {
  const mail = readMail(Buffer.from(text, 'latin1'));
  if (typeof mail === 'string') throw new Error(mail);
  const texts = async (recordName: string): Promise<readonly string[]> => {
    if (keys[recordName] === undefined) throw new NoSuchRecord(`nothing at ${recordName}`);
    return [keys[recordName]];
  };
  const found = await verifyDkim(mail, domain, { texts }, nowMs);
  return found?.reason;
}

test('RFC 8463 appendix A.3: either signature of the example verifies, with CRLF and with LF', async () => {
  assert.is(await verify(BY_ED25519 + MAIL), undefined);
  assert.is(await verify(BY_RSA + MAIL), undefined);
  assert.is(await verify((BY_RSA + MAIL).replaceAll('\n', '\r\n')), undefined);
  const received = 'Received: by mx.example.net; today\nDelivered-To: ca@example.net\n';
  assert.is(
    await verify(`From joe Mon Dec 21 14:00:00 2026\n${received}${BY_RSA}${MAIL}`),
    undefined,
  );
  const broken = BY_ED25519.replace('b=/gCr', 'b=/gCs');
  assert.is(await verify(broken + BY_RSA + MAIL), undefined, 'one good signature is enough');
});

test('RFC 6376 §6.1: a modified message fails verification', async () => {
  const changes: [RegExp, string, RegExp][] = [
    [/hungry/, 'angry', /was modified after/],
    [/joe@/, 'eve@', /does not verify with the key at/],
    [/dinner/, 'supper', /does not verify with the key at/],
    [/b=\/gCr/, 'b=/gCs', /does not verify with the key at/],
    [/s=brisbane/, 's=sydney', /nothing at sydney/],
  ];
  for (const [from, to, pattern] of changes) {
    const text = (BY_ED25519 + MAIL).replace(from, to);
    assert.match((await verify(text)) ?? 'none', pattern, String(from));
  }
});

test('RFC 6376 §3.5: a signature expires at the time in x=', async () => {
  const text = BY_ED25519.replace('t=1528637909;', '$& x=1528637910;') + MAIL;
  // The added tag breaks the signature, which is checked later.
  assert.not.match((await verify(text, KEYS, DOMAIN, SIGNED_MS + 999))!, /has expired/);
  assert.match((await verify(text, KEYS, DOMAIN, SIGNED_MS + 1000))!, /has expired/);
});

test('a signature from another domain, or with incomplete coverage, does not count', async () => {
  assert.match((await verify(MAIL))!, /has no DKIM signature from football/);
  assert.match(
    (await verify(BY_RSA + MAIL, KEYS, 'example.com'))!,
    /no DKIM signature from example\.com/,
  );
  const cases: [string, string, RegExp][] = [
    ['t=1528637909;', 't=1528637909; l=3;', /covers only part of the body/],
    ['t=1528637909;', 't=1528637909; d=x;', /has no DKIM signature/],
    [' subject :', ' sender :', /does not cover the subject header/],
    ['a=ed25519-sha256', 'a=rsa-sha1', /unsupported algorithm "rsa-sha1"/],
    ['c=relaxed/relaxed', 'c=loose', /unknown canonicalization/],
    ['a=ed25519-sha256', 'a=constructor', /unsupported algorithm "constructor"/],
    ['c=relaxed/relaxed', 'c=relaxed/__proto__', /unknown canonicalization/],
    ['c=relaxed/relaxed', 'c=constructor/relaxed', /unknown canonicalization/],
    ['h=from', `h=${'x:'.repeat(1000)}from`, /covers too many header fields/],
    ['s=brisbane', 's=a/../b', /invalid selector/],
    ['v=1', 'v=2', /unknown version/],
  ];
  for (const [from, to, pattern] of cases) {
    const signature = BY_ED25519.replaceAll(
      ' subject :',
      from === ' subject :' ? to : ' subject :',
    );
    const text =
      (from === ' subject :'
        ? signature.replace(': subject :', ': to :')
        : signature.replace(from, to)) + MAIL;
    assert.match((await verify(text)) ?? 'none', pattern, to);
  }
});

test('RFC 6376 §3.6.1: revoked, other-service, test and weak keys are rejected', async () => {
  const recordName = `brisbane._domainkey.${DOMAIN}`;
  const good = KEYS[recordName]!;
  const cases: [string, RegExp][] = [
    [good.replace(/p=.*/, 'p='), /was revoked/],
    [`${good}; t=y`, /in test mode/],
    [`${good}; s=tlsrpt`, /does not allow this algorithm or service/],
    [`${good}; h=sha1`, /does not allow this algorithm or service/],
    [good.replace('ed25519', 'rsa'), /does not allow this algorithm or service/],
    [good.replace('p=11', 'p='), /is invalid or too weak/],
    [good.replace('p=11', `p=${'A'.repeat(3000)}`), /is too large/],
    ['hello', /there is no DKIM key/],
  ];
  for (const [record, pattern] of cases) {
    assert.match(
      (await verify(BY_ED25519 + MAIL, { [recordName]: record })) ?? 'none',
      pattern,
      record,
    );
  }
  assert.is(
    await verify(BY_ED25519 + MAIL, { [recordName]: `${good}; t=s; s=email; n=hi` }),
    undefined,
  );
});

test("a key whose type differs from the signature's is rejected, whatever its parameters", async () => {
  const pss = { hashAlgorithm: 'sha512', mgf1HashAlgorithm: 'sha512' };
  const pairs = [
    generateKeyPairSync('rsa-pss', { modulusLength: 2048, ...pss }),
    generateKeyPairSync('ec', { namedCurve: 'P-256' }),
  ];
  for (const { publicKey } of pairs) {
    const key = publicKey.export({ type: 'spki', format: 'der' }).toString('base64');
    const keys = { [`test._domainkey.${DOMAIN}`]: `k=rsa; p=${key}` };
    assert.match((await verify(BY_RSA + MAIL, keys)) ?? 'none', /is invalid or too weak/);
  }
});

test('RFC 6376 §3.4.1, §3.4.3: simple canonicalization changes nothing', async () => {
  const pair = generateKeyPairSync('ed25519');
  const raw = pair.publicKey.export({ type: 'spki', format: 'der' }).subarray(-32);
  const keys = { 'k._domainkey.a.test': `k=ed25519; p=${raw.toString('base64')}` };
  const body = 'Two  spaces \r\n\r\n\r\n';
  const bodyHash = createHash('sha256').update('Two  spaces \r\n').digest('base64');
  const from = 'FROM:  "é" <a@a.test> \r\n';
  const subject = 'Subject: x\r\n\ty\r\n';
  const own = (b: string): string =>
    `DKIM-Signature: v=1; a=ed25519-sha256; d=a.test; s=k;\r\n\th=Subject:From:Sender; b=${b};\r\n\tbh=${bodyHash}`;
  const digest = createHash('sha256')
    .update(`${subject}${from}${own('')}`, 'latin1')
    .digest();
  const signature = sign(null, digest, pair.privateKey).toString('base64');
  const mail = `${own(`${signature.slice(0, 40)}\r\n\t${signature.slice(40)}`)}\r\n${from}${subject}\r\n${body}`;
  assert.is(await verify(mail, keys, 'a.test'), undefined);
  assert.match((await verify(mail.replace('Two  ', 'Two '), keys, 'a.test'))!, /was modified/);
  assert.match(
    (await verify(mail.replace(':  "', ': "'), keys, 'a.test'))!,
    /does not verify with the key/,
  );
});

test('unresponsive name servers leave the result undecided', async () => {
  const mail = readMail(Buffer.from(BY_RSA + MAIL));
  assert.is.not(typeof mail, 'string');
  const texts = (): Promise<never> => Promise.reject(new Error('no answer'));
  const found = await verifyDkim(mail as never, DOMAIN, { texts }, SIGNED_MS);
  assert.equal(found, { reason: 'no answer', mayPass: true });
});

test.run();
