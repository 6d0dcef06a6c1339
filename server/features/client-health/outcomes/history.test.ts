// What each database says about earlier clients.

import * as assert from 'uvu/assert';
import { certificateOf, onEachDatabase } from '../../certificates/queries/testing/databases.ts';
import { clientHistory } from './history.ts';

const SAMPLE = { names: ['a.test'], from: 0, to: 9 };

onEachDatabase('client history', {
  'only ACME accounts count, each once at its address': async ({ reader, write }) => {
    const history = clientHistory(reader, ['10.9.0.0/16']);
    for (const [at, account] of ['server', 'manual', 'imported'].entries())
      await write(certificateOf(1 + at, { ...SAMPLE, account }));
    assert.not(await history.hasIssued());
    const sender = { from: '10.0.0.1' };
    for (const [at, account] of ['_a', '_a', 'zZ'].entries())
      await write(certificateOf(4 + at, { ...SAMPLE, account, sender }));
    assert.ok(await history.hasIssued());
    const counts = ['10.0.0.1', '10.0.0.10', '10.9.0.1'].map((address) =>
      history.accountsAt(address),
    );
    assert.equal(await Promise.all(counts), [2, 0, Infinity]);
  },
}).run();
