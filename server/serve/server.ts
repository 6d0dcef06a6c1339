// A node with its database and listeners, started and stopped in order. Invariant: nothing listens
// before the node can answer, unless its start has to wait, and the database closes last.
// Never here: signals and other state of the process (serve.ts), because tests run several servers
// in one process.

import { SCHEMA } from '../../core/modules.ts';
import { awaitStore, logSqliteDriver, warnIfStartHangs } from '../node/store.ts';
import { NodeListeners } from './listeners.ts';
import { type NodeOptions, ServerNode } from './node.ts';

export class Server {
  readonly node: ServerNode;
  readonly listeners: NodeListeners;
  readonly #cancelWarning: () => void;

  /** Opens the database and the CAs. Call `close` afterwards, even if `start` fails. */
  static async open(options: Omit<NodeOptions, 'store'>): Promise<Server> {
    const { config, log } = options;
    // The database opens first: it says which CAs exist, and so whether keys may be generated.
    const store = await awaitStore(SCHEMA, config.database, log);
    const cancelWarning = warnIfStartHangs(log);
    try {
      logSqliteDriver(store, log);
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

  /** Boots the node. If that has to wait for minutes, opens the listeners and calls `onWait`. */
  async start(onWait?: () => void): Promise<void> {
    const { node } = this;
    await node.start(async () => {
      this.#cancelWarning();
      // Otherwise a liveness probe or a start timeout would kill the process while it waits.
      await this.listeners.open();
      onWait?.();
    });
    this.#cancelWarning();
    await node.issuanceLog.begin(node.engine.logSigner, node.store, () => node.configure());
  }

  /** Begins to serve requests, and returns the addresses in use. */
  listen(): ReturnType<NodeListeners['open']> {
    this.node.engine.announceStart();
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
