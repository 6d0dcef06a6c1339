// Which `node` records show that a node without [gossip] belongs to a cluster.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { nodeRecord } from '../../../core/testing/node-record.ts';
import { runChecks } from '../../testing/checks.ts';
import { MISSING_GOSSIP_CHECK } from './missing-gossip.ts';

function member(id: string, { url = `http://${id}`, status = 'member', replacedBy = '' } = {}) {
  const descriptor = { node: id, url, kem: 'k', certificate: 'c', madeMs: 1, replacedBy };
  return nodeRecord(descriptor, status);
}

async function findingsOf(records: readonly object[], gossip?: object) {
  const node = { id: 'self', records: { select: async () => records as never } };
  const findings = await runChecks([MISSING_GOSSIP_CHECK], { node, config: { gossip } });
  return findings.map(({ code, details }) => [code, details]);
}

test('a member without [gossip] names the other nodes, even if it was removed', async () => {
  for (const status of ['member', 'removed']) {
    const records = [member('c'), member('self', { status }), member('b')];
    assert.equal(await findingsOf(records), [
      ['gossip-missing', ['other nodes: http://b, http://c']],
    ]);
    assert.equal(await findingsOf(records, {}), []);
  }
});

test('it is named by its own URL, because all members share base_url', async () => {
  const records = [member('self'), member('b')];
  const node = { id: 'self', records: { select: async () => records as never } };
  const [finding] = await runChecks([MISSING_GOSSIP_CHECK], { node, config: {} });
  assert.match(finding!.message, 'Node http://self belongs to a cluster');
});

test('removed and replaced nodes do not count, nor does a former identity', async () => {
  const gone = [
    member('removed', { status: 'removed' }),
    member('replaced', { replacedBy: 'removed' }),
    member('former', { url: 'http://self' }),
  ];
  assert.equal(await findingsOf([member('self'), ...gone]), []);
  assert.equal(await findingsOf([]), []);
});

test.run();
