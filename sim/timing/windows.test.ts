import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { AKAMU } from '../features.ts';
import { quiet } from '../options/table.ts';
import { run } from '../run.ts';
import type { Observation } from '../world/observation.ts';
import { atAnyNode, operate, partition, reload, restore, when } from './script.ts';

/** Node 0 signs at 15 s and at 16 s, and a reload waits for a node to sign. */
function timesOf(fromSecs: number, node: number) {
  const decisions = [
    when('signing', reload(fromSecs, node, {})),
    operate(15, 0, 'issue-manually'),
    operate(16, 0, 'issue-manually'),
  ];
  const signed: number[] = [];
  const reloaded: number[] = [];
  const traceSink = (seen: Observation): void => {
    if (seen.kind === 'fault') reloaded.push(seen.atUs);
    if (seen.kind === 'step' && seen.effects.some(({ kind }) => kind === 'issue'))
      signed.push(seen.atUs);
  };
  const options = quiet({ nodes: 2, clients: 0, safetySecs: 20 });
  run({ seed: 1, options, decisions }, { ...AKAMU, checkers: [], traceSink });
  assert.is(signed.length, 2);
  return { signed, reloaded };
}

test('a decision fires once, at the moment when its window opens', () => {
  const { signed, reloaded } = timesOf(10, 0);
  assert.equal(reloaded, signed.slice(0, 1));
});

test('a decision is dropped if its window opens too late, or at another node', () => {
  assert.equal(timesOf(4, 0).reloaded, []);
  assert.equal(timesOf(10, 1).reloaded, []);
});

test('with anyNode, a fault moves to the node that opens the window', () => {
  const decisions = [
    atAnyNode('signing', partition(10, [1], [0, 2], 1)),
    atAnyNode('signing', restore(10, 2, 5)),
    operate(15, 0, 'issue-manually'),
  ];
  const happened: string[] = [];
  const traceSink = (seen: Observation): void => {
    if (seen.kind === 'disk') happened.push(`n${seen.node} ${seen.how} to ${seen.ofUs}`);
    if (seen.kind === 'fault' && seen.decision.kind === 'partition' && !seen.isOver)
      happened.push(`${seen.decision.from} | ${seen.decision.to}`);
  };
  const options = quiet({ nodes: 3, clients: 0, safetySecs: 20 });
  run({ seed: 1, options, decisions }, { ...AKAMU, checkers: [], traceSink });
  assert.equal(happened, ['0 | 1,2', 'n0 restored to 5000000']);
});

test.run();
