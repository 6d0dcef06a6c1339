import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { FlowContext } from './flow.ts';
import { invalidRequest } from './invalid.ts';

function requestFor(pick: number, edgeCases: number) {
  const client = { account: 'https://ca.example/acme/account/a' };
  const context = { client, flow: { with: { pick } }, world: { options: { edgeCases } } };
  return invalidRequest(context as unknown as FlowContext);
}

test('a scenario without edge cases keeps its request when the table grows', () => {
  assert.equal(requestFor(30, 0), requestFor(0, 0));
  assert.equal(requestFor(991, 0), requestFor(1, 0));
  assert.not.equal(requestFor(31, 1), requestFor(1, 1));
});

test.run();
