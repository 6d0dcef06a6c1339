// Copies of the audit log in the formats that syslog daemons store.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { forkName, lineHash } from '../../../core/features/audit/page.ts';
import { auditLine } from '../../../core/features/audit/trail.ts';
import { sha256 } from '../../../io/pki/crypto/primitives.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { positionLines } from './feed.ts';
import { MAX_LINE_LENGTH, readLog } from './read-log.ts';
import { verifyCopy } from './testing/copy.ts';
import { verifyFile } from './verify-copy.ts';

let hash = '';
const ENTRIES = ['jane', 'Zoë "Z"\u2028', 'jill'].map((by, index) => {
  const event = JSON.stringify({ event: 'logged in', by });
  hash = lineHash({ sha256 }, hash, event);
  return `{"node":"n1","line":${index + 1},"hash":"${hash}","event":${event}}`;
});
const INTACT = [{ node: 'n1', first: 1, last: 3, hash, faults: [] }];

const FORMATS: { readonly [name: string]: (message: string) => string } = {
  rsyslog: (text) => `2027-01-05T10:00:00.123+00:00 ca akamu[7] ${text}`,
  traditional: (text) => `Jan  5 10:00:00 ca akamu-audit: ${text}`,
  'RFC 5424 with a byte order mark': (text) => `<109>1 - ca akamu 7 audit - \ufeff${text}`,
  'CRLF and an escaped newline': (text) => `Jan 05 10:00:00 ca akamu[7]: ${text}#012\r`,
  repeated: (text) => `Jan  5 10:00:00 ca akamu[7]: message repeated 2 times: [ ${text}]`,
  'journalctl JSON': (text) => JSON.stringify({ _PID: '7', MESSAGE: text }),
  'rsyslog JSON': (text) => JSON.stringify({ msg: ` ${text}`, rawmsg: `<109>${text}` }),
};

function verificationErrors(rows: readonly string[]): readonly string[] {
  return verifyCopy(rows.join('\n')).verdicts.flatMap(({ faults }) => faults);
}

for (const [name, format] of Object.entries(FORMATS)) {
  test(`${name}: entries are verified, and other messages are skipped`, () => {
    const rows = ENTRIES.toSpliced(1, 0, 'session opened for user root').map(format);
    assert.equal(verifyCopy(rows.join('\n')), { verdicts: INTACT, skipped: 1 });
    const changed = rows.map((row) => row.replace('jill', 'jack'));
    assert.equal(verificationErrors(changed), ['line 3 was changed']);
    assert.equal(verificationErrors(rows.toSpliced(2, 1)), ['line 1 is followed by line 3']);
    assert.equal(verificationErrors([...rows, format(ENTRIES[0]!.slice(0, 60))]), [
      'line 5 of the file is not an audit log entry',
    ]);
    assert.equal(verificationErrors([rows[1]!]), ['the file has no audit log entries']);
  });
}

test("another program's JSON is not mistaken for a damaged entry", () => {
  const other = 'Jan  5 10:00:00 ca kubelet[9]: registered {"node":"worker-1"}';
  assert.equal(verifyCopy([other, ...ENTRIES].join('\n')), { verdicts: INTACT, skipped: 1 });
});

test('entries may arrive late or twice, but every copy must be the same', () => {
  const [first, second, third] = ENTRIES as [string, string, string];
  assert.equal(verifyCopy([first, third, second, third].join('\n')).verdicts, INTACT);
  assert.equal(verificationErrors([second, third, second.replace('Zoë', 'Zoe')]), [
    'line 2 was changed',
  ]);
});

test('a log may be compressed, in UTF-16, or contain bytes that are not text', async () => {
  const directory = tempDir();
  const verify = async (bytes: Uint8Array): Promise<unknown> => {
    writeFileSync(join(directory, 'log'), bytes);
    return (await verifyFile(join(directory, 'log'))).verdicts;
  };
  const text = ENTRIES.join('\r\n');
  const latin1 = Buffer.from('Jan  5 10:00:00 ca sshd: Zo\xeb\n', 'latin1');
  assert.equal(await verify(gzipSync(text)), INTACT);
  assert.equal(await verify(Buffer.from(`\ufeff${text}`, 'utf16le')), INTACT);
  assert.equal(await verify(Buffer.concat([latin1, Buffer.from(text)])), INTACT);
  assert.match(
    String(await verify(gzipSync(text).subarray(0, 40)).catch(String)),
    /corrupted gzip/,
  );
  assert.equal(await verify(gzipSync(`<1> ${'é'.repeat(2 * MAX_LINE_LENGTH)}\n${text}`)), INTACT);
  for await (const rows of readLog(join(directory, 'log'))) {
    assert.ok(rows.every(({ length }) => length <= MAX_LINE_LENGTH + 1));
  }
});

test('reused line numbers are reported as a fork, unless a fork chain has the other branch', () => {
  const lines = ['a', 'b', 'c'].map((event) => JSON.stringify({ event }));
  const before = JSON.parse(ENTRIES[0]!).hash;
  const branch = positionLines({ chain: 'n1', page: 0, first: 2, before, lines }).map(
    ({ text }) => text,
  );
  const fork = 'the chain forks at line 2, which only a restore or a clone should cause';
  assert.equal(verificationErrors([...ENTRIES, ...branch]), [fork]);
  assert.equal(
    verificationErrors([...ENTRIES, ...branch.with(1, branch[1]!.replace('"b"', '"x"'))]),
    [fork, 'line 3 was changed'],
  );

  // In an export, the chain may have pages of both branches.
  const kept = branch.slice(0, 2).map((row) => row.replace('"n1"', `"${forkName('n1', hash)}"`));
  for (const start of [ENTRIES, ENTRIES.slice(0, 2)]) {
    assert.equal(verificationErrors([...start, branch[2]!, ...kept]), []);
    assert.is(verificationErrors([...start, branch[2]!]).length, 1);
  }
});

function copyOf(lines: readonly string[]): readonly string[] {
  return positionLines({ chain: 'n1', page: 0, first: 1, before: '', lines }).map(
    ({ text }) => text,
  );
}

test('memory is bounded: ordered entries need little of it, and too many others are refused', () => {
  const rows = copyOf(Array(2_000).fill(JSON.stringify({ event: 'x'.repeat(200) })));
  const maxBytes = 40 * rows.length;
  const [verdict] = verifyCopy([...rows, ...rows].join('\n'), maxBytes).verdicts;
  assert.equal([verdict?.last, verdict?.faults], [2_000, []]);
  const reversed = rows.toReversed().join('\n');
  assert.equal(verifyCopy(reversed).verdicts, [verdict]);
  assert.throws(() => verifyCopy(reversed, maxBytes), /not enough memory/);
  assert.equal(verificationErrors(Array(2_000).fill('junk')), [
    '2000 lines are not audit log entries, starting with line 1',
  ]);
});

test('control characters are escaped in a copy, which still verifies', () => {
  const by = 'a\x1b\x7f\x85\x9b\u2028\u202eb';
  const [row] = copyOf([auditLine(0, { name: 'logged in', fields: { by } })]);
  assert.match(row!, /^[ -~]+$/);
  assert.is(JSON.parse(row!).event.by, by);
  assert.equal(verificationErrors([row!]), []);
});

test.run();
