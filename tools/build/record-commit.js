// Records the commit that is being built, for `akamu --version`. The file is empty if it is unknown.

import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';

const FILE = 'dist/server/commit.txt';
/** `git archive` replaces this with the commit. npm installs hosted git URLs from such archives. */
const ARCHIVED = '$Format:%H$';

export function recordCommit() {
  // Without --git-dir, a copy of the source inside another repository would report that one's commit.
  const head = spawnSync('git', ['--git-dir=.git', 'rev-parse', 'HEAD'], {
    encoding: 'utf8',
  }).stdout;
  const candidates = [process.env.AKAMU_COMMIT, ARCHIVED, head];
  const commit = candidates.find((text) => /^[0-9a-f]{7}/.test(text ?? ''))?.slice(0, 7) ?? '';

  // A server may be starting from this build, so leave the file alone unless it changes.
  if (!existsSync(FILE) || readFileSync(FILE, 'utf8') !== commit) writeFileSync(FILE, commit);
}
