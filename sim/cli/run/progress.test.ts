import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SECOND } from '../../lib/clock.ts';
import { defaultPlan } from '../../workloads.ts';
import type { Observation } from '../../world/observation.ts';
import { printedBy } from '../testing/session.ts';
import { progressSink } from './progress.ts';

/** The progress of 2,048 events over two virtual seconds, each of which takes the host `eventMs`. */
function shown(eventMs: number, ...args: readonly string[]): readonly string[] {
  return printedBy(args, (session) => {
    let index = 0;
    const plan = defaultPlan(1, { safetySecs: 1 });
    const printing = { ...session, progress: session.print };
    const sink = progressSink(printing, plan, 'Seed 1', () => index * eventMs);
    for (; index < 2048; index++) {
      const atUs = (index * SECOND) / 1024;
      const seen: Observation =
        index === 1024
          ? { kind: 'phase', atUs, phase: 'liveness' }
          : { kind: 'mark', atUs, name: 'm', node: 0 };
      sink(seen, index);
    }
  }).lines;
}

test('a long run shows its phase and its events, at most five times a second', () => {
  assert.equal(shown(0.3), ['Seed 1: faults 74%, 768 events', 'Seed 1: recovery, 1,536 events']);
});

test('a short run and a traced one show no progress', () => {
  assert.equal([shown(0.01), shown(1, '--trace')], [[], []]);
});

test.run();
