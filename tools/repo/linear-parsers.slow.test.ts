// Every parser of outside text must do linear work. Add a new one, with a sample, to
// testing/text-parsers.ts or testing/binary-parsers.ts.

import { fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SEED } from './testing/growth.ts';
import type { Report } from './testing/measure-parsers.ts';
import { ROOT, SHIPPED } from './testing/sources.ts';

/** An exported function that is named like a parser and takes text or bytes, but not a file name. */
const PARSER =
  /^export (?:async )?function ((?:read|parse|decode|from|unpack|scan)\w*)\(\s*(?!\w*[fF]ile|path|label)\w+: (?:string|Uint8Array|Buffer)\b/gm;

let report: Report;

test.before(async () => {
  const program = new URL('./testing/measure-parsers.ts', import.meta.url);
  // The optimizing compilers run in the background, and lose the counts of calls that they inline.
  const child = fork(program, [String(SEED)], { execArgv: ['--no-opt', '--no-maglev'] });
  child.once('message', (message: Report) => (report = message));
  assert.equal(await once(child, 'close'), [0, null]);
});

test('the meter finds quadratic loops, searches, copies and arithmetic', () => {
  const names = report.planted.map((line) => line.split(':')[0]);
  assert.equal([...new Set(names)], ['loop', 'search', 'copy', 'rescan', 'arithmetic']);
});

test('every parser accepts its sample', () => {
  assert.equal(report.rejectedSamples, []);
});

test('every parser does linear work', () => {
  assert.equal(report.superlinear, []);
});

test('every exported parser is reached by a sample in text-parsers.ts or binary-parsers.ts', () => {
  const exported = SHIPPED.filter(({ path }) => /^(?:core|io|server)\//.test(path)).flatMap(
    ({ path, text }) => {
      const url = pathToFileURL(join(ROOT, path));
      return [...text.matchAll(PARSER)].map(([, name]) => `${url}#${name}`);
    },
  );
  assert.ok(exported.length > 50, 'the parsers were found');
  assert.equal(
    exported.filter((name) => !report.called.includes(name)),
    [],
  );
});

test.run();
