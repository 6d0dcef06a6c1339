// The findings as `akamu status` prints them. Invariant: a command is never wrapped, so that it can
// be copied.

import { pluralize } from '../../../core/lib/time.ts';
import { wrap } from '../../../io/printable.ts';
import { WIDTH } from '../../cli/layout.ts';
import type { ShownFinding } from './schemas.ts';

const MAX_DETAILS = 5;

export function summarize(findings: readonly ShownFinding[]): string {
  const counts = ['error', 'warning'].flatMap((severity) => {
    const { length } = findings.filter((finding) => finding.severity === severity);
    return length === 0 ? [] : pluralize(length, severity);
  });
  return counts.join(', ') || 'no errors or warnings';
}

/** The API and notifications have all of them. */
export function firstDetails({ details }: ShownFinding): readonly string[] {
  return details.length <= MAX_DETAILS + 1 ? details : [...details.slice(0, MAX_DETAILS), '…'];
}

/** Starts with a blank line. */
export function findingText(finding: ShownFinding): string {
  const { severity, code, message, fix, command } = finding;
  const hanging = (text: string): string => wrap(text, WIDTH - 4).join('\n    ');
  const lines = [
    wrap(`${severity}: ${message} [${code}]`, WIDTH - 2).join('\n  '),
    ...firstDetails(finding).map(hanging),
    command === null ? hanging(`fix: ${fix}`) : `${hanging(`fix: ${fix}:`)}\n    ${command}`,
  ];
  return `\n${lines.join('\n  ')}\n`;
}
