// The load: a number of workers, each an ACME client of its own on its own connection, that run
// one flow after the other until the budget is spent.
// Invariant: accounts and connections come before the clock starts.
// Never here: the server's resource usage.

import { AcmeClient, http01Solver } from '../rig/acme-client.ts';
import type { AkamuProcess } from '../rig/akamu-process.ts';
import { SilentServer } from '../rig/connection.ts';
import { connectTo } from '../rig/session.ts';
import { SigningKey } from '../rig/signing-key.ts';
import type { Testbed } from '../rig/testbed.ts';
import type { CsrPool, NamedRequest } from './csr-pool.ts';

/** Whichever is reached first ends a part. */
export interface Budget {
  readonly flows?: number;
  readonly seconds?: number;
  readonly isOver?: () => boolean;
}

export interface Load {
  readonly name: string;
  readonly workers: number;
  readonly accounts: number;
  /** Each worker sticks to one node. */
  readonly isSticky?: boolean;
  /** How long a cluster node may take to respond. */
  readonly timeoutMs?: number;
  /** If set, a 503 or a broken connection is retried, and does not fail the flow. */
  readonly onRetry?: () => void;
}

export interface LoadResult {
  readonly elapsedMs: number;
  /** One per certificate, from sending new-order to holding the chain. */
  readonly latenciesMs: readonly number[];
  readonly requests: number;
  /** How long each request took. */
  readonly requestMs: readonly number[];
  readonly failures: readonly string[];
}

// A server that fails this often is no longer worth measuring.
const MAX_FAILURES = 20;

/**
 * The pause before the first poll. Eager polling wastes requests, and this pace still keeps the
 * cores nearly saturated with 10 or more clients.
 */
function firstPollMsFor(workers: number): number {
  return Math.max(2, Math.round(0.8 * workers));
}

/** Clients with fresh accounts. Worker i uses account i modulo the number of accounts. */
export async function openClients(
  load: Load,
  directoryUrl: string,
  keyAuthorizations: Map<string, string>,
  nodes?: readonly string[],
): Promise<readonly AcmeClient[]> {
  const keys = Array.from({ length: load.accounts }, () => new SigningKey());
  const clients: AcmeClient[] = [];
  for (let i = 0; i < load.workers; i++) {
    const own = nodes?.filter((_, at) => !load.isSticky || at === i % nodes.length);
    const client = newClient(keys[i % keys.length]!, load, directoryUrl, keyAuthorizations, own);
    await client.register();
    clients.push(client);
  }
  return clients;
}

/** A client that has not sent anything yet. It sends each request to one of `nodes` at random. */
export function newClient(
  key: SigningKey,
  load: Load,
  directoryUrl: string,
  keyAuthorizations: Map<string, string>,
  nodes?: readonly string[],
): AcmeClient {
  return new AcmeClient(directoryUrl, {
    key,
    solver: http01Solver(keyAuthorizations),
    firstPollMs: firstPollMsFor(load.workers),
    transport: nodes && connectTo(nodes, load.timeoutMs),
    failFast: load.onRetry === undefined,
    hooks: { retried: (reason) => reason !== 'badNonce' && load.onRetry?.() },
    maxNonceRetries: 3,
  });
}

/** Obtains one certificate from this node with a new account, and returns its chain. */
export async function issueAt(
  { responder }: Testbed,
  { directoryUrl, origin }: AkamuProcess,
  request: NamedRequest,
): Promise<string> {
  const load = { name: request.name, workers: 1, accounts: 1 };
  const [client] = await openClients(load, directoryUrl, responder.keyAuthorizations, [origin]);
  return (await client!.issue(request).finally(() => client!.close())).pem;
}

/** Runs flows on all clients at once until the budget is spent; rejects with SilentServer. */
export async function runFlows(
  clients: readonly AcmeClient[],
  pool: CsrPool,
  budget: Budget,
  inspect?: (chain: string) => void,
): Promise<LoadResult> {
  const requestMs: number[] = [];
  const tally = { requests: 0, badNonces: 0, requestMs };
  const latenciesMs: number[] = [];
  const failures: string[] = [];
  const startMs = performance.now();
  const endMs = startMs + (budget.seconds ?? Number.POSITIVE_INFINITY) * 1000;
  let left = budget.flows ?? Number.POSITIVE_INFINITY;
  const mayGoOn = (): boolean =>
    left > 0 &&
    failures.length < MAX_FAILURES &&
    performance.now() < endMs &&
    budget.isOver?.() !== true;

  const work = async (client: AcmeClient): Promise<void> => {
    client.session.tally = tally;
    while (mayGoOn()) {
      left--;
      const request = pool.take();
      const sentMs = performance.now();
      try {
        const { pem } = await client.issue(request);
        latenciesMs.push(performance.now() - sentMs);
        inspect?.(pem);
      } catch (error) {
        client.close();
        if (error instanceof SilentServer) throw error;
        failures.push((error as Error).message);
      }
    }
  };

  try {
    await Promise.all(clients.map(work));
  } finally {
    left = 0;
  }
  return { elapsedMs: performance.now() - startMs, latenciesMs, failures, ...tally };
}
