// A process cannot limit its own young generation, so every command line that starts a server must.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { HEAP_FLAG } from '../rig/akamu-process.ts';
import { ROOT } from './testing/sources.ts';

/** Each pattern captures the options for Node.js. */
const STARTS = {
  'package.json': /"start": "node (.*)main\.js serve/,
  'deploy/akamu.service': /^ExecStart=(.*)main\.js serve/m,
  'deploy/Containerfile': /^ENTRYPOINT (.*)main\.js/m,
  'docs/topics/other-installations.md': /NODE_OPTIONS=(\S+) akamu serve/,
};

for (const [file, pattern] of Object.entries(STARTS)) {
  test(`${file} starts a server with the same heap limit as the benchmarks`, () => {
    const [, options = ''] = pattern.exec(readFileSync(join(ROOT, file), 'utf8')) ?? [];
    assert.ok(options.split(/[ "]/).includes(HEAP_FLAG), `it must pass ${HEAP_FLAG} to Node.js`);
  });
}

test.run();
