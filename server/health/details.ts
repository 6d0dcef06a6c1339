// Lists the first of many items in a finding, with their total for views that show even fewer.

import { type ListTotal, truncateList } from '../../io/printable.ts';
import type { Finding } from './check.ts';

export function listDetails<T>(
  entries: readonly T[],
  max: number,
  format: (entry: T) => string = String,
  total: ListTotal = { count: entries.length, isCapped: false },
): Pick<Finding, 'detailsTotal'> & { readonly details: readonly string[] } {
  const details = truncateList(entries, max, format, total);
  return total.count > max ? { details, detailsTotal: total } : { details };
}
