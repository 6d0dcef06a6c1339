// What /readyz says in each state of a node.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Engine } from '../node/engine.ts';
import { decodeExplanation, EXPLANATION_HEADER } from './explanation.ts';
import { CUT_OFF_HEADER, healthPages, renderPage } from './health.ts';

const WARNING = { problem: 'outdated', fix: 'run', command: 'akamu status' };
const JOINING = { unreadyReason: 'joining' };

test('/readyz gives the reason, and explains it in a header if it can', () => {
  for (const [engine, more, expected] of [
    [{}, 'more', /^200 ready\n undefined false$/],
    [{ outdatedSecret: WARNING }, 'more', /^200 ready\n outdated false$/],
    [{ isCutOff: true }, 'more', /^503 .*\n not ready: .* true$/],
    [{ ...JOINING, isCutOff: true }, undefined, /^503 not ready: joining\n undefined false$/],
    [{ ...JOINING, unreadyExplanation: WARNING }, 'more', /^503 .*\nmore\n not ready: outdated /],
  ] as const) {
    const page = healthPages(engine as unknown as Engine, () => more).get('/readyz');
    const { status, body, headers } = renderPage('HEAD', page);
    const byName = new Map(headers);
    const problem = decodeExplanation(byName.get(EXPLANATION_HEADER))?.problem;
    assert.match(`${status} ${body} ${problem} ${byName.has(CUT_OFF_HEADER)}`, expected);
    assert.equal(
      [renderPage('POST', page).status, renderPage('GET', undefined).status],
      [405, 404],
    );
  }
});

test('a malformed explanation is ignored', () => {
  for (const header of [undefined, '%', 'null', '{}', '{"problem":1}'])
    assert.is(decodeExplanation(header), undefined, header);
});

test.run();
