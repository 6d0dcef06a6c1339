import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SECOND } from '../lib/clock.ts';
import { quiet } from '../options/table.ts';
import { sorted } from '../plan/plan.ts';
import { run } from '../run.ts';
import { observedBy, record, stamp, status } from '../testing/history.ts';
import { defaultPlan, workloadOf } from '../workloads.ts';
import { Divergence, firstAgreementUs } from './divergence.ts';

test('a missing or stale record differs, but another dot or a purged tombstone does not', () => {
  const divergence = new Divergence();
  const history = observedBy(divergence);
  const tombstone = record('operator/a', { deleted: { at: stamp(0), value: true } });
  history.commit(0, [status('account/a', 'valid'), status('account/b', 'valid'), tombstone]);
  history.commit(1, [status('account/a', 'deactivated', 'n1.1')]);
  history.commit(1, [status('account/b', 'valid', 'n1.1', 2)]);
  history.exchange(1, [record('operator/a', {})]);
  assert.equal(divergence.series, { atUs: [0, 1, 3, 4], count: [0, 2, 1, 3] });
});

test('a partition diverges and heals, a destroyed node is left out, and the run is unchanged', () => {
  const options = quiet({ nodes: 3, clients: 2, safetySecs: 8, flowsPerHour: 7200 });
  const drawn = defaultPlan(1, options, 'kv');
  const decisions = sorted([
    ...drawn.decisions,
    { kind: 'destroy', atUs: SECOND, node: 2, boundary: 0 },
    { kind: 'partition', atUs: 2 * SECOND, from: [0], to: [1], bothWays: true, forUs: 6 * SECOND },
  ]);
  const plan = { ...drawn, decisions };
  const divergence = new Divergence();
  const result = run(plan, {
    ...workloadOf(plan),
    traceSink: (seen, _index, _hash, world) => divergence.observe(seen, world),
  });
  const { atUs, count } = divergence.series;
  assert.ok(count[atUs.findLastIndex((us) => us < 8 * SECOND)]! > 0);
  assert.is(count.at(-1), 0);
  assert.equal(result, run(plan, workloadOf(plan)));
});

test('the nodes converge when they first agree after the faults, however briefly', () => {
  const series = { atUs: [0, 10, 50, 51, 90, 95], count: [0, 8, 0, 1, 0, 2] };
  const faultsEndUs = [5, 10, 49, 50, 51, 94, 95];
  assert.equal(
    faultsEndUs.map((us) => firstAgreementUs(series, us)),
    [0, 50, 50, 50, 90, 90, undefined],
  );
  assert.is(firstAgreementUs({ atUs: [0], count: [0] }, 5), 0);
});

test.run();
