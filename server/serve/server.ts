// A node with its database and listeners, started and stopped in order.
// Invariant: the core boots last, right after the listeners have opened. So a node that calls a peer
// or reports ready accepts connections, and can answer them. The database closes last.
// Never here: signals and other state of the process (serve.ts), because tests run several servers
// in one process.

import { SCHEMA } from '../../core/modules.ts';
import { isAbsent, missingCa } from '../features/ca/existing.ts';
import { defaultFirst } from '../features/ca/settings/cas.ts';
import { guardEmptyStart } from '../features/journal/empty-start.ts';
import { awaitStore, logSqliteDriver, warnIfStartHangs } from '../node/store.ts';
import { NodeListeners } from './listeners.ts';
import { type NodeOptions, ServerNode } from './node.ts';

export class Server {
  readonly node: ServerNode;
  readonly listeners: NodeListeners;
  readonly #cancelWarning: () => void;

  /** Opens the database and the CAs. Call `close` afterwards, even if `start` fails. */
  static async open(options: Omit<NodeOptions, 'store'>): Promise<Server> {
    const { loaded, log } = options;
    // A refused start must leave no database where the volume will be mounted.
    for (const ca of defaultFirst(loaded.config.ca).filter(isAbsent)) {
      if (loaded.file !== undefined) throw missingCa(loaded.config, ca);
      const { createTrialCa } = await import('../features/installation/create-ca.ts');
      await createTrialCa(loaded.config, ca.id, log);
    }
    const store = await awaitStore(SCHEMA, loaded.config.database, log);
    const cancelWarning = warnIfStartHangs(store, log);
    try {
      logSqliteDriver(store, log);
      await guardEmptyStart(loaded.config, store);
      return new Server(await ServerNode.open({ ...options, store }), cancelWarning);
    } catch (error) {
      cancelWarning();
      await store.close().catch(() => {});
      throw error;
    }
  }

  private constructor(node: ServerNode, cancelWarning: () => void) {
    this.node = node;
    this.listeners = new NodeListeners(node);
    this.#cancelWarning = cancelWarning;
  }

  /**
   * Opens the listeners, boots the node and returns the addresses in use. If the boot has to wait
   * for minutes, it calls `onWait` with the listeners open.
   */
  async start(onWait?: () => void): ReturnType<NodeListeners['open']> {
    const listen = async (): Promise<void> => {
      this.#cancelWarning();
      await this.listeners.open();
    };
    // Without listeners, a liveness probe or a start timeout would kill the process while it waits.
    await this.node.start({ beforeWait: () => listen().then(onWait), beforeRun: listen });
    return this.listeners.open();
  }

  /** Hands work over to peers, drains the listeners and closes the database. */
  async close(): Promise<void> {
    const { node, listeners } = this;
    try {
      listeners.stopRenewals();
      node.health.close();
      node.issuanceLog.close();
      await listeners.close();
      await node.close();
    } finally {
      this.#cancelWarning();
      await node.store.close().catch(() => {});
    }
  }
}
