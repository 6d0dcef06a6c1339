// What a node says about its config while its peer is unreachable.

import * as assert from 'uvu/assert';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { fixSuite } from '../../testing/fixes.ts';
import { FileNode } from '../cluster/testing/file-node.ts';

const test = fixSuite();

test('config check and reload say that their prediction may be incomplete', async () => {
  allowWarnings('may be incomplete');
  const a = await (await FileNode.create()).start();
  const b = await a.addPeer();
  await a.until('list its peer', () => a.text.includes(b.url));
  const expectWarning = async (isExpected: boolean) => {
    for (const command of ['config check', 'reload']) {
      const { code, err } = await a.run(...command.split(' '));
      assert.equal([code, /may be incomplete: .* is unreachable/.test(err)], [0, isExpected], err);
    }
  };
  await expectWarning(false);
  await b.stop();
  await expectWarning(true);
});

test('settings are compared only with a reachable peer', async () => {
  allowWarnings('shared settings differ between nodes');
  const a = await (await FileNode.create()).start();
  const b = await a.addPeer();
  await b.stop();
  a.edit((text) => text.replace('acme.test', 'other.test'));
  await a.restart();
  const expectFinding = (code: string, isDrifting: boolean) =>
    a.until(`report ${code}`, async () => {
      const { out } = await a.run('status', '--json');
      const metrics = await (await fetch(`${a.url}/metrics`)).text();
      const hasMetric = /^akamu_gossip_peer_setting_differs\{/m.test(metrics);
      const reports = [out.includes('"settings-differ"'), hasMetric];
      return out.includes(`"${code}"`) && reports.every((each) => each === isDrifting);
    });
  await expectFinding('node-unreachable', false);
  await b.start();
  await expectFinding('settings-differ', true);
});

test.run();
