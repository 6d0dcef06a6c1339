// What the engine needs to know about the software on its nodes. sim/akamu/application.ts describes
// Akamu, and sim/features/kv/application.ts the key-value store.

import type { Schema } from '../../core/crdt/schema.ts';
import type { Options } from '../plan/options.ts';
import type { ReloadDecision } from '../plan/plan.ts';
import type { Environment } from './environment.ts';
import type { Build, Machine } from './machine.ts';
import type { Cryptography, Policy, Release } from './types.ts';
import type { WorldView } from './world.ts';

export interface Application {
  readonly schema: Schema;
  /** Earlier releases, oldest first. The option `olderRelease` counts them from 1. */
  readonly releases?: readonly Release[];
  /** Fake cryptography, for runs that do not ask for the real one. */
  crypto(): Cryptography;
  /** The build without defects. */
  build(crypto: Cryptography): Build;
  /** Fills disks before the first node starts. */
  prepare?(machines: readonly Machine[], env: Environment): void;

  /** The settings with which a node first starts. */
  policyOf(index: number, options: Options): Policy;
  /** The settings as the machine's release applies them now. */
  inEffect?(policy: Policy, machine: Machine, options: Options): Policy;
  /** Passes the text of the sidecar file to the core, on start and reload. */
  withSidecar?(policy: Policy, text: string | undefined): Policy;
  /** The machine's settings after a planned reload. */
  reloaded(machine: Machine, changes: ReloadDecision['policy'], options: Options): Policy;
  /** Faults have stopped: reloads settings that let all work finish. */
  heal(machine: Machine, options: Options): void;
  /** Whether earlier faults excuse an actor or checker that has not settled for this reason. */
  excuses?(world: WorldView, reason: string): boolean;
}
