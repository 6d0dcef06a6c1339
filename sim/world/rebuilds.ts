// The node IDs of a machine in runs with `rebuilds`. As on a real host, the keys are in the database:
// an empty disk makes a new node at the same URL, and a backup brings back the node of its time.

import type { Machine } from './machine.ts';
import type { DiskExchange } from './observation.ts';
import type { WorldView } from './world.ts';

/** As far as its peers know, a former ID with a second URL is on the machine that has left. */
export function areRebuildsAmbiguous({ cluster, nodes, options, ledger }: WorldView): boolean {
  const hasAliases = options.shortNames === 1 || ledger.replacements.has('cloned');
  return hasAliases && cluster.length < nodes.length;
}

/** Whether some machine has come back under a new ID. */
export function wasAnyRebuilt({ nodes }: WorldView): boolean {
  return nodes.some(({ formerIds }) => (formerIds?.size ?? 0) > 0);
}

export class Rebuilds {
  /** By machine: each ID that it was given, and when. */
  readonly #ids = new Map<number, { readonly id: string; readonly sinceUs: number }[]>();

  /** Gives a machine the ID of its new disk, which shows the state at `ofUs`. */
  exchanged(machine: Machine, how: DiskExchange, ofUs: number, nowUs: number): void {
    if (how !== 'emptied' && how !== 'restored') return;
    const ids = this.#ids.get(machine.index) ?? [{ id: machine.ownId, sinceUs: -1 }];
    const fresh = `${ids[0]!.id}r${ids.length}`;
    const id = how === 'emptied' ? fresh : ids.findLast(({ sinceUs }) => sinceUs < ofUs)!.id;
    this.#ids.set(machine.index, [...ids, { id, sinceUs: nowUs }]);
    machine.formerIds.add(machine.ownId).delete(id);
    machine.ownId = id;
    machine.id = id;
  }
}
