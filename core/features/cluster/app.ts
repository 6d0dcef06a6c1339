// The part of the policy that the cluster feature reads.

import type { Fingerprints, NodeLabel } from '../../gossip/contract.ts';
import type { App, Options } from '../../runtime/contract.ts';
import type { Transaction as RuntimeTransaction } from '../../runtime/transaction.ts';

export interface ClusterPolicy {
  /** The settings that every node of a cluster must share. */
  readonly fingerprints?: Fingerprints;
  readonly label?: NodeLabel;
}

export interface ClusterApp extends App {
  readonly options: Options & { readonly policy: ClusterPolicy };
  readonly input: never;
  readonly effect: never;
}

export type Transaction = RuntimeTransaction<ClusterApp>;
