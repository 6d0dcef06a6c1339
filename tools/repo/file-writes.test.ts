// Only the files listed here may write through node:fs or a volume. All others use the functions in
// io/files that sync, so that no new way of writing escapes the power-cut tests. To add one, first
// check it in server/serve/durable-writes.test.ts.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SHIPPED } from './testing/sources.ts';

/** These store no data, and change no name. */
const READS =
  /^(?:(?:access|close|exists|[fl]?stat|statfs|read|readdir|readFile|readlink|realpath)(?:Sync)?|constants|createReadStream|type .*)$/;

/** The methods of `FileCalls` that change a file without syncing it. */
const VOLUME_WRITES = /\.(?:mkdir|remove|rename|truncate|write)(?=\()/g;

/** The other functions that each file imports, or * for the whole module, and its `VOLUME_WRITES`. */
const WRITERS: Readonly<Record<string, string>> = {
  // The primitives.
  'io/files/durable-files.ts': 'fsyncSync mkdirSync openFile renameSync rmSync writeFileSync',
  'io/files/file-calls.ts': '*',
  'io/files/open-file.ts': 'openSync',
  'io/files/ownership.ts': 'fchmodSync fchownSync fsyncSync mkdirSync openFile',
  'io/files/replace.ts': 'fchmodSync fchownSync fsyncSync openFile renameSync rmSync writeFileSync',
  'io/files/sync.ts': 'fsyncSync openFile',
  // A running node.
  'io/pki/signer/token-pin.ts': 'rmSync writeFileSync',
  'io/store/sql/sqlite-open.ts': 'mkdirSync openSync',
  'server/features/audit/file-sink.ts': 'open openSync',
  'server/features/issuance-log/vote-file.ts':
    'open rename renameSync rmSync writeFile writeFileSync',
  'server/node/journal/directory.ts': '.remove .rename',
  'server/node/journal/file.ts': '.mkdir .remove .rename .truncate',
  // The next start repeats these changes if a power cut has undone them.
  'server/features/ca/key-export.ts': 'rmSync',
  'server/features/cluster/node-secret.ts': 'renameSync',
  'server/features/journal/journal.ts': '.remove',
  // Commands.
  'io/store/sql/backup-checksum.ts': 'appendFileSync open',
  'io/store/sql/sqlite-backup.ts': 'openFile openSync renameSync rmSync',
  'server/cli/config-file.ts': 'writeFileSync',
  'server/cli/new-file.ts': 'createWriteStream openSync renameSync rmSync',
  'server/features/backup/backup-file.ts': 'renameSync',
  'server/features/backup/last-backup.ts': 'utimesSync',
  'server/features/ca/cli/key-export.ts': 'appendFileSync fsyncSync openSync',
  'server/features/installation/backup-time.ts': 'rmSync',
  'server/features/installation/service-access.ts': 'chmodSync',
  'server/features/installation/systemd/program.ts': 'chmodSync copyFileSync renameSync rmSync',
  'server/features/installation/systemd/relocation.ts':
    'chmodSync copyFileSync openSync renameSync rmSync writeFileSync',
  'server/features/installation/systemd/service.ts': 'chmodSync renameSync rmSync',
  'server/features/installation/systemd/system.ts': 'chmodSync mkdirSync',
  'server/features/installation/takeover/takeover.ts': 'rmSync',
  'server/features/issuance-log/auditor/saved-state.ts': 'mkdirSync',
  'server/features/issuance-log/cli/create.ts': 'chownSync',
  // Nothing here has to survive a power cut: sockets, pipes, probes, caches and recordings.
  'io/http/listen.ts': 'chmodSync unlinkSync',
  'io/pki/signer/token-process.ts': 'writeFileSync',
  'server/features/backup/destination.ts': 'rmSync writeFileSync',
  'server/features/backup/restore-plan.ts': 'mkdtempSync rmdirSync',
  'server/host/compile-cache.ts': 'chmodSync mkdirSync',
  'server/recorder.ts': 'mkdirSync openSync unlinkSync writeSync',
  // These open files only to read them.
  'io/dns/hosts-file.ts': 'openFile',
  'io/files/operator-file.ts': 'openSync',
  'io/http/connection-limit.ts': 'open',
};

test('only the known files write through node:fs, and only in the known ways', () => {
  const found = SHIPPED.filter(({ path }) => /^(?:io|server)\//.test(path))
    .map(({ path, text }) => [path, writesIn(text)])
    .filter(([, writes]) => writes !== '');
  assert.equal(
    Object.fromEntries(found.sort()),
    Object.fromEntries(Object.entries(WRITERS).sort()),
  );
});

test('every way to reach node:fs is found', () => {
  const named = `import { type Stats, statSync, writeFileSync as put } from 'node:fs';
import {\n  open,\n  readFile,\n} from 'node:fs/promises';`;
  assert.is(writesIn(named), 'open writeFileSync');
  for (const text of [`import fs from 'fs'`, `(await import("node:fs/promises")).writeFile`])
    assert.is(writesIn(text), '*');
  assert.is(writesIn(`from '../files/volume.ts'; volumeOf(a).rename(a, b);`), '.rename');
});

function writesIn(text: string): string {
  const code = text.replace(/^import type .*$/gm, '');
  const uses = code.matchAll(/(?:import \{([^}]*)\} from )?['"](?:node:)?fs(?:\/promises)?['"]/g);
  const names = [...uses].flatMap(([, list = '*']) => list.split(','));
  const calls = /files\/(?:volume|file-calls)\.ts'/.test(text) && text.match(VOLUME_WRITES);
  if (text.includes("/open-file.ts'")) names.push('openFile');
  return [...names, ...new Set(calls || [])]
    .map((name) => name.trim().split(' as ')[0]!)
    .filter((name) => name !== '' && !READS.test(name))
    .sort()
    .join(' ');
}

test.run();
