import { readFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';

test('the bundle imports only the TOML parser at startup, because every command pays for it', () => {
  const bundle = readFileSync(new URL('../dist/server/program.js', import.meta.url), 'utf8');
  const imported = [...bundle.matchAll(/^import [^";]*"([^"]+)";/gm)].map(([, name]) => name);
  assert.equal([...new Set(imported)], ['smol-toml']);
});

test.run();
