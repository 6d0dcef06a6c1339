import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Effect } from '../../core/modules.ts';
import { UNCHANGED } from '../check/mutant.ts';
import { History, status } from '../testing/history.ts';
import { findingOf } from '../testing/small-run.ts';
import { pendingEffects } from './pending-effects.ts';

const ORDER = status('order/o', 'pending');
const PERSIST: Effect = { kind: 'persist', records: [ORDER], forget: [], metadata: new Map() };

function loadOf(id: string): Effect {
  return { kind: 'load', load: 1, keys: [{ kind: 'order', id }], selections: [], ranges: [] };
}

test('a load may pass only the commits that leave its keys alone', () => {
  const findings = [loadOf('o'), loadOf('other')].map((load) => {
    const history = new History(pendingEffects());
    history.step(0, { kind: 'tick' }, [PERSIST, load]);
    history.visible(0, load);
    return history.findings.length;
  });
  assert.equal(findings, [1, 0]);
});

test('a load that sees a later commit is reported', () => {
  const history = new History(pendingEffects());
  const load = loadOf('o');
  history.step(0, { kind: 'tick' }, [load, PERSIST]);
  history.commit(0, [ORDER]);
  history.visible(0, load);
  assert.match(history.findings[0]!.explanation.at(-1)!, 'after a later commit');
});

test('an effect that is performed twice is reported', () => {
  const history = new History(pendingEffects());
  const reply: Effect = { kind: 'reply', exchange: 1, page: null };
  history.step(0, { kind: 'tick' }, [reply]);
  history.visible(0, reply);
  assert.equal(history.findings, []);
  history.visible(0, reply);
  assert.is(history.findings.length, 1);
});

test("a load may wait behind the host's commit of a new key", () => {
  const options = { safetySecs: 6, rotationsPerHour: 3600, cacheRecords: 2, diskUs: 50_000 };
  assert.is(findingOf(pendingEffects, UNCHANGED, options, { workload: 'acme' }), '');
});

test.run();
