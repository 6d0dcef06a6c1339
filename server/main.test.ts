import { readFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';

test('the bundle imports nothing at startup, because every command would pay for it', () => {
  const bundle = readFileSync(new URL('../dist/server/program.js', import.meta.url), 'utf8');
  const imported = [...bundle.matchAll(/^import [^";]*"([^"]+)";/gm)].map(([, name]) => name);
  assert.equal(imported, []);
});

test.run();
