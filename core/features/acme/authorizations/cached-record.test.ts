import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toBase64Url } from '../../../lib/bytes.ts';
import { Client, path } from '../../../testing/client.ts';
import { PRIMITIVES, Rig } from '../../../testing/rig.ts';
import type { ValidationResult } from '../contract/validation.ts';

const PAIR = ['*.example.com', 'example.com'];
const SERVFAIL = { ok: false, problem: 'dns', detail: 'SERVFAIL', mayPass: true } as const;
/** When the last attempt of the usual retry period runs. */
const USUAL_SECS = 55.5;

/** What the resolver returns, this long after the client's response. */
type Answers = (secs: number) => ValidationResult;

function wrong(digest: string, ttlSecs: number): ValidationResult {
  const txt = { digests: [digest], ttlMs: Math.floor(ttlSecs) * 1000 };
  return { ok: false, problem: 'incorrectResponse', detail: 'wrong', mayPass: true, txt };
}

function cachedFor(digest: string, ttlSecs: number): Answers {
  return (secs) => (secs < ttlSecs ? wrong(digest, ttlSecs - secs) : { ok: true });
}

function challengesOf(client: Client, names: readonly string[]): readonly string[] {
  const urls: readonly string[] = client.order(names).body['authorizations'];
  return urls.map((url) => `${path(url).replace('authz', 'chall')}/dns-01`);
}

/** Orders the names and validates the first. `digest` is the value of its TXT record. */
function afterFirst(names = PAIR, policy = {}) {
  const rig = new Rig({ policy, validator: () => undefined });
  const client = Client.registered(rig);
  const [first, second] = challengesOf(client, names);
  client.post(first!, {});
  const digest = toBase64Url(PRIMITIVES.sha256(rig.probes.at(-1)!.request.keyAuthorization));
  runAttempts(rig, () => ({ ok: true }));
  return { rig, client, digest, second: second! };
}

/** Runs the validation in progress to its end. Returns the time of its last attempt. */
function runAttempts(start: Rig, answers: Answers, restartsAt = (_secs: number) => false): number {
  let rig = start;
  let secs = 0;
  for (let count = 0; count < 100; count++) {
    const probe = rig.probes.at(-1)!;
    const { authorization, request: attempt } = probe;
    rig.submit({ kind: 'validated', authorization, attempt, result: answers(secs) });
    if (rig.probes.at(-1) === probe) return secs;
    const { afterMs } = rig.probes.at(-1)!.request;
    secs += afterMs / 1000;
    rig.advance(afterMs);
    const { database, metadata } = rig;
    if (restartsAt(secs)) rig = new Rig({ database, metadata, validator: () => undefined });
  }
  return Infinity;
}

function validate({ rig, client, second }: ReturnType<typeof afterFirst>, answers: Answers) {
  client.post(second, {});
  const secs = runAttempts(rig, answers);
  return [client.post(second, undefined).body['status'], secs];
}

function withRestarts(answers: (digest: string) => Answers, restartsAt = (_secs: number) => true) {
  const { rig, client, second, digest } = afterFirst();
  client.post(second, {});
  return runAttempts(rig, answers(digest), restartsAt);
}

test("a record that is no challenge's fails as usual", () => {
  const state = afterFirst();
  assert.equal(validate(state, cachedFor('A'.repeat(43), 120)), ['invalid', USUAL_SECS]);
});

test('a TTL beyond the bound is not waited for', () => {
  const state = afterFirst();
  assert.equal(validate(state, cachedFor(state.digest, 3600)), ['invalid', USUAL_SECS]);
});

test('a record that stays in the zone is waited for only once', () => {
  const state = afterFirst();
  const refreshed: Answers = (secs) => wrong(state.digest, 120 - (secs % 120));
  assert.equal(validate(state, refreshed), ['invalid', 135.5]);
});

test('a short retry period shortens only the failures', () => {
  const outcome = (ttlSecs: number, digest?: string) => {
    const state = afterFirst(PAIR, { validationRetryMs: 1000 });
    return validate(state, cachedFor(digest ?? state.digest, ttlSecs));
  };
  assert.equal(outcome(120), ['valid', 125.5]);
  assert.equal(outcome(3600), ['invalid', 0.5]);
  assert.equal(outcome(120, 'A'.repeat(43)), ['invalid', 0.5]);
});

test('without retries, there is no wait either', () => {
  const state = afterFirst(PAIR, { validationRetryMs: 0 });
  assert.equal(validate(state, cachedFor(state.digest, 120)), ['invalid', 0]);
});

test('a validation outlasts the cached record of any other name in its order', () => {
  for (const names of [PAIR, PAIR.toReversed(), ['a.example.com', 'alias.example.org']]) {
    const state = afterFirst(names);
    assert.equal(validate(state, cachedFor(state.digest, 600)), ['valid', 605.5]);
  }
});

test("it outlasts the record of an earlier order, and of another account's recent one", () => {
  for (const isOwn of [true, false]) {
    const state = afterFirst(['*.example.com']);
    state.rig.advance(isOwn ? 3_600_000 : 60_000);
    const client = isOwn ? state.client : Client.registered(state.rig);
    const later = { ...state, client, second: challengesOf(client, ['example.com'])[0]! };
    assert.equal(validate(later, cachedFor(state.digest, 120)), ['valid', 125.5]);
  }
});

test('failed lookups do not end the wait', () => {
  const state = afterFirst();
  const cached = cachedFor(state.digest, 120);
  const flaky: Answers = (secs) => (secs > 50 && secs < 90 ? SERVFAIL : cached(secs));
  assert.equal(validate(state, flaky), ['valid', 125.5]);
});

test('restarts neither end the wait nor extend it beyond the bound', () => {
  assert.is(
    withRestarts((digest) => cachedFor(digest, 120)),
    125.5,
  );
  assert.is(
    withRestarts((digest) => () => wrong(digest, 1)),
    615.5,
  );
});

test('after a restart during the wait, lookups may fail for a minute', () => {
  const outage = (fromSecs: number, untilSecs: number) => (digest: string) => (secs: number) =>
    secs >= fromSecs && secs < untilSecs ? SERVFAIL : cachedFor(digest, 300)(secs);
  const once = (secs: number) => secs === 65.5;
  assert.is(withRestarts(outage(60, 110), once), 305.5);
  assert.is(withRestarts(outage(60, Infinity), once), 115.5);
  assert.is(withRestarts(outage(60, Infinity)), 615.5);
  assert.is(withRestarts(outage(0, Infinity)), USUAL_SECS);
});

test('only the second challenge of a pair has a longer Retry-After', () => {
  const { client, second } = afterFirst();
  assert.is(client.post(second, {}).header('retry-after'), '3');
  assert.is(client.post(challengesOf(client, ['example.org'])[0]!, {}).header('retry-after'), '1');
});

test.run();
