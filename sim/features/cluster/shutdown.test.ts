import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Leases } from '../../../core/lease/leases.ts';
import { departureOf } from '../../../core/runtime/leases.ts';
import {
  type Mutation,
  onCommand,
  onEffect,
  onStep,
  type Patch,
  patch,
  UNCHANGED,
} from '../../check/mutant.ts';
import { SECOND } from '../../lib/clock.ts';
import type { Options } from '../../plan/options.ts';
import type { Decision } from '../../plan/plan.ts';
import { findingOf } from '../../testing/small-run.ts';
import { shutdown } from './shutdown.ts';

/** The other node goes down first. */
const PEER_DOWN = {
  before: [{ kind: 'crash', atUs: 3 * SECOND, node: 1, boundary: 0, downUs: 6 * SECOND }],
} as const;

/** A node takes the lease for cluster-wide jobs, and then leaves. */
function leaving(
  build: Mutation,
  options: Partial<Options> = {},
  { patch, before = [] }: { patch?: Patch; before?: readonly Decision[] } = {},
): string {
  const script = ['take-duty', 'leave'].map((operation, at) => {
    return { kind: 'operator', atUs: (4 + at) * SECOND, node: 0, operation, with: {} } as const;
  });
  const setting = { script: [...before, ...script], workload: 'acme', patch } as const;
  return findingOf(shutdown, build, { clients: 0, safetySecs: 10, ...options }, setting);
}

function withResult(members: object): Mutation {
  return onEffect(() => (effect) => {
    if (effect.kind !== 'result' || !effect.result.ok) return [effect];
    const { value } = effect.result;
    if (!('left' in value)) return [effect];
    return [{ ...effect, result: { ok: true, value: { ...value, ...members } } }];
  });
}

test('a correct shutdown passes', () => {
  assert.is(leaving(UNCHANGED), '');
});

test('a node must release its leases', () => {
  const keeps = patch(Leases, 'step', (real) => {
    return function step(this: Leases, monoMs, input) {
      return input.kind === 'release' ? [] : real.call(this, monoMs, input);
    };
  });
  assert.match(leaving(UNCHANGED, {}, { patch: keeps }), 'keeps its lease on lease/duty');
});

test('a node must wait for a peer that is up', () => {
  const waitsForNoPeer = onCommand('leave', () => ({ to: 'another' }));
  assert.match(leaving(waitsForNoPeer), 'although n1 may be up');
});

test('a node must try a peer again that is down', () => {
  const options = { gossipIntervalMs: 500, exchangeTimeoutMs: 300 };
  assert.is(leaving(UNCHANGED, options, PEER_DOWN), '');
  const skipsRetry = onCommand('leave', () => ({ to: 'n1' }));
  assert.match(leaving(skipsRetry, options, PEER_DOWN), 'without trying n1 again');
});

test("a node must not take the log's write slot back", () => {
  const returnsAtOnce = onStep((step, { machine }) => (now, input) => {
    const effects = step(now, input);
    departureOf(machine.node!.context).untilMonoMs = 0;
    return effects;
  });
  const options = { logSecs: 1, manualPerHour: 7200 };
  assert.is(leaving(UNCHANGED, options, PEER_DOWN), '');
  assert.match(leaving(returnsAtOnce, options, PEER_DOWN), 'although it is leaving');
});

test('a node must not wait once its peers have its writes, nor beyond its timeout', () => {
  const neverEnds = onEffect(() => (effect) => (effect.kind === 'result' ? [] : [effect]));
  assert.match(leaving(neverEnds), 'has not noticed that its peers have its writes');
  const options = { exchangeTimeoutMs: 60_000 };
  const before = [
    { kind: 'pause', atUs: 3 * SECOND, node: 1, forUs: 60 * SECOND, suspend: false },
  ] as const;
  assert.match(leaving(neverEnds, options, { before }), 'has not finished leaving');
});

test('the result counts the leases, and names only peers that are behind', () => {
  assert.match(leaving(withResult({ left: 0 })), 'result.left is 0 instead of 1');
  assert.match(leaving(withResult({ lacking: ['http://n1'] })), 'result.lacking');
});

test.run();
