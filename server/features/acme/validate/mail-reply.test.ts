// Email replies, as mail clients write them and mail servers deliver them (RFC 8823 §3.2).

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { messageIdOf } from './email-reply-00.ts';
import { type AnswerReading, type ReplyCheckOptions, readAnswer } from './mail-reply.ts';

const TOKEN = 'kJ3b0aTq9dXw2LmNzR5v7YcUe1HsGfPi8oKtBnQx4ZrW';
const DIGEST = 'LoqXcYV8q5ONbJQxbmR7SCTNo3tiAXDfowyjxAjEuX0';
const CA = 'acme@ca.test';
const BLOCK = `-----BEGIN ACME RESPONSE-----\n${DIGEST}\n-----END ACME RESPONSE-----\n`;
const RESULTS = 'Authentication-Results: mx.ca.test; dkim=pass header.d=example.com';
const HEADER = `${RESULTS}
From: alice@example.com
To: ${CA}
Subject: Re: ACME: ${TOKEN}
In-Reply-To: ${messageIdOf(TOKEN, CA)}`;
const SIGNED = 'dkim=pass header.d=example.com';
const JUDGE: ReplyCheckOptions = {
  from: CA,
  nowMs: 0,
  trusted: 'mx.ca.test',
  resolver: { texts: () => Promise.reject(new Error('not asked')) },
};

function read(text: string, judge: Partial<ReplyCheckOptions> = {}): Promise<AnswerReading> {
  return readAnswer(Buffer.from(text), { ...JUDGE, ...judge });
}

async function responseIn(text: string): Promise<string | undefined> {
  const answer = await read(text);
  assert.ok(answer.ok, JSON.stringify(answer));
  assert.is(answer.value.fault, undefined);
  assert.is(answer.value.token, TOKEN);
  return answer.value.response;
}

/** The ways in which mail clients encode a text. */
const BODIES: { readonly [program: string]: string } = {
  'a plain text': `Content-Type: text/plain\n\n${BLOCK}`,
  'no MIME at all': `\n${BLOCK}`,
  'lines broken anywhere, and padding, as in figure 2': `
Here it is:
-----BEGIN ACME RESPONSE-----
LoqXcYV8q5ONbJQxbmR7SCTNo3tiAXDfowy
jxAjEuX0=
-----END ACME RESPONSE-----
Alice`,
  'a quote below, with a block of an earlier answer': `
${BLOCK}
On Monday, ${CA} wrote:
> -----BEGIN ACME RESPONSE-----
> other
> -----END ACME RESPONSE-----`,
  'an alternative in HTML': `MIME-Version: 1.0
Content-Type: multipart/alternative;
 boundary="----=_Part 1"

This is a multi-part message in MIME format.
------=_Part 1
Content-Type: text/plain; charset=utf-8; format=flowed
Content-Transfer-Encoding: quoted-printable

-----BEGIN ACME RESPONSE-----
LoqXcYV8q5ONbJQxbmR7SCTNo3tiAXDf=
owyjxAjEuX0=3D
-----END ACME RESPONSE-----

------=_Part 1
Content-Type: text/html

<p>-----BEGIN ACME RESPONSE-----<br>html<br>-----END ACME RESPONSE-----</p>
------=_Part 1--`,
  'base64, below a picture, signed': `Content-Type: multipart/signed; protocol="application/pkcs7-signature"; boundary=out

--out
Content-Type: multipart/related; boundary="in"

--in
Content-Type: image/png
Content-Transfer-Encoding: base64

iVBORw0KGgo=
--in
Content-Type: TEXT/PLAIN
Content-Transfer-Encoding: BASE64

${Buffer.from(BLOCK.replaceAll('\n', '\r\n')).toString('base64').replace(/.{60}/g, '$&\n')}
--in--
--out
Content-Type: application/pkcs7-signature

x
--out--`,
  'base64 of lines that end with LF, as Python writes it': `Content-Transfer-Encoding: base64

${Buffer.from(BLOCK).toString('base64')}`,
};

test('§3.2, items 7 and 8: the response is found in the formats that mail clients produce', async () => {
  for (const [program, body] of Object.entries(BODIES)) {
    const text = `${HEADER}\n${body}`;
    assert.is(await responseIn(text), DIGEST, program);
    assert.is(await responseIn(text.replaceAll('\n', '\r\n')), DIGEST, `${program}, with CRLF`);
  }
});

test('§3.2, item 7: a response that is in an attachment, only in HTML, or unterminated is ignored', async () => {
  const attached = 'Content-Type: text/plain\nContent-Disposition: attachment; filename=a.txt\n\n';
  assert.is(await responseIn(`${HEADER}\n${attached}${BLOCK}`), undefined);
  assert.is(await responseIn(`${HEADER}\nContent-Type: text/html\n\n${BLOCK}`), undefined);
  assert.is(await responseIn(`${HEADER}\n\n${BLOCK.replace('END', 'end')}`), undefined);
  assert.is(await responseIn(HEADER), undefined);
});

test('a response in a forwarded message, or outside the parts, is ignored', async () => {
  const forwarded = `From: bob@example.com\n\n${BLOCK}`;
  const multipart = (subtype: string, part: string): string =>
    `Content-Type: multipart/${subtype}; boundary=b\n\n--b\nContent-Type: text/plain\n\nHello\n--b\n${part}`;
  for (const body of [
    `Content-Type: message/rfc822\n\n${forwarded}`,
    multipart('mixed', `Content-Type: message/rfc822\n\n${forwarded}--b--`),
    multipart(
      'mixed',
      `Content-Type: message/rfc822\nContent-Disposition: inline\n\n${forwarded}--b--`,
    ),
    multipart('digest', `\n${forwarded}--b--`),
    multipart('mixed', `Content-Disposition: ATTACHMENT; filename=a.txt\n\n${BLOCK}--b--`),
    multipart('alternative', `Content-Type: text/html\n\n<pre>\n${BLOCK}</pre>\n--b--`),
    multipart('mixed', `\n--b--\n${BLOCK}`),
    `Content-Type: multipart/mixed; boundary=b\n\n${BLOCK}--b\n\nHello\n--b--`,
  ]) {
    assert.is(await responseIn(`${HEADER}\n${body}`), undefined, body);
  }
});

test('a header field, which DKIM need not cover, never counts as text', async () => {
  const folded = BLOCK.trim().replaceAll('\n', '\n ');
  for (const field of [
    `Content-Description: a\n \r\r\n ${folded}`,
    `Content-Description: a\r\r${BLOCK.trim().replaceAll('\n', '\r')}`,
    `X: a\n \n ${folded}`,
  ]) {
    assert.is(await responseIn(`${HEADER}\n${field}\n\nHello`), undefined, field);
  }
});

test('§3.2, item 1: a subject may have any prefix, be folded, and encoded', async () => {
  const half = TOKEN.slice(0, 20);
  const subjects = [
    `ACME: ${TOKEN}`,
    `AW: [extern] ACME: ${TOKEN}`,
    `Re: ACME:\n ${half}\n ${TOKEN.slice(20)}`,
    `=?UTF-8?Q?R=C3=A9=3A_ACME=3A_${half}?=\n =?utf-8?q?${TOKEN.slice(20)}?=`,
    `Re: =?us-ascii*en?B?${Buffer.from(`ACME: ${TOKEN}`).toString('base64')}?=`,
  ];
  for (const subject of subjects) {
    const text = HEADER.replace(/Subject: .*/, () => `Subject: ${subject}`);
    assert.is(await responseIn(`${text}\n\n${BLOCK}`), DIGEST, subject);
  }
  const other = await read(`${HEADER.replace('ACME: ', 'hello ')}\n\n${BLOCK}`);
  assert.match(JSON.stringify(other), /Subject header is not a reply/);
});

test('§3.2, item 2: the sender is the From address, whatever the display name looks like', async () => {
  const senders: [string, string | undefined][] = [
    ['Alice <alice@example.com>', 'alice@example.com'],
    ['"bob@example.com" <alice@example.com>', 'alice@example.com'],
    ['"a, \\"b\\" <bob@example.com>" (x) <alice@Example.COM>', 'alice@example.com'],
    ['alice@example.com (bob@example.com)', 'alice@example.com'],
    ['alice@example.com, bob@example.com', undefined],
    ['<alice@example.com> <bob@example.com>', undefined],
    ['us: alice@example.com;', undefined],
    ['bob@example.com <alice@example.com', undefined],
  ];
  for (const [sender, wanted] of senders) {
    const answer = await read(`${HEADER.replace(/From: .*/, () => `From: ${sender}`)}\n\n${BLOCK}`);
    if (wanted === undefined)
      assert.match(JSON.stringify(answer), /must have exactly one sender/, sender);
    else assert.is(answer.ok && answer.value.from, wanted, sender);
  }
});

test('§3.2: list mail, replies to another email and unauthenticated mail prove nothing', async () => {
  const other = messageIdOf('another', CA);
  const cases: [string, RegExp][] = [
    [`${HEADER}\nList-Id: <all.example.com>`, /through a mailing list/],
    [HEADER.replace(/In-Reply-To: .*/, `In-Reply-To: ${other}`), /refer to different challenges/],
    [HEADER.replace('dkim=pass', 'dkim=fail'), /mx\.ca\.test does not report/],
    [HEADER.replace('header.d=', 'header.d=not-'), /does not report a valid DKIM signature/],
    [HEADER.replace('mx.ca.test;', 'mx.evil.test;'), /does not report a valid DKIM signature/],
    [
      `Authentication-Results: mx.ca.test; none\n${HEADER}`,
      /does not report a valid DKIM signature/,
    ],
    [HEADER.replace('dkim=pass', 'x=y (dkim=pass'), /does not report a valid DKIM signature/],
    [`Authentication-Results: mx.ca.test\n${HEADER}`, /does not report a valid DKIM signature/],
    // The sender chooses the envelope address, and the server quotes it.
    [
      HEADER.replace(SIGNED, `spf=pass smtp.mailfrom="; ${SIGNED} "@evil.test`),
      /does not report a valid DKIM signature/,
    ],
    [
      HEADER.replace(
        SIGNED,
        'dkim=pass header.d=evil.test header.i=" header.d=example.com "@evil.test',
      ),
      /does not report a valid DKIM signature/,
    ],
  ];
  for (const [header, pattern] of cases) {
    const answer = await read(`${header}\n\n${BLOCK}`);
    assert.match((answer.ok && answer.value.fault) || 'none', pattern, header);
    assert.not.match(JSON.stringify(answer), DIGEST);
  }
  for (const fine of [
    HEADER.replace(/In-Reply-To: .*/, 'In-Reply-To: <010f018@eu-west-1.amazonses.com>'),
    HEADER.replace(/\nIn-Reply-To: .*/, ''),
    HEADER.replace(SIGNED, 'dkim=pass (a 5" key) reason="ok; (good" header.d="example.com"'),
  ]) {
    assert.is(await responseIn(`${fine}\n\n${BLOCK}`), DIGEST, fine);
  }
});

test('§3.2, item 9: an email needs a DKIM signature, and SPF alone is not enough', async () => {
  const dmarc = 'dmarc=pass (p=none) header.from=example.com';
  const alone = HEADER.replace('dkim=pass header.d=example.com', `spf=pass; ${dmarc}`);
  const answer = await read(`${alone}\n\n${BLOCK}`);
  assert.match(
    (answer.ok && answer.value.fault) || 'none',
    /not report a valid DKIM signature from example\.com/,
  );
  // OpenDMARC and OpenDKIM write a field each.
  const both = `Authentication-Results: mx.ca.test; ${dmarc}\n${HEADER}`;
  assert.is(await responseIn(`${both}\n\n${BLOCK}`), DIGEST);
});

test('RFC 5322 §3.6: two senders or two subjects are refused, as programs differ on which counts', async () => {
  for (const field of ['From: bob@example.com', 'subject: ACME: x', 'Content-Type: text/plain']) {
    const answer = await read(`${HEADER}\nContent-Type: text/plain\n${field}\n\n${BLOCK}`);
    assert.match(JSON.stringify(answer), /more than one/, field);
  }
});

test('without a trusted server, DKIM is verified directly, and DNS may fail temporarily', async () => {
  const text = `${HEADER}\n\n${BLOCK}`;
  const own: ReplyCheckOptions = { from: CA, nowMs: 0, resolver: JUDGE.resolver };
  const unsigned = await readAnswer(Buffer.from(text), own);
  assert.match(JSON.stringify(unsigned), /has no DKIM signature from example\.com/);
  const signature =
    'DKIM-Signature: v=1; a=rsa-sha256; d=example.com; s=k; h=from:subject; b=AA==; ' +
    'bh=frcCV1k9oG9oKj3dpUqdJg1PxRT2RSN/XKdLCPjaYaY=';
  const later = await readAnswer(Buffer.from(`${signature}\n${HEADER}\n\n`), own);
  assert.equal(later, { ok: false, reason: 'not asked', mayPass: true });
});

test('a reply is read up to each limit of its body, and rejected with the reason beyond it', async () => {
  const multipart = (id: number): string => `Content-Type: multipart/mixed; boundary=b${id}\n\n`;
  const nested = (depth: number): string =>
    depth === 0 ? `\n${BLOCK}` : `${multipart(depth)}--b${depth}\n${nested(depth - 1)}`;
  const parts = (count: number): string => multipart(0) + `--b0\n\n${BLOCK}`.repeat(count);
  const fields = (count: number): string =>
    `${multipart(0)}--b0\n${'A: b\n'.repeat(count)}\n${BLOCK}`;
  const lines = (count: number): string => '\n'.repeat(count) + BLOCK;
  for (const [within, beyond, reason] of [
    [nested(16), nested(17), /nesting depth of 16/],
    [parts(499), parts(500), /part count of 500/],
    [fields(4_000), fields(5_000), /header size of 262144/],
    [lines(49_990), lines(50_010), /more than 50000 lines/],
  ] as const) {
    assert.is(await responseIn(`${HEADER}\n${within}`), DIGEST);
    const answer = await read(`${HEADER}\n${beyond}`);
    assert.match((answer.ok && answer.value.fault) || 'none', reason);
    assert.not.match(JSON.stringify(answer), DIGEST);
  }
});

test('a huge reply yields no response', async () => {
  const long = [
    `${HEADER}\n\n${' '.repeat(900_000)}x`,
    `${HEADER}\n\n${'\n'.repeat(900_000)}`,
    `${HEADER}\nContent-Type: multipart/mixed; boundary=a\n\n${'--a\n\n'.repeat(100_000)}`,
    `${HEADER.replace(/From: .*/, () => `From: "${'\\"'.repeat(50_000)}`)}\n\n`,
    `Authentication-Results: ${'('.repeat(60_000)}${')'.repeat(60_000)}x\n${HEADER}\n\n`,
    `${HEADER}\nX: ${'a'.repeat(200_000)}\n\n`,
    `${'A: b\n'.repeat(1000)}\n${BLOCK}`,
    '\n'.repeat(900_000),
    'not a mail',
  ];
  for (const text of long) {
    const answer = await read(text);
    assert.is((answer.ok && answer.value.response) || undefined, undefined);
  }
});

test.run();
