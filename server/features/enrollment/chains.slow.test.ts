import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { PROPAGATION_MS } from '../../../core/features/ca/rollover.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { fixSuite, jumpClock, singleNode } from '../../testing/fixes.ts';
import {
  akamu,
  certificatesIn,
  connectionTo,
  createKey,
  Device,
  send,
  withEst,
} from './testing/device.ts';

const test = fixSuite();

test('a device that trusts only the old root renews through a new intermediate and a new root', async () => {
  allowWarnings('clients that do not trust');
  const node = await (await withEst(await singleNode())).start();
  const { ca } = connectionTo(node);
  const device = await new Device('r1.net.test').enroll(node, await createKey(node));
  const rootKey = ['--root-key', join(node.data, 'ca/root-key.pem')];
  const steps = [
    [['renew', '--new-key', ...rootKey], 1],
    [['new-root', ...rootKey, '--new-root-key', join(node.directory, 'next-key.pem')], 2],
    [['switch-root'], 2],
  ] as const;
  for (const [args, roots] of steps) {
    await akamu(node, 'ca', ...args, '--yes');
    jumpClock(PROPAGATION_MS);
    await node.server.caWatch.refresh();
    const all = certificatesIn(await send(node, 'cacerts', { ca }));
    assert.is(all.filter((each) => each.verify(each.publicKey)).length, roots, args[0]);
    assert.ok(
      all.some(({ publicKey }) => device.certificate!.verify(publicKey)),
      args[0],
    );
    assert.ok((await device.renew(node, { ca })).verify(all[0]!.publicKey), args[0]);
  }
});

test.run();
