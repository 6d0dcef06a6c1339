// Compiles the program into dist/: `node bench/build.js`. With `--clean` it begins with nothing, so that a
// package never has a file whose source is gone.
// Without the compiler, what was compiled before is kept for running, but never packed.
// Never here: anything that needs an installed package, since some may be missing.

import { spawnSync } from 'node:child_process';
import { existsSync, rmSync } from 'node:fs';

process.chdir(`${import.meta.dirname}/..`);
process.exitCode = existsSync('node_modules/typescript') ? compile() : explain();

function compile() {
  if (process.argv.includes('--clean')) rmSync('dist', { recursive: true, force: true });
  const { status } = spawnSync('node_modules/.bin/tsc', ['-b'], { stdio: 'inherit' });
  return status ?? 1;
}

/** npm says in `npm_command` what was asked of it: `ci`, `start`, `pack` and so on. */
function explain() {
  const { npm_command: asked = '' } = process.env;
  const isPacking = ['pack', 'publish'].includes(asked);
  const isInstalling = ['ci', 'install'].includes(asked);
  const isKept = existsSync('dist/server/main.js') && !isPacking;
  process.stderr.write(`
Akamu was ${isKept ? 'compiled before, and is left as it is' : 'not compiled'}: there is no TypeScript here.
NODE_ENV=production and --omit=dev leave it out.
  = fix: npm ci --include=dev
    Once Akamu is compiled, npm prune --omit=dev takes out what only compiles.

`);
  return isKept || isInstalling ? 0 : 1;
}
