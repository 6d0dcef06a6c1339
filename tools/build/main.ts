// Brings dist/ up to date. It compares contents, because a rename or a copy keeps a file's timestamps.
// Invariant: a build that fails to compile, or has nothing to do, writes nothing.

import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { dirname, resolve, sep } from 'node:path';
import { bundleAll } from './bundle.ts';
import { isTestCode } from './test-code.ts';
import { currentVersion } from './version.ts';

const INPUTS = [
  '{core,io,server,sim,tools/build}/**/*.ts',
  'node_modules/{*,@*/*}/package.json',
  'tsconfig.base.json',
];
/** Other files in dist/ are not the build's to delete. */
const OUTPUTS = 'dist/**/*.{js,js.map}';
const DIGEST = 'dist/digest.txt';
const COMMAND = 'dist/server/main.js';

const inputs = digestOf(INPUTS);
// The digest covers the outputs too, since the build of another commit may overwrite them.
if (!holds(DIGEST, inputs + digestOf(OUTPUTS))) {
  const files = await bundleAll();
  for (const path of fs.globSync(OUTPUTS)) if (!files.has(resolve(path))) fs.rmSync(path);
  for (const [path, text] of files) write(path, text);
  // npm does this only when it installs a package, and a tarball may be unpacked without npm.
  fs.chmodSync(COMMAND, 0o755);
  write(DIGEST, inputs + digestOf(OUTPUTS));
}
write('dist/server/version.txt', currentVersion());

function digestOf(patterns: string | readonly string[]): string {
  const digest = createHash('sha256');
  for (const path of fs.globSync(patterns).sort()) {
    if (!isTestCode(path.replaceAll(sep, '/'))) digest.update(path).update(fs.readFileSync(path));
  }
  return digest.digest('hex');
}

/** A server may be starting from this build, so a current file is left alone. */
function write(path: string, text: string): void {
  if (holds(path, text)) return;
  fs.mkdirSync(dirname(path), { recursive: true });
  fs.writeFileSync(path, text);
}

function holds(path: string, text: string): boolean {
  return fs.existsSync(path) && fs.readFileSync(path, 'utf8') === text;
}
