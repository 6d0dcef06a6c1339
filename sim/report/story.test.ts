import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SECOND } from '../lib/clock.ts';
import { run } from '../run.ts';
import { defaultPlan, workloadOf } from '../workloads.ts';
import { Story } from './story.ts';

test('nodes that agree when the faults end have converged, whatever clients write afterwards', () => {
  for (const seed of [1, 2]) {
    const plan = defaultPlan(seed, { nodes: 2, safetySecs: 10, focus: 0 }, 'kv');
    const story = new Story(plan);
    const result = run(plan, { ...workloadOf(plan), traceSink: story.sink });
    const { atUs, count } = story.divergence.series;
    const differing = count[atUs.findLastIndex((us) => us < 10 * SECOND)];
    assert.match(
      story.lines({ result, isCutShort: false }).join('\n'),
      differing === 0 ? /converged before the faults ended/ : /converged \S+ after the faults/,
    );
  }
});

test.run();
