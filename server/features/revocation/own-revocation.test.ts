import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { OperatorSide } from '../../node/engine.ts';
import { certificateOf } from '../certificates/queries/testing/databases.ts';
import { isWithdrawn, revokedBy } from './own-revocation.ts';

test('without its database, a node keeps its own certificate, but vouches for no client', async () => {
  const record = certificateOf(1, { names: ['a'], from: 0, to: 1, isRevoked: true });
  const running = { records: { load: async () => [record] } } as unknown as OperatorSide;
  assert.equal(await revokedBy(running, record.id), ['default']);
  assert.is(await isWithdrawn('stopped', record.id), false);
  assert.match(await revokedBy('stopped', record.id).catch(String).then(String), 'unavailable');
});

test.run();
