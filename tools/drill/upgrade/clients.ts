// ACME clients that keep ordering certificates while the drill changes the CA.
// Invariant: a retry is a failure, except after badNonce, or after a 503 while a node restarts.

import { requestFor } from '../../load/csr-pool.ts';
import { AcmeClient, http01Solver } from '../../rig/acme-client.ts';
import type { SessionHooks } from '../../rig/session.ts';
import { holdsWithin } from '../../rig/until.ts';
import { TransientError } from '../../rig/verdict.ts';

/** A root that must accept new certificates, with their default or their alternate chain. */
export interface Trust {
  readonly name: string;
  readonly rootPem: string;
  readonly chain: 'chain' | 'alternate';
}

export interface Issued {
  readonly chain: string;
  readonly alternate: string;
  /** What was required from the start of its flow to the end. */
  readonly trusts: readonly Trust[];
}

const CLIENTS = 3;
/** Keeps the drill cheap; what matters is that flows are in flight during every change. */
const PAUSE_MS = 1_500;
const POLL_MS = 100;

export class Clients {
  readonly issued: Issued[] = [];
  readonly failures: Error[] = [];
  /** Requests that were retried without counting as failures. */
  allowedRetries = 0;
  trusts: readonly Trust[] = [];
  readonly #running: Promise<unknown>;
  #isStopped = false;
  #isPaused = false;
  #allowed503s = 0;
  #wanted = 0;
  readonly #flows = new Set<Promise<void>>();

  constructor(directoryUrl: string, keyAuthorizations: Map<string, string>) {
    const hooks: SessionHooks = {
      retried: (reason, detail) => {
        const isAllowed =
          reason === 'badNonce' || (reason === 'unavailable' && this.#allowed503s-- > 0);
        if (isAllowed) this.allowedRetries++;
        else this.failures.push(new TransientError(`a request was retried (${reason}): ${detail}`));
      },
    };
    const solver = http01Solver(keyAuthorizations);
    const options = { hooks, solver, pollsOrder: true, firstPollMs: POLL_MS };
    const clients = Array.from({ length: CLIENTS }, () => new AcmeClient(directoryUrl, options));
    this.#running = Promise.all(clients.map((client, index) => this.#run(client, index)));
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  /** Skips the pauses between flows until this many certificates have been issued in all. */
  hurryTo(count: number): void {
    this.#wanted = count;
  }

  /** Runs an action between flows: those in flight end first, and none starts meanwhile. */
  async pauseFor(action: () => Promise<void>): Promise<void> {
    this.#isPaused = true;
    await Promise.all(this.#flows);
    await action();
    this.#isPaused = false;
  }

  /** Allows one 503 for each client, until the restart and the flows then in flight have ended. */
  async continueDuring(restart: () => Promise<void>): Promise<void> {
    this.#allowed503s = CLIENTS;
    await restart();
    await Promise.all(this.#flows);
    this.#allowed503s = 0;
  }

  async #run(client: AcmeClient, index: number): Promise<void> {
    for (let number = 0; !this.#isStopped; number++) {
      if (!this.#isPaused) {
        const flow = this.#order(client, `c${index}-${number}.drill.test`).catch((error: Error) => {
          this.failures.push(error);
        });
        this.#flows.add(flow);
        await flow;
        this.#flows.delete(flow);
      }
      await holdsWithin(PAUSE_MS, () => this.#isStopped || this.#needsFlow(), POLL_MS);
    }
    client.close();
  }

  #needsFlow(): boolean {
    if (this.#isPaused || this.failures.length > 0) return false;
    return this.issued.length + this.#flows.size < this.#wanted;
  }

  async #order(client: AcmeClient, name: string): Promise<void> {
    if (client.kid === undefined) await client.register();
    const before = this.trusts;
    const { url, pem: chain } = await client.issue(requestFor(name));
    const hasAlternate = before.some((trust) => trust.chain === 'alternate');
    const other = url.replace(/\?|$/, '/alternate$&');
    const alternate = hasAlternate ? (await client.step('alternate chain', other)).body : '';
    const trusts = before.filter((trust) => this.trusts.includes(trust));
    this.issued.push({ chain, alternate, trusts });
  }
}
