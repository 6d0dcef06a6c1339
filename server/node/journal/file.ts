// Writes a node's own journal file: appends to it, and replaces it with a shorter one.
// Invariant: writes take effect in order, and are durable once they resolve. The file is replaced
// atomically, and whatever a replacement would lose is first kept under another name.

import { constants } from 'node:fs';
import { dirname } from 'node:path';
import type { Draft } from '../../../core/crdt/record.ts';
import { pendingPath } from '../../../io/files/durable-files.ts';
import {
  applyCall,
  callsThrough,
  chunksOf,
  type FileCalls,
  renameDurably,
  sizeOf,
  syncDirectoryOf,
  withFile,
  writeDurably,
} from '../../../io/files/file-calls.ts';
import { volumeOf } from '../../../io/files/volume.ts';
import { entryLine } from './lines.ts';

export type AsideReason = 'damaged' | 'foreign' | 'missing';

/** What a file may grow by, beyond twice its entries, before it is compacted. */
const SLACK_BYTES = 1024 * 1024;
export const LINES_AT_ONCE = 2000;

export class JournalFile {
  readonly path: string;
  /** Undefined until this process knows what the file holds. */
  #bytes: number | undefined;
  #compactBytes = 0;
  /** What has been appended since a replacement began. */
  #appended: string[] | undefined;
  #last: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  constructor(path: string) {
    this.path = path;
  }

  get isBloated(): boolean {
    return (this.#bytes ?? 0) > 2 * this.#compactBytes + SLACK_BYTES;
  }

  /** Whether this process has written or continued the file. */
  get wasInUse(): boolean {
    return this.#bytes !== undefined;
  }

  /** Continues a file that has been verified. */
  resume({ bytes, entryBytes }: { readonly bytes: number; readonly entryBytes: number }): void {
    this.#bytes = bytes;
    this.#compactBytes = entryBytes;
  }

  /** Rejects unless the file is as this process has left it. */
  verify(): Promise<void> {
    return this.#inTurn(async () => {
      this.#requireSize((await this.#volume().stat(this.path)).size);
    });
  }

  append(text: string): Promise<void> {
    return this.#inTurn(async () => {
      this.#appended?.push(text);
      const volume = this.#volume();
      await withFile(volume, this.path, constants.O_WRONLY | constants.O_APPEND, async (fd) => {
        const bytes = this.#requireSize((await volume.stat(fd)).size);
        await appendWhole(volume, fd, text, bytes);
        this.#bytes = bytes + Buffer.byteLength(text);
      });
    });
  }

  /**
   * Replaces the file with `header`, the entries, what is appended meanwhile, and `trailer`. `read`
   * gets the size of the file before those appends, if there is one. Call it once at a time.
   */
  async replace(
    header: () => string,
    read: (bytes: number | undefined) => Promise<Iterable<Draft>>,
    trailer: () => string,
  ): Promise<void> {
    const appended: string[] = [];
    const volume = this.#volume();
    const pending = pendingPath(this.path);
    await volume.mkdir(dirname(this.path));
    const fd = await volume.open(pending, 'w');
    try {
      const bytes = await this.#inTurn(() => {
        this.#appended = appended;
        return sizeOf(volume, this.path);
      });
      const entries = await read(bytes);
      await writeLines(volume, fd, header(), entries);
      await this.#inTurn(async () => {
        await writeDurably(volume, fd, appended.join('') + trailer());
        await volume.rename(pending, this.path);
        this.#bytes = this.#compactBytes = (await volume.stat(fd)).size;
        await syncDirectoryOf(volume, this.path);
      });
    } finally {
      this.#appended = undefined;
      await volume.close(fd);
      // On a full disk, it would hold the space that the database needs.
      await volume.remove(pending);
    }
  }

  /** Keeps a copy of this file or another, which `asideFilesOf` finds. A retry makes no second. */
  async setAside(reason: AsideReason, file: string = this.path): Promise<void> {
    const volume = this.#volume();
    if ((await sizeOf(volume, file)) === undefined) return;
    const copy = `${stemOf(this.path)}.${Math.floor((await volume.stat(file)).mtimeMs)}.${reason}`;
    await withFile(volume, copy, 'w', async (fd) => {
      for await (const chunk of chunksOf(volume, file)) await writeDurably(volume, fd, chunk);
    });
    await syncDirectoryOf(volume, this.path);
  }

  /** Makes way for another journal than the one with this ID, which the file holds. */
  async moveAway(id: string): Promise<void> {
    await renameDurably(this.#volume(), this.path, movedPath(this.path, id));
  }

  /** Leaves an empty file in place of a copy, to say that no journal has what followed this time. */
  async noteMissing(sinceMs: number): Promise<void> {
    const volume = this.#volume();
    await volume.close(await volume.open(`${stemOf(this.path)}.${sinceMs}.missing`, 'w'));
    await syncDirectoryOf(volume, this.path);
  }

  /** Work that is still running fails at its next step, because another writer may take over. */
  close(): void {
    this.#isClosed = true;
  }

  #volume(): FileCalls {
    const volume = volumeOf(this.path);
    return callsThrough(async (call) => {
      if (this.#isClosed && call[0] !== 'close') throw new Error('the journal is closed');
      return await applyCall(volume, call);
    });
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
async function appendWhole(
  volume: FileCalls,
  fd: number,
  text: string,
  bytes: number,
): Promise<void> {
  try {
    await writeDurably(volume, fd, text);
  } catch (error) {
    await volume.truncate(fd, bytes).catch(() => {});
    throw error;
  }
}

async function writeLines(
  volume: FileCalls,
  fd: number,
  header: string,
  entries: Iterable<Draft>,
): Promise<void> {
  const lines = [header];
  for (const entry of entries) {
    if (lines.push(entryLine(entry)) >= LINES_AT_ONCE)
      await writeDurably(volume, fd, lines.splice(0).join(''));
  }
  await writeDurably(volume, fd, lines.join(''));
}
