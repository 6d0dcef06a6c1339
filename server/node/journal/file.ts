// Writes a node's own journal file: appends to it, and replaces it with a shorter one.
// Invariant: writes take effect in order, and are durable once they resolve. The file is replaced
// atomically, and whatever a replacement would lose is first kept under another name.

import { constants, existsSync } from 'node:fs';
import {
  copyFile,
  type FileHandle,
  mkdir,
  open,
  rename,
  rm,
  stat,
  writeFile,
} from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Draft } from '../../../core/crdt/record.ts';
import { pendingPath } from '../../../io/files/durable-files.ts';
import { entryLine } from './lines.ts';

const ASIDE_REASONS = ['damaged', 'foreign', 'missing'] as const;
export type AsideReason = (typeof ASIDE_REASONS)[number];

/** What a file may grow by, beyond twice its entries, before it is compacted. */
const SLACK_BYTES = 1024 * 1024;
const LINES_AT_ONCE = 2000;

export class JournalFile {
  readonly path: string;
  /** Undefined until this process knows what the file holds, and after a failed write. */
  #bytes: number | undefined;
  #compactBytes = 0;
  /** What has been appended since a replacement began. */
  #appended: string[] | undefined;
  #last: Promise<unknown> = Promise.resolve();

  constructor(path: string) {
    this.path = path;
  }

  get isBloated(): boolean {
    return (this.#bytes ?? 0) > 2 * this.#compactBytes + SLACK_BYTES;
  }

  /** Continues a file that has been verified. */
  resume({ bytes, entryBytes }: { readonly bytes: number; readonly entryBytes: number }): void {
    this.#bytes = bytes;
    this.#compactBytes = entryBytes;
  }

  /** Rejects unless the file is as this process has left it. */
  verify(): Promise<void> {
    return this.#inTurn(async () => {
      this.#requireSize((await stat(this.path)).size);
    });
  }

  append(text: string): Promise<void> {
    return this.#inTurn(async () => {
      this.#appended?.push(text);
      const handle = await open(this.path, constants.O_WRONLY | constants.O_APPEND);
      try {
        const bytes = this.#requireSize((await handle.stat()).size);
        await appendWhole(handle, text, bytes);
        this.#bytes = bytes + Buffer.byteLength(text);
      } finally {
        await handle.close();
      }
    });
  }

  /**
   * Replaces the file with `header`, the entries, what is appended meanwhile, and `trailer`. `read`
   * gets the size of the file before those appends, if there is one. Call it once at a time.
   */
  async replace(
    header: string,
    read: (bytes: number | undefined) => Promise<Iterable<Draft>>,
    trailer: () => string,
  ): Promise<void> {
    const appended: string[] = [];
    await mkdir(dirname(this.path), { recursive: true, mode: 0o700 });
    const handle = await open(pendingPath(this.path), 'w', 0o600);
    try {
      const bytes = await this.#inTurn(async () => {
        this.#appended = appended;
        return existsSync(this.path) ? (await stat(this.path)).size : undefined;
      });
      await writeLines(handle, header, await read(bytes));
      await this.#inTurn(async () => {
        await handle.appendFile(appended.join('') + trailer());
        await handle.sync();
        await rename(pendingPath(this.path), this.path);
        this.#bytes = this.#compactBytes = (await handle.stat()).size;
        await syncPath(dirname(this.path));
      });
    } finally {
      this.#appended = undefined;
      await handle.close();
      // On a full disk, it would hold the space that the database needs.
      await rm(pendingPath(this.path), { force: true });
    }
  }

  /** Keeps a copy of this file or another, which `asideReason` recognizes. A retry makes no second. */
  async setAside(reason: AsideReason, file: string = this.path): Promise<void> {
    const copy = `${stemOf(this.path)}.${Math.floor((await stat(file)).mtimeMs)}.${reason}`;
    await copyFile(file, copy);
    await syncPath(copy);
  }

  /** Makes way for another journal than the one with this ID, which the file holds. */
  async moveAway(id: string): Promise<void> {
    await rename(this.path, movedPath(this.path, id));
    await syncPath(dirname(this.path));
  }

  /** Leaves an empty file in place of a copy, to say that there was no journal to keep. */
  async noteMissing(): Promise<void> {
    await writeFile(`${stemOf(this.path)}.missing`, '', { mode: 0o600 });
  }

  #requireSize(bytes: number): number {
    if (bytes !== this.#bytes) throw new Error(`another program has changed ${this.path}`);
    return bytes;
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#last.then(work);
    this.#last = result.catch(() => {});
    return result;
  }
}

/** Why `path` is a copy of this journal, if it is one. */
export function asideReason(journal: string, path: string): AsideReason | undefined {
  if (!path.startsWith(`${stemOf(journal)}.`)) return undefined;
  return ASIDE_REASONS.find((reason) => path.endsWith(`.${reason}`));
}

/** Where the journal with this ID goes when another one takes its file's name. */
export function movedPath(file: string, id: string): string {
  return `${stemOf(file)}.${id.replace(/\W/g, '_')}.earlier`;
}

export function isMoved(file: string): boolean {
  return file.endsWith('.earlier');
}

export function stemOf(journal: string): string {
  return journal.replace(/\.log$/, '');
}

/** A full disk must not leave half a line. */
async function appendWhole(handle: FileHandle, text: string, bytes: number): Promise<void> {
  try {
    await handle.appendFile(text);
    await handle.datasync();
  } catch (error) {
    await handle.truncate(bytes).catch(() => {});
    throw error;
  }
}

async function writeLines(
  handle: FileHandle,
  header: string,
  entries: Iterable<Draft>,
): Promise<void> {
  const lines = [header];
  for (const entry of entries) {
    if (lines.push(entryLine(entry)) >= LINES_AT_ONCE)
      await handle.appendFile(lines.splice(0).join(''));
  }
  await handle.appendFile(lines.join(''));
}

async function syncPath(path: string): Promise<void> {
  const handle = await open(path);
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}
