import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { NoAnswer } from '../../../io/peer/https-client.ts';
import { probeFailure } from './running-nodes.ts';

/** One code for each address of the host. */
function failureOf(...codes: string[]) {
  const errors = codes.map((code) => Object.assign(new Error('failed'), { code }));
  const cause = errors.length > 1 ? new AggregateError(errors) : errors[0];
  return probeFailure(new NoAnswer('timed out', false, cause));
}

test('only a refusal at every address shows that no node runs', () => {
  assert.is(failureOf('ECONNREFUSED'), undefined);
  assert.is(failureOf('ECONNREFUSED', 'ECONNREFUSED'), undefined);
  assert.equal(failureOf('ECONNREFUSED', 'EHOSTUNREACH'), {
    reason: 'host unreachable',
    isListening: false,
  });
});

test('a TLS failure or a missing response shows that something listens', () => {
  assert.equal(failureOf('CERT_HAS_EXPIRED'), { reason: 'failed', isListening: true });
  assert.equal(failureOf(), { reason: 'timed out', isListening: true });
});

test.run();
