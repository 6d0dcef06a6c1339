// The advice when a node has lost only its journal.

import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { unwritable } from '../../node/journal/failures.ts';
import { fixSuite, shell, singleNode } from '../../testing/fixes.ts';

const test = fixSuite();

test('the advice for a deleted journal holds with and without a restore', async () => {
  allowWarnings('journal-replaced');
  const node = await (await singleNode()).start();
  await shell(node, 'akamu cert create www.example.com');
  await node.stop();
  const directory = join(node.data, 'ca');
  for (const name of readdirSync(directory))
    if (name.startsWith('journal-')) rmSync(join(directory, name));
  const { health } = (await node.start()).server;
  await health.refresh();
  const { fix } = health.findings.find(({ code }) => code === 'journal-replaced')!;
  assert.match(
    fix,
    /^after a restore, .* If only the journal was lost, there is nothing to repair/,
  );
  assert.match(unwritable('ENOENT').fix!, /^if its directory was deleted, restart/);
});

test.run();
