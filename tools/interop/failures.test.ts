import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { TransientError } from '../rig/verdict.ts';
import { combine, failedTransiently, verdictOf } from './failures.ts';
import { fail, runUntil, succeed } from './program.ts';

const SLOW = new TransientError('no response');
const WRONG = new Error('the CRL does not list the certificate');
const TIMEOUT = 'Get "https://localhost/acme/directory": net/http: TLS handshake timeout';
const BAD_NONCE = 'acme: error: 400 :: urn:ietf:params:acme:error:badNonce';
const NOT_FOUND = 'acme: error: 404 :: urn:ietf:params:acme:error:malformed';

test('a scenario is transient only if all its failures are', () => {
  assert.is(verdictOf([], 0), 'passed');
  assert.is(verdictOf([], 1), 'transient');
  assert.is(verdictOf([SLOW, combine([SLOW, SLOW], 'both')], 1), 'transient');
  assert.is(verdictOf([WRONG], 1), 'failed');
  assert.is(verdictOf([SLOW, WRONG], 0), 'failed');
  assert.is(verdictOf([combine([SLOW, WRONG], 'both')], 0), 'failed');
  assert.is(verdictOf([undefined], 0), 'failed');
});

test("a request's timeout and a rejected nonce are transient", () => {
  assert.ok(failedTransiently(TIMEOUT));
  assert.ok(failedTransiently(BAD_NONCE));
});

test('any other output is not, even after a timeout or a retry', () => {
  for (const output of [
    '',
    'Error: no mail has come',
    'certificate: time limit exceeded',
    `${TIMEOUT}\n${NOT_FOUND}`,
    `[INFO] retry due to: ${BAD_NONCE}\nx509: malformed certificate`,
    `${BAD_NONCE}\n${'the order is still processing\n'.repeat(9)}`,
  ]) {
    assert.not.ok(failedTransiently(output), output);
  }
});

test('a timeout is neither an expected refusal nor an excuse for a wrong result', async () => {
  const shell = (code: number): string[] => ['-c', `echo "$0"; exit ${code}`, TIMEOUT];
  const verdict = async (run: Promise<unknown>): Promise<string> => {
    const errors: unknown[] = [];
    await run.catch((error) => errors.push(error));
    return verdictOf(errors, 0);
  };
  assert.is(await verdict(succeed('sh', shell(1))), 'transient');
  assert.is(await verdict(fail(/TLS/, 'sh', shell(1))), 'transient');
  assert.is(await verdict(fail(/TLS/, 'sh', shell(0))), 'failed');
  assert.is(await verdict(runUntil(() => false, 'sh', shell(1))), 'failed');
});

test.run();
