// Runs the clients until the test ends.

import { Prng } from '../rig/prng.ts';
import { Client, type ClientEnvironment } from './client.ts';

export interface Workload {
  /** How many flows have finished. */
  flows(): number;
  /** Whether a client has ended with an unexpected error. */
  isBroken(): boolean;
  stop(): Promise<void>;
}

export function startWorkload(
  environment: ClientEnvironment,
  count: number,
  seed: number,
): Workload {
  const clients = Array.from({ length: count }, (_, index) => {
    return new Client(environment, new Prng(seed, index + 1), `client-${index}`);
  });
  let isBroken = false;
  const recordError = (error: Error): void => {
    isBroken = true;
    environment.ledger.violations.push(new Error(`a client broke: ${error.stack}`));
  };
  const running = Promise.all(clients.map((client) => client.run().catch(recordError)));
  return {
    flows: () => clients.reduce((sum, client) => sum + client.flows, 0),
    isBroken: () => isBroken,
    stop: async () => {
      await environment.gate.close();
      environment.gate.end();
      await running;
      for (const client of clients) client.close();
    },
  };
}
