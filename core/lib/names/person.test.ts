import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { IdentifierReading } from './identifier.ts';
import { hostInCommonName, readCommonName, readUpn, wordInCommonName } from './person.ts';

const shown = (reading: IdentifierReading) => (reading.ok ? reading.value.value : reading.reason);

test('control, bidirectional and invisible characters are refused, and not repeated', () => {
  const points = [0, 9, 10, 0x1b, 0x7f, 0x85, 0xad, 0x61c, 0x200b, 0x200f, 0x2028, 0x202e, 0x2066];
  for (const point of [...points, 0x3164, 0xd800, 0xfeff, 0xfffd, 0xe0041]) {
    const character = String.fromCodePoint(point);
    for (const reading of [readCommonName(`Jane${character}`), readUpn(`j${character}@a.test`)]) {
      assert.match(shown(reading), /must not contain .* but has U\+[0-9A-F]{4,5}$/);
      assert.not.ok(shown(reading).includes(character));
    }
  }
});

test('RFC 5280 appendix A.1: a common name has 1 to 64 characters', () => {
  assert.match(shown(readCommonName('  ')), /empty/);
  assert.match(shown(readCommonName('a'.repeat(65))), /longer than/);
  assert.ok(readCommonName('𠮷'.repeat(64)).ok);
});

test('a common name is composed and trimmed, and otherwise kept', () => {
  assert.is(shown(readCommonName(' Jose\u0301 ')), 'José');
  for (const text of ['Doe, Jane', '00:11:22:AA:BB:CC', '<b>"=1+1', 'محمد علي', '山田　太郎']) {
    assert.is(shown(readCommonName(text)), text);
  }
});

test('a UPN is a user at a domain, and keeps its case', () => {
  for (const text of [
    'jdoe',
    '@a.test',
    'j@',
    'j doe@a.test',
    'j@a@b.test',
    'j@*.test',
    'j@a..b',
  ]) {
    assert.match(shown(readUpn(text)), /is not a UPN/, text);
  }
  for (const text of ['JDoe@CORP.TEST', 'pc01$@corp', 'jö@a.test']) {
    assert.is(shown(readUpn(text)), text);
  }
});

test('every spelling of a host in a common name is seen as that host', () => {
  for (const [text, host] of [
    ['CA.Example.COM.', 'ca.example.com'],
    ['ｃａ。example．com', 'ca.example.com'],
    ['*.example.com', '*.example.com'],
    ['c*.example.com', '*.example.com'],
    ['www.bücher.example.com', '*.example.com'],
    ['☃.example.com', '*.example.com'],
    ['0011.2233.4455', '0011.2233.4455'],
    ['192.0.2.1.', '192.0.2.1'],
    ['[2001:DB8:0::1]', '2001:db8::1'],
  ] as const) {
    assert.is(hostInCommonName(text)?.value, host, text);
  }
  for (const text of ['jdoe', 'Dr. Jane Doe', 'j.doe@example.com', '00:11:22:aa:bb:cc']) {
    assert.is(hostInCommonName(text), undefined, text);
  }
  assert.is(wordInCommonName('NAS.')?.value, 'nas');
  assert.is(wordInCommonName('Jane Doe'), undefined);
});

test.run();
