// `akamu recall …` against a running server, and what happens to the certificates.

import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toBase64Url } from '../../../../core/lib/bytes.ts';
import { DAY_MS } from '../../../../core/lib/time.ts';
import { fromPem } from '../../../../io/pki/pem.ts';
import { parseCertificate } from '../../../../io/pki/x509/certificate.ts';
import {
  findExtension,
  readAuthorityKeyIdentifier,
} from '../../../../io/pki/x509/extension-reader.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { adminConfig, type CommandRun, runCommand } from '../../../cli/testing/command.ts';
import { AcmeClient } from '../../../testing/acme-client.ts';
import { Member } from '../../../testing/member.ts';
import { isWithdrawn } from '../own-revocation.ts';
import { runRecallJob } from '../testing/commands.ts';

allowWarnings('only a partial match');

const HOUR_MS = 3_600_000;
const directory = tempDir();
let member: Member;
let client: AcmeClient;
let config = '';

test.before(async () => {
  member = await Member.start({ directory, name: 'a' });
  config = adminConfig(directory, member.port);
  client = new AcmeClient();
  await client.register(member);
  for (const name of ['twin', 'twin', 'other']) await issue(name);
});
test.after(() => member.close());

const issue = (name: string): Promise<object> =>
  client.certificate([member], `${name}.example.com`);
const akamu = (...args: string[]): Promise<CommandRun> => runCommand([...args, '--config', config]);

/** RFC 9773 §4.1. */
function renewalIdOf(pem: string): string {
  const { extensions, serial } = parseCertificate(fromPem(pem)[0]!.der);
  const { value } = findExtension(extensions, 'authorityKeyIdentifier')!;
  const bytes = Buffer.from(serial.replace(/^(?=[89a-f])/, '00'), 'hex');
  return `${toBase64Url(readAuthorityKeyIdentifier(value)!)}.${toBase64Url(bytes)}`;
}

interface Item {
  readonly id: string;
  readonly waiting: number;
  readonly replaced: number;
  readonly revoked: number;
  readonly total: number;
}

/** The counts for each recall: waiting, replaced, revoked and total. */
async function standing(): Promise<{ [recall: string]: readonly number[] }> {
  const { items } = JSON.parse((await akamu('recall', 'list', '--json')).out) as { items: Item[] };
  return Object.fromEntries(
    items.map(({ id, waiting, replaced, revoked, total }) => {
      return [id, [waiting, replaced, revoked, total]];
    }),
  );
}

/** The lengths of the lists behind a recall's waiting, replaced and revoked counts. */
function listLengths(recall: string): Promise<number[]> {
  const lengths = ['waiting', 'replaced', 'revoked'].map(async (progress) => {
    const { out } = await akamu(
      'cert',
      'list',
      '--recall',
      recall,
      '--progress',
      progress,
      '--json',
    );
    return JSON.parse(out).items.length;
  });
  return Promise.all(lengths);
}

test('invalid input is a usage error, and an empty selection is reported', async () => {
  allowWarnings('unknown recall');
  for (const [args, expected] of [
    [['cert', 'list', '--progress', 'waiting'], /--progress needs --recall/],
    [['recall', 'start'], /select certificates with a filter; --ca ID selects all/],
    [
      ['recall', 'start', '--ca', 'x', '--revoke-in', 'soon'],
      /--revoke-in must be a number of days/,
    ],
  ] as const) {
    const { code, err } = await akamu(...args);
    assert.is(code, 2);
    assert.match(err, expected);
  }
  assert.match(
    (await akamu('recall', 'start', '--ca', 'none', '--yes')).err,
    /no certificate matches --ca "none"/,
  );
  const wrong = ['recall', 'start', '--name', 'other', '--yes', '--explanation', 'no url'];
  assert.match((await akamu(...wrong)).err, /is not a valid URL/);
  assert.match((await akamu('cert', 'list', '--recall', 'r0')).err, /unknown recall "r0"/);
  assert.equal(await standing(), {});
});

test('each recalled certificate is revoked some time after it is replaced', async () => {
  const start = ['recall', 'start', '--name', 'twin', '--as', 'r1', '--revoke-replaced', '--yes'];
  const { code, err } = await akamu(...start);
  assert.is(code, 0, err);
  assert.match(err, /2 certificates recalled as r1/);
  assert.equal(await standing(), { r1: [2, 0, 0, 2] });
  assert.equal(await listLengths('r1'), [2, 0, 0]);
  await issue('twin');
  await runRecallJob(member);
  assert.equal(await standing(), { r1: [2, 0, 0, 2] }, 'one of two hosts still has the old one');
  await issue('twin');
  await runRecallJob(member);
  assert.equal(await standing(), { r1: [0, 2, 0, 2] });
  assert.equal(await listLengths('r1'), [0, 2, 0]);
  await runRecallJob(member, HOUR_MS - 60_000);
  assert.equal(await standing(), { r1: [0, 2, 0, 2] }, 'servers take up the new one');
  await runRecallJob(member, HOUR_MS);
  assert.equal(await standing(), { r1: [0, 2, 2, 2] });
  assert.match((await akamu('cert', 'list', '--state', 'valid')).out, /twin[\s\S]*twin/);
});

test('a host that has yet to renew keeps its certificate when that of its twin is revoked', async () => {
  for (const name of ['pair', 'pair']) await issue(name);
  const { items } = JSON.parse((await akamu('cert', 'list', '--name', 'pair', '--json')).out);
  const start = ['recall', 'start', '--name', 'pair', '--as', 'r0', '--revoke-replaced', '--yes'];
  assert.is((await akamu(...start)).code, 0);
  await issue('pair');
  assert.is((await akamu('revoke', items[0].serial)).code, 0);
  await runRecallJob(member);
  assert.equal((await standing())['r0'], [1, 0, 1, 2]);
  await issue('pair');
  await runRecallJob(member);
  assert.equal((await standing())['r0'], [0, 1, 1, 2]);
});

test("a host's second renewal does not count as its twin's", async () => {
  const name = 'same.example.com';
  for (const _ of ['first', 'second']) await client.certificate([member], name);
  const start = ['recall', 'start', '--name', name, '--as', 'r6', '--revoke-replaced', '--yes'];
  assert.is((await akamu(...start)).code, 0);
  const { pem } = await client.certificate([member], name);
  await client.certificate([member], name, { replaces: renewalIdOf(pem) });
  await runRecallJob(member);
  assert.equal((await standing())['r6'], [2, 0, 0, 2]);
});

test('unreplaced certificates are revoked at the deadline, unless the recall is ended', async () => {
  const since = new Date(Date.now() - HOUR_MS).toISOString();
  const start = ['recall', 'start', '--name', 'other', '--issued-after', since, '--revoke-in', '3'];
  assert.is((await akamu(...start, '--as', 'r2', '--yes')).code, 0);
  await runRecallJob(member, 2 * DAY_MS);
  assert.equal((await standing())['r2'], [1, 0, 0, 1]);
  assert.match((await akamu('recall', 'end', 'r2')).out, /^1 certificate no longer recalled$/m);
  await runRecallJob(member, 4 * DAY_MS);
  assert.equal((await standing())['r2'], [1, 0, 0, 1]);
  assert.match((await akamu('recall', 'list')).out, /^r2 .* ended$/m);
  assert.match((await akamu('recall', 'end', 'r2')).out, /^0 certificates no longer recalled$/m);
  const mistyped = await akamu('recall', 'end', 'r');
  assert.is(mistyped.code, 1);
  assert.match(mistyped.err, /recall not found; check the name with: akamu recall list/);
  assert.is((await akamu(...start, '--as', 'r3', '--yes')).code, 0);
  await runRecallJob(member, 4 * DAY_MS);
  assert.equal((await standing())['r3'], [0, 0, 1, 1]);
});

test('if a node dies while ending a recall, another finishes the job', async () => {
  for (const _ of ['one', 'other']) await issue('left');
  const start = ['recall', 'start', '--name', 'left', '--as', 'r7', '--revoke-in', '0', '--yes'];
  assert.is((await akamu(...start)).code, 0);
  const node = member.engine.operator();
  if (node === 'stopped') throw new Error(node);
  // The node got only this far: no certificate has been updated.
  await node.command({ kind: 'end-recall', recall: 'r7', serials: [], isWhole: true });
  assert.match((await akamu('recall', 'list')).out, /^r7 .* ending$/m);
  await runRecallJob(member, DAY_MS);
  assert.match((await akamu('recall', 'list')).out, /^r7 +0 +0 +0 +2 +ended$/m);
});

test('an interrupted recall reports its progress and how to resume', async () => {
  const items = Array.from({ length: 300 }, (_, n) => {
    return { serial: `${n}`.padStart(12, '0'), names: ['x.test'], state: 'valid', notAfterMs: 0 };
  });
  let recalls = 0;
  const server = createServer(({ method, url = '' }, response) => {
    const isRecall = method === 'POST' && !url.endsWith('trial=true');
    response.statusCode = isRecall && ++recalls > 1 ? 503 : 200;
    const refused = { error: 'the server stops', fix: 'wait' };
    const answer = isRecall ? { changed: 200, current: 200 } : { items, next: null };
    response.end(JSON.stringify(response.statusCode === 503 ? refused : answer));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const other = adminConfig(directory, port);
  const start = ['recall', 'start', '--ca', 'main', '--as', 'r8', '--yes', '--config', other];
  const { code, err } = await runCommand(start);
  server.close();
  assert.is(code, 1);
  assert.match(
    err,
    /200 certificates recalled as r8; to recall the rest, run again with --as r8\n.*server stops/s,
  );
});

test('the question and the list fit a terminal of 80 columns', async () => {
  await issue('wide');
  const fate = ['--revoke-replaced', '--revoke-in', '30'];
  const questions: string[] = [];
  const prompt = async (question: string): Promise<string> => {
    questions.push(question);
    return 'yes';
  };
  const start = ['recall', 'start', '--name', 'wide', ...fate, '--config', config];
  assert.is((await runCommand(start, { prompt })).code, 0);
  const [question = ''] = questions;
  assert.match(question, /: $/);
  const { out } = await akamu('recall', 'list');
  assert.match(out, /^recall-\d{12} +1 +0 +0 +1 +on renewal or \d{4}-\d\d-\d\d$/m);
  for (const line of [...question.split('\n'), ...out.split('\n')]) {
    assert.ok(line.length <= 80, line);
  }
});

test('a server can tell that its own certificate needs replacing', async () => {
  await issue('own');
  const { items } = JSON.parse((await akamu('cert', 'list', '--name', 'own', '--json')).out);
  const [{ serial }] = items as [{ serial: string }];
  const isOut = (id = serial): Promise<boolean> => isWithdrawn(member.engine.operator(), id);
  assert.is(await isOut(), false);
  await akamu('recall', 'start', '--serial', serial, '--as', 'own', '--yes');
  assert.is(await isOut(), true);
  await akamu('recall', 'end', 'own');
  assert.is(await isOut(), false);
  await akamu('revoke', serial);
  assert.is(await isOut(), true);
  assert.is(await isOut('ab'), false);
});

test('a recall stays in the list when some of its certificates are recalled once more', async () => {
  allowWarnings('these certificates');
  for (const name of ['more', 'more']) await issue(name);
  const of = ['recall', 'start', '--yes', '--name', 'more'];
  assert.is((await akamu(...of, '--as', 'r4')).code, 0);
  const { items } = JSON.parse((await akamu('cert', 'list', '--name', 'more', '--json')).out);
  for (const { serial } of items) {
    assert.is((await akamu(...of, '--serial', serial, '--as', 'r5')).code, 0);
    const { r4, r5 } = await standing();
    assert.equal([r4?.at(-1), r5?.at(-1)], serial === items[0].serial ? [1, 1] : [undefined, 2]);
  }
});

test.run();
