import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { encodeEntry } from '../../../../core/features/issuance-log/entry.ts';
import { fromPem } from '../../../../io/pki/pem.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { type LogAuthority, readLogAuthority } from '../authority-certificate.ts';
import type { IssuanceLog } from '../issuance-log.ts';
import { ServedLog, testLog } from '../testing/served-log.ts';
import { auditLog, type VerifiedTile } from './audit.ts';
import { LogError, type LogErrorKind } from './errors.ts';
import { type AuditState, readAuditState, writeAuditState } from './saved-state.ts';
import type { LogSource } from './source.ts';

allowWarnings('LogError');

const LOG = testLog();
const AUTHORITY = anchorOf(LOG);
const LOOK = { authority: AUTHORITY };

function anchorOf({ anchorPem }: IssuanceLog): LogAuthority {
  const reading = readLogAuthority(fromPem(anchorPem)[0]!.der);
  if (!reading.ok) throw new Error(reading.reason);
  return reading.value;
}

/** Entries that contain their own index, and one that contains a different one. */
function entries(from: number, to: number, odd?: number): readonly Uint8Array[] {
  return Array.from({ length: to - from }, (_, at) => {
    const data = Buffer.from(from + at === odd ? 'another' : String(from + at));
    return encodeEntry({ extensions: [], type: 1, data });
  });
}

function served(size: number, odd?: number): ServedLog {
  return new ServedLog(LOG).append(...entries(0, size, odd)).sign();
}

/** `change` corrupts a response, as a malicious server or a bad disk would. */
function sourceOf(
  { resource }: Pick<ServedLog, 'resource'>,
  change: (path: string, bytes: Uint8Array) => Uint8Array | undefined = (_, bytes) => bytes,
): LogSource {
  const read: LogSource['read'] = async (path) => {
    const bytes = await resource(path);
    return bytes && change(path, bytes);
  };
  return { name: 'the log', read, patiently: (options) => options(), close: () => {} };
}

function options(log: ServedLog, seen?: AuditState, isFull = false): Promise<AuditState> {
  return auditLog({ ...LOOK, source: sourceOf(log), seen, isFull });
}

async function catchLogError(reading: Promise<AuditState>): Promise<[LogErrorKind, string]> {
  try {
    await reading;
  } catch (error) {
    if (error instanceof LogError) return [error.kind, error.problem];
    throw error;
  }
  return assert.unreachable('no fault was found') as never;
}

async function expectLogError(
  reading: Promise<AuditState>,
  kind: LogErrorKind,
  what: RegExp,
): Promise<void> {
  const found = await catchLogError(reading);
  assert.is(found[0], kind, found[1]);
  assert.match(found[1], what);
}

function flipped(bytes: Uint8Array, at: number): Uint8Array {
  const copy = Uint8Array.from(bytes);
  copy[at]! ^= 1;
  return copy;
}

test('a log with a wrong key, a wrong name or a modified checkpoint is rejected', async () => {
  const log = served(3);
  const audit = (authority: LogAuthority, change?: Parameters<typeof sourceOf>[1]) => {
    return auditLog({ source: sourceOf(log, change), authority });
  };
  await expectLogError(
    audit(anchorOf(testLog(2))),
    'unsigned',
    /not signed by the trust anchor's key/,
  );
  await expectLogError(
    audit(anchorOf(testLog(1, '32473.9'))),
    'unsigned',
    /the trust anchor is for/,
  );
  const longer = (_: string, bytes: Uint8Array): Uint8Array => {
    return Buffer.from(Buffer.from(bytes).toString().replace('\n3\n', '\n2\n'));
  };
  await expectLogError(audit(AUTHORITY, longer), 'unsigned', /modified after it was signed/);
  const nothing = (): Uint8Array => Buffer.from('nothing');
  await expectLogError(
    audit(AUTHORITY, nothing),
    'damaged',
    /cannot be parsed: it has no signature/,
  );
  await expectLogError(
    audit(AUTHORITY, () => undefined),
    'missing',
    /has no checkpoint/,
  );
});

test('truncated, corrupt, replaced and missing data is detected and reported', async () => {
  const log = served(600);
  const audit = (path: string, change: (bytes: Uint8Array) => Uint8Array | undefined) => {
    const source = sourceOf(log, (requestedPath, bytes) =>
      requestedPath === path ? change(bytes) : bytes,
    );
    return auditLog({ source, ...LOOK });
  };
  const gone = (): undefined => undefined;
  await expectLogError(audit('tile/entries/001', gone), 'missing', /is missing tile\/entries\/001/);
  await expectLogError(audit('tile/0/002.p/88', gone), 'missing', /is missing tile\/0\/002.p\/88/);
  const cut = (bytes: Uint8Array): Uint8Array => bytes.subarray(0, -1);
  await expectLogError(
    audit('tile/entries/001', cut),
    'damaged',
    /entries starting at 256 are truncated/,
  );
  const last = (bytes: Uint8Array): Uint8Array => flipped(bytes, bytes.length - 1);
  await expectLogError(audit('tile/entries/001', last), 'damaged', /entry 511 .* was replaced/);
  await expectLogError(audit('tile/0/000', last), 'damaged', /entry 255 .* was replaced/);
  await expectLogError(
    audit('tile/1/000.p/2', last),
    'damaged',
    /tile\/1\/000.p\/2 does not match the entries/,
  );
});

test('a different log under the same checkpoint is rejected', async () => {
  const [log, other] = [served(600), served(600, 300)];
  other.note = log.note;
  const reading = options(other);
  await expectLogError(reading, 'damaged', /600 entries do not match the signed checkpoint/);
});

test('an entry of an unknown type is reported, since it could contain anything', async () => {
  const log = new ServedLog(LOG).append(...entries(0, 2), Uint8Array.of(0, 0, 0, 9)).sign();
  await expectLogError(options(log), 'unknown', /entry 2 /);
});

test('entries that were seen before must never disappear', async () => {
  for (const size of [300, 256]) {
    const seen = await options(served(size));
    const again = (log: ServedLog): Promise<AuditState> => options(log, seen);
    await expectLogError(again(served(200)), 'shorter', /has 200 entries, but previously had/);
    await expectLogError(again(served(size, 7)), 'forked', /previously had different entries/);
    await expectLogError(again(served(700, 7)), 'forked', /differ from those seen before/);
    await expectLogError(again(served(700, size - 1)), 'forked', /differ from those seen before/);
    const log = served(700);
    const bad = sourceOf(log, (path, bytes) => {
      return path.startsWith('tile/entries/002') ? flipped(bytes, 20) : bytes;
    });
    await expectLogError(
      auditLog({ source: bad, ...LOOK, seen }),
      'damaged',
      /entry 5\d\d .* was replaced/,
    );
  }
});

test('a log that is reread from the start must still match what was seen', async () => {
  const seen = await options(served(300));
  await expectLogError(
    options(served(700, 7), seen, true),
    'forked',
    /differ from those seen before/,
  );
  await expectLogError(
    options(served(700, 299), seen, true),
    'forked',
    /differ from those seen before/,
  );
  assert.is((await options(served(700, 300), seen, true)).size, 700);
});

test('an audit resumes where it left off, at any log size', async () => {
  let seen: AuditState | undefined;
  for (const size of [0, 1, 255, 256, 257, 512, 900, 900]) {
    const from: number = seen?.size ?? 0;
    const indexes: number[] = [];
    const visit = ({ start, entries: { length } }: VerifiedTile): void => {
      indexes.push(start, start + length);
    };
    seen = await auditLog({ ...LOOK, source: sourceOf(served(size)), seen, visit });
    assert.is(seen.size, size);
    if (size > from) assert.equal([indexes[0], indexes.at(-1)], [from - (from % 256), size]);
    else assert.equal(indexes, []);
  }
});

test("the auditor's state round-trips through its file, and a corrupt file is rejected", async () => {
  const file = join(tempDir(), 'seen');
  assert.is(readAuditState(file), undefined);
  for (const size of [0, 256, 700]) {
    const seen = await options(served(size));
    writeAuditState(file, seen);
    const back = readAuditState(file)!;
    assert.is(back.note, seen.note);
    await options(served(800), back);
  }
  const text = readFileSync(file, 'utf8');
  for (const wrong of ['', '{}', text.replace('"edge": [', '"edge": ["AA==",'), text.slice(9)]) {
    writeFileSync(file, wrong);
    assert.throws(() => readAuditState(file), /is corrupted.*move it away/);
  }
});

test.run();
