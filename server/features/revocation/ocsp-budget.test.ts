// The three limits on OCSP: concurrent lookups, signing time and the size of the cache.

import { hash } from 'node:crypto';
import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS, formatTime } from '../../../core/lib/time.ts';
import { runs } from '../../../core/testing/property-runs.ts';
import { explicit, integer, nullValue, octetString, sequence } from '../../../io/pki/der.ts';
import { encodedOid } from '../../../io/pki/x509/oids.ts';
import { SignerUnavailable } from '../../../io/pki/x509/signer.ts';
import { assertBudgetIsRestored } from '../../../io/testing/budget.ts';
import { withStub } from '../../../io/testing/builtin-stub.ts';
import type { OpenedCa } from '../../ca/ca.ts';
import { type OcspOptions, OcspResponses } from './ocsp.ts';
import { newCa } from './testing/leaves.ts';

const NOW_MS = Date.UTC(2030, 0, 1, 1);
const GOOD = JSON.stringify({
  status: 'good',
  since: formatTime(NOW_MS - DAY_MS),
  expires: formatTime(NOW_MS + DAY_MS),
});

const CA = newCa(NOW_MS);

function requestFor(
  { issuer }: OpenedCa,
  serials: readonly number[],
  hasNonce = false,
): Uint8Array {
  const hashes = [issuer.certificate.subject, issuer.key.publicKey.bits].map((bytes) =>
    octetString(hash('sha1', bytes, 'buffer')),
  );
  const algorithm = sequence(encodedOid('sha1'), nullValue());
  const list = serials.map((serial) => sequence(sequence(algorithm, ...hashes, integer(serial))));
  const nonce = sequence(encodedOid('ocspNonce'), octetString(octetString(new Uint8Array(16))));
  return sequence(sequence(sequence(...list), ...(hasNonce ? [explicit(2, sequence(nonce))] : [])));
}

/** Every certificate is good, unless `changes` says otherwise. */
function responsesOf(ca: OpenedCa, changes: Partial<OcspOptions>): OcspResponses {
  return new OcspResponses({
    authorities: new Map([[ca.id, ca]]),
    validityMs: () => DAY_MS,
    rootKeyFile: () => undefined,
    nowMs: () => NOW_MS,
    answer: (_, answered) => {
      answered({ status: 200, headers: [], body: GOOD, route: 'status' });
      return () => {};
    },
    ...changes,
  });
}

test('after any requests and errors, all 256 lookups are free again', () => {
  const serials = { good: 1, unknown: 2, throws: 3, noSigner: 4, unavailable: 5 };
  const requests = {
    // It is never signed, which keeps hundreds of them cheap.
    plain: requestFor(CA, [serials.unavailable]),
    good: requestFor(CA, [serials.good]),
    several: requestFor(CA, [serials.good, serials.unknown, serials.good], true),
    exception: requestFor(CA, [serials.throws, serials.throws]),
    'no signer': requestFor(CA, [serials.noSigner, serials.noSigner]),
    'too many': requestFor(CA, Array(17).fill(serials.good)),
    malformed: Uint8Array.of(1),
  };
  const shapes = ['good', 'several', 'exception', 'no signer', 'too many', 'malformed'] as const;
  return assertBudgetIsRestored(
    shapes,
    (hold) => {
      const responses = responsesOf(CA, {
        answer: ({ target }, answered) => {
          const serial = Number(target.slice(-2));
          if (serial === serials.throws) throw new Error('broken');
          if (serial === serials.noSigner) throw new SignerUnavailable('unplugged');
          const status = serial === serials.good ? 200 : serial === serials.unknown ? 404 : 503;
          hold().then(
            () => answered({ status, headers: [], body: GOOD, route: 'status' }),
            () => answered(undefined),
          );
          return () => {};
        },
      });
      return {
        limit: 256,
        refusal: /tryLater/,
        start: (shape) => responses.answer(requests[shape]),
      };
    },
    4,
  );
});

test('each second has the whole signing time, for cacheable and for other responses', async () => {
  // Each signature seems to take a second, and is charged 12 of the 125 ms.
  const perSecond = 11;
  let monoMs = 0;
  const seconds = fc.array(fc.array(fc.boolean(), { maxLength: 26, size: 'max' }), {
    maxLength: 3,
  });
  const property = fc.property(seconds, async (seconds) => {
    let [nowMs, serial] = [NOW_MS, 0];
    const responses = responsesOf(CA, { nowMs: () => nowMs });
    for (const nonces of seconds) {
      nowMs += 1_000;
      for (const [at, hasNonce] of nonces.entries()) {
        const earlier = nonces.slice(0, at).filter((each) => each === hasNonce).length;
        const answer = await responses.answer(requestFor(CA, [++serial], hasNonce));
        assert.is(answer === 'tryLater', earlier >= perSecond);
      }
    }
  });
  const flood = Array.from({ length: 24 }, (_, at) => at % 2 === 0);
  await withStub(
    performance,
    'now',
    () => (monoMs += 1_000),
    () => fc.assert(property, { examples: [[[flood, flood]]], ...runs(3) }),
  );
});

test('the cache holds exactly the latest 16 MiB, even of responses that were signed twice', async () => {
  // A response includes the responder's certificate, and so the name of the CA.
  const certificate = { ...CA.issuer.certificate, subject: octetString(new Uint8Array(2 ** 22)) };
  const ca = { ...CA, issuer: { ...CA.issuer, certificate } };
  const fitting = 3;
  const requests = [1, 2, 3, 4, 5].map((serial) => requestFor(ca, [serial]));
  const step = fc.tuple(fc.nat(requests.length - 1), fc.boolean());
  const property = fc.property(fc.array(step), async (steps) => {
    let nowMs = NOW_MS;
    const responses = responsesOf(ca, { nowMs: () => (nowMs += 1_000) });
    const cached: number[] = [];
    const seen = new WeakSet<object>();
    for (const [index, isTwice] of steps) {
      const copies = Array.from({ length: isTwice ? 2 : 1 }, () => requests[index]!);
      const answers = (await Promise.all(copies.map((each) => responses.answer(each)))) as object[];
      assert.is(seen.has(answers[0]!), cached.includes(index));
      for (const answer of answers) seen.add(answer);
      if (!cached.includes(index) && cached.push(index) > fitting) cached.shift();
    }
  });
  const example = [0, 1, 2, 0, 3, 1, 4, 2, 1].map((index, at): [number, boolean] => [
    index,
    at === 0,
  ]);
  await fc.assert(property, { examples: [[example]], ...runs(2) });
});

test('a request may name 16 certificates', async () => {
  const answerTo = (count: number) =>
    responsesOf(CA, {}).answer(requestFor(CA, Array(count).fill(1)));
  assert.equal([typeof (await answerTo(16)), await answerTo(17)], ['object', 'unauthorized']);
});

test('a responder is used for exactly its week, even if the clock goes back', async () => {
  const weekMs = Math.ceil(NOW_MS / (7 * DAY_MS)) * 7 * DAY_MS;
  const body = GOOD.replace(formatTime(NOW_MS + DAY_MS), formatTime(weekMs + DAY_MS));
  const answer: OcspOptions['answer'] = (_, answered) => {
    answered({ status: 200, headers: [], body, route: 'status' });
    return () => {};
  };
  let nowMs = 0;
  const create = () => responsesOf(CA, { answer, nowMs: () => nowMs });
  const running = create();
  for (const [serial, offsetMs] of [-1, 0, -1].entries()) {
    nowMs = weekMs + offsetMs;
    const request = requestFor(CA, [serial + 1]);
    assert.equal(await running.answer(request), await create().answer(request));
  }
});

test.run();
