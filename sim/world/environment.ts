// What the parts of a world (machines, network, faults) share with each other, and the parts of a
// build that a test may exchange to prove that a defect is found.
// Invariant: nothing here decides anything.

import type { Akamu } from '../../core/contract/akamu.ts';
import type { IssueAnswer, IssueRequest } from '../../core/contract/issuance.ts';
import type { Schema } from '../../core/crdt/schema.ts';
import type { CrlOrder } from '../../core/host/ports.ts';
import type { Command } from '../../core/modules.ts';
import type { Node as Runtime } from '../../core/runtime/node.ts';
import type { Registry } from '../../core/runtime/registry.ts';
import type { Draws } from '../lib/prng.ts';
import type { Queue } from '../lib/queue.ts';
import type { Options } from '../plan/options.ts';
import type { Machine } from './machine.ts';
import type { Network } from './network.ts';
import type { Observation } from './observation.ts';
import type { Internet } from './world.ts';

export type SimNode = Runtime<Akamu, Command>;

export interface Environment {
  readonly queue: Queue;
  readonly draws: Draws;
  readonly options: Options;
  readonly network: Network;
  readonly build: Build;
  /** The modules of each node; undefined for Akamu's. */
  readonly modules: Registry<Akamu> | undefined;
  readonly schema: Schema;
  readonly digestKey: readonly [number, number, number, number];
  /** Names and indexes of machines, as peers know each other. */
  nodeName(index: number): string;
  nodeIndex(name: string): number;
  /** The node id that runs at an endpoint. */
  idOf(index: number): string;
  /** Starts of the machine so far: each process has fast keys of its own. */
  bootOf(index: number): number;
  internet(): Internet;
  observe(observation: Observation): void;
  mark(name: string, node: number): void;
  buildCrl(node: number, order: CrlOrder): Uint8Array;
  /** The core threw: a bug of its own. */
  broken(node: number, occasion: string, error: unknown): void;
  /** A process has ended; somebody starts it after `downUs`, or 0: when they come to it. */
  died(node: number, downUs: number): void;
}

/** What a test build may replace by something defective. */
export interface Build {
  /** A node on what the machine's disk holds. */
  createNode(machine: Machine, env: Environment): SimNode;
  issue(request: IssueRequest, node: number): IssueAnswer;
}
