// The manual's commands that take the root key offline, with stand-ins for the medium and Docker.
// The stages `systemd` and `containers` run them before a real power cut.

import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { ROOT } from './testing/sources.ts';

/** The directory `synced` has what would survive a power cut. */
const SETUP = `node=akamu ca=data/ca
mkdir -p $ca medium synced
echo key > $ca/root-key.pem
mountpoint() { true; }
sync() { cp "$1" synced; }
docker() {
  if [ $1 = cp ]; then cp "\${2#*:}" "$3"; return; fi
  [ $2 != -i ] || shift
  shift 2
  "$@"
}`;

const FAULTS = {
  'the medium is not mounted': 'mountpoint() { false; }',
  'the copy cannot be synced': 'sync() { false; }',
  'the medium has another key': 'echo other > medium/root-key.pem',
};

/** Returns the directories that have the key afterwards. */
function paste(page: string, fault = ''): readonly string[] {
  const text = readFileSync(join(ROOT, page), 'utf8');
  const [, block] = /# Take the root key offline\n.*?```sh\n(.*?)```/s.exec(text)!;
  const commands = block!.replaceAll('/var/lib/akamu/', '').replaceAll('/media/safe', 'medium');
  const cwd = tempDir();
  spawnSync('sh', ['-c', [SETUP, fault, commands].join('\n')], { cwd });
  return ['data/ca', 'synced'].filter((directory) => {
    const file = join(cwd, directory, 'root-key.pem');
    return existsSync(file) && readFileSync(file, 'utf8') === 'key\n';
  });
}

for (const page of ['docs/guide/keys.md', 'docs/topics/containers.md']) {
  test(`${page} syncs the copy of the root key, and deletes the original`, () => {
    assert.equal(paste(page), ['synced']);
  });

  for (const [situation, fault] of Object.entries(FAULTS)) {
    test(`${page} keeps the root key if ${situation}`, () => {
      assert.equal(paste(page, fault), ['data/ca']);
    });
  }
}

test.run();
