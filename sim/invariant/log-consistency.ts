// Is each checkpoint that was published consistent with every later one? Proven as an auditor would
// do it, by a proof made of the tiles on a disk.
// Sees: a node that has something else signed than what it holds, and a log that changes. Cannot see:
// real signatures. Excuses nothing.

import { consistencyProof, isConsistent } from '../../core/issuance-log/proof.ts';
import { equalBytes } from '../../core/lib/bytes.ts';
import type { Checker, Finding } from '../check/checker.ts';
import { nodeStory } from '../check/explanation.ts';
import { tilesOn, votesOn } from '../check/log-state.ts';
import { cheapCrypto } from '../lib/crypto.ts';
import type { WorldView } from '../world/world.ts';

const { sha256 } = cheapCrypto().primitives;

interface Published {
  readonly size: number;
  readonly hash: Uint8Array;
}

export function logConsistency(): Checker {
  /** By size. */
  const published = new Map<number, Uint8Array>();
  let longest: Published | undefined;
  return {
    name: 'log-consistency',
    believesPeers: true,
    watches: ['visible'],
    observe: (observation, world): Finding | undefined => {
      if (observation.kind !== 'visible' || observation.effect.kind !== 'sign-log')
        return undefined;
      if (world.options.realCrypto === 1) return undefined;
      const { size, hash } = observation.effect.order;
      const { node } = observation;
      const before = published.get(size);
      published.set(size, hash);
      const last = longest;
      if (last === undefined || size > last.size) longest = { size, hash };
      const isSame = before === undefined || equalBytes(before, hash);
      if (isSame && (last === undefined || agree(world, last, { size, hash }))) return undefined;
      const end = `n${node} has size ${size} signed, which does not go with size ${last?.size}`;
      const promise = 'a checkpoint is consistent with every later one';
      return { promise, nodes: [node], story: nodeStory(world, node, end) };
    },
  };
}

function agree(world: WorldView, a: Published, b: Published): boolean {
  const [less, more] = a.size < b.size ? [a, b] : [b, a];
  const holder = world.nodes.find(({ disk }) => (votesOn(disk)?.place ?? 0) >= more.size);
  // Whoever had it has lost its disk.
  if (holder === undefined) return true;
  const part = { start: 0, end: less.size };
  const proof = consistencyProof(tilesOn(holder.disk, sha256), part, more.size);
  return isConsistent(sha256, { ...part, hash: less.hash }, more, proof);
}
