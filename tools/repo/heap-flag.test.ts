// A process cannot limit its own young generation or its memory pools, so whatever starts a server must.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { ENTRY_POINT, memoryLimitsOf } from '../rig/akamu-process.ts';
import { ROOT } from './testing/sources.ts';

/** Each pattern captures the options for Node.js. */
const STARTS = {
  'deploy/akamu.service': /^ExecStart=(.*)main\.js serve/m,
  'deploy/Containerfile': /^ENTRYPOINT (.*)main\.js/m,
  'docs/topics/other-installations.md': /NODE_OPTIONS=(\S+) akamu serve/,
};

const { flags, environment } = memoryLimitsOf(ENTRY_POINT);

for (const [file, pattern] of Object.entries(STARTS)) {
  test(`${file} starts a server with the same memory limits as the benchmarks`, () => {
    const text = readFileSync(join(ROOT, file), 'utf8');
    const [, options = ''] = pattern.exec(text) ?? [];
    assert.ok(options.split(/[ "]/).includes(flags[0]!), `it must pass ${flags} to Node.js`);
    assert.match(text, `MALLOC_ARENA_MAX=${environment['MALLOC_ARENA_MAX']}`);
  });
}

test.run();
