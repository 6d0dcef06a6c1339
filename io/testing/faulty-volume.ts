// A directory that can hang, be slow, be read-only or be unmounted, without privileges. The first three
// affect the processes that are started while it is attached, which preload faulty-volume-preload.ts.

import { execFileSync } from 'node:child_process';
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';

const PRELOAD = new URL('./faulty-volume-preload.ts', import.meta.url).href;

export class FaultyVolume {
  readonly directory: string;
  readonly #nodeOptions = process.env['NODE_OPTIONS'] ?? '';

  constructor(parent: string) {
    this.directory = join(parent, 'volume');
    mkdirSync(this.directory);
    const query = new URLSearchParams({ directory: this.directory });
    process.env['NODE_OPTIONS'] = `${this.#nodeOptions} --import=${PRELOAD}?${query}`;
  }

  hang(): void {
    execFileSync('mkfifo', [`${this.directory}.hung`]);
  }

  /** Each call takes a second. */
  slowDown(): void {
    writeFileSync(`${this.directory}.slow`, '');
  }

  makeReadOnly(): void {
    writeFileSync(`${this.directory}.read-only`, '');
  }

  /** Ends those faults. Calls that were hanging continue. */
  repair(): void {
    const pipe = `${this.directory}.hung`;
    const fd = existsSync(pipe) ? openSync(pipe, 'r+') : undefined;
    for (const fault of ['hung', 'slow', 'read-only'])
      rmSync(`${this.directory}.${fault}`, { force: true });
    if (fd !== undefined) closeSync(fd);
  }

  unmount(): void {
    renameSync(this.directory, `${this.directory}.unmounted`);
  }

  /** Hides whatever has been written to the mount point. */
  mount(): void {
    rmSync(this.directory, { recursive: true, force: true });
    renameSync(`${this.directory}.unmounted`, this.directory);
  }

  detach(): void {
    this.repair();
    process.env['NODE_OPTIONS'] = this.#nodeOptions;
  }
}
