import {
  chmodSync,
  chownSync,
  linkSync,
  lstatSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { configAt, filesIn } from '../../../cli/testing/node-directory.ts';
import { markFile, missingSettings, readClusterFile } from './config-file.ts';

const PEER = 'http://127.0.0.2:8081';
const BEFORE = '# Zürich\n[gossip] # ours\ndiscovery = true\n';
const AFTER = BEFORE.replace('disc', `# Note\npeers = ["${PEER}"]\nexisting_cluster = true\ndisc`);

function fileWith(content: string | Buffer): string {
  const path = join(tempDir(), 'akamu.toml');
  writeFileSync(path, content);
  return path;
}

/** Reads the file now, and marks it when the result is called. */
function planMark(path: string, url = PEER): () => void {
  const file = readClusterFile(configAt(path))!;
  return () => markFile(file, missingSettings(file.gossip, [url]), '# Note');
}

test('the file keeps its comments and line endings, and becomes UTF-8', () => {
  for (const encoding of ['utf8', 'utf16le'] as const) {
    for (const ending of ['\n', '\r\n']) {
      const path = fileWith(Buffer.from(`\uFEFF${BEFORE.replaceAll('\n', ending)}`, encoding));
      planMark(path)();
      assert.is(readFileSync(path, 'utf8'), AFTER.replaceAll('\n', ending));
    }
  }
});

test('the file keeps its owner, its mode, a link to it and a draft beside it', () => {
  const path = fileWith(BEFORE);
  const link = join(tempDir(), 'link.toml');
  symlinkSync(path, link);
  writeFileSync(`${path}.new`, 'draft');
  chmodSync(path, 0o664);
  if (process.getuid?.() === 0) chownSync(path, 1234, 2345);
  const before = statSync(path);
  planMark(link)();
  const { uid, gid, mode } = statSync(path);
  assert.equal([uid, gid, mode], [before.uid, before.gid, before.mode]);
  assert.ok(lstatSync(link).isSymbolicLink());
  assert.equal(filesIn(dirname(path)), { 'akamu.toml': AFTER, 'akamu.toml.new': 'draft' });
});

test('a file that is read-only, hard-linked or being edited stays as it is', () => {
  for (const [change, reason] of [
    [(path: string) => chmodSync(path, 0o444), /read-only/],
    [(path: string) => linkSync(path, `${path}.link`), /hard links/],
    [(path: string) => writeFileSync(path, `${BEFORE}fan_out = 1\n`), /being edited/],
  ] as const) {
    const path = fileWith(BEFORE);
    const mark = planMark(path);
    change(path);
    const files = filesIn(dirname(path));
    assert.throws(mark, reason);
    assert.equal(filesIn(dirname(path)), files);
  }
});

test('an edit that would lose a comment, break the file or open a port is refused', () => {
  for (const [text, url, reason] of [
    ['gossip = { discovery = true } # ours\n', PEER, /comments/],
    ['[gossip]\npeers = [\n  # none yet\n]\n', PEER, /comments/],
    [BEFORE, 'http://127.0.0.1:8081', /its own peer/],
    [BEFORE, 'http://node2.test:8081', /admin port/],
  ] as const) {
    const path = fileWith(text);
    assert.throws(planMark(path, url), reason);
    assert.equal(filesIn(dirname(path)), { 'akamu.toml': text });
  }
});

test.run();
