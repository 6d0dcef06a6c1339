import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { NodeDescriptor } from '../gossip/members/descriptor.ts';
import { Admission } from './admission.ts';

const PROCESS = {
  process: 'boot',
  secrets: () => [{ fingerprint: 'first', isEnforced: false }],
  now: () => ({ wallMs: 0, monoMs: 0 }),
};

function node(id: string, madeMs = 0): NodeDescriptor {
  return { node: id, url: `http://${id}`, kem: '', certificate: '', madeMs };
}

test('members are admitted, and a leaving member may only respond', () => {
  const admission = new Admission({ ...PROCESS, descriptor: () => node('a'), outdated() {} });
  assert.is(admission.rejection('b', 'request'), 'sender');
  const ids = ['a', 'b', 'gone', 'leaving'];
  const members = ids.map((id) => node(id));
  admission.setMembers({ members, removed: ['gone'], leaving: ['leaving'] });
  const verdicts = ids.map((id) => admission.rejection(id, 'request'));
  assert.equal(verdicts, ['sender', undefined, 'removed', 'removed']);
  assert.is(admission.rejection('leaving', 'response'), undefined);
});

test('a restored node is rejected and learns of its later key, even at a new URL', () => {
  const learned: NodeDescriptor[] = [];
  const a = new Admission({ ...PROCESS, descriptor: () => node('a'), outdated() {} });
  const b = new Admission({
    ...PROCESS,
    descriptor: () => node('b', 1),
    outdated: (it) => learned.push(it),
  });
  a.setMembers({ members: [node('b', 2)], removed: [], leaving: [] });
  for (const expected of [[], [node('b', 2)]]) {
    const hello = a.hello('http://moved');
    assert.is(a.conclude('http://moved', hello, b.answer(hello, 'first')), false);
    assert.equal(learned, expected);
  }
  const hello = b.hello('http://a');
  assert.is(b.conclude('http://a', hello, a.answer(hello, 'first')), true);
  assert.is(learned.length, 2);
});

test.run();
