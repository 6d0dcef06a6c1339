import {
  chmodSync,
  chownSync,
  readFileSync,
  realpathSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { readTextFile } from '../../io/files/operator-file.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { filesIn } from '../cli/testing/node-directory.ts';
import { type Change, parseTable } from './edit.ts';
import { addSettings } from './rewrite.ts';

const CHANGE: Change = [['gossip', 'discovery'], true];
const DOTTED = '# Ask Jane.\ngossip.fan_out = 1\n';

function fileWith(content: string | Buffer): string {
  const path = join(realpathSync(tempDir()), 'akamu.toml');
  writeFileSync(path, content);
  return path;
}

/** Returns what the operator is told. */
function add(file: string, changes = [CHANGE]): string {
  const lines: string[] = [];
  addSettings({ file, text: readTextFile(file), changes, report: (line) => lines.push(line) });
  return lines.join('\n');
}

test('a file that can be edited in place gets no copy', () => {
  const file = fileWith('# Ask Jane.\n[gossip]\n');
  assert.is(add(file), `added to ${file}:\n  [gossip] discovery = true`);
  assert.equal(filesIn(dirname(file)), {
    'akamu.toml': '# Ask Jane.\n[gossip]\ndiscovery = true\n',
  });
});

test('without changes, nothing is written or said', () => {
  const file = fileWith(DOTTED);
  const { ino } = statSync(file);
  assert.equal([add(file, []), statSync(file).ino], ['', ino]);
});

test('any other file is kept byte for byte, with its owner and mode', () => {
  for (const content of [
    Buffer.from(DOTTED),
    Buffer.from('gossip = { fan_out = 1 } # Ask Zoë.\r\n'),
    Buffer.from(`\uFEFF${DOTTED}`, 'utf16le'),
  ]) {
    const file = fileWith(content);
    chmodSync(file, 0o640);
    if (process.getuid?.() === 0) chownSync(file, 1234, 2345);
    const permissions = (path: string) =>
      ['uid', 'gid', 'mode'].map((key) => statSync(path)[key as 'uid']);
    const before = permissions(file);
    assert.match(add(file), `the old file is kept as ${file}.old\n`);
    assert.equal(parseTable(readTextFile(file)), { gossip: { fan_out: 1, discovery: true } });
    assert.ok(readFileSync(`${file}.old`).equals(content));
    assert.equal([permissions(file), permissions(`${file}.old`)], [before, before]);
  }
});

test('a copy replaces no other file, and a repeated edit makes no second one', () => {
  const file = fileWith(DOTTED);
  writeFileSync(`${file}.old`, 'an earlier copy');
  symlinkSync('missing', `${file}.old.2`);
  for (const _ of [1, 2]) {
    writeFileSync(file, DOTTED);
    assert.match(add(file), `kept as ${file}.old.3\n`);
  }
  const copies = ['old', 'old.3'].map((end) => readFileSync(`${file}.${end}`, 'utf8'));
  assert.equal(copies, ['an earlier copy', DOTTED]);
});

test("the copy of a linked file stays in the target's directory, which may be what protects it", () => {
  const [file, link] = [fileWith(DOTTED), join(tempDir(), 'link.toml')];
  symlinkSync(file, link);
  add(link);
  assert.is(readFileSync(`${file}.old`, 'utf8'), DOTTED);
});

test.run();
