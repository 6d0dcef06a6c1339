// A revocation keeps its reason and its time in every format that Akamu writes, and when a node
// without the database reads that format back.

import { hash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../core/lib/time.ts';
import type { REVOCATION_REASONS } from '../../../core/lib/x509.ts';
import { nullValue, octetString, sequence, TAG, unsignedInteger } from '../../../io/pki/der.ts';
import { type DerValue, readChildren, readDer, readTime } from '../../../io/pki/der-reader.ts';
import { toPem } from '../../../io/pki/pem.ts';
import { buildCrl } from '../../../io/pki/x509/crl.ts';
import { CERT_ID_HASHES, type CertIdHash } from '../../../io/pki/x509/ocsp-request.ts';
import { ocspFailure } from '../../../io/pki/x509/ocsp-response.ts';
import { encodedOid } from '../../../io/pki/x509/oids.ts';
import { copySqlite } from '../../../io/store/sql/sqlite-backup.ts';
import { connectSqlite } from '../../../io/store/sql/sqlite-driver.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings, DATA_LOST } from '../../../io/testing/warnings.ts';
import { until } from '../../../tools/rig/until.ts';
import { Member } from '../../testing/member.ts';
import { akamuAt, currentCrl } from './testing/commands.ts';

/** RFC 5280 §5.3.1, stated apart from the product's table so that a change there cannot cancel out. */
const CODES: { readonly [name in keyof typeof REVOCATION_REASONS]: number } = {
  unspecified: 0,
  keyCompromise: 1,
  cACompromise: 2,
  affiliationChanged: 3,
  superseded: 4,
  cessationOfOperation: 5,
  certificateHold: 6,
  privilegeWithdrawn: 9,
  aACompromise: 10,
};

interface Revocation {
  readonly serial: string;
  readonly reason: number;
  /** In whole seconds, as X.509 has it. */
  readonly atMs: number;
}

const test = suite('round trips of revocations');
const directory = tempDir();
const path = (name: string) => join(directory, name);
const members: Member[] = [];
const NAMES = Object.keys(CODES);
let origin: Member;
/** One for each reason, and then one whose reason was raised to keyCompromise. */
const revoked: Revocation[] = [];
let validSerial: string;

const toSecond = (ms: number) => ms - (ms % 1000);
const codeOf = (name: string) => CODES[name as keyof typeof CODES];
const nameOf = (code: number) => NAMES.find((name) => codeOf(name) === code)!;
const json = async (member: Member, ...args: string[]) =>
  JSON.parse(await akamuAt(member, [...args, '--json']));

async function start(name: string): Promise<Member> {
  members.push(await Member.start({ directory, name }));
  return members.at(-1)!;
}

function assertAll(found: readonly Revocation[], what: string, expected = revoked): void {
  const texts = (list: readonly Revocation[]) =>
    list.map(({ serial, reason, atMs }) => `${serial} ${reason} ${toSecond(atMs)}`).sort();
  assert.equal(texts(found), texts(expected), what);
}

function fromItem(item: { serial: string; reason: string; revokedMs: number }): Revocation {
  return { serial: item.serial, reason: codeOf(item.reason), atMs: item.revokedMs };
}

async function get(member: Member, target: string): Promise<string> {
  return (await member.admin(target)).text();
}

function childAt(value: DerValue, ...indexes: number[]): DerValue {
  return indexes.reduce((parent, at) => readChildren(parent, 'it').at(at)!, value);
}

/** The certStatus of RFC 6960 §4.2.1. */
async function ocspStatus(member: Member, serial: string, digest: CertIdHash): Promise<DerValue> {
  const { certificate, key } = member.authority.issuer;
  const hashes = [certificate.subject, key.publicKey.bits].map((each) =>
    octetString(hash(digest, each, 'buffer')),
  );
  const id = sequence(
    sequence(encodedOid(digest), nullValue()),
    ...hashes,
    unsignedInteger(Buffer.from(serial, 'hex')),
  );
  const body = Buffer.from(sequence(sequence(sequence(sequence(id)))));
  const headers = { 'Content-Type': 'application/ocsp-request' };
  let der!: Buffer;
  // On a busy machine, a dozen signatures can use up the node's signing time for one second.
  const isAnswered = async () => {
    const response = await fetch(`${member.acmeUrl}/ca/ocsp`, { method: 'POST', headers, body });
    der = Buffer.from(await response.arrayBuffer());
    return !der.equals(ocspFailure('tryLater'));
  };
  await until(isAnswered, () => `OCSP keeps answering tryLater for ${serial}`);
  const outer = readDer(der, TAG.sequence, 'it');
  return childAt(readDer(childAt(outer, 1, 0, 1).content, TAG.sequence, 'it'), 0, 2, 0, 1);
}

/** Checks what relying parties get. */
async function assertPublished(member: Member, expected = revoked): Promise<void> {
  const crl = await currentCrl(member);
  assertAll(crl.revoked, 'the CRL', expected);
  for (const [at, { reason }] of crl.revoked.entries()) {
    const extension = Buffer.from(
      `0603551d1504030a01${reason.toString(16).padStart(2, '0')}`,
      'hex',
    );
    assert.is(Buffer.from(crl.entries[at]!.bytes).includes(extension), reason !== 0, 'reasonCode');
  }
  const responses = expected.map(async ({ serial }, at) => {
    const status = await ocspStatus(member, serial, CERT_ID_HASHES[at % CERT_ID_HASHES.length]!);
    assert.is(status.tag, 0xa1, `OCSP must report ${serial} as revoked`);
    const [time, reason] = readChildren(status, 'it');
    return {
      serial,
      atMs: readTime(time!, 'it'),
      reason: reason ? childAt(reason, 0).content[0]! : 0,
    };
  });
  assertAll(await Promise.all(responses), 'OCSP', expected);
}

async function issue(name: string): Promise<string> {
  const options = ['--key-type', 'ec:P-256', '--out', path(`${name}.pem`)];
  return (await json(origin, 'cert', 'create', `${name.toLowerCase()}.test`, ...options)).serial;
}

test.before(async () => {
  origin = await start('origin');
  const serials: string[] = [];
  for (const name of [...NAMES, 'raised']) serials.push(await issue(name));
  validSerial = await issue('valid');
  await copySqlite(path('origin.db'), path('before.db'));
  for (const [at, serial] of serials.entries()) {
    const name = NAMES[at] ?? 'superseded';
    const host = `${(NAMES[at] ?? 'raised').toLowerCase()}.test`;
    await akamuAt(origin, ['cert', 'revoke', '--exact-name', host, '--reason', name, '--yes']);
    const isRaised = at === NAMES.length;
    if (isRaised) await akamuAt(origin, ['revoke', serial, '--reason', 'keyCompromise']);
    const { revokedMs } = await json(origin, 'cert', 'show', serial);
    revoked.push({
      serial,
      reason: isRaised ? CODES.keyCompromise : codeOf(name),
      atMs: revokedMs,
    });
  }
});
test.after(() => Promise.all(members.map((member) => member.close())).then(() => {}));

test('the CRL and OCSP have the codes of RFC 5280', async () => {
  await assertPublished(origin);
  const statuses = [validSerial, '0a'].map((serial) => ocspStatus(origin, serial, 'sha1'));
  assert.equal(
    (await Promise.all(statuses)).map(({ tag }) => tag),
    [0x80, 0x82],
    'good, unknown',
  );
});

test('lists, the CSV export and the SQL view name each reason', async () => {
  const { items } = await json(origin, 'cert', 'list', '--state', 'revoked');
  assertAll(items.map(fromItem), 'the list');
  const csv = await get(origin, '/admin/certs?format=csv&state=revoked');
  const [titles, ...rows] = csv
    .trim()
    .split('\r\n')
    .map((row) => JSON.parse(`[${row}]`) as string[]);
  const cell = (row: string[], title: string) => row[titles!.indexOf(title)]!;
  const exported = rows.map((row) => ({
    serial: cell(row, 'serial').replaceAll(':', ''),
    reason: codeOf(cell(row, 'revocation_reason')),
    atMs: Date.parse(cell(row, 'revoked')),
  }));
  assertAll(exported, 'the CSV');
  const connection = connectSqlite(path('origin.db'));
  const sql =
    "SELECT serial, revocation_reason, revoked_at_ms FROM certificates WHERE status = 'revoked'";
  const viewed = connection.prepare(sql).all() as [string, number, number][];
  connection.close();
  assertAll(
    viewed.map(([serial, reason, atMs]) => ({ serial, reason, atMs })),
    'the view',
  );
});

test('a reason can be given by its code, as the SQL view shows it', async () => {
  allowWarnings('the key is not blocked unless you');
  const member = await start('codes');
  const expected = Object.values(CODES).map((reason) => ({
    serial: `${10 + reason}`,
    reason,
    atMs: 0,
  }));
  for (const { serial, reason } of expected) {
    await akamuAt(member, [
      'revoke',
      serial,
      '--reason',
      `${reason}`,
      '--without-certificate',
      '--ca',
      'main',
      '--force',
    ]);
  }
  assertAll(
    (await currentCrl(member)).revoked.map((each) => ({ ...each, atMs: 0 })),
    'the CRL',
    expected,
  );
});

test('the exported audit log names each reason, and verifies', async () => {
  await akamuAt(origin, ['audit', 'export', path('audit.jsonl')]);
  await akamuAt(origin, ['audit', 'verify', '--file', path('audit.jsonl')]);
  const events = readFileSync(path('audit.jsonl'), 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line).event);
  const listed = (
    await akamuAt(origin, ['audit', 'list', '--type', 'certificate', '--json'])
  ).split('\n');
  for (const { serial, reason } of revoked) {
    const isAbout = (event: { serial?: string; reason?: unknown }) =>
      event.serial === serial && 'reason' in event;
    assert.ok(
      [reason, nameOf(reason)].includes(events.findLast(isAbout).reason),
      `${reason} in the file`,
    );
    assert.match(listed.find((line) => line.includes(serial))!, nameOf(reason));
  }
});

test('an archive brings back each certificate with its revocation', async () => {
  await akamuAt(origin, ['cert', 'export', path('all.jsonl.gz')]);
  const member = await start('archive');
  await akamuAt(member, ['cert', 'import', path('all.jsonl.gz')]);
  await assertPublished(member);
  const essentials = async (each: Member) => {
    const { items } = JSON.parse(await get(each, '/admin/certs?pem=true'));
    const members = [
      'serial',
      'names',
      'state',
      'notBeforeMs',
      'notAfterMs',
      'revokedMs',
      'reason',
      'pem',
    ];
    return items.map((item: object) => JSON.stringify(item, members));
  };
  assert.equal(await essentials(member), await essentials(origin));
});

test("Akamu's own CRL brings back each revocation, and so does an archive of those", async () => {
  writeFileSync(path('own.crl'), (await currentCrl(origin)).der);
  const member = await start('crl');
  await akamuAt(member, ['cert', 'import', path('own.crl')]);
  await assertPublished(member);
  await akamuAt(member, ['cert', 'export', path('serials.jsonl')]);
  const next = await start('serials');
  await akamuAt(next, ['cert', 'import', path('serials.jsonl')]);
  await assertPublished(next);
  // The certificates arrive after their revocations.
  await akamuAt(next, [
    'cert',
    'import',
    ...[...NAMES, 'raised'].map((name) => path(`${name}.pem`)),
  ]);
  assertAll(
    (await json(next, 'cert', 'list', '--state', 'revoked')).items.map(fromItem),
    'the list',
  );
});

test("another tool's CRL and index.txt bring each reason, including a hold", async () => {
  const member = await start('foreign');
  const atMs = Date.UTC(2024, 0, 2, 3, 4, 5);
  const entries = Object.values(CODES).map((reason) => ({
    serial: `${10 + reason}`,
    reason,
    atMs,
  }));
  const period = { thisUpdateMs: Date.now(), nextUpdateMs: Date.now() + DAY_MS };
  const der = buildCrl({ issuer: member.authority.issuer, number: 1, revoked: entries, ...period });
  writeFileSync(path('foreign.crl'), toPem('X509 CRL', der));
  await akamuAt(member, ['cert', 'import', path('foreign.crl')]);
  // With the spellings of `openssl ca`.
  const spellings = Object.entries({
    ...CODES,
    CACompromise: 2,
    'keyTime,20231231000000Z': 1,
    'CAkeyTime,20231231000000Z': 2,
    'holdInstruction,holdInstructionReject': 6,
  }).map(([name, reason], at) => ({ name, serial: `${30 + at}`, reason, atMs }));
  const lines = spellings.map(
    ({ name, serial }) => `R\t491231000000Z\t240102030405Z,${name}\t${serial}\tunknown\t/CN=a\n`,
  );
  writeFileSync(path('index.txt'), lines.join(''));
  await akamuAt(member, ['cert', 'import', path('index.txt'), '--trust-index', 'main']);
  await assertPublished(member, [...entries, ...spellings]);
});

test('the journal brings each revocation back into an older database', async () => {
  allowWarnings(DATA_LOST);
  await origin.close();
  members.splice(members.indexOf(origin), 1);
  writeFileSync(path('origin.db'), readFileSync(path('before.db')));
  await assertPublished(await start('origin'));
});

test.run();
