// What the loop in run.ts needs from the system under test, which is a cluster or a single node.

import type { AkamuProcess } from '../rig/akamu-process.ts';
import type { RetryReason } from '../rig/session.ts';
import type { FlowObserver } from './client.ts';
import type { Gate } from './gate.ts';
import type { Ledger } from './ledger.ts';
import type { Workload } from './workload.ts';

export interface Target {
  readonly baseUrl: string;
  readonly nodes: readonly AkamuProcess[];
  readonly gate: Gate;
  readonly ledger: Ledger;
  readonly observer?: FlowObserver;
  /** Injects one fault after another, and yields each once it is healed. */
  rounds(workload: Workload): AsyncIterable<Round>;
  /** Waits until all nodes have the same data. */
  settle?(): Promise<void>;
  /** Checks the databases after the nodes have stopped cleanly. */
  checkDatabases?(): Promise<void>;
  /** Releases everything, after the nodes have exited. */
  close(): Promise<void>;
}

export interface Round {
  readonly description: string;
  /** Examine everything, instead of the latest writes and a sample of the rest. */
  readonly everything: boolean;
  /** How many requests may have been retried for each reason. Default: any number. */
  readonly maxRetries?: { readonly [Reason in RetryReason]?: number };
}
