// Commands that send or fetch their items in batches. If the server refuses any batch, the command
// must fail. Run again, it must finish the job.

import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { REVOKED_SERIAL } from '../../../core/features/acme/records/revoked-serial.ts';
import { VOUCH_PAGE } from '../../../core/features/revocation/index-lines.ts';
import { RECALL_PAGE } from '../../../core/features/revocation/recall.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import { done, refusal } from '../../../core/runtime/result.ts';
import { buildCrl } from '../../../io/pki/x509/crl.ts';
import { MAX_WAITING } from '../../../io/store/reader.ts';
import { withStub } from '../../../io/testing/builtin-stub.ts';
import {
  assertSameList,
  failEachStep,
  INJECTED,
  numberedIds,
  type Step,
} from '../../../io/testing/parts.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { MAX_ITEMS } from '../../api/find.ts';
import { AT_ONCE } from '../../cli/admin-client.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { Member } from '../../testing/member.ts';
import { PAGE } from '../cluster/options.ts';
import { BATCH_ITEMS } from './import/contract.ts';
import { MAX_BATCH_LENGTH } from './import/importer.ts';
import { knownIssuers } from './import/issuers.ts';
import { CRL_REQUEST_MS, importCrlEntries } from './import/store.ts';
import { verifyCrl } from './import/verify.ts';
import { akamuAt, currentCrl } from './testing/commands.ts';
import { importCertificates } from './testing/imported.ts';

const test = suite('large commands');
const directory = tempDir();
const NOW_MS = Math.floor(Date.now() / 1000) * 1000;
let member: Member;

test.before(async () => {
  member = await Member.start({ directory, name: 'a' });
});
test.after(() => member.close());

function fileWith(name: string, content: string | Uint8Array): string {
  writeFileSync(join(directory, name), content);
  return join(directory, name);
}

/** Runs the command with each request to `route` refused in turn, and then in full. */
function withEachRefused(
  route: RegExp,
  args: readonly string[],
  afterFailure?: () => unknown,
): Promise<string> {
  const run = (step: Step) => akamuAt(member, args, (request) => route.test(request) && step());
  return failEachStep(`akamu ${args.join(' ')}`, run, afterFailure);
}

async function assertOnCrl(serials: readonly string[]): Promise<void> {
  const prefix = serials[0]!.slice(0, 2);
  const listed = (await currentCrl(member)).revoked.map(({ serial }) => serial);
  assertSameList(listed.filter((each) => each.startsWith(prefix)).sort(), serials, 'the CRL');
}

function serialsIn(archive: string): readonly string[] {
  const lines = readFileSync(archive, 'utf8').trim().split('\n');
  return lines.map((line) => JSON.parse(line).serial).sort();
}

async function listed(...filters: string[]): Promise<readonly string[]> {
  const out = await withEachRefused(/^GET \/admin\/certs\?/, [
    'cert',
    'list',
    ...filters,
    '--limit',
    '9999',
    '--json',
  ]);
  return JSON.parse(out)
    .items.map(({ serial }: { serial: string }) => serial)
    .sort();
}

test('an import and an export of an archive', async () => {
  allowWarnings('injected failure');
  const serials = numberedIds(20 + BATCH_ITEMS + 1, '0a');
  const line = {
    pem: null,
    issuerKey: knownIssuers(member.authorities)[0]!.key,
    revokedMs: NOW_MS,
    reason: 'superseded',
  };
  // The first batch ends early, at its limit in bytes.
  const long = { padding: ' '.repeat(MAX_BATCH_LENGTH / 20) };
  const file = fileWith(
    'archive.jsonl',
    serials
      .map((serial, at) => JSON.stringify({ serial, ...line, ...(at < 20 && long) }))
      .join('\n'),
  );
  await withEachRefused(/^POST \/admin\/import\/certs$/, ['cert', 'import', file]);
  await assertOnCrl(serials);
  const folder = tempDir();
  const copy = join(folder, 'archive.jsonl');
  await withEachRefused(/^GET \/admin\/revoked-serials/, ['cert', 'export', copy], () => {
    assert.equal(readdirSync(folder), [], 'a failed export must leave no file');
  });
  assertSameList(serialsIn(copy), serials, 'the archive');
});

test('an import that would fill a gossip delta is sent in smaller batches', async () => {
  allowWarnings('lines were skipped');
  const fillings = [
    { count: PAGE.records, length: 0 },
    { count: 20, length: PAGE.bytes / 20 },
  ];
  for (const { count, length } of fillings) {
    const line = JSON.stringify({ pem: null, padding: ' '.repeat(length) });
    const file = fileWith('full.jsonl', `${line}\n`.repeat(count));
    const requests: string[] = [];
    // The lines are invalid, so the command fails after it has sent them all.
    await akamuAt(member, ['cert', 'import', file], (each) => requests.push(each)).catch(String);
    assert.is(requests.filter((each) => each === 'POST /admin/import/certs').length, 2);
  }
});

test('an import keeps two batches in flight, but sends the last one alone', async () => {
  allowWarnings('lines were skipped');
  const file = fileWith('batches.jsonl', '{"pem":null}\n'.repeat(3 * BATCH_ITEMS + 1));
  const inFlight: number[] = [];
  let open = 0;
  const noteResponse = () => open--;
  const noteRequest = (request: string) => {
    open++;
    if (request === 'POST /admin/import/certs') inFlight.push(open);
  };
  subscribe('http.client.response.finish', noteResponse);
  await akamuAt(member, ['cert', 'import', file], noteRequest).catch(String);
  unsubscribe('http.client.response.finish', noteResponse);
  assert.equal([inFlight.length, Math.max(...inFlight), inFlight.at(-1)], [4, 2, 1]);
});

test('an import of index.txt', async () => {
  const serials = numberedIds(BATCH_ITEMS + 1, '0b');
  const lines = serials.map(
    (serial) => `R\t491231000000Z\t240101000000Z\t${serial}\tunknown\t/CN=a\n`,
  );
  const args = ['cert', 'import', fileWith('index.txt', lines.join('')), '--trust-index', 'main'];
  await withEachRefused(/^POST \/admin\/import\/index$/, args);
  await assertOnCrl(serials);
});

test('an index.txt that would fill a gossip delta is sent in smaller batches', async () => {
  const lines = numberedIds(BATCH_ITEMS + 1, '0f').map(
    (serial) => `E\t200101000000Z\t\t${serial}\tunknown\t/CN=a\n`,
  );
  const args = ['cert', 'import', fileWith('index.txt', lines.join('')), '--dry-run'];
  const requests: string[] = [];
  await akamuAt(member, args, (each) => requests.push(each));
  assert.is(requests.filter((each) => each === 'POST /admin/import/index').length, 2);
});

test('vouching for lines of index.txt', async () => {
  allowWarnings('lists valid certificates whose files');
  const lines = numberedIds(2 * VOUCH_PAGE + 1, '0c').map(
    (serial) => `V\t491231000000Z\t\t${serial}\tunknown\t/CN=a\n`,
  );
  await akamuAt(member, ['cert', 'import', fileWith('index.txt', lines.join(''))]);
  const args = ['cert', 'vouch', '--index-lines', '--json'];
  const waiting = async () =>
    JSON.parse(await akamuAt(member, [...args, '--dry-run'])).lines.length;
  assert.is(await waiting(), lines.length);
  await withEachRefused(/^POST \/admin\/import\/lines\/vouch$/, [...args, '--yes']);
  assert.is(await waiting(), 0);
});

test('an import of a CRL, which counts as evidence only after its last entry', async () => {
  const serials = numberedIds(2 * BATCH_ITEMS + 1, '0d');
  const revoked = serials.map((serial) => ({ serial, atMs: NOW_MS, reason: 4 }));
  const period = { thisUpdateMs: NOW_MS, nextUpdateMs: NOW_MS + DAY_MS };
  const der = buildCrl({ issuer: member.authority.issuer, number: 1, revoked, ...period });
  const [crl, node] = [verifyCrl(member.authorities, der), member.engine.operator()];
  assert.ok(!('outcome' in crl) && node !== 'stopped');

  // With this clock, a request runs out of time at each page that changes something.
  const now = performance.now.bind(performance);
  const counts = new Set<number>();
  const hasty = () =>
    now() + CRL_REQUEST_MS * counts.add(node.changeCount(REVOKED_SERIAL.name)).size;
  await withStub(performance, 'now', hasty, async () => {
    const args = ['cert', 'import', fileWith('large.crl', der)];
    let requests = 0;
    const refuseSecond = (request: string) => {
      if (request === 'POST /admin/import/crl' && ++requests === 2) throw new Error(INJECTED);
    };
    assert.match(await akamuAt(member, args, refuseSecond).catch(String), INJECTED);
    await akamuAt(member, args, refuseSecond);
    assert.ok(requests >= 4, 'the second run must have needed several requests too');
  });
  await assertOnCrl(serials);

  const kinds: string[] = [];
  const store = async (step: Step) => {
    const command = async ({ kind }: { kind: string }) => {
      try {
        step();
      } catch {
        return refusal('unavailable', INJECTED, 'retry');
      }
      kinds.push(kind);
      return done({ results: serials.map(() => ({ revocation: 'known' })) });
    };
    const result = await importCrlEntries({ ...node, command } as OperatorSide, crl, 0, false);
    if (!result?.ok) throw new Error(JSON.stringify(result));
  };
  const stopped = now();
  await withStub(
    performance,
    'now',
    () => stopped,
    () =>
      failEachStep('storing a CRL', store, () =>
        assert.equal(
          kinds.splice(0).filter((kind) => kind !== 'import'),
          [],
        ),
      ),
  );
  assert.equal(kinds, ['import', 'import', 'import', 'add-crl-evidence']);
});

test('a list, an export and a recall of certificates', async () => {
  allowWarnings('revocations without a certificate', 'the recall r has');
  const serials = numberedIds(Math.max(MAX_ITEMS, RECALL_PAGE) + 1, '0e');
  await importCertificates(member, serials, () => 'a.test');
  assertSameList(await listed('--name', 'a.test'), serials, 'the list');
  const file = join(tempDir(), 'archive.jsonl');
  await withEachRefused(/^GET \/admin\/certs\?.*pem=true/, [
    'cert',
    'export',
    file,
    '--name',
    'a.test',
  ]);
  assertSameList(serialsIn(file), serials, 'the archive');
  await withEachRefused(/^POST \/admin\/recalls\/r$/, [
    'recall',
    'start',
    '--name',
    'a.test',
    '--as',
    'r',
    '--yes',
  ]);
  assertSameList(await listed('--recall', 'r'), serials, 'the recall');
});

test('a revocation of more certificates than are sent at once', async () => {
  const serials = numberedIds(2 * AT_ONCE + 1, '0f');
  await importCertificates(member, serials, () => 'b.test');
  const args = ['cert', 'revoke', '--name', 'b.test', '--yes'];
  let sent = 0;
  const refuseSome = (request: string) => {
    if (request === 'POST /admin/revoke' && sent++ % AT_ONCE === 0) throw new Error(INJECTED);
  };
  assert.match(
    await akamuAt(member, args, refuseSome).catch(String),
    `${serials.length - 3} certificates revoked, 3 failed`,
  );
  await akamuAt(member, args);
  await assertOnCrl(serials);
});

test('a revocation of many certificates reuses its connections', async () => {
  const serials = numberedIds(10 * AT_ONCE, '10');
  await importCertificates(member, serials, () => 'c.test');
  let connections = 0;
  const count = () => connections++;
  subscribe('net.client.socket', count);
  try {
    await akamuAt(member, ['cert', 'revoke', '--name', 'c.test', '--yes']);
  } finally {
    unsubscribe('net.client.socket', count);
  }
  // The searches before it have connections of their own.
  assert.ok(connections >= AT_ONCE && connections < 4 * AT_ONCE, `${connections} connections`);
  await assertOnCrl(serials);
});

test("a revocation by filter leaves room in the server's queue of searches", () => {
  // Each response searches for the holder and for the same key, and leaves out what was refused.
  assert.ok(2 * AT_ONCE < MAX_WAITING);
});

test.run();
