// Texts that make a careless pattern start anew at each of their characters.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { cpuMsOf } from '../testing/cpu-time.ts';
import { trimBlanks } from './blanks.ts';
import { parseIssueValue } from './issue-value.ts';
import { readAnswer } from './mail-answer.ts';
import { readMail } from './mail-message.ts';

const MANY = 60_000;

/** A signed answer with this between its lines. */
function answered(text: string): Promise<unknown> {
  const header = `Authentication-Results: mx; dkim=pass header.d=a.test\nFrom: a@a.test\nSubject: ACME: ${'t'.repeat(44)}\n`;
  const mail = `${header}\n-----BEGIN ACME RESPONSE-----\n${text}x\n-----END ACME RESPONSE-----\n`;
  const judge = { resolver: { texts: async () => [] }, trusted: 'mx', from: 'ca@b.test', nowMs: 0 };
  return readAnswer(Buffer.from(mail), judge);
}

test('only spaces and tabs around a text are left out', () => {
  for (const [text, wanted] of [
    ['', ''],
    [' \t ', ''],
    ['a', 'a'],
    ['\t a \t\n b\u00a0 \t', 'a \t\n b\u00a0'],
  ] as const) {
    assert.is(trimBlanks(text), wanted);
  }
});

test('no text takes as long as 500 others of its length', async () => {
  const readers: readonly (readonly [filling: string, read: (text: string) => unknown])[] = [
    [' ', (text) => readMail(Buffer.from(`X: a${text}b\n\n`))],
    [' ', (text) => parseIssueValue(`ca.test${text}b`)],
    ['=', answered],
  ];
  for (const [index, [filling, read]] of readers.entries()) {
    const usualMs = await cpuMsOf(async () => {
      for (let count = 0; count < 500; count++) await read('a'.repeat(MANY));
    });
    const oddMs = await cpuMsOf(() => read(filling.repeat(MANY)), 5);
    assert.ok(oddMs < usualMs, `${index}: ${oddMs} ms, and ${usualMs} ms for 500 others`);
  }
});

test.run();
