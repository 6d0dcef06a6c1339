// The background tasks of `akamu serve`: singleton jobs, upkeep of the issuance log, and the
// watchers of the CA files and the disk.

import { parseDatabaseUrl } from './config/index.ts';
import { currentCaFiles, watchAuthorities } from './features/ca/watch.ts';
import { noticeTasks } from './features/notifications/job.ts';
import { recallTask } from './features/revocation/recall-job.ts';
import { roomOf, watchDisk } from './host/disk.ts';
import { runSingletonJobs } from './node/jobs.ts';
import type { ServerNode } from './serve-node.ts';

export class BackgroundTasks {
  readonly #node: ServerNode;
  readonly #sqlitePath: string | undefined;
  readonly #stopJobs: () => void;
  readonly #stopWatchers: (() => void)[] = [];

  /** Schedules the singleton jobs, which do nothing until the node runs. */
  constructor(node: ServerNode) {
    const { live, authorities, reader, log } = node;
    const database = parseDatabaseUrl(node.config.database.url);
    const path = database?.kind === 'sqlite' ? database.path : undefined;
    const room = () => (path === undefined ? undefined : roomOf(path));
    const notices = noticeTasks({
      config: () => live.current,
      channels: node.channels,
      authorities,
      reader,
      log,
      room,
    });
    this.#node = node;
    this.#sqlitePath = path;
    this.#stopJobs = runSingletonJobs(node.engine.operator, [recallTask(reader), ...notices], log);
  }

  /** Starts the tasks that need a running node. */
  async start(): Promise<void> {
    const { issuanceLog, engine, store, live, authorities, caSource, log, metrics } = this.#node;
    const changed = (): void => this.#node.configure();
    await issuanceLog.begin(engine.logSigner, store, changed);
    const config = () => live.current;
    const watch = {
      ...{ config, authorities, files: () => currentCaFiles(engine.operator()), log, metrics },
      secret: () => this.#node.secret.current,
      changed: (): void => {
        changed();
        void this.#node.shareCopies();
      },
    };
    this.#stopWatchers.push(watchAuthorities(watch, caSource));
    if (this.#sqlitePath === undefined) return;
    this.#stopWatchers.push(watchDisk(this.#sqlitePath, metrics, log));
  }

  /** Safe to call after a failed start. */
  stop(): void {
    for (const stop of this.#stopWatchers) stop();
    this.#stopJobs();
    this.#node.issuanceLog.close();
  }
}
