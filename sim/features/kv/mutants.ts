// Mutants of the key-value workload, one for each of its own checkers.

import { done } from '../../../core/runtime/result.ts';
import { type Mutant, onEffect, onInput } from '../../check/mutant.ts';
import type { Input } from '../../world/types.ts';

export const KV_MUTANTS: readonly Mutant[] = [
  {
    name: 'applies a kv delete to the wrong key',
    what: 'the delete is acknowledged, but its key keeps its value',
    violates: 'an acknowledged write is visible until it is superseded',
    seeds: 2,
    workload: 'kv',
    build: onInput((input) => {
      if (input.kind !== 'command' || String(input.command.kind) !== 'kv-delete') return input;
      return { ...input, command: { ...input.command, key: 'other' } } as Input;
    }),
  },
  {
    name: 'reports every kv lease as its own',
    what: 'a node reports that it holds a lease, even if another node does',
    violates: 'two nodes do not keep holding one lease',
    seeds: 2,
    workload: 'kv',
    options: { ownershipTtlSecs: 10, flowsPerHour: 3600 },
    build: onEffect(() => (effect) => {
      const isLease =
        effect.kind === 'result' && effect.result.ok && 'isHeld' in effect.result.value;
      return [isLease ? { ...effect, result: done({ isHeld: true }) } : effect];
    }),
  },
];
