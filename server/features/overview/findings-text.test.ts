// How `akamu status` and the console shorten and date what they show.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { listDetails } from '../../health/check.ts';
import { backupText, coverageText, detailLines } from './findings-text.ts';
import { adviceCard, findingsCard } from './page.ts';
import type { ShownFinding } from './schemas.ts';
import { countedAt } from './stats.ts';

const NOON = Date.UTC(2027, 0, 31, 12);

const CURRENT = { asOfMs: null, unfinishedChecks: 0 };

function findingWith(parts: Partial<ShownFinding>): ShownFinding {
  const absent = { subject: null, command: null, page: null, details: [], asOfMs: null };
  return { code: 'x', severity: 'warning', message: 'X', fix: 'fix it', ...absent, ...parts };
}

test('a shortened list says how many are left out, including those that the check left out', () => {
  const lines = Array.from({ length: 60 }, (_, at) => `host${at}`);
  const rest = (parts: Partial<ShownFinding>) => detailLines(findingWith(parts)).slice(4);
  assert.equal(rest({ details: lines.slice(0, 6) }), ['host4', 'host5']);
  assert.equal(rest({ details: lines.slice(0, 8) }), ['host4', 'and 3 more']);
  assert.equal(rest(listDetails(lines, 50)), ['host4', 'and 55 more']);
  const capped = listDetails(lines, 60, String, { count: 62, isCapped: true });
  assert.equal(rest(capped), ['host4', 'and at least 57 more']);
  // A client can choose the text of a line.
  assert.equal(rest({ details: [...lines, 'and 900 more'] }), ['host4', 'and 56 more']);
});

test('a finding from an earlier run is dated, and so is the absence of findings', () => {
  assert.equal(detailLines(findingWith({ asOfMs: null })), []);
  assert.equal(detailLines(findingWith({ asOfMs: NOON })), ['As of 2027-01-31 12:00:00 UTC.']);
  assert.is(coverageText(CURRENT), undefined);
  assert.is(coverageText({ asOfMs: null, unfinishedChecks: 1 }), 'still waiting for 1 slow check');
  const card = findingsCard({ findings: [], asOfMs: NOON, unfinishedChecks: 0 }, NOON);
  assert.match(JSON.stringify(card), 'Slow checks as of 2027-01-31 12:00:00 UTC.');
});

test('a degraded cluster without an error is explained', () => {
  const isExplained = (findings: ShownFinding[] | undefined, verdict?: string) =>
    findingsCard(findings && { ...CURRENT, findings }, NOON, verdict).markup.includes(
      'has just stopped',
    );
  assert.ok(isExplained([], 'degraded'));
  assert.ok(isExplained([findingWith({})], 'degraded'));
  assert.not.ok(isExplained([findingWith({ severity: 'error' })], 'degraded'));
  assert.not.ok(isExplained(undefined, 'degraded'));
  assert.not.ok(isExplained([], 'healthy') || isExplained([]));
});

test('the console folds advice away, but never a warning', () => {
  const advice = findingWith({ severity: 'advice', message: 'Back up' });
  const findings = [findingWith({ message: 'Renew' }), advice];
  assert.match(findingsCard({ ...CURRENT, findings }, NOON).markup, /1 warning.*Renew/s);
  assert.not.match(findingsCard({ ...CURRENT, findings }, NOON).markup, /Back up|<details/);
  assert.match(
    findingsCard({ ...CURRENT, findings: [advice] }, NOON).markup,
    'good">no errors or warnings',
  );
  assert.match(adviceCard({ ...CURRENT, findings })!.markup, /^<details class="[^"]*">.*Back up/s);
  assert.not.match(adviceCard({ ...CURRENT, findings })!.markup, 'Renew');
  assert.is(adviceCard({ ...CURRENT, findings: [findings[0]!] }), undefined);
});

test("the last backup's age is shown, unless the server does not know it", () => {
  const threeDays = '3 days ago';
  const lastBackupMs = NOON - 3 * 86_400_000;
  assert.equal(
    [undefined, null, lastBackupMs, NOON + 5].map((atMs) => backupText(atMs, NOON)),
    [undefined, 'none recorded', threeDays, '1 second ago'],
  );
  assert.match(findingsCard({ ...CURRENT, findings: [], lastBackupMs }, NOON).markup, threeDays);
  assert.not.match(findingsCard({ ...CURRENT, findings: [] }, NOON).markup, 'backup');
});

test('counts are dated unless the server made them for this command', () => {
  assert.is(countedAt(NOON, NOON - 20), undefined);
  assert.is(countedAt(NOON, NOON + 1), '2027-01-31 12:00:00 UTC');
  assert.is(countedAt(NOON, NOON - 60_000), '2027-01-31 12:00:00 UTC');
});

test.run();
