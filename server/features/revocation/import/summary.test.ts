// How an import counts its results, also in a dry run.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { encodeName } from '../../../../io/pki/x509/name.ts';
import { indexLine, leaf, NOW_MS } from '../testing/leaves.ts';
import { addCoverage, type IssuerCoverage } from './coverage-counts.ts';
import { DryRun } from './dry-run.ts';
import { Summary, summaryText } from './summary.ts';

test('each group of certificates has the date of its oldest CRL', () => {
  const issuers: IssuerCoverage[] = [];
  for (const asOfMs of [2, 1, 3]) {
    addCoverage(issuers, { ca: 'a', asOfMs });
    addCoverage(issuers, { ca: 'a', gap: 'outdated', asOfMs: asOfMs * 10 }, 2);
    addCoverage(issuers, { ca: 'a', gap: 'no-crl' });
    addCoverage(issuers, { ca: 'a' }, 3);
  }
  const uncovered = [
    { gap: 'outdated', count: 6, asOfMs: 10 },
    { gap: 'no-crl', count: 3, asOfMs: null },
  ];
  assert.equal(issuers, [{ ca: 'a', covered: 3, asOfMs: 1, vouched: 9, uncovered }]);
});

test('everything that is skipped is counted, with a limited number of examples', () => {
  for (const [count, kept, rest] of [
    [5, 5, undefined],
    [1_001, 1_000, '996'],
  ] as const) {
    const summary = new Summary(false);
    for (let n = 0; n < count; n++) {
      summary.add('revocation', 'released', { file: 'a' });
      summary.warn('a warning');
    }
    const { skipped, warnings } = summary;
    assert.equal([skipped[0]!.count, skipped[0]!.examples.length], [count, kept]);
    assert.is(warnings.length, 1, 'a warning must not be repeated');
    assert.is(/and (\d+) more/.exec(summaryText(summary))?.[1], rest);
  }
});

test('an import fails if something was lost, or if it found nothing', () => {
  for (const [outcomes, fails] of [
    [[], true],
    [['other-issuer'], true],
    [['expired'], false],
    [['known', 'other-issuer'], false],
    [['imported', 'serial-taken'], true],
  ] as const) {
    const summary = new Summary(false);
    for (const outcome of outcomes) summary.add('certificate', outcome, { file: 'a' });
    assert.is(summary.failure !== undefined, fails, outcomes.join());
  }
});

test('a dry run judges certificates and lines as if it had stored the earlier certificates', () => {
  const dryRun = new DryRun();
  const add = (pem: string, ca = 'a', outcome: 'imported' | 'known' = 'imported') =>
    dryRun.addCertificate(pem, { outcome, ca }).outcome;
  assert.equal([add(leaf('0a')), add(leaf('0a'))], ['imported', 'imported']);
  const twins = [
    add(leaf('0a'), 'b'),
    add(leaf('0a', { notAfterMs: NOW_MS })),
    add(leaf('0a', { subject: encodeName({ commonName: 'b' }) })),
  ];
  assert.equal(twins, Array(3).fill('serial-taken'));
  add(leaf('0b'), 'a', 'known');
  for (const [status, serial, name, expected] of [
    ['R', '0a', 'a', 'imported'],
    ['V', '0a', 'a', 'known'],
    ['R', '0a', 'b', 'mismatch'],
    ['R', '0b', 'a', 'unmatched'],
  ] as const) {
    const result = dryRun.match(indexLine(status, serial, name), { serial, outcome: 'unmatched' });
    assert.is(result.outcome, expected);
  }
});

test.run();
