// The findings as `akamu status` prints them. Invariant: a command is never wrapped, so that it can
// be copied.

import { formatDuration, pluralize } from '../../../core/lib/time.ts';
import { formatSecond, truncateList, wrap } from '../../../io/printable.ts';
import { WIDTH } from '../../cli/layout.ts';
import type { FindingList, ShownFinding } from './schemas.ts';

const MAX_DETAILS = 5;

export function summarize(findings: readonly ShownFinding[]): string {
  const counts = ['error', 'warning'].flatMap((severity) => {
    const { length } = findings.filter((finding) => finding.severity === severity);
    return length === 0 ? [] : pluralize(length, severity);
  });
  return counts.join(', ') || 'no errors or warnings';
}

/** Explains a cluster that is not healthy, but has no error yet: see ../cluster/restart-grace.ts. */
export function graceText(verdict = 'healthy', findings?: readonly ShownFinding[] | null) {
  if (verdict === 'healthy' || !findings?.every(({ severity }) => severity !== 'error'))
    return null;
  return 'a node has just stopped or started, which is an error only if it lasts';
}

/** Why the list may be missing something, if it may. */
export function coverageText(list: Omit<FindingList, 'findings'>): string | undefined {
  const { asOfMs, unfinishedChecks } = list;
  if (unfinishedChecks) return `still waiting for ${pluralize(unfinishedChecks, 'slow check')}`;
  return asOfMs ? `slow checks as of ${formatSecond(asOfMs)}` : undefined;
}

/** The first details, and their date if they are not current. The API has all of them. */
export function detailLines({ details, detailsTotal, asOfMs }: ShownFinding): readonly string[] {
  const shown =
    details.length <= MAX_DETAILS + 1
      ? details
      : truncateList(details, MAX_DETAILS, String, detailsTotal);
  return asOfMs ? [...shown, `As of ${formatSecond(asOfMs)}.`] : shown;
}

/** Starts with a blank line. */
export function findingText(finding: ShownFinding): string {
  const { severity, code, message, fix, command } = finding;
  const hanging = (text: string): string => wrap(text, WIDTH - 4).join('\n    ');
  const lines = [
    wrap(`${severity}: ${message} [${code}]`, WIDTH - 2).join('\n  '),
    ...detailLines(finding).map(hanging),
    command === null ? hanging(`fix: ${fix}`) : `${hanging(`fix: ${fix}:`)}\n    ${command}`,
  ];
  return `\n${lines.join('\n  ')}\n`;
}

/** The age of the last backup; undefined if the server does not say. */
export function backupText(
  lastBackupMs: FindingList['lastBackupMs'],
  nowMs: number,
): string | undefined {
  if (lastBackupMs === undefined) return undefined;
  if (lastBackupMs === null) return 'none recorded';
  return `${formatDuration(Math.max(1_000, nowMs - lastBackupMs))} ago`;
}
