// Steps shared by the tests that remove a member from its cluster.

import * as assert from 'uvu/assert';
import type { Store } from '../../io/store/store.ts';
import { until } from '../../tools/rig/until.ts';
import type { OperatorSide } from '../node/engine.ts';
import type { Member } from './member.ts';

/** A node that has served before waits two of these intervals for a peer. */
export const INTERVAL_SECS = 1;

export async function remove(at: Member, node: string): Promise<void> {
  const path = '/admin/gossip/remove';
  const body = JSON.stringify({ node });
  const response = await fetch(at.url + path, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json', ...at.asHost('POST', path, body) },
    body,
  });
  assert.is(response.status, 200, await response.text());
}

/** Waits until the node is serving and has stored that fact. */
export async function served(member: Member): Promise<void> {
  await member.logged(/node is ready to serve requests/);
  const { records } = member.engine.operator() as OperatorSide;
  await until(
    async () => (await (records as Store).meta()).has('replica/established'),
    () => member.lines.join('\n'),
  );
}
