// Measures the disk of a SQLite database, often enough to act before a looping client has filled it.
// Never here: the thresholds and the limits (core/features/acme/orders/disk-reserve.ts).

import { statfs } from 'node:fs/promises';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type DiskReading, diskReading } from '../../../core/features/acme/orders/disk-reserve.ts';
import { parseDatabaseUrl } from '../../../io/address.ts';

const INTERVAL_MS = 500;

export class DiskWatch {
  /** The latest measurement, which may have failed. */
  measured: Promise<DiskReading> | undefined;
  /** The latest one that has succeeded. */
  reading: DiskReading | undefined;
  #isStopped = false;

  /** Runs until `stop`, and calls `onChange` when the disk needs other limits. */
  async run(databaseUrl: string, onChange: () => void): Promise<void> {
    const database = parseDatabaseUrl(databaseUrl);
    while (database?.kind === 'sqlite' && !this.#isStopped) {
      const last = this.reading;
      this.measured = statfs(dirname(database.path)).then(({ bavail, blocks, bsize }) =>
        diskReading(bavail * bsize, blocks * bsize, last),
      );
      // The check for `disk-low` reports a disk that cannot be measured.
      this.reading = await this.measured.catch(() => last);
      if (this.reading?.state !== last?.state && !this.#isStopped) onChange();
      await sleep(INTERVAL_MS, undefined, { ref: false });
    }
  }

  stop(): void {
    this.#isStopped = true;
  }
}
