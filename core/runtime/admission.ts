// Decides which peers a node accepts messages and handshakes from. The transport authenticates the
// sender first. In a handshake each side also shows the latest descriptor that it has of the other,
// so a node that was restored from a backup learns that it once had a later key.
// Invariants: no message is accepted before the members are set, and a handshake never replaces a
// descriptor with an older one.

import type { NodeDescriptor } from '../gossip/members/descriptor.ts';

/** One side of a handshake. */
export interface Hello {
  readonly descriptor: NodeDescriptor;
  /** The sender's descriptor of the receiver; null if it has none or would only repeat it. */
  readonly known: NodeDescriptor | null;
}

export interface LocalNode {
  descriptor(): NodeDescriptor;
  /** A peer knows a later descriptor of this node than the node itself has. */
  outdated(later: NodeDescriptor): void;
}

export class Admission {
  readonly #local: LocalNode;
  #members: ReadonlyMap<string, NodeDescriptor> = new Map();
  #removed: ReadonlySet<string> = new Set();
  #leaving: ReadonlySet<string> = new Set();
  /** By URL, the ID of the node that answered there with an outdated descriptor. */
  readonly #outdatedAt = new Map<string, string>();

  constructor(local: LocalNode) {
    this.#local = local;
  }

  /** The other members, by node ID. */
  get members(): ReadonlyMap<string, NodeDescriptor> {
    return this.#members;
  }

  /** `leaving`: removed members that are being sent their removal notice. */
  setMembers(
    members: readonly NodeDescriptor[],
    removed: readonly string[],
    leaving: readonly string[],
  ): void {
    const self = this.#local.descriptor().node;
    this.#removed = new Set(removed);
    this.#leaving = new Set(leaving);
    const others = members.filter(({ node }) => node !== self && !this.#removed.has(node));
    this.#members = new Map(others.map((member) => [member.node, member]));
  }

  /** Why a message is rejected, if it is. A leaving member may respond, but not send requests. */
  rejection(sender: string, what: 'request' | 'response'): 'removed' | 'not a member' | undefined {
    if (this.#removed.has(sender)) return 'removed';
    if (!this.#members.has(sender)) return 'not a member';
    return what === 'request' && this.#leaving.has(sender) ? 'removed' : undefined;
  }

  /**
   * Whether this node's handshake is answered under an earlier cluster secret. It admits no node,
   * but it is how a node that was removed before a rotation gets its removal notice.
   */
  acceptsEarlierSecret(node: string): boolean {
    return this.rejection(node, 'request') === 'removed';
  }

  /** Begins a handshake with the node at `url`. */
  hello(url: string): Hello {
    const found = this.#members.get(this.#outdatedAt.get(url) ?? '');
    const known = found ?? [...this.#members.values()].find((member) => member.url === url);
    return { descriptor: this.#local.descriptor(), known: known ?? null };
  }

  /** Answers a handshake. If the answer has `known`, the caller's descriptor is outdated. */
  answer(theirs: Hello): Hello {
    this.#checkOwnKey(theirs);
    return { descriptor: this.#local.descriptor(), known: this.#laterThan(theirs.descriptor) };
  }

  /** Ends the handshake that began with `ours`. False if the peer's descriptor is outdated. */
  conclude(url: string, ours: Hello, theirs: Hello): boolean {
    const { node, madeMs } = theirs.descriptor;
    this.#checkOwnKey(theirs);
    this.#outdatedAt.delete(url);
    // A node that called itself may have rotated its key in the meantime.
    const isSelf = node === ours.descriptor.node && madeMs >= ours.descriptor.madeMs;
    if (isSelf || this.#laterThan(theirs.descriptor) === null) return true;
    this.#outdatedAt.set(url, node);
    return false;
  }

  #laterThan({ node, madeMs }: NodeDescriptor): NodeDescriptor | null {
    const own = this.#local.descriptor();
    const known = node === own.node ? own : this.#members.get(node);
    return known !== undefined && known.madeMs > madeMs ? known : null;
  }

  /** A clone of this node is ignored: its keys say nothing about ours. */
  #checkOwnKey({ descriptor, known }: Hello): void {
    const own = this.#local.descriptor();
    if (descriptor.node === own.node || known?.node !== own.node) return;
    if (known.madeMs > own.madeMs) this.#local.outdated(known);
  }
}
