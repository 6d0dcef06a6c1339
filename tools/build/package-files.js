// Writes the files that a package needs besides the compiled code: the version that was built, and
// the rules for what `npm pack` takes from dist/. Also makes the command executable.

import { spawnSync } from 'node:child_process';
import { chmodSync, existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';

const COMMAND = 'dist/server/main.js';

/** `git archive` replaces this with the commit. npm installs hosted git URLs from such archives. */
const ARCHIVED = '$Format:%H$';

/**
 * `files` in package.json names only folders, because npm 12 turns a pattern there into one rule
 * for each matching file, and then tries every rule on every file.
 */
const PACKING_RULES = `*
!*/
!*.js
!/server/version.txt
.*
*.test.js
*.contract.js
testing/
/sim/bundle.js
`;

export function writePackageFiles() {
  writeIfChanged('dist/server/version.txt', currentVersion());
  writeIfChanged('dist/.npmignore', PACKING_RULES);
  // npm does this only when it installs a package, and a tarball may be unpacked without npm.
  if (existsSync(COMMAND) && !(statSync(COMMAND).mode & 0o100)) chmodSync(COMMAND, 0o755);
}

/** With the commit, if it is known. */
function currentVersion() {
  const { version } = JSON.parse(readFileSync('package.json', 'utf8'));
  // Without --git-dir, a copy of the source inside another repository would report that one's commit.
  const head = spawnSync('git', ['--git-dir=.git', 'rev-parse', 'HEAD'], {
    encoding: 'utf8',
  }).stdout;
  const candidates = [process.env.AKAMU_COMMIT, ARCHIVED, head];
  const commit = candidates.find((text) => /^[0-9a-f]{7}/.test(text ?? ''))?.slice(0, 7);
  return commit === undefined ? String(version) : `${version}+${commit}`;
}

/**
 * A server may be starting from this build, so a current file is left alone.
 * @param {string} path
 * @param {string} text
 */
function writeIfChanged(path, text) {
  if (!existsSync(path) || readFileSync(path, 'utf8') !== text) writeFileSync(path, text);
}
