import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type Explained, toExplanation } from '../../../core/lib/explanation.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { unprivileged } from '../../../io/testing/unprivileged.ts';
import type { Config } from '../../config/config.ts';
import { readMarker } from './marker.ts';

const CONTEXT = 'cannot check the database for lost revocations';
const fix = 'give the user that runs akamu read access';

async function readDamagedMarker(directoryMode: number, fileMode: number) {
  const directory = tempDir();
  const file = join(directory, 'marker-00000000.json');
  writeFileSync(file, '{}');
  chmodSync(file, fileMode);
  chmodSync(directory, directoryMode);
  const server = { clusterSecretFile: join(directory, 'cluster-secret.pem') };
  const config = { listenAddr: '127.0.0.1:1', server } as Config;
  const warnings: Explained[] = [];
  await unprivileged(() => readMarker(config, [], (warning) => warnings.push(warning)));
  chmodSync(directory, 0o700);
  return { directory, file, warnings: warnings.map(toExplanation) };
}

test('an unreadable marker gets advice about permissions', async () => {
  const { file, warnings } = await readDamagedMarker(0o755, 0o000);
  assert.equal(warnings, [{ problem: `${CONTEXT}: ${file}: permission denied`, fix }]);
});

test('a directory that cannot be listed is named instead of the marker', async () => {
  const { directory, warnings } = await readDamagedMarker(0o111, 0o644);
  assert.equal(warnings, [{ problem: `${CONTEXT}: ${directory}: permission denied`, fix }]);
});

test('a damaged marker gets no advice about permissions', async () => {
  const { file, warnings } = await readDamagedMarker(0o755, 0o644);
  assert.equal(warnings, [{ problem: `${CONTEXT}: ${file}: unknown format` }]);
});

test.run();
