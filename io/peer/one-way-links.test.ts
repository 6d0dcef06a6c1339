// Which changes of a link are logged.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type LinkReport, OneWayLinks } from './one-way-links.ts';

const OPEN: LinkReport = { url: 'http://b', blocked: undefined, canCall: true };
const ONE_WAY: LinkReport = { ...OPEN, blocked: 'incoming' };
const DOWN: LinkReport = { ...OPEN, canCall: false };
const WARNING = 'http://b cannot call this node, but this node can call it';

/** The log of a link that stays in each state for 10 seconds. */
function logOf(...states: readonly LinkReport[]): readonly unknown[] {
  const lines: unknown[] = [];
  const links = new OneWayLinks({
    warn: (_target, _message, fields) => void lines.push(fields?.['reason']),
    info: (_target, message) => void lines.push(message),
  });
  for (const [index, link] of states.entries()) links.check([link], index * 10_000);
  return lines;
}

test('a flapping one-way link is logged once, and so is its repair', () => {
  const lines = logOf(ONE_WAY, OPEN, ONE_WAY, OPEN, ONE_WAY, ...Array(9).fill(OPEN));
  assert.equal(lines, [WARNING, 'link works in both directions again']);
});

test('a link that is one-way for a moment is not logged', () => {
  assert.equal(logOf(ONE_WAY, ...Array(9).fill(OPEN), ONE_WAY), []);
});

test('a peer that goes down does not count as a repair', () => {
  assert.equal(logOf(ONE_WAY, ONE_WAY, ...Array(9).fill(DOWN)), [WARNING]);
});

test.run();
