import { readdirSync, writeFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { NO_ANCESTRY } from '../../../core/runtime/journal-ancestry.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { tidyDirectory } from './directory.ts';
import { movedPath } from './file.ts';
import { type Location, ownFile } from './sources.ts';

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

test.run();
