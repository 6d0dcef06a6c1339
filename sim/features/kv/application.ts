// The key-value store as the engine sees it: the generic runtime with one module and no settings.

import { COMMAND_ERRORS } from '../../../core/admin/errors.ts';
import { kv } from '../../../core/features/kv/kv.ts';
import type { NodeDescriptor } from '../../../core/gossip/members/descriptor.ts';
import { Node } from '../../../core/runtime/node.ts';
import { Registry } from '../../../core/runtime/registry.ts';
import { fakeSha256 } from '../../lib/hash.ts';
import { WINDOWS } from '../../timing/windows.ts';
import { BOOT, runtimeOptions } from '../../world/build.ts';
import type { Environment } from '../../world/environment.ts';
import type { Application, Machine } from '../../world/machine.ts';
import { changesOf } from '../../world/node-keys.ts';
import type { Process, Services } from '../../world/shell.ts';
import type { Command, Cryptography, Policy, SimApp } from '../../world/types.ts';

const REGISTRY = new Registry<SimApp>([kv], COMMAND_ERRORS);

// The casts are needed only in a program that also declares Akamu's types (sim/world/types.ts).
export const APPLICATION: Application = {
  schema: REGISTRY.schema,
  crypto: () => ({ primitives: { sha256: fakeSha256 } }) as Cryptography,
  build: {
    createNode: (machine, env) => {
      const { primitives } = env.crypto;
      const options = { ...runtimeOptions(machine, env), policy: machine.policy, primitives };
      const seed = env.draws.below(2 ** 31, BOOT, machine.index, machine.boot);
      return new Node<SimApp, Command>(REGISTRY, options as SimApp['options'], seed);
    },
  },
  limits: [],
  windows: WINDOWS,
  services: (running, machine, env) => ({
    effects: {} as Services['effects'],
    rotation: { renew: (later) => renewKey(later, running, machine, env) },
  }),
  policyOf: () => ({}) as Policy,
  reloaded: ({ policy }) => policy,
  // The reload adds the peers that have joined.
  heal: (machine) => machine.reload(machine.policy),
};

/**
 * Peers refuse a node's handshakes while they know a later descriptor of it, such as a clone's. The
 * CA then rotates its key, but these nodes lack the cluster module. So once no copy is left, the
 * node gives its key a later date and restarts, which announces it.
 */
function renewKey(later: NodeDescriptor, running: Process, machine: Machine, env: Environment) {
  const ids = Array.from({ length: env.options.nodes }, (_, index) => env.idOf(index));
  const hasCopy = ids.filter((id) => id === machine.id).length > 1;
  if (hasCopy || later.madeMs < machine.keys.madeMs) return;
  const changes = changesOf({ ...machine.keys, madeMs: later.madeMs + 1000 });
  const restart = (): void => machine.crash('restart');
  running.storage.commit([changes], restart, running.host.executor.fail);
}
