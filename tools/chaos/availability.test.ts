// Which flows the cluster test judges, and what it counts as a failure.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Outage } from '../rig/session.ts';
import { TransientError } from '../rig/verdict.ts';
import { Availability } from './availability.ts';
import type { FlowOutcome } from './client.ts';

const LIMITS = { minFlows: 2, timeoutMs: 0, windowPauseMs: 0, gracePauseMs: 0 };
const SUCCESS: FlowOutcome = { error: undefined, outages: [] };
const FAILURE: FlowOutcome = { error: new Error('HTTP 404'), outages: [] };
const RETRIED: FlowOutcome = { error: undefined, outages: [['unavailable', 'HTTP 503']] };

/** Runs one flow for each outcome in a window. `undefined` is a flow that never ends. */
async function judge(
  allowed: readonly Outage[],
  outcomes: readonly (FlowOutcome | undefined)[],
  detail?: string,
) {
  const violations: Error[] = [];
  const availability = new Availability(violations, LIMITS);
  const endEarlierFlow = await availability.beginFlow();
  const action = async () => {
    endEarlierFlow(FAILURE);
    for (const outcome of outcomes) {
      const end = await availability.beginFlow();
      if (outcome !== undefined) end(outcome);
    }
  };
  const summary = await availability.require(allowed, action, detail);
  return { summary, violations: violations.map(describe) };
}

function describe(error: Error): string {
  return `${error instanceof TransientError ? 'transient' : 'hard'}: ${error.message}`;
}

test('a flow that fails is a violation, even if retries are allowed', async () => {
  assert.equal(await judge(['unavailable'], [SUCCESS, FAILURE]), {
    summary: '1 of 2 flows succeeded, 0 of them after an outage',
    violations: ['hard: a flow that had to succeed failed: HTTP 404'],
  });
});

test('a retry after a 503 is a violation unless retries are allowed', async () => {
  const { violations } = await judge([], [SUCCESS, RETRIED]);
  assert.equal(violations, ['transient: a flow that had to succeed failed: HTTP 503']);
  assert.equal(await judge(['unavailable'], [SUCCESS, RETRIED]), {
    summary: '2 of 2 flows succeeded, 1 of them after an outage',
    violations: [],
  });
});

test('a 503 can be allowed for one cause only', async () => {
  const lost: FlowOutcome = { ...SUCCESS, outages: [['unavailable', 'HTTP 503 lost']] };
  const { violations } = await judge(['unavailable'], [lost, RETRIED], 'lost');
  assert.equal(violations, ['transient: a flow that had to succeed failed: HTTP 503']);
});

test('an allowed 503 does not hide a broken connection in the same flow', async () => {
  const outages = [...RETRIED.outages, ['broken', 'a reset']] as const;
  const { violations } = await judge(['unavailable'], [SUCCESS, { ...SUCCESS, outages }]);
  assert.equal(violations, ['transient: a flow that had to succeed failed: a reset']);
});

test('a flow that times out is transient', async () => {
  const timeout = { ...SUCCESS, error: new TransientError('no response') };
  const { violations } = await judge(['unavailable'], [SUCCESS, timeout]);
  assert.equal(violations, ['transient: a flow that had to succeed failed: no response']);
});

test('a failed flow is recorded even if the fault then ends with a timeout', async () => {
  const violations: Error[] = [];
  const availability = new Availability(violations, LIMITS);
  const window = availability.require(['unavailable'], async () => {
    (await availability.beginFlow())(FAILURE);
    throw new TransientError('a slow start');
  });
  assert.instance(await window.catch((error: unknown) => error), TransientError);
  assert.equal(violations.map(describe), ['hard: a flow that had to succeed failed: HTTP 404']);
});

test('too few flows are a violation, and so is a flow that never ends', async () => {
  assert.equal((await judge([], [SUCCESS])).violations, ['transient: only 1 of 2 flows started']);
  const { violations } = await judge([], [SUCCESS, undefined]);
  assert.equal(violations, ['hard: 1 flows that had to succeed never ended']);
});

test('a flow that started before the window is not judged', async () => {
  assert.equal(await judge([], [SUCCESS, SUCCESS]), {
    summary: '2 of 2 flows succeeded, 0 of them after an outage',
    violations: [],
  });
});

test.run();
