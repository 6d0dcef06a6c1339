// The storage of one simulated process. Like a real store, it serves commits and reads in the order
// requested, so several commits can be in flight. It keeps working while the process is paused.
// Invariant: a crash loses exactly the commits that are still queued.

import type { Changes } from '../../core/runtime/commit-log.ts';
import type { Load, Loaded } from '../../core/runtime/contract.ts';
import { stream } from '../lib/prng.ts';
import type { Disk } from './disk.ts';
import type { Environment } from './environment.ts';
import { momentKey } from './network.ts';

const COMMIT_TIME = stream('disk.commit');
const READ_TIME = stream('disk.read');
const FILE_TIME = stream('disk.file');
/** The time that each record adds to a commit. */
const RECORD_US = 5;

export interface Hardware {
  readonly index: number;
  readonly disk: Disk;
  sidecar: string | undefined;
  readonly slowdown: number;
  readonly diskFails: boolean;
  readonly diskHangs: boolean;
  /** A commit is on the disk, and the process has not heard of it yet. */
  committed(changes: readonly Changes[]): void;
}

export interface StorageUser {
  /** Runs `action` now or when the process resumes, and never after it has died. */
  whenAwake(action: () => void): void;
  /** A read that was queued behind a commit is about to be served. */
  beforeQueuedRead(): void;
}

interface Commit {
  readonly changes: readonly Changes[];
  readonly committed: () => void;
  readonly failed: (error: unknown) => void;
  /** Reads that were requested after this commit and before the next. */
  readonly reads: (() => void)[];
}

export const DISK_FAILURE: Error = new Error('the disk failed');

export class Storage {
  readonly #env: Environment;
  readonly #machine: Hardware;
  readonly #user: StorageUser;
  /** The disk is working on the first one. */
  readonly #commits: Commit[] = [];
  /** The latest text for the vote file that is committed but not yet written. */
  #unwritten: string | undefined;
  /** Operations that would have finished if the disk did not hang. */
  readonly #hung: (() => void)[] = [];
  #queuedReads = 0;
  #isClosed = false;

  constructor(env: Environment, machine: Hardware, user: StorageUser) {
    this.#env = env;
    this.#machine = machine;
    this.#user = user;
  }

  get unsynced(): readonly Changes[] {
    return this.#commits.flatMap(({ changes }) => changes);
  }

  /** A read waits behind a commit, which may be one of the host's own. */
  get hasQueuedRead(): boolean {
    return this.#queuedReads > 0;
  }

  commit(changes: readonly Changes[], committed: () => void, failed: Commit['failed']): void {
    if (this.#commits.push({ changes, committed, failed, reads: [] }) === 1) this.#begin();
    else this.#env.mark('several commits were in flight', this.#machine.index);
  }

  read(load: Load, done: (loaded: Loaded) => void): void {
    const serve = (): void => {
      const { disk, index: node } = this.#machine;
      this.#env.observe({ kind: 'visible', atUs: this.#env.queue.nowUs, node, effect: load });
      const loaded = disk.read(load);
      this.#after(this.#env.options.readUs, READ_TIME, () => {
        this.#user.whenAwake(() => done(loaded));
      });
    };
    if (this.#commits.length === 0) serve();
    else {
      this.#commits.at(-1)!.reads.push(serve);
      this.#queuedReads++;
    }
  }

  writeVoteFile(text: string, written: () => void): void {
    this.#after(this.#env.options.diskUs, FILE_TIME, () => {
      this.#machine.sidecar = text;
      if (this.#unwritten === text) this.#unwritten = undefined;
      this.#user.whenAwake(written);
    });
  }

  probe(done: () => void): void {
    this.#after(this.#env.options.diskUs, COMMIT_TIME, () => this.#user.whenAwake(done));
  }

  /** The disk no longer hangs. */
  release(): void {
    for (const action of this.#hung.splice(0)) if (!this.#isClosed) action();
  }

  close(): void {
    this.#isClosed = true;
    if (this.#unwritten === undefined) return;
    this.#env.mark('a crash left the vote file behind the database', this.#machine.index);
  }

  #begin(): void {
    const commit = this.#commits[0]!;
    const records = commit.changes.reduce((sum, change) => sum + change.records.length, 0);
    this.#after(this.#env.options.diskUs + RECORD_US * records, COMMIT_TIME, () => {
      if (this.#machine.diskFails) commit.failed(DISK_FAILURE);
      else this.#finish(commit);
    });
  }

  #finish({ changes, committed, reads }: Commit): void {
    const { disk, index: node } = this.#machine;
    for (const change of changes) {
      disk.apply(change);
      this.#unwritten = change.sidecar ?? this.#unwritten;
    }
    this.#machine.committed(changes);
    this.#env.observe({ kind: 'durable', atUs: this.#env.queue.nowUs, node, changes });
    this.#commits.shift();
    if (this.#commits.length > 0) this.#begin();
    this.#user.whenAwake(committed);
    for (const serve of reads) {
      if (!this.#isClosed) this.#user.beforeQueuedRead();
      if (!this.#isClosed) serve();
      this.#queuedReads--;
    }
  }

  /** Runs `action` after a random time with this mean, unless the process has died by then. */
  #after(meanUs: number, of: number, action: () => void): void {
    const { draws, queue } = this.#env;
    const { index, slowdown } = this.#machine;
    const minUs = meanUs >> 1;
    const restUs = draws.exponential(meanUs - minUs, of, index, momentKey(queue.nowUs));
    queue.add(queue.nowUs + (minUs + restUs) * slowdown, () => {
      if (this.#machine.diskHangs) this.#hung.push(action);
      else if (!this.#isClosed) action();
    });
  }
}
