import * as assert from 'uvu/assert';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import type { OperatorSide } from '../../../node/engine.ts';
import { certificateOf, onEachDatabase } from '../../acme/queries/testing/databases.ts';
import { revokedSerials } from '../own-revocation.ts';
import { importedRevocationsTask } from './job.ts';

function revokedSerial(seq: number): StoredRecord {
  const fields = { entries: ['default 1000 4'], added: 2000 };
  return { kind: 'revoked-serial', id: `00000${seq}`, dot: { origin: 'm.1', seq }, fields };
}

onEachDatabase('imported revocations', {
  'the job applies only those whose certificate is still valid': async ({
    reader,
    store,
    write,
  }) => {
    const sample = { names: ['a'], from: -1, to: 1 };
    const task = importedRevocationsTask(reader);
    await write(
      ...[1, 2, 3].map(revokedSerial),
      certificateOf(1, { ...sample, isRevoked: true }),
      certificateOf(2, { ...sample, ca: 'other' }),
      certificateOf(4, sample),
    );
    assert.equal((await revokedSerials(store, 0)).get('000002'), ['default']);
    assert.not(await task.isWanted());
    await write(certificateOf(3, sample));
    assert.ok(await task.isWanted());
    const commands: unknown[] = [];
    await task.run({ command: async (command) => void commands.push(command) } as OperatorSide);
    const item = { ca: 'default', serial: '000003', revocation: { atMs: 1000, reason: 4 } };
    assert.equal(commands, [{ kind: 'import', items: [item] }]);
  },
}).run();
