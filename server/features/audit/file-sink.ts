// The audit sink that appends to a file. Invariant: accepted lines are on disk, and a truncated
// line does not corrupt the next one. Never here: choosing lines, or retrying those that it cannot
// accept (feed.ts).

import { closeSync, openSync } from 'node:fs';
import { type FileHandle, open, realpath, stat } from 'node:fs/promises';
import { explainError, withContext } from '../../../core/lib/explanation.ts';
import type { Failure } from '../../../io/failure.ts';
import { LOCAL_CALLS, syncDirectoryOf } from '../../../io/files/file-calls.ts';
import { ignoreUnlessDiskFailed } from '../../../io/files/sync.ts';
import { directoryError } from '../../../io/files/unwritable-directory.ts';
import type { Log } from '../../../io/log.ts';
import { describeError, OperatorError } from '../../../io/operator-error.ts';
import { within } from '../../../io/timeout.ts';
import type { AuditSink, PositionedLine } from './feed.ts';

const MODE = 0o640;
const DEADLINE_MS = 5_000;

export class AuditFile implements AuditSink {
  readonly name = 'file';
  readonly capacity: number = Number.POSITIVE_INFINITY;
  readonly #file: string;
  readonly #log: Log;
  readonly #deadlineMs: number;
  /** Lines that reached the file after `take` had rejected them, and will be offered again. */
  readonly #writtenLate = new Set<string>();
  #isWriting = false;
  #failure: Failure | undefined;
  /** A crash or a full disk may have left a part of a line, or an unsynced directory. */
  #mayBeUnfinished = true;

  /** Throws when the file cannot be written. */
  constructor(file: string, log: Log, deadlineMs: number = DEADLINE_MS) {
    this.#deadlineMs = deadlineMs;
    this.#file = file;
    this.#log = log;
    try {
      closeSync(openSync(file, 'a', MODE));
    } catch (error) {
      const reason = explainError(directoryError(file, error) ?? error);
      throw new OperatorError(
        withContext(`cannot write [server] audit_log_file = "${file}"`, reason),
      );
    }
  }

  get failures(): readonly Failure[] {
    return this.#failure ? [this.#failure] : [];
  }

  /** Gives up on a write that hangs, because operators' requests wait for it. */
  async take(lines: readonly PositionedLine[]): Promise<boolean> {
    if (this.#isWriting) return false;
    const texts = lines.map(({ text }) => text).filter((text) => !this.#writtenLate.has(text));
    const written = this.#write(texts);
    const inTime = await within(this.#deadlineMs, written);
    if (inTime) {
      this.#failure = undefined;
      for (const { text } of lines) this.#writtenLate.delete(text);
    }
    if (inTime !== undefined) return inTime;
    this.#report(`a write has not finished in ${this.#deadlineMs / 1000} s`);
    void written.then((isWritten) => {
      if (isWritten) for (const { text } of lines) this.#writtenLate.add(text);
    });
    return false;
  }

  pending(): readonly PositionedLine[] {
    return [];
  }

  async close(): Promise<void> {}

  async #write(texts: readonly string[]): Promise<boolean> {
    this.#isWriting = true;
    try {
      const start = this.#mayBeUnfinished && (await endsInLine(this.#file)) ? '\n' : '';
      const lines = texts.map((text) => `${text}\n`).join('');
      await append(this.#file, start + lines, this.#mayBeUnfinished);
      this.#mayBeUnfinished = false;
      return true;
    } catch (error) {
      this.#report(describeError(error));
      this.#mayBeUnfinished = true;
      return false;
    } finally {
      this.#isWriting = false;
    }
  }

  /** Logs once per outage. */
  #report(reason: string): void {
    const fix =
      'check audit_log_file, its directory and the free space; the missed events follow once it is writable';
    const action = 'write the audit log file';
    if (this.#failure === undefined) this.#log.error('node', `cannot ${action}`, { reason, fix });
    this.#failure = { action, reason, fix };
  }
}

/** Reopens the file each time, so that it can be rotated. */
async function append(file: string, text: string, mayBeUnfinished: boolean): Promise<void> {
  const handle = await open(file, 'a', MODE);
  try {
    const before = await handle.stat();
    await handle.appendFile(text);
    // Pipes and terminals cannot be synced.
    if (!before.isFile()) return;
    await handle.datasync();
    // An empty file may be new, as after a rotation.
    if (before.size > 0 && !mayBeUnfinished) return;
    await realpath(file)
      .then((target) => syncDirectoryOf(LOCAL_CALLS, target))
      .catch((error) => ignoreUnlessDiskFailed(file, error));
  } finally {
    await handle.close();
  }
}

/** Whether the file's last line lacks its newline. False if the file cannot be read. */
async function endsInLine(file: string): Promise<boolean> {
  let handle: FileHandle | undefined;
  try {
    const found = await stat(file);
    // Opening a pipe would block until its other end is opened.
    if (!found.isFile() || found.size === 0) return false;
    handle = await open(file, 'r');
    const { buffer } = await handle.read(new Uint8Array(1), 0, 1, found.size - 1);
    return buffer[0] !== 0x0a;
  } catch {
    return false;
  } finally {
    await handle?.close();
  }
}
