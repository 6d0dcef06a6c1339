// The cost of convergence: rounds until all nodes have a write, messages per write, and bytes per
// idle round. The round limits are those of push-pull gossip, in theory and as measured (one peer
// per round: 4 rounds for 5 nodes and 5 for 10, at the 99th percentile).

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Json } from '../core/lib/json.ts';
import { AKAMU, CHECKERS } from './features.ts';
import { SECOND } from './lib/clock.ts';
import { quiet } from './options/table.ts';
import type { Options } from './plan/options.ts';
import type { Decision } from './plan/plan.ts';
import { run } from './run.ts';
import type { Observation } from './world/observation.ts';

const INTERVAL_MS = 1000;
/** By then all nodes have met. */
const WRITE_US = 15 * SECOND;
/** Counts only the payload. Sealing, headers and compression belong to the channel. */
const IDLE_BYTES = 500;
const IDLE_BYTES_PER_NODE = 40;

/** Issues one certificate in a quiet, fully connected cluster, and returns all observations. */
function watch(
  options: Partial<Options>,
  seed: number,
  decisions: readonly Decision[] = [],
): readonly Observation[] {
  const seen: Observation[] = [];
  const identifiers = [{ type: 'dns', value: 'a.example' }];
  const flow: Decision = {
    kind: 'client',
    atUs: WRITE_US,
    client: 0,
    operation: 'directory',
    with: {},
  };
  const certificate: Decision = { ...flow, operation: 'certificate', with: { identifiers } };
  const plan = {
    seed,
    options: quiet({ clients: 1, safetySecs: 35, gossipIntervalMs: INTERVAL_MS, ...options }),
    decisions: [...decisions, certificate],
  };
  const result = run(plan, {
    ...AKAMU,
    checkers: CHECKERS,
    traceSink: (observation) => seen.push(observation),
  });
  assert.is(result.verdict, 'pass');
  return seen;
}

function records({ changes }: Extract<Observation, { kind: 'durable' }>): readonly string[] {
  return changes.flatMap((change) => change.records.map(({ kind, id }) => `${kind}/${id}`));
}

/** When each node first had the certificate, relative to the first node. */
function spread(seen: readonly Observation[]): readonly number[] {
  const at = new Map<number, number>();
  for (const observation of seen) {
    if (observation.kind === 'phase' && observation.phase === 'liveness') break;
    if (observation.kind !== 'durable' || at.has(observation.node)) continue;
    const isIt = records(observation).some((key) => key.startsWith('certificate/'));
    if (isIt) at.set(observation.node, observation.atUs);
  }
  const moments = [...at.values()].sort((a, b) => a - b);
  return moments.map((moment) => moment - moments[0]!);
}

/** Messages between nodes in a span of time. */
function gossip(
  seen: readonly Observation[],
  fromUs: number,
  toUs: number,
): readonly { readonly kind: string; readonly text: string }[] {
  return seen.flatMap((observation) => {
    if (observation.kind !== 'sent') return [];
    if (observation.atUs < fromUs || observation.atUs >= toUs) return [];
    const { content } = observation.message;
    if (content.kind === 'ask') {
      return [{ kind: 'send-sync', text: JSON.stringify([content.ask, content.push] as Json) }];
    }
    return content.kind === 'page' ? [{ kind: 'page', text: JSON.stringify(content.page) }] : [];
  });
}

for (const [nodes, rounds] of [
  [3, 2],
  [5, 4],
  [10, 5],
] as const) {
  test(`one peer per round: ${nodes} nodes hold a write within ${rounds} rounds`, () => {
    for (let seed = 1; seed <= 10; seed++) {
      const lags = spread(watch({ nodes, fanOut: 1 }, seed));
      assert.is(lags.length, nodes, `seed ${seed}`);
      const last = lags.at(-1)! / 1000 / INTERVAL_MS;
      assert.ok(last <= rounds, `seed ${seed}: ${last} rounds`);
    }
  });
}

test('all peers per round: a write reaches every node within 200 ms', () => {
  const lags = spread(watch({ nodes: 5 }, 1));
  assert.is(lags.length, 5);
  assert.ok(lags.at(-1)! < SECOND / 5, lags.join());
});

test('after a partition has healed, all nodes agree within a timeout and two intervals', () => {
  const from = [0, 1];
  const forUs = 20 * SECOND;
  const atUs = WRITE_US - SECOND;
  const cut: Decision = { kind: 'partition', atUs, forUs, from, to: [2, 3], bothWays: true };
  for (let seed = 1; seed <= 5; seed++) {
    const seen = watch({ nodes: 4, safetySecs: 70 }, seed, [cut]);
    const lags = spread(seen);
    assert.is(lags.length, 4);
    // A sync request lost in the cut times out after ten seconds.
    const boundUs = forUs + 10 * SECOND + 2 * INTERVAL_MS * 1000;
    assert.ok(lags.at(-1)! < boundUs, `seed ${seed}: ${lags.join()}`);
  }
});

test('a burst of writes reaches each peer in one exchange', () => {
  const nodes = 4;
  const seen = watch({ nodes }, 3);
  const pushes = gossip(seen, WRITE_US, WRITE_US + 20 * SECOND).filter(({ kind, text }) => {
    return kind === 'send-sync' && !text.endsWith(',null]');
  });
  const steps = seen.filter((observation) => {
    const isOwn = observation.kind === 'step' && observation.input.kind !== 'sync-response';
    const isPersist = isOwn && observation.effects.some(({ kind }) => kind === 'persist');
    return isPersist && observation.atUs >= WRITE_US && observation.atUs < WRITE_US + 20 * SECOND;
  });
  assert.ok(pushes.length > 0 && pushes.length <= steps.length * (nodes - 1), `${pushes.length}`);
});

test('an idle round costs a few hundred bytes per peer', () => {
  const nodes = 5;
  const seen = watch({ nodes }, 2);
  const messages = gossip(seen, WRITE_US - 10 * SECOND, WRITE_US);
  const rounds = 10_000 / INTERVAL_MS;
  const exchanges = messages.filter(({ kind }) => kind === 'send-sync').length;
  // Each node syncs with every other node, up to 20% earlier than the interval.
  assert.ok(exchanges <= rounds * 1.3 * nodes * (nodes - 1), `${exchanges} exchanges`);
  const largest = Math.max(...messages.map(({ text }) => text.length));
  assert.ok(largest <= IDLE_BYTES + IDLE_BYTES_PER_NODE * nodes, `${largest} bytes`);
});

test.run();
