import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { numbered } from '../../../core/features/issuance-log/testing/memory-tiles.ts';
import { logIdOf } from '../../../core/features/issuance-log/trust-anchor.ts';
import type { Log } from '../../../io/log.ts';
import { assertRunsAgain } from '../../../io/testing/budget.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { Cosigners } from './cosigners.ts';
import { answerTo } from './endpoints.ts';
import type { LogReader } from './log-reader.ts';
import { readNote } from './note.ts';
import { ServedLog } from './testing/served-log.ts';
import { Witness } from './testing/witness.ts';

const ID = '32473.3';

interface Context {
  folder: string;
  served: ServedLog;
  witness: Witness;
  logged: string[];
  open: (file: string | Buffer, id?: string) => Cosigners;
  opened: Cosigners[];
}

const test = suite<Context>('cosigners');

test.before.each(async (context) => {
  context.folder = tempDir();
  context.served = new ServedLog();
  context.witness = await new Witness(ID, context.served.log.cosigner).start();
  context.logged = [];
  context.opened = [];
  const record = (_: string, message: string, fields = {}): void => {
    context.logged.push(`${message} ${JSON.stringify(fields)}`);
  };
  context.open = (file, trustAnchorId = ID) => {
    const path = join(context.folder, 'cosigner');
    writeFileSync(path, file);
    const cosigners = [{ url: context.witness.url, cosignerIdCertPem: path, trustAnchorId }];
    const config = { mtc: { cosigners } } as unknown as ConstructorParameters<typeof Cosigners>[0];
    const opened = new Cosigners(
      config,
      logIdOf('32473.1', 1),
      () => context.served.view.reader as LogReader,
      { warn: record, info: record } as unknown as Log,
    );
    context.opened.push(opened);
    return opened;
  };
});

test.after.each(({ witness, opened }) => {
  for (const each of opened) each.close();
  witness.stop();
});

test('a key that is not a cosigner key is rejected, and the error says what to ask for', ({
  open,
  witness,
}) => {
  assert.throws(() => open('nothing'), /cosigner: .*verifier key/);
  assert.throws(() => open(witness.verifierKey, '32473.4'), /belongs to 32473.3, not 32473.4/);
  const damaged = witness.verifierKey.replace(/\+(.)/, (_, digit) => `+${digit === '0' ? 1 : 0}`);
  assert.throws(() => open(damaged), /has no ML-DSA-44 key/);
});

test('the key of a cosigner is read as editors save it', ({ open, witness: { verifierKey } }) => {
  const text = `\ufeffThe key of our witness:\r\n${verifierKey.trim()}\r\n`;
  for (const file of [text, Buffer.from(text, 'utf16le')]) assert.is(open(file).status.length, 1);
});

test('a cosigner signs a log that has only grown, however far behind it is', async ({
  open,
  served,
  witness,
}) => {
  const cosigners = open(witness.verifierKey);
  await cosigners.requestCosignatures();
  assert.equal(witness.answers, [], 'there is nothing to sign yet');
  for (const size of [1, 300, 700, 700, 1024]) {
    served.append(...numbered(served.tiles.size, size)).sign();
    await cosigners.requestCosignatures();
    const view = { ...served.view, linesFor: (at: number) => cosigners.linesFor(at) };
    const note = readNote(String((await answerTo(view, '/ca/log/1/checkpoint')).body));
    const names = note.ok ? note.value.signatures.map(({ name }) => name) : [];
    assert.equal(names, ['oid/1.3.6.1.4.1.32473.1', 'oid/1.3.6.1.4.1.32473.3'], String(size));
  }
  assert.equal(witness.answers, [200, 200, 200, 200]);
  // Another node, or this one after a restart, does not know how much the cosigner has seen.
  served.append(...numbered(1024, 1100)).sign();
  await open(witness.verifierKey).requestCosignatures();
  assert.equal(witness.answers.slice(4), [409, 200]);
});

test('a forked log gets no signature, and the node logs that once', async ({
  open,
  served,
  witness,
  logged,
}) => {
  const cosigners = open(witness.verifierKey);
  served.append(...numbered(0, 10)).sign();
  await cosigners.requestCosignatures();
  served.tiles.rows.clear();
  served.tiles.size = 0;
  served.append(...numbered(5, 25)).sign();
  await cosigners.requestCosignatures();
  await cosigners.requestCosignatures();
  assert.is(cosigners.linesFor(20), '');
  assert.is(logged.length, 1);
  assert.match(logged[0]!, /did not sign the log .*it returned HTTP 422: no proof/);
});

test('a cosigner that once reported a longer log is asked again', async ({
  open,
  served,
  witness,
}) => {
  const cosigners = open(witness.verifierKey);
  served.append(...numbered(0, 3)).sign();
  const add = witness.add.bind(witness);
  witness.add = () => [409, '999999999999999\n'];
  await cosigners.requestCosignatures();
  assert.match(cosigners.status[0]!.reason!, /has seen more of the log/);
  assert.ok(cosigners.status[0]!.isAhead);
  witness.add = add;
  await cosigners.requestCosignatures();
  assert.is(cosigners.status[0]!.reason, null);
  assert.is.not(cosigners.linesFor(3), '');
});

test('a signature by another key is not shown', async ({ open, served, witness, logged }) => {
  const cosigners = open(witness.verifierKey);
  served.append(...numbered(0, 3)).sign();
  const foreign = served.log.cosigner;
  Object.assign(witness, { cosigner: { ...foreign, id: ID } });
  await cosigners.requestCosignatures();
  assert.is(cosigners.linesFor(3), '');
  assert.match(logged.join(), /not signed by the key in cosigner_id_cert_pem/);
});

test('after any database errors, cosignatures are requested again, one round at a time', ({
  open,
  witness,
  served,
}) => {
  const cosigners = open(witness.verifierKey);
  return assertRunsAgain((hold) => {
    Object.defineProperty(served, 'view', {
      value: { reader: { checkpoint: hold } },
      configurable: true,
    });
    return () => cosigners.requestCosignatures();
  });
});

test.run();
