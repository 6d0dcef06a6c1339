// The ports through which a simulated process rotates its KEM key.

import type { RotationPorts } from '../../../core/features/cluster/key-rotator.ts';
import type { Environment } from '../../world/environment.ts';
import type { Machine } from '../../world/machine.ts';
import { changesOf, type NodeKeys } from '../../world/node-keys.ts';
import type { Process } from '../../world/shell.ts';

export function rotationPorts(
  running: Process,
  machine: Machine,
  env: Environment,
): RotationPorts<NodeKeys> {
  let count = 0;
  return {
    command: (command, answered) => running.host.command(command, answered),
    wallMs: () => machine.now().wallMs,
    descriptor: () => machine.descriptor,
    generate: (madeMs) => {
      const present = `${env.nodeName(machine.index)}-${machine.boot}-${++count}`;
      return { present, before: machine.keys.present, madeMs };
    },
    store: (keys, done) =>
      running.storage.commit([changesOf(keys)], done, running.host.executor.fail),
    use: (keys, done) => {
      machine.keys = keys;
      done();
    },
    report: (outcome) => {
      if (outcome === 'renewed') env.mark('a restored node got a new KEM key', machine.index);
    },
  };
}
