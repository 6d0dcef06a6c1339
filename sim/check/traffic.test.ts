import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { gossipLog } from '../invariant/gossip-log.ts';
import { gossipWaits } from '../invariant/gossip-waits.ts';
import { linkStatus } from '../invariant/link-status.ts';
import { memberStatus } from '../invariant/member-status.ts';
import { syncCost } from '../invariant/sync-cost.ts';
import { SECOND } from '../lib/clock.ts';
import { quiet } from '../options/table.ts';
import type { Decision } from '../plan/plan.ts';
import { run } from '../run.ts';
import { defaultPlan, workloadOf } from '../workloads.ts';
import type { Effect } from '../world/types.ts';
import type { CheckerFactory } from './checker.ts';
import { type Mutation, onEffect, onInput, UNCHANGED } from './mutant.ts';

const CHECKERS = [linkStatus, memberStatus, gossipWaits, syncCost, gossipLog];

/** Runs two idle nodes, and returns the first finding. */
function findingOf(
  checkers: readonly CheckerFactory[],
  build: Mutation,
  decisions: readonly Decision[] = [],
): string {
  const options = quiet({ nodes: 2, clients: 0, safetySecs: 15, gossipIntervalMs: 1000 });
  const plan = { ...defaultPlan(1, options, 'kv'), decisions };
  const { violations, failure } = run(plan, { ...workloadOf(plan), checkers, build });
  assert.is(failure, undefined);
  return violations[0]?.explanation.at(-1) ?? '';
}

function editing(edit: (effect: Effect) => readonly Effect[]): Mutation {
  return onEffect(() => edit);
}

test('a node that sets its alarm too late misses the bound of a wait', () => {
  const oversleeps = editing((effect) => [
    effect.kind === 'wake' ? { ...effect, monoMs: effect.monoMs + 500 } : effect,
  ]);
  assert.match(findingOf([gossipWaits], oversleeps), /has not .* after \d+ ms; the limit is/);
});

test('a round of an idle node must not use the fast channel', () => {
  const hurries = editing((one) => [one.kind === 'send-sync' ? { ...one, isBrief: true } : one]);
  assert.match(findingOf([syncCost], hurries), 'uses the fast channel for a round');
});

test('a node must not report direct responses as reversed', () => {
  const confuses = onInput((one) =>
    one.kind === 'sync-response' ? { ...one, isReversed: true } : one,
  );
  assert.match(findingOf([linkStatus], confuses), 'the last direct response is absent');
});

test('the host must be told of every member', () => {
  const hides = editing((one) => [one.kind === 'members' ? { ...one, members: [] } : one]);
  assert.match(findingOf([memberStatus], hides), "the host's member list is");
});

test('a warning needs a cause, and readiness a log line', () => {
  const stalled = { level: 'warn', message: 'download stalled; trying all peers' } as const;
  const warns = editing((one) => (one.kind === 'log' ? [one, { ...one, ...stalled }] : [one]));
  assert.match(findingOf([gossipLog], warns), /logs "download stalled.* without a cause/);
  const isSilent = editing((one) => (one.kind === 'log' ? [] : [one]));
  assert.match(findingOf([gossipLog], isSilent), 'becomes ready without logging it');
});

test('a peer that owes no response must not be called slow', () => {
  const blames = editing((one) => {
    if (one.kind !== 'send-sync') return [one];
    const message = 'slow peer is delaying requests';
    return [
      one,
      { kind: 'log', level: 'warn', target: 'gossip', message, fields: { peer: one.peer } },
    ];
  });
  assert.match(findingOf([gossipLog], blames), /logs "slow peer.* without a cause/);
});

test('a pause makes neither node late', () => {
  const pause = {
    kind: 'pause',
    atUs: 3 * SECOND,
    node: 0,
    forUs: 8 * SECOND,
    suspend: false,
  } as const;
  assert.is(findingOf(CHECKERS, UNCHANGED, [pause]), '');
});

test.run();
