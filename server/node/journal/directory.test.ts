import { readdirSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { NO_ANCESTRY } from '../../../core/runtime/journal-ancestry.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { tidyDirectory } from './directory.ts';
import { movedPath, stemOf } from './file.ts';
import { type Location, ownFile } from './sources.ts';
import { OWNER } from './testing/samples.ts';

test('a held journal is kept even if it has moved to the path of an obsolete copy', async () => {
  const owner = { host: 'host', config: '/akamu.toml', address: ':443', database: '/akamu.db' };
  const location: Location = { directories: [tempDir()], owner, role: 'single' };
  const own = ownFile(location);
  const held = movedPath(own, 'held');
  const merged = movedPath(own, 'merged');
  for (const file of [held, merged]) writeFileSync(file, '');
  const sources = {
    replay: [],
    ancestry: NO_ANCESTRY,
    hold: [{ file: own, place: 'own', journal: 'held', owner }],
    obsolete: [
      { file: held, place: 'moved', journal: 'held', owner },
      { file: merged, place: 'moved', journal: 'merged', owner },
    ],
  };
  await tidyDirectory(location, sources as never);
  assert.equal(readdirSync(dirname(own)), [basename(held)]);
});

/** In file names, OWN stands for the stem of the node's own journal. */
async function tidied(names: string, sources: object): Promise<string> {
  const location: Location = { directories: [tempDir()], owner: OWNER, role: 'single' };
  const [directory] = location.directories;
  const own = basename(stemOf(ownFile(location)));
  const pathOf = (name: string) => join(directory, name.replace('OWN', own));
  for (const name of names.split(' ')) writeFileSync(pathOf(name), '');
  const all = { replay: [], hold: [], obsolete: [], ancestry: NO_ANCESTRY, ...sources };
  const withPaths = (key: string, value: string) => (key === 'file' ? pathOf(value) : value);
  await tidyDirectory(location, JSON.parse(JSON.stringify(all), withPaths));
  const left = readdirSync(directory).map((name) => name.replace(own, 'OWN'));
  return left.sort().join(' ');
}

test('findings follow a renamed node, and a missing journal is reported until it is found', async () => {
  const old = { file: 'old.log', place: 'other', journal: 'k', owner: OWNER, missing: [] };
  const stranger = { ...old, owner: { ...OWNER, database: 'other' } };
  const missed = { ...old, missing: ['m'] };
  const stillMissing = { ...NO_ANCESTRY, missing: ['m'] };
  const cases: readonly (readonly [before: string, sources: object, after?: string])[] = [
    ['old.1.damaged', { replay: [old] }, 'OWN.1.damaged'],
    ['old.1.damaged', { replay: [stranger] }],
    ['OWN.1.damaged OWN.2.missing', {}, 'OWN.1.damaged'],
    ['OWN.2.missing', { isMissing: true }],
    ['OWN.2.missing', { replay: [old] }],
    ['OWN.2.missing', { replay: [missed] }, ''],
    ['OWN.2.missing', { replay: [missed], ancestry: stillMissing }],
    ['old.log', { hold: [old] }],
    ['old.log', { obsolete: [old] }, ''],
    ['OWN.k.earlier OWN.log', { obsolete: [{ ...old, file: 'OWN.log', place: 'own' }] }, 'OWN.log'],
  ];
  for (const [before, sources, after = before] of cases)
    assert.is(await tidied(before, sources), after, JSON.stringify(sources));
});

test.run();
