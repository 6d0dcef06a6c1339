// dns-persist-01 against the test DNS server. Unless noted, section numbers refer to the draft
// cited in core/features/acme/authorizations/persistent-record.ts.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type {
  ValidationResult,
  WantedRecord,
} from '../../../../core/features/acme/contract/validation.ts';
import { digestOf } from './dns-persist-01.ts';
import { ChallengeWorld, expectFailure } from './testing/challenge-world.ts';

const world = new ChallengeWorld();
/** The account of the draft's examples: §13.2. */
const ACCOUNT = 'https://ca.example/acct/123';
const KEY = 'NzbLsXh8uDCcd-6MNwXF4W_7noWXFZAfHkxZsRGC9Xs';
const DIGEST = 'accountdigest=sha-256/5SQm7n6tPh2-PlLbCKGnViTXX5z19SCN4cPGQHSk-kw';
const ANYWHERE = 'accountdigest=sha-256/NpDnSwUthQK8zCgFdefYxAdAVPnygMLbs9US6oO-5ug';
const URL = `accounturi=${ACCOUNT}`;

test.before(() => world.open());
test.after(() => world.close());

/** The validation result with these records at example.com. */
async function found(
  texts: readonly string[],
  wanted: Partial<WantedRecord> = {},
  urls: { readonly accountUrl?: string; readonly formerAccountUrls?: readonly string[] } = {},
): Promise<ValidationResult> {
  const domain = 'example.com';
  const issuers = ['authority.example', 'ca.example.net'];
  const record = { domain, issuers, thumbprints: [KEY], isWide: false, ...wanted };
  world.dns.set(`_validation-persist.${record.domain}`, 'TXT', texts);
  const request = world.request('dns-persist-01', domain, { accountUrl: ACCOUNT, record, ...urls });
  return await world.validator().validate(request);
}

async function refusedFor(reason: RegExp, text: string, wanted: Partial<WantedRecord> = {}) {
  expectFailure(await found([text], wanted), 'unauthorized', reason);
}

test("§13.2: the digests match the draft's examples", () => {
  assert.is(`accountdigest=${digestOf('example.com', KEY, ACCOUNT)}`, DIGEST);
  assert.is(`accountdigest=${digestOf('*', KEY, ACCOUNT)}`, ANYWHERE);
  const idn = digestOf('xn--fa-hia.example', KEY, ACCOUNT);
  assert.is(idn, 'sha-256/dc3zyKBvsc9_vyWQoZSyM4fgcN0d7jnr61730r7ekAw');
});

test('§4.1: a record with the digest proves control, for this domain or for any', async () => {
  assert.equal(await found([`authority.example; ${DIGEST}`]), { ok: true });
  assert.equal(await found([`ca.example.net;${ANYWHERE}`]), { ok: true });
  const elsewhere = digestOf('example.org', KEY, ACCOUNT);
  await refusedFor(/a different account/, `authority.example; accountdigest=${elsewhere}`);
});

test("§4.2: a record for the account's former key or URL also proves control", async () => {
  const text = `authority.example; ${DIGEST}`;
  assert.equal(await found([text], { thumbprints: ['new', KEY] }), { ok: true });
  await refusedFor(/a different account/, text, { thumbprints: ['new'] });
  const accountUrl = 'https://new.example/acme/account/1';
  assert.equal(await found([text], {}, { accountUrl, formerAccountUrls: [ACCOUNT] }), { ok: true });
});

test('-01 §4.1: a record with the account URL proves control, whatever its hostname', async () => {
  assert.equal(await found([`authority.example; ${URL}`]), { ok: true });
  await refusedFor(/a different account/, `authority.example; ${URL}4`);
  const text = 'authority.example; accounturi=https://old.example/acme/account/1';
  const moved = { accountUrl: 'https://new.example/acme/account/1' };
  assert.equal(await found([text], {}, moved), { ok: true });
  expectFailure(await found([`${text}2`], {}, moved), 'unauthorized', /a different account/);
});

test('§4.1: if a record has both a URL and a digest, the digest decides', async () => {
  const wrong = `accountdigest=${digestOf('example.com', 'other', ACCOUNT)}`;
  await refusedFor(/a different account/, `authority.example; ${URL}; ${wrong}`);
  const text = `authority.example; accounturi=x; accounturi=y; ${DIGEST}`;
  assert.equal(await found([text]), { ok: true });
});

test('§4.3.2: one record among several is enough, but it must meet every condition itself', async () => {
  const others = ['v=spf1 -all', '', `other.example; ${URL}`, 'authority.example'];
  assert.equal(await found([...others, `authority.example; ${URL}`]), { ok: true });
  const halves = [`authority.example; ${URL}`, 'authority.example; policy=wildcard'];
  expectFailure(
    await found(halves, { isWide: true }),
    'unauthorized',
    /is missing policy=wildcard/,
  );
});

test('§4.1: the issuer is compared exactly, and parameter names case-insensitively', async () => {
  await refusedFor(/"Authority\.example" is a different CA/, `Authority.example; ${URL}`);
  const text = `  authority.example ; ACCOUNTURI = ${ACCOUNT} ; Policy=WildCard; `;
  assert.equal(await found([text], { isWide: true }), { ok: true });
});

test('§4.1: a known parameter may appear only once, but unknown ones may repeat', async () => {
  const start = `authority.example; ${DIGEST}; `;
  assert.equal(await found([`${start}future=1; future=2`]), { ok: true });
  await refusedFor(/accountdigest twice/, start + DIGEST.toUpperCase());
  await refusedFor(/policy twice/, `${start}policy=wildcard; POLICY=wildcard`);
  await refusedFor(/persistUntil twice/, `${start}persistUntil=1; persistuntil=1`);
  await refusedFor(/a different account/, `authority.example; ${URL}; ${URL}`);
  await refusedFor(/a different account/, 'authority.example');
});

test('§5.1: only policy=wildcard covers more than the name itself', async () => {
  const text = `authority.example; ${URL}`;
  for (const policy of ['', '; policy=subdomains', '; policy=', '; policy=wildcards']) {
    assert.equal(await found([text + policy]), { ok: true });
    await refusedFor(/is missing policy=wildcard/, text + policy, { isWide: true });
  }
  assert.equal(await found([`${text}; policy=wildcard`], { isWide: true }), { ok: true });
});

test("§6.1: the record is looked up at the chosen domain, with that domain's digest", async () => {
  const wanted = { domain: 'above.example', isWide: true };
  const digest = digestOf('above.example', KEY, ACCOUNT);
  const text = `authority.example; accountdigest=${digest}; policy=wildcard`;
  assert.equal(await found([text], wanted), { ok: true });
  await refusedFor(/a different account/, `authority.example; ${DIGEST}; policy=wildcard`, wanted);
});

test('§4.1: the longest-lived record determines the expiry', async () => {
  const until = (seconds: string): string => `authority.example; ${URL}; persistUntil=${seconds}`;
  const max = '9223372036854775807';
  assert.equal(await found([until('20'), until('0030'), until('10')]), {
    ok: true,
    untilMs: 30_000,
  });
  assert.equal(await found([until('20'), `authority.example; ${URL}`]), { ok: true });
  assert.equal(await found([until(max)]), { ok: true, untilMs: Number(max) * 1000 });
  for (const wrong of ['', '-1', '+1', '1.5', '0x10', '1e3', 'never', '9223372036854775808']) {
    await refusedFor(/persistUntil is not a Unix timestamp/, until(wrong));
  }
});

test('RFC 1035 §3.3.14: a record of several strings is read as one', async () => {
  const padding = `padding=${'x'.repeat(300)}`;
  assert.equal(await found([`authority.example; ${padding}; ${DIGEST}`]), { ok: true });
});

test('the error for a missing or wrong record says what to publish', async () => {
  const wanted = /expected 'authority\.example; accounturi=https:\/\/ca\.example\/acct\/123'/;
  await refusedFor(wanted, 'something else');
  expectFailure(await found([]), 'dns', wanted);
  const wide = /acct\/123; policy=wildcard'/;
  expectFailure(await found([], { isWide: true }), 'dns', wide);
});

test('§7: IP addresses cannot be validated with this challenge', async () => {
  const request = world.request('dns-persist-01', '192.0.2.1');
  const result = await world.validator().validate(request);
  expectFailure(result, 'rejectedIdentifier', /an IP address/);
});

test.run();
