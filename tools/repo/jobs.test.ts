// Notices a job of the core that no test interleaves with a write (core/testing/interleave.ts).

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { REGISTRY } from '../../core/modules.ts';
import { SOURCES } from './testing/sources.ts';

const WITHOUT_LOADS = ['announce-settings', 'begin-scrub', 'log-ready'];

test('each job that loads records is tested with a write between its load and its commit', () => {
  const tests = SOURCES.filter(({ path }) => path.endsWith('/interleaving.test.ts'));
  const untested = [...REGISTRY.jobs.keys()].filter((name) => {
    return !tests.some(({ text }) => text.includes(`'${name}'`));
  });
  assert.equal(untested.sort(), WITHOUT_LOADS, 'an interleaving.test.ts must name each other job');
});

test.run();
