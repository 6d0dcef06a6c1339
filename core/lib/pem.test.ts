import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { pemBlock, scanPem } from './pem.ts';

const KEY = pemBlock('PRIVATE KEY', 'a2V5');
const CERTIFICATE = pemBlock('CERTIFICATE', 'Y2VydA==');

test('a truncated block is reported and does not swallow the blocks after it', () => {
  const { sections, truncated } = scanPem(`-----BEGIN CERTIFICATE-----\nY2\n${KEY}${CERTIFICATE}`);
  assert.is(truncated, 'CERTIFICATE');
  assert.equal(
    sections.map(({ base64 }) => base64),
    ['a2V5', 'Y2VydA=='],
  );
});

test('an END line with another label does not close a block', () => {
  const scan = scanPem(KEY.replace('END PRIVATE', 'END PUBLIC'));
  assert.equal(scan, { sections: [], truncated: 'PRIVATE KEY' });
});

test('offsets cover a block from its BEGIN line to its END line', () => {
  const text = `a note\n${KEY}another\n${CERTIFICATE}`;
  const blocks = scanPem(text).sections.map(({ start, end }) => `${text.slice(start, end)}\n`);
  assert.equal(blocks, [KEY, CERTIFICATE]);
});

test.run();
