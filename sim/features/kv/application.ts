// The key-value store as the engine sees it: the generic runtime with one module and no settings.

import { COMMAND_ERRORS } from '../../../core/admin/errors.ts';
import { kv } from '../../../core/features/kv/kv.ts';
import { Node } from '../../../core/runtime/node.ts';
import { Registry } from '../../../core/runtime/registry.ts';
import { fakeSha256 } from '../../lib/hash.ts';
import { WINDOWS } from '../../timing/windows.ts';
import { BOOT, runtimeOptions } from '../../world/build.ts';
import type { Application } from '../../world/machine.ts';
import type { Services } from '../../world/shell.ts';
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
  services: () => ({ effects: {} }) as Services,
  policyOf: () => ({}) as Policy,
  reloaded: ({ policy }) => policy,
  // The reload adds the peers that have joined.
  heal: (machine) => machine.reload(machine.policy),
};
