// Finds what a power cut could lose, and makes single calls to the disk fail. It watches the binding
// below node:fs, so it sees this thread's synchronous calls, callbacks, promises and file handles alike.
// Invariant: a sync saves what the file or directory held when it began, and only once it has returned.
// Never here: other threads and processes, or SQLite, which syncs in native code.

import fs from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';

type Call = (...args: unknown[]) => unknown;
/** A directory stores the inodes of its names. */
interface Inode {
  readonly permissions: string;
  readonly content: string;
  readonly names: ReadonlyMap<string, number>;
}

export interface DiskOptions {
  /** The index in `Disk.calls` of the one that fails with EIO. */
  readonly failing?: number;
  /** Slows down asynchronous syncs, so that a caller that does not wait overtakes them. */
  readonly syncMs?: number;
  /** Files whose content SQLite syncs. They count as empty, because reading them drops its locks. */
  readonly databases?: RegExp;
}

const SYNCS = ['fsync', 'fdatasync'];
const WRITES = ['writeBuffer', 'writeBuffers', 'writeString', 'writeFileUtf8'];
/** SQLite syncs their names too. */
const SQLITE_LOG = /-(?:wal|shm|journal)$/;
const TEMPORARY = /\.(?:new|partial|unfinished.*)$|\.akamu-/;

const binding: Record<string, Call> = Reflect.get(process, 'binding')('fs');

/** The paths below `top` that `body` has created or changed, and not synced. It can also ask midway. */
export function unsyncedAfter(
  top: string,
  body: (unsynced: () => string[]) => unknown,
): Promise<string[]> {
  return withDisk(top, {}, async (disk) => {
    await body(() => disk.unsynced());
    return disk.unsynced();
  });
}

/** Whatever is below `top` at the start counts as synced. */
export async function withDisk<T>(
  top: string,
  options: DiskOptions,
  body: (disk: Disk) => Promise<T>,
): Promise<T> {
  const disk = new Disk(resolve(top), options);
  const originals = [...SYNCS, ...WRITES, 'rename'].map((name) => [name, binding[name]!] as const);
  for (const [name, call] of originals) binding[name] = (...args) => disk.run(name, call, args);
  try {
    return await body(disk);
  } finally {
    Object.assign(binding, Object.fromEntries(originals));
    disk.close();
  }
}

export class Disk {
  /** The writes, syncs and renames so far. */
  readonly calls: string[] = [];
  /** The new name of each rename, followed by the other files that were not synced at the time. */
  readonly renames: string[] = [];
  readonly #top: string;
  readonly #options: DiskOptions;
  readonly #saved = new Map<number, Inode>();
  /** Open files, so that no inode number is used twice. */
  readonly #handles = new Map<number, number>();
  readonly #renamedEarly: string[] = [];

  constructor(top: string, options: DiskOptions) {
    this.#top = top;
    this.#options = options;
    for (const [path, inode] of this.#paths()) this.#saved.set(inode, this.#read(path));
  }

  /** The paths that a power cut could lose or change now, or could have left incomplete earlier. */
  unsynced(): string[] {
    return [...this.#unsyncedNow(), ...this.#renamedEarly];
  }

  /** The content of each path after a power cut that loses all that it may. */
  afterPowerCut(): Record<string, string> {
    const below = (directory: string, inode: number | undefined): [string, string][] =>
      [...(this.#saved.get(inode!)?.names ?? [])].flatMap(([name, each]) => [
        [join(directory, name), this.#saved.get(each)?.content ?? ''],
        ...below(join(directory, name), each),
      ]);
    return Object.fromEntries(below('', this.#inodeOf(this.#top)));
  }

  run(name: string, call: Call, args: unknown[]): unknown {
    const path = this.#pathOf(name === 'rename' ? args[1] : args[0]);
    if (path === undefined) return call(...args);
    const index = this.calls.push(`${name} ${this.#nameOf(path)}`) - 1;
    if (index === this.#options.failing) return fail(name, args);
    if (name === 'rename') this.#noteRename(resolve(String(args[0])), path);
    if (!SYNCS.includes(name)) return call(...args);
    const [inode, state] = [this.#inodeOf(path)!, this.#read(path)];
    return sync(args, this.#options.syncMs ?? 0, () => this.#saved.set(inode, state));
  }

  close(): void {
    for (const handle of this.#handles.values()) fs.closeSync(handle);
  }

  #noteRename(from: string, to: string): void {
    if (isFile(from) && !this.#hasContent(from))
      this.#renamedEarly.push(`${this.#nameOf(to)} (renamed before it was synced)`);
    const others = this.#unsyncedNow().filter((name) => {
      const path = join(this.#top, name);
      return isFile(path) && !TEMPORARY.test(name) && path !== from && path !== to;
    });
    this.renames.push([this.#nameOf(to), ...others].join(' before '));
  }

  #unsyncedNow(): string[] {
    const paths = [...this.#paths()].filter(([path, inode]) => {
      if (path === this.#top) return false;
      const names = this.#saved.get(this.#inodeOf(dirname(path))!)?.names;
      return names?.get(relative(dirname(path), path)) !== inode || !this.#hasContent(path);
    });
    return paths.map(([path]) => this.#nameOf(path));
  }

  /** A new file that is empty needs only its name. */
  #hasContent(path: string): boolean {
    const { permissions, content } = this.#read(path);
    const saved = this.#saved.get(this.#inodeOf(path)!);
    if (saved === undefined) return content === '' && isFile(path);
    return saved.permissions === permissions && saved.content === content;
  }

  #nameOf(path: string): string {
    return relative(this.#top, path) || '.';
  }

  /** Undefined unless it is below the top. */
  #pathOf(file: unknown): string | undefined {
    if (typeof file !== 'number') {
      const path = resolve(String(file));
      return path.startsWith(`${this.#top}/`) ? path : undefined;
    }
    const stats = fs.fstatSync(file);
    if (stats.dev !== fs.statSync(this.#top, { throwIfNoEntry: false })?.dev) return undefined;
    return [...this.#paths()].find(([, inode]) => inode === stats.ino)?.[0];
  }

  *#paths(path: string = this.#top): Generator<readonly [string, number]> {
    const inode = this.#inodeOf(path);
    if (inode === undefined) return;
    yield [path, inode];
    for (const name of namesIn(path)) yield* this.#paths(join(path, name));
  }

  #read(path: string): Inode {
    const handle = this.#handles.get(this.#inodeOf(path)!);
    const stats = handle === undefined ? undefined : fs.fstatSync(handle);
    const content = Buffer.alloc(stats?.isFile() ? stats.size : 0);
    if (content.length > 0) fs.readSync(handle!, content, 0, content.length, 0);
    return {
      permissions: `${stats?.mode} ${stats?.uid} ${stats?.gid}`,
      content: content.toString('latin1'),
      names: new Map(namesIn(path).map((name) => [name, this.#inodeOf(join(path, name))!])),
    };
  }

  /** Undefined if the path is missing. Another thread may remove it at any time. */
  #inodeOf(path: string): number | undefined {
    const stats = fs.lstatSync(path, { throwIfNoEntry: false });
    const isWatched =
      stats?.isDirectory() || (stats?.isFile() && !this.#options.databases?.test(path));
    if (!stats || !isWatched || this.#handles.has(stats.ino)) return stats?.ino;
    try {
      const handle = fs.openSync(path, 'r');
      const { ino } = fs.fstatSync(handle);
      if (this.#handles.has(ino)) fs.closeSync(handle);
      else this.#handles.set(ino, handle);
      return ino;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
      throw error;
    }
  }
}

/** The last argument of the binding is a symbol for a promise, or a request with a callback. */
function completionOf(args: unknown[]): 'promise' | { oncomplete: Call } | undefined {
  const last = args.at(-1) as { oncomplete: Call } | symbol | undefined;
  if (typeof last === 'symbol') return 'promise';
  return last?.oncomplete === undefined ? undefined : last;
}

/** Leaves the real disk alone, which would only cost time. */
function sync(args: unknown[], syncMs: number, save: () => void): unknown {
  const completion = completionOf(args);
  if (completion === undefined) return void save();
  const done = new Promise((resolve) => setTimeout(resolve, syncMs)).then(() => void save());
  return completion === 'promise' ? done : void done.then(() => completion.oncomplete(null));
}

function fail(syscall: string, args: unknown[]): unknown {
  const error = Object.assign(new Error(`EIO: i/o error, ${syscall}`), { code: 'EIO', syscall });
  const completion = completionOf(args);
  if (completion === undefined) throw error;
  if (completion === 'promise') return Promise.reject(error);
  return void setImmediate(() => completion.oncomplete(error));
}

function isFile(path: string): boolean {
  return fs.lstatSync(path, { throwIfNoEntry: false })?.isFile() ?? false;
}

function namesIn(path: string): string[] {
  const isDirectory = fs.lstatSync(path, { throwIfNoEntry: false })?.isDirectory();
  return isDirectory
    ? fs
        .readdirSync(path)
        .filter((name) => !SQLITE_LOG.test(name))
        .sort()
    : [];
}
