// The version that a build reports.

import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';

/** `git archive` replaces this with the commit. npm installs hosted git URLs from such archives. */
const ARCHIVED = '$Format:%H$';

/** With the commit, if it is known. */
export function currentVersion(): string {
  const { version } = JSON.parse(readFileSync('package.json', 'utf8'));
  // Without --git-dir, a copy of the source inside another repository would report that one's commit.
  const head = spawnSync('git', ['--git-dir=.git', 'rev-parse', 'HEAD'], {
    encoding: 'utf8',
  }).stdout;
  const candidates = [process.env['AKAMU_COMMIT'], ARCHIVED, head];
  const commit = candidates.find((text) => /^[0-9a-f]{7}/.test(text ?? ''))?.slice(0, 7);
  return commit === undefined ? String(version) : `${version}+${commit}`;
}
