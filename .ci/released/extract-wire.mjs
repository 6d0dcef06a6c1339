// Packs the compiled modules of a release that define its schema and its messages, with their
// imports, for sim/release/release.slow.test.ts. See README.md.

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const [root, archive, ...modules] = process.argv.slice(2);
if (modules.length === 0) {
  console.error('usage: extract-wire.mjs BUILT_CHECKOUT ARCHIVE MODULE...');
  process.exit(1);
}
const files = new Set(modules);
for (const file of files) {
  const source = readFileSync(join(root, file), 'utf8');
  for (const [, path] of source.matchAll(/ from '(\.[^']+)'/g))
    files.add(join(dirname(file), path));
}
execFileSync('tar', ['czf', archive, '-C', root, 'package.json', ...[...files].sort()]);
