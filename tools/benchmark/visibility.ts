// How soon a write is on every node: from the answer that acknowledged it to the moment when the
// database of each node has it, read from outside.
// Invariant: the nodes are separate processes, and observing them sends them no requests. Each
// write creates an account on a random node.

import { setTimeout as sleep } from 'node:timers/promises';
import {
  connectSqlite,
  type SqliteConnection,
  type SqliteStatement,
} from '../../io/store/sql/sqlite-driver.ts';
import { CsrPool } from '../load/csr-pool.ts';
import { runFlows } from '../load/load.ts';
import type { AcmeClient } from '../rig/acme-client.ts';
import type { AkamuProcess } from '../rig/akamu-process.ts';
import { connectTo, Session } from '../rig/session.ts';
import { SigningKey } from '../rig/signing-key.ts';

export interface Visibility {
  /** One for each write. */
  readonly everywhereMs: readonly number[];
  readonly failures: readonly string[];
}

const POLL_MS = 2;
/** Longer than the minimum interval between a node's pushes. */
const PAUSE_MS = 250;
const LIMIT_MS = 20_000;

/** Measures running nodes while the clients order certificates. */
export async function measureVisibility(
  nodes: readonly AkamuProcess[],
  clients: readonly AcmeClient[],
  writes: number,
): Promise<Visibility> {
  let isOver = false;
  const running = runFlows(clients, new CsrPool('v'), { isOver: () => isOver });
  await sleep(1_000);
  const probe = new Probe(nodes);
  const failures: string[] = [];
  const everywhereMs: number[] = [];
  for (let i = 0; i < writes; i++) {
    try {
      everywhereMs.push(await probe.write());
    } catch (error) {
      failures.push((error as Error).message);
    }
    await sleep(PAUSE_MS + 100 * Math.random());
  }
  probe.close();
  isOver = true;
  return { everywhereMs, failures: [...failures, ...(await running).failures] };
}

class Probe {
  readonly #sessions: readonly Session[];
  readonly #databases: readonly SqliteConnection[];
  readonly #lookups: readonly SqliteStatement[];

  constructor(nodes: readonly AkamuProcess[]) {
    this.#sessions = nodes.map(({ directoryUrl, origin }) => {
      return new Session(directoryUrl, {
        transport: connectTo([origin]),
        failFast: true,
        maxNonceRetries: 0,
      });
    });
    this.#databases = nodes.map(({ databaseFile }) => connectSqlite(databaseFile));
    this.#lookups = this.#databases.map((database) => {
      return database.prepare("SELECT 1 FROM records WHERE kind = 'account' AND id = ?");
    });
  }

  /** Creates an account on a random node, and returns the ms until all nodes have it. */
  async write(): Promise<number> {
    const session = this.#sessions[Math.floor(Math.random() * this.#sessions.length)]!;
    const { newAccount } = await session.directory();
    const key = new SigningKey();
    session.forgetNonce();
    const reply = await session.post({ key }, newAccount, { termsOfServiceAgreed: true });
    const answeredMs = performance.now();
    if (reply.status !== 201) throw new Error(`new-account: ${reply.status} ${reply.body}`);
    const { location } = reply;
    const id = location.slice(location.lastIndexOf('/') + 1);
    let missing = this.#lookups;
    for (;;) {
      missing = missing.filter((lookup) => lookup.get(id) === undefined);
      const tookMs = performance.now() - answeredMs;
      if (missing.length === 0) return tookMs;
      if (tookMs > LIMIT_MS)
        throw new Error(`${missing.length} nodes lack ${id} after ${tookMs} ms`);
      await sleep(POLL_MS);
    }
  }

  close(): void {
    for (const session of this.#sessions) session.close();
    for (const database of this.#databases) database.close();
  }
}
