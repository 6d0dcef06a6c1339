// Bundles the program into dist/: `node tools/build.js`. It checks no types; `npm run check` does.
// Without esbuild, an earlier build is kept for running, but never packed.
// Never here: TypeScript or a static import of it, since an old Node.js must get as far as the error.

import { existsSync, readFileSync } from 'node:fs';

process.chdir(`${import.meta.dirname}/..`);
requireNode();
process.exitCode = existsSync('node_modules/esbuild') ? await build() : explain();

/** A server may be running from the earlier build, and could not start again from this one. */
function requireNode() {
  const oldest = JSON.parse(readFileSync('package.json', 'utf8')).engines.node.replace('>=', '');
  if (Number.parseInt(process.versions.node, 10) >= Number(oldest)) return;
  console.error(`Akamu needs Node.js ${oldest} or later, so it was not built
  ${process.execPath} is version ${process.versions.node}
  fix: install a newer Node.js, and run npm ci`);
  process.exit(1);
}

async function build() {
  try {
    await import('./build/main.ts');
    return 0;
  } catch (error) {
    const { message, code } = /** @type {NodeJS.ErrnoException} */ (error);
    console.error(`Akamu was not built: ${message}`);
    if (code === 'EACCES') {
      console.error('  fix: build as the user who owns that file, or change its owner with chown');
    }
    return 1;
  }
}

function explain() {
  // npm sets these to its command, such as `ci` or `pack`, and to the name of the script.
  const { npm_command: command = '', npm_lifecycle_event: script } = process.env;
  const isInstalling = ['ci', 'install'].includes(command);
  // With ignore-scripts, only a failure of `npm run build` keeps an earlier build from being packed.
  const needsNewBuild = script === 'build' || ['pack', 'publish'].includes(command);
  const isKept = existsSync('dist/server/main.js') && !needsNewBuild;
  process.stderr.write(`
Akamu was ${isKept ? 'built before, and is left as it is' : 'not built'}: esbuild is not installed.
NODE_ENV=production and --omit=dev leave it out.
  fix: npm ci --include=dev
    Once Akamu is built, npm prune --omit=dev --no-save removes the build tools.

`);
  return isKept || isInstalling ? 0 : 1;
}
