// Writes that land between the queries of the revocation jobs and their commands.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { CERTIFICATE } from '../../../core/features/acme/records/kinds.ts';
import { Client, serialIn } from '../../../core/testing/client.ts';
import { Rig } from '../../../core/testing/rig.ts';
import type { Reader } from '../../../io/store/reader.ts';
import { readSqliteInProcess } from '../../../io/store/testing/in-process-reader.ts';
import type { OperatorSide } from '../../node/engine.ts';
import type { ClusterTask } from '../../node/jobs.ts';
import {
  counting,
  createSqlite,
  type Database,
  open,
} from '../certificates/queries/testing/databases.ts';
import { importedRevocationsTask } from './import/job.ts';
import { recallTask } from './recall-job.ts';

let database: Database & { close(): Promise<void> };

test.before(async () => {
  database = await open(await createSqlite(), readSqliteInProcess);
});
test.before.each(() => database.clear());
test.after(() => database.close());

function withCertificate() {
  const rig = new Rig({ wallMs: Date.now() });
  const serial = serialIn(Client.registered(rig).certificate(['a.example.com']).url);
  return { rig, serial, certificate: () => rig.record('certificate', serial) };
}

/** A revocation that was imported on a node without the certificate. */
function revokedSerial(id: string) {
  const fields = { entries: ['default 1000 4'], added: 2000 };
  return { kind: 'revoked-serial', id, dot: { origin: 'm.1', seq: 1 }, fields };
}

/** Runs a job on a copy of the rig's certificates, and calls `write` just before its command. */
async function interleaveTask(task: ClusterTask, rig: Rig, write: () => unknown): Promise<void> {
  await database.write(...rig.select({ kind: 'certificate', limit: 9 }));
  const statuses: unknown[] = [];
  const command: OperatorSide['command'] = async (input) => {
    write();
    statuses.push(rig.administer(input)?.status);
    return undefined;
  };
  await task.run({ command } as OperatorSide);
  assert.equal(statuses, [200], 'the job must send one command, which must succeed');
}

test('a recall that is postponed after the job has read it revokes nothing', async () => {
  const { rig, serial, certificate } = withCertificate();
  const recall = (revokeMs: number) =>
    rig.administer({ kind: 'recall', recall: 'r', serials: [serial], reason: 4, revokeMs });
  recall(rig.now.wallMs);
  await interleaveTask(recallTask(database.reader), rig, () => recall(rig.now.wallMs + 1000));
  assert.is(CERTIFICATE.read(certificate(), 'status'), 'valid', 'the new deadline must count');
});

test('a recall that is ended after the job has read it revokes nothing', async () => {
  const { rig, serial, certificate } = withCertificate();
  const revokeMs = rig.now.wallMs;
  rig.administer({ kind: 'recall', recall: 'r', serials: [serial], reason: 4, revokeMs });
  await interleaveTask(recallTask(database.reader), rig, () =>
    rig.administer({ kind: 'end-recall', recall: 'r', serials: [], isWhole: true }),
  );
  assert.is(CERTIFICATE.read(certificate(), 'status'), 'valid', 'the certificate must stay valid');
});

test('an imported revocation does not replace one that is made after the job has read it', async () => {
  const { rig, serial, certificate } = withCertificate();
  await database.write(revokedSerial(serial));
  let revoked = certificate();
  await interleaveTask(importedRevocationsTask(database.reader), rig, () => {
    assert.is(rig.administer({ kind: 'revoke', serial, reason: 5 })?.status, 200);
    revoked = certificate();
  });
  assert.equal(certificate(), revoked, "the operator's revocation must stay");
});

test('a certificate that arrives during the search for imported revocations is found next time', async () => {
  const { serial, certificate } = withCertificate();
  await database.write(revokedSerial(serial));
  const arriving = [certificate()];
  const rows: Reader['rows'] = async (...query) => {
    const stale = await database.reader.rows(...query);
    await database.write(...arriving.splice(0));
    return stale;
  };
  const { isWanted } = importedRevocationsTask({ ...counting(database.reader), rows });
  const node = database.node as OperatorSide;
  assert.not(await isWanted(node), 'the first search must miss the certificate');
  assert.ok(await isWanted(node), 'a result from before a commit must not be reused');
});

test.run();
