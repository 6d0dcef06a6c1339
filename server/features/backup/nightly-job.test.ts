// The commands of deploy/akamu-backup.service, on file systems that lack a feature.
// .ci/stages/systemd runs the unit.

import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skipIf } from '../../../core/testing/skip.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';

const UNIT = readFileSync('deploy/akamu-backup.service', 'utf8');
const COMMANDS = UNIT.match(/(?<=^ExecStart=).*/gm)!.map((line) => line.replace(/([$%])\1/g, '$1'));
const OLDER = ['akamu-2020-01-01T000000Z.backup', 'akamu-2020-01-02T000000Z.backup'];
const BACKUP = 'umask 077; echo data >new; mv new akamu.backup';

const hasCoreutils = String(spawnSync('sync', ['--version']).stdout).includes('GNU');
const jobTest = skipIf(test, hasCoreutils ? undefined : 'needs GNU coreutils');

/** Runs the job with these scripts in place of the programs. It keeps two dated backups. */
function runJob(programs: Record<string, string>) {
  const [directory, bin] = [tempDir(), tempDir()];
  for (const [name, script] of Object.entries({ akamu: BACKUP, ...programs }))
    writeFileSync(join(bin, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  for (const name of OLDER) writeFileSync(join(directory, name), 'older');
  const env = { PATH: `${bin}:${process.env['PATH']}`, KEEP: '2' };
  const { status } = spawnSync('sh', ['-ec', COMMANDS.join('\n')], { cwd: directory, env });
  const dated = readdirSync(directory).filter((name) => name.endsWith('Z.backup'));
  const paths = dated.sort().map((name) => join(directory, name));
  const contents = paths.map((path) => readFileSync(path, 'utf8').trim());
  return { status, contents, newest: statSync(paths.at(-1)!) };
}

const failToSync = (path: string, error: string) =>
  `[ "$1" != ${path} ] || { echo "sync: error syncing '$1': ${error}" >&2; exit 1; }`;

jobTest('the dated backup is a hard link, or a private copy where there are none', () => {
  for (const [programs, links] of [
    [{}, 2],
    [{ ln: 'exit 1' }, 1],
  ] as const) {
    const { status, contents, newest } = runJob(programs);
    assert.equal([status, contents], [0, ['older', 'data']]);
    assert.equal([newest.nlink, newest.mode & 0o777], [links, 0o600]);
  }
});

jobTest('a directory that cannot be synced is tolerated for EINVAL only', () => {
  assert.is(runJob({ sync: failToSync('.', 'Invalid argument') }).status, 0);
  const { status, contents } = runJob({ sync: failToSync('.', 'Input/output error') });
  assert.equal([status, contents], [1, ['older', 'older', 'data']]);
});

jobTest('a backup, a copy or a sync that fails adds no dated backup, and deletes none', () => {
  for (const programs of [
    { akamu: 'exit 1' },
    { ln: 'exit 1', cp: 'echo part >"$2"; exit 1' },
    { sync: failToSync('akamu.dated', 'Invalid argument') },
  ]) {
    const { status, contents } = runJob(programs);
    assert.equal([status, contents], [1, ['older', 'older']]);
  }
});

test.run();
