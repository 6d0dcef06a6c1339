import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { LIMITS } from '../../core/lib/limits.ts';
import { History, refusal } from '../testing/history.ts';
import type { Effect } from '../world/types.ts';
import { on } from './checker.ts';
import { HoldUps } from './hold-ups.ts';

const TICK = { kind: 'tick' } as const;
const WEB = { method: 'GET', target: '/', contentType: '', body: '' };
const REFUSAL: Effect = { kind: 'respond', request: 1, response: refusal('order', 503, '') };
const LATE_MS = LIMITS.barrierMs + 1;

const EVENTS: { readonly [name: string]: (history: History) => void } = {
  queued: (history) => history.step(0, TICK, [{ kind: 'mark', name: 'a new order was queued' }]),
  refusal: (history) => history.step(0, TICK, [REFUSAL]),
  timeout: (history) => history.step(0, TICK, [REFUSAL], LATE_MS),
  'slow-sync': (history) =>
    history.step(0, { kind: 'sync-response', from: 'n1', page: {}, requestMonoMs: 1 }, [], LATE_MS),
};

for (const [events, allowance] of Object.entries({
  refusal: undefined,
  timeout: undefined,
  'slow-sync refusal': undefined,
  'slow-sync timeout': 'peer-may-know',
  'timeout slow-sync': 'peer-may-know',
  queued: 'overloaded',
})) {
  test(`${allowance ?? 'nothing'} holds up a node, and no other, after: ${events}`, () => {
    const holdUps = new HoldUps();
    const hooks = on({ step: (step, world) => holdUps.observe(step, world) });
    const history = new History({ name: 'hold-ups', ...hooks });
    history.take(0, WEB);
    for (const event of events.split(' ')) EVENTS[event]!(history);
    assert.equal([holdUps.latest(0)?.allowance, holdUps.latest(1)], [allowance, undefined]);
  });
}

test.run();
