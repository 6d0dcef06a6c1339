// Turns running totals, such as the store's, into metrics at each scrape.

import type { Metrics } from '../../io/metrics.ts';
import type { StoreStats } from '../../io/store/store.ts';

/** Returns a function for the growth of a total since its last call. Totals may restart from 0. */
export function growthMeter(): (name: string, total: number) => number {
  const previous = new Map<string, number>();
  return (name, total) => {
    const before = previous.get(name) ?? 0;
    previous.set(name, total);
    return total >= before ? total - before : total;
  };
}

export function storeMeter(metrics: Metrics): (stats: StoreStats) => void {
  const growth = growthMeter();
  return ({ reads, commits, recordsWritten }) => {
    metrics.increment('akamu_store_reads_total', {}, growth('reads', reads));
    metrics.increment('akamu_store_commits_total', {}, growth('commits', commits));
    metrics.increment('akamu_store_records_written_total', {}, growth('records', recordsWritten));
  };
}
