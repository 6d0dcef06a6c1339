import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { FlowContext } from './flow.ts';
import { edgeCaseFlow, edgeCaseRequest, invalidRequest } from './invalid.ts';

function contextOf(pick: number, edgeCases = 1): FlowContext {
  const client = { account: 'https://ca.example/acme/account/a' };
  const context = { client, flow: { with: { pick } }, world: { options: { edgeCases } } };
  return context as unknown as FlowContext;
}

test('`invalid` wraps around after 30 requests, as released scenarios expect', () => {
  assert.equal(invalidRequest(contextOf(30)), invalidRequest(contextOf(0)));
  assert.equal(invalidRequest(contextOf(991, 0)), invalidRequest(contextOf(1)));
});

test('`edge-case` reaches the later requests, but only in a run with edge cases', () => {
  assert.not.equal(edgeCaseRequest(contextOf(31)), edgeCaseRequest(contextOf(1)));
  assert.is(edgeCaseRequest(contextOf(31, 0)), undefined);
});

test('a planned edge case does not rely on wrapping around', () => {
  const { pick } = edgeCaseFlow(30_001).with;
  assert.is(edgeCaseFlow(pick).with.pick, pick);
  assert.ok(pick < 1000);
});

test.run();
