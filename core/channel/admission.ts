// Decides which peers a node accepts messages and handshakes from. The transport authenticates the
// sender first. In a handshake each side also shows the latest descriptor that it has of the other,
// so a node that was restored from a backup learns that it once had a later key. A node that suspects
// a copy of itself is also told which processes have been seen under its ID.
// Invariants: no message is accepted before the members are set, and a handshake never replaces a
// descriptor with an older one.

import type { NodeDescriptor } from '../gossip/members/descriptor.ts';
import { type InquiryRole, supersedes } from '../gossip/members/duplicates.ts';
import { type Sighting, Sightings } from '../gossip/members/sightings.ts';
import type { Now } from '../lib/time.ts';
import type { Members } from '../runtime/host/ports.ts';
import { refuse } from './refusal.ts';
import { type Secret, Secrets } from './secrets.ts';

/** One side of a handshake. */
export interface Hello {
  readonly descriptor: NodeDescriptor;
  /** The sender's descriptor of the receiver; null if it has none or would only repeat it. */
  readonly known: NodeDescriptor | null;
  /** Optional, so that a node can meet a peer of any protocol, and report that it differs. */
  readonly presence?: Presence | undefined;
}

/** What tells two copies of a node apart (core/gossip/members/duplicates.ts). */
export type Presence = {
  /** The sender's boot ID. */
  readonly process: string;
  /** Set in a request for sightings. */
  readonly inquiry?: InquiryRole;
  readonly sightings?: readonly Sighting[];
};

export interface LocalNode {
  readonly process: string;
  descriptor(): NodeDescriptor;
  now(): Now;
  /** The rotations of the cluster secret, newest first. */
  secrets(): readonly Secret[];
  /** A peer or a copy has a later descriptor of this node than the node itself has. */
  outdated(later: NodeDescriptor): void;
}

/** Whether the receiver of a handshake must not take its sender for a member that it can sync with. */
export function isIgnored(request: Hello, response: Hello): boolean {
  return response.known !== null || request.presence?.inquiry === 'yielded';
}

export class Admission {
  /** The transport adds the senders of syncs, and the calls that fail. */
  readonly sightings: Sightings;
  readonly secrets: Secrets;
  readonly #local: LocalNode;
  #members: ReadonlyMap<string, NodeDescriptor> = new Map();
  #removed: ReadonlySet<string> = new Set();
  #leaving: ReadonlySet<string> = new Set();
  /** By URL, the ID of the node that answered there with an outdated descriptor. */
  readonly #outdatedAt = new Map<string, string>();

  constructor(local: LocalNode) {
    const monoMs = (): number => local.now().monoMs;
    this.#local = local;
    this.secrets = new Secrets(() => local.secrets(), monoMs);
    this.sightings = new Sightings(monoMs);
  }

  /** The other members, by node ID. */
  get members(): ReadonlyMap<string, NodeDescriptor> {
    return this.#members;
  }

  setMembers({ members, removed, leaving, pendingShares = [] }: Omit<Members, 'kind'>): void {
    const self = this.#local.descriptor().node;
    this.#removed = new Set(removed);
    this.#leaving = new Set(leaving);
    const others = members.filter(({ node }) => node !== self && !this.#removed.has(node));
    this.#members = new Map(others.map((member) => [member.node, member]));
    this.secrets.setMembers(this.#members, pendingShares);
    this.sightings.keep(this.#members);
  }

  /** Why a message is rejected, if it is. A leaving member may respond, but not send requests. */
  rejection(sender: string, what: 'request' | 'response'): 'removed' | 'sender' | undefined {
    if (this.#removed.has(sender)) return 'removed';
    if (!this.#members.has(sender)) return 'sender';
    return what === 'request' && this.#leaving.has(sender) ? 'removed' : undefined;
  }

  /** Fails with `removed` or `sender`. */
  requireSender(sender: string, what: 'request' | 'response'): void {
    const rejection = this.rejection(sender, what);
    if (rejection !== undefined) refuse(rejection, sender);
  }

  /**
   * A removed node may use any earlier cluster secret. That admits nothing, but it is how a node that
   * was removed before a rekey gets its removal notice.
   */
  acceptsEarlierSecret(node: string): boolean {
    return this.rejection(node, 'request') === 'removed';
  }

  /** Begins a handshake with the node at `url`. */
  hello(url: string, inquiry?: InquiryRole): Hello {
    const found = this.#members.get(this.#outdatedAt.get(url) ?? '');
    const known = found ?? [...this.#members.values()].find((member) => member.url === url);
    const presence = { process: this.#local.process, ...(inquiry && { inquiry }) };
    return { descriptor: this.#local.descriptor(), known: known ?? null, presence };
  }

  /**
   * Answers a handshake that has proved the secret with this fingerprint, or fails with `secret`. If
   * the answer has `known`, the caller's descriptor is outdated.
   */
  answer(theirs: Hello, fingerprint: string): Hello {
    const { node } = theirs.descriptor;
    if (!this.acceptsEarlierSecret(node) && !this.secrets.admitHandshake(node, fingerprint))
      refuse('secret');
    this.#checkOwnKey(theirs);
    const { process, inquiry } = theirs.presence ?? {};
    if (process !== undefined) this.sightings.noteRequest(node, process, inquiry === 'yielded');
    const sightings = inquiry && { sightings: this.sightings.of(node) };
    return {
      descriptor: this.#local.descriptor(),
      known: this.#laterThan(theirs.descriptor),
      presence: { process: this.#local.process, ...sightings },
    };
  }

  /** Ends the handshake that began with `ours`. False if the peer's descriptor is outdated. */
  conclude(url: string, ours: Hello, theirs: Hello): boolean {
    const { node, madeMs } = theirs.descriptor;
    if (theirs.presence) this.sightings.noteResponse(node, theirs.presence.process, url);
    // A copy that has yielded must not renew its key.
    if (ours.presence?.inquiry !== 'yielded') {
      this.#checkOwnKey(theirs);
      if (supersedes(theirs.descriptor, this.#local.descriptor()))
        this.#local.outdated(theirs.descriptor);
    }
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

  /** Only a peer's word counts here: a copy's request may come from a process that has ended. */
  #checkOwnKey({ descriptor, known }: Hello): void {
    const own = this.#local.descriptor();
    if (descriptor.node === own.node || known?.node !== own.node) return;
    if (known.madeMs > own.madeMs) this.#local.outdated(known);
  }
}
