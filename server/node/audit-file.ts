// The audit sink that appends to a file. Invariant: accepted lines are on disk, and a truncated
// line does not corrupt the next one. Never here: choosing lines, or retrying those that it cannot
// accept (audit-feed.ts).

import { closeSync, openSync, readSync, statSync } from 'node:fs';
import { open } from 'node:fs/promises';
import type { Log } from '../../io/log.ts';
import { accountOf, OperatorError } from '../../io/operator-error.ts';
import type { AuditSink, PlacedLine } from './audit-feed.ts';

const MODE = 0o640;

export class AuditFile implements AuditSink {
  readonly name = 'file';
  readonly room: number = Number.POSITIVE_INFINITY;
  readonly #file: string;
  readonly #log: Log;
  #isBroken = false;
  /** A crash or a full disk may have left a part of a line. */
  #mayBeCut = true;

  /** Throws when the file cannot be written. */
  constructor(file: string, log: Log) {
    this.#file = file;
    this.#log = log;
    try {
      closeSync(openSync(file, 'a', MODE));
    } catch (error) {
      const { message } = error as Error;
      throw new OperatorError(`cannot write [server] audit_log_file = "${file}": ${message}`);
    }
  }

  async take(lines: readonly PlacedLine[]): Promise<boolean> {
    try {
      const start = this.#mayBeCut && endsInLine(this.#file) ? '\n' : '';
      await append(this.#file, start + lines.map(({ text }) => `${text}\n`).join(''));
      this.#mayBeCut = false;
      this.#isBroken = false;
      return true;
    } catch (error) {
      if (!this.#isBroken) {
        const fix =
          'make it writable and the missed events are appended; until then, see akamu audit';
        const fields = { reason: accountOf(error), fix };
        this.#log.error('node', 'cannot write the audit log file', fields);
      }
      this.#isBroken = true;
      this.#mayBeCut = true;
      return false;
    }
  }

  pending(): readonly PlacedLine[] {
    return [];
  }

  async close(): Promise<void> {}
}

/** Reopens the file each time, so that it can be rotated. */
async function append(file: string, text: string): Promise<void> {
  const handle = await open(file, 'a', MODE);
  try {
    await handle.appendFile(text);
    // Pipes and terminals cannot be synced.
    if ((await handle.stat()).isFile()) await handle.datasync();
  } finally {
    await handle.close();
  }
}

/** Whether the file's last line lacks its newline. False if the file cannot be read. */
function endsInLine(file: string): boolean {
  const found = statSync(file, { throwIfNoEntry: false });
  // Opening a pipe would block until its other end is opened.
  if (!found?.isFile() || found.size === 0) return false;
  let descriptor: number | undefined;
  try {
    descriptor = openSync(file, 'r');
    const last = new Uint8Array(1);
    readSync(descriptor, last, 0, 1, found.size - 1);
    return last[0] !== 0x0a;
  } catch {
    return false;
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}
