import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { failureLines } from '../report/failure-report.ts';
import { diagnose } from './diagnosis.ts';
import { LastActivity } from './last-activity.ts';
import { Requests } from './requests.ts';

test('a reason points at the last activity of the one client or node that it is about', () => {
  const activity = new LastActivity();
  activity.observe({ kind: 'stop', atUs: 10, node: 1, reason: 'test', lost: [] }, 1);
  activity.observe({ kind: 'note', atUs: 20, node: 1, client: 1, text: 'first' }, 2);
  activity.observe({ kind: 'note', atUs: 30, node: 1, client: 1, text: 'second' }, 3);
  activity.observe({ kind: 'note', atUs: 40, node: 1, client: 0, text: 'other' }, 4);
  assert.equal(activity.stuckIn('client 1 is still at x'), { who: 'client 1', event: 3, atUs: 30 });
  assert.equal(activity.stuckIn('n1 is down'), { who: 'n1', event: 1, atUs: 10 });
  for (const reason of ['n12 is down', 'n1 and n2 differ', 'the vectors of n1 and n2 differ']) {
    assert.is(activity.stuckIn(reason), undefined, reason);
  }
});

test('a report blames no event if the stuck client or node is unknown', () => {
  const found = {
    invariant: 'the cluster recovers after the faults end' as const,
    checker: 'liveness: test',
    nodes: [],
    explanation: [],
  };
  const violation = { ...found, atUs: 5, event: 9, deadline: { stuck: undefined } };
  const text = failureLines([diagnose(violation, new Requests([]))], () => 'unrelated', false).join(
    '\n',
  );
  assert.match(text, /^Deadline +passed at 0:00:00.000005/m);
  assert.not.match(text, 'unrelated');
});

test.run();
