import * as assert from 'uvu/assert';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import type { OperatorSide } from '../../../node/engine.ts';
import {
  certificateOf,
  counting,
  onEachDatabase,
} from '../../certificates/queries/testing/databases.ts';
import { RevocationCache } from '../revocation-cache.ts';
import { importedRevocationsTask } from './job.ts';

function revokedSerial(seq: number): StoredRecord {
  const fields = { entries: ['default 1000 4'], added: 2000 };
  return { kind: 'revoked-serial', id: `00000${seq}`, dot: { origin: 'm.1', seq }, fields };
}

onEachDatabase('imported revocations', {
  'the job applies only those whose certificate is still valid': async (database) => {
    const { store, write } = database;
    const node = database.node as OperatorSide;
    const reader = counting(database.reader);
    const sample = { names: ['a'], from: -1, to: 1 };
    const task = importedRevocationsTask(reader);
    await write(
      ...[1, 2, 3].map(revokedSerial),
      certificateOf(1, { ...sample, isRevoked: true }),
      certificateOf(2, { ...sample, ca: 'other' }),
      certificateOf(4, sample),
    );
    const revocations = new RevocationCache(store);
    await revocations.load();
    assert.equal(revocations.issuersOf('000002'), ['default']);
    assert.not(await task.isWanted(node));
    const { queries } = reader;
    assert.not(await task.isWanted(node));
    assert.is(reader.queries, queries, 'an idle node must not search again');
    await write(certificateOf(3, sample));
    assert.ok(await task.isWanted(node));
    const commands: unknown[] = [];
    await task.run({ command: async (command) => void commands.push(command) } as OperatorSide);
    const item = { ca: 'default', serial: '000003', revocation: { atMs: 1000, reason: 4 } };
    assert.equal(commands, [{ kind: 'import', items: [item] }]);
  },
}).run();
