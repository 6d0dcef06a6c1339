// Checks each KEM key that a node announces after a rotation. The key must be on the disk already,
// the previous key must be stored with it, and it must be later than the previous key.

import type { NodeDescriptor } from '../../../core/gossip/members/descriptor.ts';
import { type Checker, perProcess } from '../../check/checker.ts';
import { recordFinding } from '../../check/explanation.ts';
import { keysOn, type NodeKeys } from '../../world/node-keys.ts';

const INVARIANT = 'a rotated key is durable and supersedes the previous key';

export function keyRotation(): Checker {
  return {
    name: 'key-rotation',
    skipsIdleSteps: true,
    ...perProcess(
      ({ disk }) => ({ keys: keysOn(disk.metadata) }),
      (state, { node, input }, world) => {
        if (input.kind !== 'command' || input.command.kind !== 'rotated') return undefined;
        world.judged();
        const { descriptor } = input.command;
        const stored = keysOn(world.nodes[node]!.disk.metadata);
        const error = errorIn(descriptor, stored, state.keys);
        state.keys = stored;
        if (error === undefined) return undefined;
        const what = `announces key ${descriptor.kem} ${error}`;
        return recordFinding(world, INVARIANT, node, { kind: 'node', id: descriptor.node }, what);
      },
    ),
  };
}

function errorIn(announced: NodeDescriptor, stored: NodeKeys, old: NodeKeys): string | undefined {
  if (announced.kem !== stored.present) return 'before it is durable';
  if (stored.before !== old.present) return `without keeping ${old.present}`;
  return announced.madeMs > old.madeMs ? undefined : `that is not later than ${old.present}`;
}
