// The rules that hold for every check.

import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { removalCommand } from '../health/check.ts';
import { findingTypes } from '../health/monitor.ts';
import { createChecks } from './health.ts';

const CHECKS = await createChecks();

test('no two checks share a code', () => {
  const codes = CHECKS.flatMap(({ finds }) => Object.keys(finds));
  assert.equal([...new Set(codes)], codes);
});

test('every code of a finding is named by a test', () => {
  const files = readdirSync('server', { recursive: true, encoding: 'utf8' });
  const tests = files.filter((file) => file.endsWith('.test.ts'));
  const text = tests.map((file) => readFileSync(`server/${file}`, 'utf8')).join();
  assert.equal(
    [...findingTypes(CHECKS).keys()].filter((code) => !text.includes(`'${code}'`)),
    [],
  );
});

test('a node ID that starts with a dash is not printed as an option', () => {
  assert.is(removalCommand({}, '-Ab'), 'akamu node remove -- -Ab');
});

test.run();
