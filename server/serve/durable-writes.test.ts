// Every writer of files, at the moment when it reports success: the content and the name must be on
// disk, and each file must have been on disk before the rename that published it. Each write, sync and
// rename is then made to fail in turn, which the writer must report.

import { randomBytes } from 'node:crypto';
import { readFileSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Draft } from '../../core/crdt/record.ts';
import { SCHEMA } from '../../core/modules.ts';
import { NO_ANCESTRY } from '../../core/runtime/journal-ancestry.ts';
import { createNodeFile } from '../../io/files/ownership.ts';
import { replaceFiles } from '../../io/files/replace.ts';
import { ClusterSecret } from '../../io/peer/identity/cluster-secret.ts';
import { readPin } from '../../io/pki/signer/token-pin.ts';
import { parseTokenUri, type TokenUri } from '../../io/pki/signer/token-uri.ts';
import { MIGRATIONS } from '../../io/store/sql/schema.ts';
import { writeBackup } from '../../io/store/sql/sqlite-backup.ts';
import { connectSqlite } from '../../io/store/sql/sqlite-driver.ts';
import { openDatabase } from '../../io/store/sql/sqlite-open.ts';
import { SILENT_LOG } from '../../io/testing/logs.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { withDisk } from '../../io/testing/unsynced.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import { saveCertificates, saveKey } from '../ca/files/save.ts';
import { writeNewFile } from '../cli/new-file.ts';
import { createCas, enter, put } from '../cli/testing/node-directory.ts';
import { rewriteConfig } from '../config/rewrite.ts';
import { AuditFile } from '../features/audit/file-sink.ts';
import { NodeSecret } from '../features/cluster/node-secret.ts';
import { missingFiles, writeFiles } from '../features/cluster/setup/new-node.ts';
import { writeAuditState } from '../features/issuance-log/auditor/saved-state.ts';
import { makeLogKey } from '../features/issuance-log/key-file.ts';
import { VoteFile } from '../features/issuance-log/vote-file.ts';
import { dismissAside, tidyDirectory } from '../node/journal/directory.ts';
import { JournalFile } from '../node/journal/file.ts';
import { headerLine } from '../node/journal/lines.ts';
import { type Location, ownFile } from '../node/journal/sources.ts';
import { JournalWriter, type WriterOptions } from '../node/journal/writer.ts';

allowWarnings(
  'another program has changed',
  'cannot write its journal',
  'cannot write the audit log file',
  'journal/file.ts',
);

/** Reports a failure by throwing, or by returning false. */
type Write = () => unknown;

interface Writer {
  /** The files that are on disk at the start. */
  readonly files?: Readonly<Record<string, string>>;
  /** Returns the write to check. Its own writes count as synced. */
  readonly prepare: () => Write | Promise<Write>;
  /** What each of these files must include after a power cut, or null if it must be missing. */
  readonly leaves: Readonly<Record<string, string | null>>;
  /** The files that it must replace atomically, in this order. See `Disk.renames`. */
  readonly renames?: readonly string[];
  /** Set if it has somewhere else to write, or may fail without a report. */
  readonly survivesFailure?: boolean;
}

const OWNER = { host: 'h', config: 'c', address: 'a', database: 'd' };
const HEADER = { id: 'j', owner: OWNER, caKeyIds: ['ca'], ...NO_ANCESTRY, lost: [] };
const LOCATION: Location = { directories: ['.'], owner: OWNER, role: 'single' };
const REVOCATION: Draft = {
  kind: 'certificate',
  id: '0123abcd',
  fields: { revoked: { at: '000000000001-0000-a', value: 'default 1 0 9000000000000' } },
};
const AUDIT_LINE = { chain: 'a', page: 0, line: 1, atMs: 0, text: 'event' };

const stamp = (count: number) => ({ journal: 'j', boot: 'b', count, atMs: count });
const random = (length: number) => new Uint8Array(randomBytes(length));

const JOURNAL: Record<string, Writer> = {
  'a new journal in a new directory': {
    prepare: () => journalWriter((writer) => writer.rebuild(stamp(1)), { path: 'a/b/j.log' }),
    leaves: { 'a/b/j.log': headerLine(HEADER) },
    renames: ['a/b/j.log'],
  },
  'a withdrawal': {
    prepare: () => runningWriter((writer) => writer.append([REVOCATION], stamp(2))),
    leaves: { 'j.log': REVOCATION.id },
  },
  'an amended header': {
    prepare: () => runningWriter((writer) => writer.amend({ held: ['held-journal'] })),
    leaves: { 'j.log': 'held-journal' },
    renames: ['j.log'],
  },
  'a journal that is repaired': {
    prepare: async () => {
      const write = await runningWriter((writer) => writer.verify());
      put({ 'j.log': 'damaged\n' });
      return write;
    },
    leaves: { 'j.log': headerLine(HEADER) },
    renames: ['j.log'],
  },
  'a journal that replaces another': {
    files: { 'j.log': headerLine({ ...HEADER, id: 'old' }) },
    prepare: () => journalWriter((writer) => writer.rebuild(stamp(1))),
    leaves: { 'j.old.earlier': '"old"', 'j.log': headerLine(HEADER) },
    renames: ['j.old.earlier', 'j.log'],
  },
  'the note that a journal was missing': {
    prepare: () => journalWriter((writer) => writer.rebuild(stamp(1)), { missingSinceMs: 7 }),
    leaves: { 'j.7.missing': '' },
    renames: ['j.log'],
  },
  'a compaction, with an entry that is appended meanwhile': {
    files: { 'j.log': '' },
    prepare: () => () => {
      const file = new JournalFile('j.log');
      file.resume({ bytes: 0, entryBytes: 0 });
      const read = () => file.append('meanwhile\n').then(() => Array(2001).fill(REVOCATION));
      return file.replace(
        () => 'header\n',
        read,
        () => 'trailer\n',
      );
    },
    leaves: { 'j.log': 'meanwhile\ntrailer\n' },
    renames: ['j.log'],
  },
  'the accepted note of a missing journal': {
    files: { 'j.7.missing': '' },
    prepare: () => () => dismissAside({ file: 'j.7.missing', reason: 'missing', sinceMs: 7 }),
    leaves: { 'j.7.missing': null },
  },
  'the accepted copy of a damaged journal': {
    files: { 'j.7.damaged': 'copy' },
    prepare: () => () => dismissAside({ file: 'j.7.damaged', reason: 'damaged', sinceMs: 7 }),
    leaves: { 'j.7.damaged.accepted': 'copy' },
    renames: ['j.7.damaged.accepted'],
  },
  'the new name of a finding': {
    files: { 'former.7.damaged': 'copy' },
    prepare: () => {
      const replay = [{ file: 'former.log', owner: OWNER, missing: [] }];
      const sources = { replay, hold: [], obsolete: [], ancestry: NO_ANCESTRY };
      return () => tidyDirectory(LOCATION, sources as never);
    },
    leaves: { [ownFile(LOCATION).replace(/log$/, '7.damaged')]: 'copy' },
    renames: [ownFile(LOCATION).replace(/log$/, '7.damaged')],
  },
};

const NODE: Record<string, Writer> = {
  'a vote': {
    files: { 'log-votes': 'n 1 log\n' },
    prepare: () => () => new VoteFile('.', 'log').write('n 2\n'),
    leaves: { 'log-votes': 'n 2 log\n' },
    renames: ['log-votes'],
  },
  'the claim of a vote file, after the test that it is writable': {
    files: { 'log-votes': 'n 1\n' },
    prepare: () => () => {
      const votes = new VoteFile('.', 'log');
      votes.requireWritable();
      return votes.claim();
    },
    leaves: { 'log-votes': 'n 1 log\n' },
    renames: ['log-votes', 'log-votes'],
  },
  "the issuance log's key": {
    prepare: () => () => makeLogKey('log/key.pem', 'n', random),
    leaves: { 'log/key.pem': 'PRIVATE KEY', 'log/log-votes': 'n 0' },
    renames: ['log/log-votes', 'log/key.pem'],
  },
  'a new CA': {
    files: { 'akamu.toml': '' },
    prepare: () => createCas,
    leaves: { 'data/ca/key.pem': 'PRIVATE KEY', 'data/ca/cert.pem': 'CERTIFICATE' },
    renames: ['root-key', 'root', 'key', 'cert'].map((name) => `data/ca/${name}.pem`),
  },
  'a new cluster secret': {
    prepare: () => () => nodeSecret().save(),
    leaves: { 'a/secret.pem': 'CLUSTER SECRET' },
    renames: ['a/secret.pem'],
  },
  'a cluster secret that replaces the saved one': {
    prepare: () => {
      const secret = nodeSecret();
      secret.save();
      return () => secret.save(secret.current);
    },
    leaves: { 'a/secret.pem': 'CLUSTER SECRET' },
    renames: ['a/secret.pem'],
  },
  'an edit of the config file': {
    files: { 'akamu.toml': 'old' },
    prepare: () => () => rewriteConfig('akamu.toml', 'old', 'new'),
    leaves: { 'akamu.toml': 'new' },
    renames: ['akamu.toml'],
  },
  'the first line of an audit file': {
    prepare: () => () => new AuditFile('audit', SILENT_LOG).take([AUDIT_LINE]),
    leaves: { audit: 'event\n' },
  },
  'an audit line after a rotation, behind a link': {
    files: { 'logs/audit': '' },
    prepare: async () => {
      symlinkSync('logs/audit', 'link');
      const sink = new AuditFile('link', SILENT_LOG);
      await sink.take([AUDIT_LINE]);
      renameSync('logs/audit', 'logs/audit.1');
      return () => sink.take([AUDIT_LINE]);
    },
    leaves: { 'logs/audit': 'event\n' },
  },
  'an audit line in a file that a crash left behind': {
    prepare: () => () => {
      put({ audit: 'earlier\n' });
      return new AuditFile('audit', SILENT_LOG).take([AUDIT_LINE]);
    },
    leaves: { audit: 'event\n' },
  },
  'the marker of a rejected PIN': {
    files: { pin: '1234' },
    prepare: () => {
      const uri = parseTokenUri(
        `pkcs11:object=a?module-path=/a.so&pin-source=${process.cwd()}/pin`,
      );
      const pin = readPin(uri as TokenUri)!;
      return () => pin.reject('wrong');
    },
    leaves: {},
    survivesFailure: true,
  },
  'a new SQLite database in a new directory': {
    prepare: () => () => openDatabase('a/b/akamu.db').release(),
    leaves: { 'a/b/akamu.db': '' },
  },
};

const COMMANDS: Record<string, Writer> = {
  'a backup': {
    prepare: () => {
      const connection = connectSqlite('akamu.db');
      connection.exec(MIGRATIONS[0]!.sqlite.join(';'));
      connection.close();
      const database = readFileSync('akamu.db');
      return () => writeBackup('backup', undefined, async (file) => writeFileSync(file, database));
    },
    leaves: { backup: 'SQLite' },
    renames: ['backup'],
  },
  'an export': {
    prepare: () => () => writeNewFile('export', Readable.from(['text'])),
    leaves: { export: 'text' },
    renames: ['export'],
  },
  'a restored file with its mode': {
    prepare: () => () => {
      const former = { mode: 0o750, uid: 0, gid: 0 };
      createNodeFile({ path: 'a/b/key', content: 'key', mode: 0o600 }, () => former);
    },
    leaves: { 'a/b/key': 'key' },
    renames: ['a/b/key'],
  },
  'a set of files in two directories': {
    files: { 'a/cert': 'old', 'b/key': 'old' },
    prepare: () => () =>
      replaceFiles({ path: 'a/cert', content: 'new' }, { path: 'b/key', content: 'new' }),
    leaves: { 'a/cert': 'new', 'b/key': 'new' },
    renames: ['a/cert', 'b/key before a/cert'],
  },
  'the keys and certificates of a CA': {
    files: { old: 'old' },
    prepare: () => () => {
      for (const owner of ['server', 'operator'] as const)
        saveKey(`${owner}/key`, 'key', owner, '');
      for (const path of ['old', 'new']) saveCertificates(path, 'chain', '');
    },
    leaves: { 'server/key': 'key', 'operator/key': 'key', old: 'chain', new: 'chain' },
    renames: ['server/key', 'operator/key', 'old', 'new'],
  },
  'the files of an invitation, one of which was just copied by hand': {
    prepare: () => () => {
      put({ 'data/copied': 'key' });
      const files = ['data/copied', 'data/ca/key'].map((path) => ({ path, content: btoa('key') }));
      writeFiles(missingFiles({ files } as never));
    },
    leaves: { 'data/copied': 'key', 'data/ca/key': 'key' },
    renames: ['data/ca/key'],
  },
  "an auditor's state": {
    prepare: () => () =>
      writeAuditState('a/b/state', { size: 0, hash: random(32), note: 'checkpoint', edge: [] }),
    leaves: { 'a/b/state': 'checkpoint' },
    renames: ['a/b/state'],
  },
};

const home = process.cwd();
const opened: JournalWriter[] = [];
test.after.each(() => process.chdir(home));

for (const [name, writer] of Object.entries({ ...JOURNAL, ...NODE, ...COMMANDS })) {
  test(`${name}: success means that it is on disk`, async () => {
    const { leaves, renames = [], survivesFailure } = writer;
    const run = await attempt(writer);
    assert.equal([run.failure, run.unsynced], [undefined, []]);
    assert.equal(run.renames, renames);
    for (const [path, text] of Object.entries(leaves)) {
      const saved = run.saved[path];
      const holds = text === null ? saved === undefined : saved?.includes(text);
      assert.ok(holds, `a power cut must not undo the change of ${path}`);
    }
    for (const [index, call] of survivesFailure ? [] : run.calls.entries()) {
      const { failure } = await attempt(writer, index);
      assert.ok(failure, `a failure of call ${index}, ${call}, must be reported`);
    }
  });
}

/** Runs the writer in a new directory, and returns the state of the disk when it has finished. */
async function attempt({ files, prepare }: Writer, failing = -1) {
  enter(tempDir(), files);
  const write = await prepare();
  const run = await withDisk('.', { failing, databases: /\.db/ }, async (disk) => {
    let failure: unknown;
    try {
      if ((await write()) === false) failure = 'refused';
    } catch (error) {
      failure = error;
    }
    const [calls, renames] = [[...disk.calls], [...disk.renames]];
    return { failure, calls, renames, unsynced: disk.unsynced(), saved: disk.afterPowerCut() };
  });
  for (const writer of opened.splice(0)) await writer.close();
  return run;
}

type JournalWork = (writer: JournalWriter) => Promise<void>;

/** A journal never rejects, but has an error. */
function journalWriter(work: JournalWork, more: Partial<WriterOptions> = {}): Write {
  // The scan never ends, so that nothing is appended in the background.
  const store = { select: () => new Promise<never>(() => {}) };
  const options = {
    schema: SCHEMA,
    path: 'j.log',
    store,
    log: SILENT_LOG,
    trustedMs: () => 0,
    ...more,
  };
  const writer = new JournalWriter(options, HEADER, new Map());
  opened.push(writer);
  return () => work(writer).then(() => writer.error === undefined);
}

async function runningWriter(work: JournalWork): Promise<Write> {
  const write = journalWriter(work);
  await opened.at(-1)!.rebuild(stamp(1));
  return write;
}

function nodeSecret(): NodeSecret {
  return new NodeSecret('a/secret.pem', { secret: ClusterSecret.of(random(32)), caKeyIds: ['ca'] });
}

test.run();
