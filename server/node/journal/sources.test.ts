// Which files count as journals, and what is read from them and from a running node's memory.

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { errorMessage } from '../../../core/lib/errors.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { VolumeError } from '../../../io/files/volume.ts';
import { throwSystemError } from '../../../io/testing/builtin-stub.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { NO_LINEAGE } from './lineage.ts';
import { emptySummary } from './reader.ts';
import {
  chooseSources,
  type Location,
  ownFile,
  readSources,
  scanJournals,
  withMemory,
} from './sources.ts';
import { blockedKey, HEADER, idsOf, journalText, OWNER, stamp } from './testing/samples.ts';
import { ScriptedDisk } from './testing/scripted-disk.ts';

const LINEAGE = { ...NO_LINEAGE, named: stamp(1) };
let location: Location;
let disk: ScriptedDisk;

const scan = () => scanJournals(location, HEADER.caKeyIds);
const otherFile = (digit: number) =>
  join(location.directories[0], `journal-${`${digit}`.repeat(12)}.log`);

test.before.each(() => {
  location = { directories: [tempDir(), join(tempDir(), 'absent')], owner: OWNER, role: 'single' };
  disk = new ScriptedDisk();
});
test.after.each(() => disk.detach());

test("a file counts if it is this CA's, and its header, stamp or name identifies it", async () => {
  writeFileSync(otherFile(0), journalText({ id: 'foreign', caKeyIds: ['other'] }));
  writeFileSync(otherFile(1), `x${journalText({ id: 'stamped' })}`);
  writeFileSync(otherFile(2), 'garbage\n');
  writeFileSync(ownFile(location), 'garbage\n');
  assert.equal(chooseSources(await scan(), LINEAGE).seen.toSorted(), ['j', 'stamped']);
});

test("another node's unreadable file is an error only if a journal is missing", async () => {
  mkdirSync(otherFile(0));
  const errorOf = async () => chooseSources(await scan(), LINEAGE).error;
  assert.match((await errorOf())!, 'not a regular file');
  writeFileSync(ownFile(location), journalText({ held: ['an/old marker'] }));
  assert.is(await errorOf(), undefined);
  writeFileSync(ownFile(location), journalText({ held: ['absent'] }));
  assert.match((await errorOf())!, 'not a regular file');
});

test("a scan fails if the node's own file, a directory or a volume cannot be read", async () => {
  const failure = () => scan().then(() => 'scanned', errorMessage);
  writeFileSync(otherFile(0), '');
  disk.before = { open: () => Promise.reject(new VolumeError('hangs')) };
  assert.is(await failure(), 'hangs');
  disk.before = { readdir: () => throwSystemError('EACCES') };
  assert.match(await failure(), 'permission denied');
  disk.before = {};
  mkdirSync(ownFile(location));
  assert.match(await failure(), 'not a regular file');
});

test("entries in memory are joined with the node's file, if that is the same journal", async () => {
  const entries = new Map([['key', blockedKey('unsaved')]]);
  const memory = { ...emptySummary(), header: HEADER, entries, stamp: stamp(1) };
  for (const [text, ids, damaged] of [
    [undefined, ['unsaved'], 0],
    [journalText({}), ['unsaved', 'old'], 0],
    [`${journalText({})}torn`, ['unsaved', 'old'], 1],
    [journalText({ caKeyIds: ['other'] }), ['unsaved'], 0],
  ] as const) {
    if (text !== undefined) writeFileSync(ownFile(location), text);
    const { replay } = chooseSources(withMemory(await scan(), memory), LINEAGE);
    const contents = await readSources(SCHEMA, replay);
    assert.equal([idsOf(contents.entries), contents.damaged.length], [ids, damaged]);
  }
});

test.run();
