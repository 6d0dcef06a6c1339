// Counts and lists the withdrawals of a replay, for operators.
// Invariant: each counts once, although the journal may have a revocation both with its certificate
// and as a bare serial number.

import { pluralize } from '../../lib/time.ts';
import type { Withdrawal } from '../../runtime/journal.ts';

/** Numbers of withdrawals, by noun. */
export type Counts = { readonly [noun: string]: number };

export function countWithdrawals(withdrawals: readonly Withdrawal[], earlier: Counts = {}): Counts {
  const counts = { ...earlier };
  for (const { noun } of distinct(withdrawals)) counts[noun] = (counts[noun] ?? 0) + 1;
  return counts;
}

/** Such as "2 revocations" and "1 operator lock". */
export function countTexts(counts: Counts): readonly string[] {
  return Object.entries(counts).map(([noun, count]) => pluralize(count, noun));
}

/** Such as "2 revocations and 1 operator lock". */
export function summarize(withdrawals: readonly Withdrawal[]): string {
  const parts = countTexts(countWithdrawals(withdrawals));
  return [parts.slice(0, -1).join(', '), parts.at(-1)].filter(Boolean).join(' and ');
}

export function withdrawalLines(withdrawals: readonly Withdrawal[]): readonly string[] {
  return distinct(withdrawals).map(({ noun, name }) => `${noun}: ${name}`);
}

export function withdrawalKey({ noun, id }: Withdrawal): string {
  return `${noun} ${id}`;
}

function distinct(withdrawals: readonly Withdrawal[]): readonly Withdrawal[] {
  const seen = new Set<string>();
  return withdrawals.filter(
    (each) => !seen.has(withdrawalKey(each)) && seen.add(withdrawalKey(each)),
  );
}
