import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { touchedSlowTests } from './slow-tests.ts';

const SOURCES = new Map(
  Object.entries({
    'core/clock.ts': '',
    'core/types.ts': '',
    'core/node.ts': `import type {\n  A,\n} from './types.ts';\nexport * from './clock.ts';`,
    'core/node.test.ts': `import './node.ts';`,
    'core/node.slow.test.ts': `import './node.ts'; import './deleted.ts';`,
    'io/vectors.slow.test.ts': `new URL('../../io/testdata/', import.meta.url)`,
    'server/main.ts': `await import('../core/node.ts'); print('see docs/guide/backup.md');`,
    'server/main.slow.test.ts': `spawn(new URL('./main.ts', import.meta.url))`,
    'sim/viewer/main.ts': `import './zoom.ts';`,
    'sim/page.slow.test.ts': `read('../dist/sim/viewer-main.js'); read('docs/guide/start.md');`,
  }),
);
const touchedBy = (...changed: string[]) => touchedSlowTests(changed, SOURCES);

test('a module touches the slow tests that import it or start it, however indirectly', () => {
  assert.equal(touchedBy('core/clock.ts'), ['core/node.slow.test.ts', 'server/main.slow.test.ts']);
  assert.equal(touchedBy('core/deleted.ts'), ['core/node.slow.test.ts']);
  assert.equal(touchedBy('sim/viewer/zoom.ts'), ['sim/page.slow.test.ts']);
});

test('a slow test touches itself, but types, quick tests and deleted tests touch nothing', () => {
  assert.equal(touchedBy('core/node.slow.test.ts'), ['core/node.slow.test.ts']);
  assert.equal(touchedBy('core/types.ts', 'core/node.test.ts', 'core/old.slow.test.ts'), []);
});

test('a data file touches the tests that name its folder', () => {
  assert.equal(touchedBy('io/testdata/rfc/1.der'), ['io/vectors.slow.test.ts']);
  assert.equal(touchedBy('docs/guide/backup.md'), ['sim/page.slow.test.ts']);
});

test('the dependencies, the build and the runner touch every slow test', () => {
  for (const file of ['package-lock.json', 'tools/build/bundle.ts', 'tools/tests/worker.ts']) {
    assert.is(touchedBy(file).length, 4, file);
  }
});

test('any change touches the tests of the whole repository', () => {
  const sources = new Map([['tools/repo/package.slow.test.ts', '']]);
  assert.equal(touchedSlowTests(['LICENSE'], sources), [...sources.keys()]);
  assert.equal(touchedSlowTests([], sources), []);
});

test.run();
