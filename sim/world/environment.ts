// The context that machines, network and faults share.
// Interfaces only; no logic.

import type { KeyedHash } from '../../core/crdt/digest.ts';
import type { Schema } from '../../core/crdt/schema.ts';
import type { Node as Runtime } from '../../core/runtime/node.ts';
import type { Draws } from '../lib/prng.ts';
import type { Queue } from '../lib/queue.ts';
import type { Options } from '../plan/options.ts';
import type { Network } from './network.ts';
import type { Observation, Phase } from './observation.ts';
import type { Command, Cryptography, Input, SimApp } from './types.ts';
import type { Actor } from './world.ts';

export type SimNode = Runtime<SimApp, Command>;

export interface Environment {
  readonly queue: Queue;
  readonly draws: Draws;
  readonly options: Options;
  readonly network: Network;
  readonly actors: readonly Actor[];
  readonly phase: Phase;
  readonly crypto: Cryptography;
  readonly hash: KeyedHash;
  readonly schema: Schema;
  readonly digestKey: readonly [number, number, number, number];
  /** Converts between machine indexes and the names by which peers address them. */
  nodeName(index: number): string;
  nodeIndex(name: string): number;
  /** The node id that runs at an endpoint. */
  idOf(index: number): string;
  /** How often the machine has started. */
  bootOf(index: number): number;
  isRetired(index: number): boolean;
  /** The machines whose URLs the operator has deleted from every configuration. */
  readonly unlisted: ReadonlySet<number>;
  observe(observation: Observation): void;
  mark(name: string, node: number): void;
  /** Reports that the core threw, which is a bug. */
  broken(node: number, input: Input | undefined, error: unknown): void;
  /** A process has ended. It restarts after `downUs`, or after a default delay if that is 0. */
  died(node: number, downUs: number): void;
}
