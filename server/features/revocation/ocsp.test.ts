// Tests of OCSP responses. openssl builds the requests and verifies the responses. A map stands in
// for the core.

import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { equalBytes } from '../../../core/lib/bytes.ts';
import { DAY_MS, formatTime } from '../../../core/lib/time.ts';
import { skipIf } from '../../../core/testing/skip.ts';
import { toPem } from '../../../io/pki/pem.ts';
import type { CaKeyType } from '../../../io/pki/x509/keys.ts';
import { generateCaKey } from '../../../io/pki/x509/keys.ts';
import { makeCsr } from '../../../io/pki/x509/make-csr.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { NO_OPENSSL } from '../../../tools/rig/requirements.ts';
import type { OpenedCa } from '../../ca/ca.ts';
import { openCa } from '../../ca/testing/open-ca.ts';
import { type OcspAnswer, type OcspOptions, OcspResponses } from './ocsp.ts';

const test = skipIf(suite(), NO_OPENSSL);

const directory = tempDir();
const path = (name: string): string => join(directory, name);
const random = (length: number): Uint8Array => new Uint8Array(randomBytes(length));

function openssl(...parameters: readonly string[]): string {
  const { stdout, stderr } = spawnSync('openssl', parameters, { encoding: 'utf8' });
  return `${stderr}${stdout}`;
}

/** Fixed, because a response changes every twelve hours. */
const NOW_MS = Date.now();

/** A CA as each node opens it: the files are the same. */
function opened(id: string, keyType: CaKeyType = 'ec:P-256', daysAgo = 30): OpenedCa {
  const [keyFile, certFile] = [path(`${id}/key.pem`), path(`${id}/ca.pem`)];
  const config = { id, keyFile, certFile, keyType, validityDays: 90, caValidityYears: 10 };
  const caContext = { nowMs: Date.now() - daysAgo * DAY_MS, random };
  return openCa({ ...config, commonName: `${id} CA` }, caContext);
}

/** Writes a leaf from this CA to a file for openssl, and returns its serial number. */
function issued(ca: OpenedCa, name = 'a.test'): { readonly file: string; readonly serial: string } {
  const names = [{ type: 'dns', value: name }] as const;
  const csr = makeCsr({ key: generateCaKey('ec:P-256', random), names });
  const request = { ca: ca.id, order: name, identifiers: names, notBeforeMs: Date.now() - DAY_MS };
  const result = ca.issueOwn({ ...request, csr: Buffer.from(csr).toString('base64url') });
  if (!result.ok) throw new Error(result.detail);
  const file = path(`${ca.id}-${name}.pem`);
  writeFileSync(file, toPem('CERTIFICATE', Buffer.from(result.certificate.der, 'base64')));
  return { file, serial: result.certificate.serial };
}

/** The core's responses by serial number. A number is a status code without a body. */
type Known = Map<string, object | number>;

function responses(
  cas: readonly OpenedCa[],
  known: Known,
  changes: Partial<OcspOptions> = {},
): OcspResponses {
  return new OcspResponses({
    authorities: new Map(cas.map((ca) => [ca.id, ca])),
    validityMs: () => DAY_MS,
    rootKeyFile: () => undefined,
    nowMs: () => NOW_MS,
    answer: ({ target }, answered) => {
      const content = known.get(target.split('/').at(-1)!) ?? 404;
      const status = typeof content === 'number' ? content : 200;
      answered({ status, headers: [], body: JSON.stringify(content), route: 'status' });
      return () => {};
    },
    ...changes,
  });
}

/** openssl adds a nonce unless it is told not to. */
function requestFor(ca: OpenedCa, files: readonly string[], nonce = '-no_nonce'): Buffer {
  const [issuer, request] = [path('issuer.pem'), path('request.der')];
  writeFileSync(issuer, ca.chainPem);
  const certificates = files.flatMap((file) => ['-cert', file]);
  openssl('ocsp', nonce, '-sha256', '-issuer', issuer, ...certificates, '-reqout', request);
  return readFileSync(request);
}

async function successful(of: OcspResponses, request: Uint8Array): Promise<OcspAnswer> {
  const answer = await of.answer(request);
  if (typeof answer === 'string') throw new Error(answer);
  return answer;
}

/** openssl's verdict on a response, for one certificate or for the last request and its nonce. */
function judged(ca: OpenedCa, { der }: OcspAnswer, file?: string): string {
  writeFileSync(path('response.der'), der);
  writeFileSync(path('root.pem'), ca.rootPem!);
  const issuer = path('issuer.pem');
  const args =
    file === undefined
      ? ['-reqin', path('request.der'), '-verify_other', issuer]
      : ['-no_nonce', '-sha256', '-issuer', issuer, '-cert', file];
  const response = ['-respin', path('response.der'), '-CAfile', path('root.pem')];
  return openssl('ocsp', ...response, ...args);
}

const expires = formatTime(NOW_MS + 89 * DAY_MS);
const good = { status: 'good', since: formatTime(Date.now() - DAY_MS), expires };
const revoked = { status: 'revoked', since: formatTime(Date.now() - 60_000), reason: 1, expires };
const ca = opened('first');
const leaf = issued(ca);

for (const type of ['ec:P-256', 'ec:P-384', 'ec:P-521', 'rsa:2048', 'ed25519'] as const) {
  test(`openssl trusts the responder of a CA with a key of type ${type}`, async () => {
    const own = opened(type.replace(':', '-'), type);
    const { file, serial } = issued(own);
    const known: Known = new Map([[serial, good]]);
    const request = requestFor(own, [file]);
    const first = await successful(responses([own], known), request);
    assert.match(judged(own, first, file), /Response verify OK[\s\S]*: good/);
    // Another node, which rereads the files and shares nothing else.
    const second = await successful(responses([opened(own.id, type)], known), request);
    assert.ok(equalBytes(first.der, second.der), 'two nodes give one answer');
  });
}

test('a revocation is in the next response, with its time and reason', async () => {
  const known: Known = new Map([[leaf.serial, good]]);
  const all = responses([ca], known);
  const request = requestFor(ca, [leaf.file]);
  const before = await successful(all, request);
  assert.is(await successful(all, request), before, 'signed once');
  known.set(leaf.serial, revoked);
  const output = judged(ca, await successful(all, request), leaf.file);
  assert.match(output, /Response verify OK[\s\S]*: revoked[\s\S]*Reason: keyCompromise/);
});

test('RFC 9654 §2.1: a nonce is echoed, and that response is never cached', async () => {
  const all = responses([ca], new Map([[leaf.serial, good]]));
  const answer = await successful(all, requestFor(ca, [leaf.file], '-nonce'));
  assert.is(answer.fresh, undefined);
  const output = judged(ca, answer);
  assert.match(output, /Response verify OK/);
  assert.not.match(output, /nonce/i);
});

test('one request can cover several certificates, and an unissued one is unknown', async () => {
  const other = issued(ca, 'b.test');
  const all = responses([ca], new Map([[leaf.serial, good]]));
  const answer = await successful(all, requestFor(ca, [leaf.file, other.file]));
  assert.match(judged(ca, answer, leaf.file), /Response verify OK[\s\S]*: good/);
  assert.match(judged(ca, answer, other.file), /Response verify OK[\s\S]*: unknown/);
});

test("RFC 5019 §2.2.3: requests about other CAs' certificates get unauthorized", async () => {
  const request = requestFor(ca, [leaf.file]);
  assert.is(await responses([opened('second')], new Map()).answer(request), 'unauthorized');
  const both = responses([opened('second'), ca], new Map([[leaf.serial, good]]));
  assert.match(judged(ca, await successful(both, request), leaf.file), /: good/);
});

test('RFC 6960 §2.3: a well-formed request that cannot be answered is not reported as malformed', async () => {
  const all = responses([ca], new Map([[leaf.serial, good]]));
  const { file } = leaf;
  for (const [hash, answer] of [
    ['-sha1', 'object'],
    ['-sha512', 'object'],
    ['-sha224', 'unauthorized'],
  ] as const) {
    requestFor(ca, [file]);
    const args = ['-no_nonce', hash, '-issuer', path('issuer.pem'), '-cert', file];
    openssl('ocsp', ...args, '-reqout', path('request.der'));
    const found = await all.answer(readFileSync(path('request.der')));
    assert.is(typeof found === 'object' ? 'object' : found, answer, hash);
  }
  const many = requestFor(ca, Array(17).fill(file));
  assert.is(await all.answer(many), 'unauthorized');
  assert.is(await all.answer(many.subarray(1)), 'malformedRequest');
});

test('a CA responds for each of its keys, and signs directly if it cannot have a responder', async () => {
  const { successors: _, ...next } = opened('next');
  const successor = { ...next, id: 'first.next', sinceMs: 0 };
  const limits = { ...ca.limits, allowsPurpose: (name: string) => name !== 'ocspSigning' };
  const family = { ...ca, limits, successors: [successor] };
  const young = issued({ ...next, successors: [] });
  const requests: string[] = [];
  const known: Known = new Map([leaf, young].map(({ serial }) => [serial, good]));
  const all = responses([family], known, {
    validityMs: (id) => {
      requests.push(id);
      return DAY_MS;
    },
  });
  const own = await successful(all, requestFor(ca, [leaf.file]));
  assert.match(judged(ca, own, leaf.file), /Response verify OK[\s\S]*: good/);
  const of = { ...next, successors: [] };
  const other = await successful(all, requestFor(of, [young.file]));
  assert.match(judged(of, other, young.file), /Response verify OK[\s\S]*: good/);
  assert.equal(requests, ['first', 'first.next']);
  assert.ok(own.der.length < other.der.length, 'the CA needs no certificate beside its answer');
});

test('a node that is not serving says so instead of giving a certificate status', async () => {
  const all = responses([ca], new Map([[leaf.serial, 503]]));
  assert.is(await all.answer(requestFor(ca, [leaf.file])), 'tryLater');
});

test('a response is valid immediately, for a limited time, and never outlasts its signer', async () => {
  const start = Math.ceil(Date.now() / (7 * DAY_MS)) * 7 * DAY_MS;
  const request = requestFor(ca, [leaf.file]);
  for (const nowMs of [start - 1, start, start + DAY_MS / 2 - 1, start + 3.3 * DAY_MS]) {
    const known: Known = new Map([[leaf.serial, good]]);
    const { fresh } = await successful(responses([ca], known, { nowMs: () => nowMs }), request);
    assert.ok(fresh!.thisUpdateMs < nowMs - 3_500_000);
    assert.ok(fresh!.nextUpdateMs > nowMs + DAY_MS / 2 - 1);
  }
});

test("RFC 6960 §2.4: no response predates its signer's certificate", async () => {
  const young = opened('young', 'ec:P-256', 0);
  const { file, serial } = issued(young);
  const { notBeforeMs } = young.issuer.certificate;
  const known: Known = new Map([[serial, { ...good, since: formatTime(notBeforeMs) }]]);
  const answer = await successful(responses([young], known), requestFor(young, [file]));
  assert.ok(answer.fresh!.thisUpdateMs >= notBeforeMs);
  const text = ['-respin', path('response.der'), '-noverify', '-resp_text'];
  assert.match(judged(young, answer, file), /Response verify OK/);
  const time = (name: string): number => {
    return Date.parse(new RegExp(`${name} *: *(.*)`).exec(openssl('ocsp', ...text))![1]!);
  };
  assert.ok(time('Produced At') >= time('Not Before'));
});

test('a response about a not yet valid certificate is valid now', async () => {
  const nowMs = Date.now();
  for (const days of [0.5, 40]) {
    const since = formatTime(nowMs + days * DAY_MS);
    const all = responses([ca], new Map([[leaf.serial, { ...good, since }]]), {
      nowMs: () => nowMs,
    });
    const { fresh } = await successful(all, requestFor(ca, [leaf.file]));
    assert.ok(fresh!.thisUpdateMs <= nowMs && fresh!.nextUpdateMs > nowMs, `${days}`);
  }
});

test('no response outlasts its certificate, and an expired certificate gets none', async () => {
  const expiresMs = Math.floor(NOW_MS / 1000) * 1000 + 600_000;
  const request = requestFor(ca, [leaf.file]);
  for (const status of [good, revoked]) {
    const known: Known = new Map([[leaf.serial, { ...status, expires: formatTime(expiresMs) }]]);
    const answer = await successful(responses([ca], known), request);
    const [, nextUpdate = ''] = /Next Update: (.*)/.exec(judged(ca, answer, leaf.file)) ?? [];
    assert.is(Date.parse(nextUpdate), expiresMs);
    const later = responses([ca], known, { nowMs: () => expiresMs });
    assert.is(await later.answer(request), 'unauthorized');
  }
});

test("no response outlasts its CA's certificate", async () => {
  const status = { ...good, expires: formatTime(ca.expiresMs + DAY_MS) };
  const all = responses([ca], new Map([[leaf.serial, status]]), { nowMs: () => ca.expiresMs - 1 });
  const { fresh } = await successful(all, requestFor(ca, [leaf.file]));
  assert.is(fresh!.nextUpdateMs, ca.expiresMs);
});

test('a flood is served from the cache, and then throttled', async () => {
  const nowMs = Date.now();
  const all = responses([ca], new Map([[leaf.serial, good]]), { nowMs: () => nowMs });
  const plain = requestFor(ca, [leaf.file]);
  const kept = await successful(all, plain);
  const foreign = requestFor(ca, [issued(ca, 'c.test').file]);
  let answers = 0;
  while (answers < 100_000 && (await all.answer(foreign)) !== 'tryLater') answers++;
  assert.ok(answers > 10 && answers < 100_000, `${answers}`);
  assert.is(await all.answer(foreign), 'tryLater');
  assert.is(await all.answer(plain), kept);
  const withNonce = requestFor(ca, [leaf.file], '-nonce');
  assert.is(await all.answer(withNonce), kept, 'without its nonce');
});

test('requests with a nonce leave signing time for cacheable responses', async () => {
  const nowMs = Date.now();
  const all = responses([ca], new Map([[leaf.serial, good]]), { nowMs: () => nowMs });
  const withNonce = requestFor(ca, [leaf.file], '-nonce');
  let answers = 0;
  while (answers < 100_000 && (await all.answer(withNonce)) !== 'tryLater') answers++;
  assert.ok(answers < 100_000);
  assert.ok((await successful(all, requestFor(ca, [leaf.file]))).fresh);
});

test('several requests per second are answered even if load makes a signature take a second', async () => {
  const nowMs = Date.now();
  const all = responses([ca], new Map([[leaf.serial, good]]), { nowMs: () => nowMs });
  let readMs = 0;
  Object.defineProperty(performance, 'now', {
    configurable: true,
    value: () => {
      readMs += 1000;
      return readMs;
    },
  });
  try {
    for (let count = 0; count < 10; count++) {
      const answer = await all.answer(requestFor(ca, [leaf.file], '-nonce'));
      assert.is(typeof answer, 'object', `${count}`);
    }
  } finally {
    delete (performance as { now?: unknown }).now;
  }
});

test('any bytes get a response or an error status', async () => {
  const all = responses([ca], new Map([[leaf.serial, good]]));
  const request = requestFor(ca, [leaf.file], '-nonce');
  const change = fc.tuple(fc.nat(request.length - 1), fc.nat(255));
  await fc.assert(
    fc.property(fc.array(change, { minLength: 1, maxLength: 3 }), async (changes) => {
      const bytes = Uint8Array.from(request);
      for (const [at, byte] of changes) bytes[at] = byte;
      const answer = await all.answer(bytes);
      const reasons = ['malformedRequest', 'unauthorized', 'tryLater'];
      assert.ok(typeof answer === 'object' || reasons.includes(answer));
    }),
    { numRuns: 200 },
  );
});

/** The status of an issuing certificate, as seen by a client that trusts the root. */
async function aboutIssuer(own: OpenedCa, rootKeyFile: string): Promise<string> {
  const [issuing, root, request] = ['issuing.pem', 'above.pem', 'request.der'].map(path);
  writeFileSync(issuing!, own.chainPem);
  writeFileSync(root!, own.rootPem!);
  const args = ['-no_nonce', '-issuer', root!, '-cert', issuing!] as const;
  openssl('ocsp', ...args, '-reqout', request!);
  const of = responses([own], new Map(), { rootKeyFile: () => rootKeyFile });
  const answer = await of.answer(readFileSync(request!));
  if (typeof answer === 'string') return answer;
  writeFileSync(path('response.der'), answer.der);
  return openssl('ocsp', '-respin', path('response.der'), '-CAfile', root!, ...args);
}

test('only a node with the root key answers for issuing certificates', async () => {
  const own = opened('below');
  const rootKey = path('below/root-key.pem');
  assert.match(await aboutIssuer(own, rootKey), /Response verify OK[\s\S]*: good/);
  for (const other of [path('nowhere.pem'), path('below/key.pem'), path('below/ca.pem')]) {
    assert.is(await aboutIssuer(own, other), 'unauthorized', other);
  }
  const { serial } = own.issuer.certificate;
  const revoked = [{ serial, atMs: Date.now() - DAY_MS, reason: 2 }];
  const listed = { ...own, rootRevoked: revoked };
  assert.match(await aboutIssuer(listed, rootKey), /verify OK[\s\S]*: revoked[\s\S]*CACompromise/i);
  const issuers = own.history!.issuers.map((each) => ({ ...each, compromise: revoked[0]! }));
  const unlisted = { ...own, history: { ...own.history!, issuers } };
  assert.match(await aboutIssuer(unlisted, rootKey), /: revoked[\s\S]*CACompromise/i);
});

test.run();
