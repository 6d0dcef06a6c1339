// An alias is a URL at which a member answers, other than the one that it advertises: typically its
// full name, where it advertises a short hostname. Each node announces the aliases that it has
// found in its own `node` record, so they survive a restart and reach nodes that list few peers.
// Invariant: an alias is only a hint. Messages are sealed to a node, so a wrong one costs one call.
// One that names an unknown node also holds up whatever needs every member, while its URL is silent.

import { registerValue, UNKNOWN_BOUNDS } from '../../crdt/lattice.ts';
import type { Json } from '../../lib/json.ts';
import { isNodeUrl } from './descriptor.ts';

export type Alias = readonly [node: string, url: string];

/** Characters in the announced list. The rest of the field's limit is for its register. */
const MAX_LENGTH = UNKNOWN_BOUNDS.size - 500;

export class Aliases {
  /** By node ID, in the order in which they were found. */
  #own = new Map<string, string>();
  /** By the member that has announced them. */
  readonly #reported = new Map<string, readonly Alias[]>();
  #isChanged = false;

  /** This node's aliases, oldest first. The oldest are left out if not all fit into a record. */
  get announced(): readonly Alias[] {
    let length = 0;
    const newestFirst = [...this.#own].reverse().filter((alias) => {
      length += JSON.stringify(alias).length;
      return length <= MAX_LENGTH;
    });
    return newestFirst.reverse();
  }

  /** The alias at which a node last answered this one. */
  of(node: string): string | undefined {
    return this.#own.get(node);
  }

  /** The aliases at which a node has answered other members. */
  reported(node: string): readonly string[] {
    return [...this.#reported.values()].flat().flatMap(([id, url]) => (id === node ? url : []));
  }

  /** The nodes that have answered at this alias. */
  nodesAt(url: string): readonly string[] {
    const all = [...this.#own, ...[...this.#reported.values()].flat()];
    return all.flatMap(([node, each]) => (each === url ? node : []));
  }

  /** Takes over the field from this node's own record, after a start. */
  restore(stored: Json | undefined): void {
    this.#own = new Map(readAliases(stored));
  }

  /** Applies the field from another member's record; undefined if it is no longer a member. */
  observe(member: string, stored: Json | undefined): void {
    if (stored === undefined) this.#reported.delete(member);
    else this.#reported.set(member, readAliases(stored));
  }

  /** Sets the alias of a node; undefined if it has none. */
  set(node: string, url: string | undefined): void {
    if (this.#own.get(node) === url) return;
    this.#own.delete(node);
    if (url !== undefined) this.#own.set(node, url);
    this.#isChanged = true;
  }

  /** Returns true once after this node's aliases have changed. */
  takeChange(): boolean {
    const was = this.#isChanged;
    this.#isChanged = false;
    return was;
  }
}

/** The field accepts any value, so a malformed one is ignored and not rejected. */
function readAliases(stored: Json | undefined): readonly Alias[] {
  const value = registerValue(stored);
  return Array.isArray(value) ? value.filter(isAlias) : [];
}

function isAlias(json: Json): json is Alias {
  return Array.isArray(json) && typeof json[0] === 'string' && isNodeUrl(json[1]);
}
