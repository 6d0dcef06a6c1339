// Tests of what the issuance benchmark says about its measurements.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { failuresOf, type IssuanceResult, renderIssuance, summarize } from './issuance-report.ts';
import type { Measured } from './measure.ts';

const OPTIONS = { budget: { seconds: 4 }, rounds: 3, isTls: true };

const part = (changes: Partial<Measured>): Measured => ({
  server: 'akamu',
  load: '10 clients',
  certificates: 100,
  certsPerSecond: 300,
  p50Ms: 20,
  p99Ms: 40,
  serverCpuMsPerCert: 2,
  clientCpuMsPerCert: 1,
  peakResidentBytes: 1 << 26,
  othersPercent: 1,
  requestsPerCert: 7,
  storeReadsPerCert: 0,
  badNonces: 0,
  failures: [],
  ...changes,
});

const result = (changes: Partial<IssuanceResult>): IssuanceResult => ({
  options: OPTIONS,
  isInMemory: false,
  servers: ['akamu: 1'],
  parts: [part({})],
  pending: [],
  lateRequests: 0,
  incidents: [],
  warmupFailures: [],
  ...changes,
});

const hang = { server: 'pebble', what: '25 clients: no answer', isPeer: true, isHang: true };

test('any failed flow or broken server fails the run', () => {
  const failed = result({
    parts: [part({ failures: ['new-order: HTTP 500'] })],
    incidents: [{ ...hang, isHang: false, wasRepeated: false }],
    warmupFailures: ['akamu, warm-up: new-nonce: HTTP 503'],
  });
  assert.is(failuresOf(failed).length, 3);
  const text = renderIssuance(failed);
  assert.match(text, '3 FAILURES');
  assert.match(text, 'akamu, 10 clients: new-order: HTTP 500');
});

test('our own server hanging is a failure even when a second attempt succeeded', () => {
  const ours = { ...hang, server: 'akamu', isPeer: false, wasRepeated: true };
  assert.is(failuresOf(result({ incidents: [ours] })).length, 1);
});

test('a peer hanging is reported, and does not fail the run', () => {
  const hung = result({ incidents: [{ ...hang, wasRepeated: true }] });
  assert.equal(failuresOf(hung), []);
  assert.match(renderIssuance(hung), 'A PEER HUNG 1 TIMES');
  assert.match(renderIssuance(hung), 'No failures.');
});

test('a summary has medians of measurements and sums of failures', () => {
  const rounds = [300, 100, 200].map((certsPerSecond, i) =>
    part({ certsPerSecond, badNonces: i, failures: i === 0 ? ['x'] : [] }),
  );
  const [summary, ...others] = summarize(rounds);
  assert.is(others.length, 0);
  assert.is(summary?.certsPerSecond, 200);
  assert.is(summary?.badNonces, 3);
  assert.is(summary?.failures, 1);
  assert.is(summary?.rounds, 3);
});

test('ratios above one favour our server', () => {
  const their = part({ server: 'pebble', certsPerSecond: 100, serverCpuMsPerCert: 3 });
  const text = renderIssuance(result({ parts: [part({}), their] }));
  assert.match(text, /10 clients\s+akamu : pebble\s+3\.00\s+1\.50/);
});

test('an in-memory database, a busy machine, few rounds and late requests are disclosed', () => {
  const options = { ...OPTIONS, rounds: 1 };
  const parts = [part({ othersPercent: 40 })];
  const text = renderIssuance(result({ isInMemory: true, lateRequests: 5, options, parts }));
  for (const warning of ['tmpfs', 'Others used', 'Fewer than three rounds', '5 CSRs']) {
    assert.match(text, warning);
  }
});

test.run();
