// `--hunt` reports a probe as never reached only if the table of marks lists it.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { MARKS } from '../../sim/check/marks.ts';
import { SHIPPED } from './testing/sources.ts';

test('the table of marks lists every mark that the code names literally', () => {
  const emitted = SHIPPED.filter(({ path }) => /^(?:core|sim)\//.test(path)).flatMap(({ text }) => {
    const calls = text.matchAll(/\.mark\(\s*(?:[^;`?()]*\?\s*)?'([^']+)'(?:\s*:\s*'([^']+)')?/g);
    return [...calls].flatMap((call) => call.slice(1).filter((name) => name !== undefined));
  });
  assert.ok(emitted.length > 40, `${emitted.length} marks`);
  assert.equal(
    emitted.filter((name) => !Object.hasOwn(MARKS, name)),
    [],
  );
});

test.run();
