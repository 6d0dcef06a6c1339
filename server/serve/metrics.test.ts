// Metrics derived from the core's inputs and effects.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { OFFERED_TYPES } from '../../core/features/acme/contract/validation.ts';
import type { Effect, Input } from '../../core/modules.ts';
import { ATTEMPT } from '../../core/testing/attempt.ts';
import { createMetrics } from '../../io/metrics.ts';
import { showSecretRotations, syncAgeOf } from '../features/cluster/metrics.ts';
import { ALL_METRICS } from '../metrics.ts';
import { watchCore } from './metrics.ts';

const NOW = { wallMs: 0, monoMs: 0 };
const FAILED: Input = {
  kind: 'validated',
  authorization: 'a',
  attempt: ATTEMPT,
  result: { ok: false, problem: 'dns', detail: 'no such name', mayPass: true },
};
const AGAIN: Effect = { kind: 'validate', authorization: 'a', request: ATTEMPT };

/** An authorization that is stored with this status. */
function stored(status: string): Effect {
  const dot = { origin: 'a.1', seq: 1 };
  const record = { kind: 'authorization', id: 'a', fields: { status }, dot };
  return { kind: 'persist', records: [record], forget: [], metadata: new Map() };
}

test('a retried challenge counts as invalid once, when it finally fails', () => {
  const metrics = createMetrics(ALL_METRICS);
  const { input, effect } = watchCore(metrics);
  for (let failures = 0; failures < 3; failures++) {
    input(NOW, FAILED);
    effect(stored('pending'));
    effect(AGAIN);
  }
  input(NOW, FAILED);
  effect(stored('invalid'));
  // A result from a peer was already counted on the node that produced it.
  input(NOW, { kind: 'sync-response', from: 'b', page: null });
  effect(stored('invalid'));
  const lines = metrics.render().split('\n');
  assert.equal(
    lines.filter((line) => line.startsWith('akamu_validations_total{')),
    [
      'akamu_validations_total{type="http-01",outcome="retry"} 3',
      'akamu_validations_total{type="http-01",outcome="invalid"} 1',
    ],
  );
});

test('an attestation has no probe, and is counted when it is verified', () => {
  const metrics = createMetrics(ALL_METRICS);
  const { effect } = watchCore(metrics);
  const line = { kind: 'log', level: 'info', target: 'acme', fields: {} } as const;
  for (const event of [
    'attestation-accepted',
    'attestation-rejected',
    'attestation-accepted',
  ] as const) {
    effect({ ...line, message: 'any wording', event });
  }
  effect({ ...line, message: 'device attestation accepted' });
  const lines = metrics.render().split('\n');
  assert.equal(
    lines.filter((line) => line.startsWith('akamu_validations_total{')),
    [
      'akamu_validations_total{type="device-attest-01",outcome="valid"} 2',
      'akamu_validations_total{type="device-attest-01",outcome="invalid"} 1',
    ],
  );
});

test('rotations of the cluster secret count towards their limit', () => {
  const metrics = createMetrics(ALL_METRICS);
  showSecretRotations(metrics, 3);
  assert.match(metrics.render(), 'akamu_limit_usage_ratio{limit="secret_rotations"} 0.005\n');
});

test('the time since the last sync is 0 without peers, and grows while the core is down', () => {
  const ageAt = syncAgeOf(0);
  const lags = new Map([['peer', 0]]);
  assert.is(ageAt({ lags: new Map(), syncedMonoMs: undefined }, 10_000), 0);
  assert.is(ageAt({ lags, syncedMonoMs: undefined }, 12_000), 2);
  assert.is(ageAt({ lags, syncedMonoMs: 19_500 }, 20_000), 0.5);
  assert.is(ageAt(undefined, 29_500), 10);
  assert.is(ageAt({ lags, syncedMonoMs: undefined }, 39_500), 20);
});

test('every challenge type has its own label value', () => {
  assert.equal(ALL_METRICS.akamu_validations_total!.labels.type, OFFERED_TYPES);
});

test.run();
