// The member state machine: the status of each node ID, as this node sees it. `replaced` and
// `removed` follow the `node` records; `displaced` and `leaving` exist only in this process.
// This node's own ID has an entry only once it is removed.
// Invariant: an entry changes only by the table, and a removed node never comes back.
// Never here: deciding that an event has happened (membership.ts, rebuild-detector.ts).

import { assert } from '../../lib/assert.ts';
import type { Transitions } from '../../lib/transitions.ts';
import type { NodeDescriptor } from './descriptor.ts';

export type Member =
  | { readonly state: 'unknown' }
  /** A member that this node gossips with. */
  | { readonly state: 'present'; readonly descriptor: NodeDescriptor }
  /** Still a member, but no longer called, because `successor` responds at its URL. */
  | { readonly state: 'displaced'; readonly descriptor: NodeDescriptor; readonly successor: string }
  /** No longer a member, but its messages are accepted, and the first one reinstates it. */
  | { readonly state: 'replaced'; readonly descriptor: NodeDescriptor; readonly successor: string }
  /** Its messages are rejected. */
  | { readonly state: 'removed' }
  /** Removed, with a removal notice in flight. It may respond, but not call. */
  | { readonly state: 'leaving'; readonly descriptor: NodeDescriptor };

export type MemberState = Member['state'];
export type MemberIn<S extends MemberState> = Extract<Member, { state: S }>;

export type MemberEvent =
  /** Its record says that it is a member, that it was replaced, or that it was removed. */
  | { readonly kind: 'admit'; readonly descriptor: NodeDescriptor }
  | { readonly kind: 'replace'; readonly descriptor: NodeDescriptor; readonly successor: string }
  | { readonly kind: 'remove' }
  /** Another node has responded at its URL. */
  | { readonly kind: 'displace'; readonly successor: string }
  /** It has sent a message or announced another URL, or its successor is no longer a member. */
  | { readonly kind: 'resume' }
  /** It is the oldest of too many replaced nodes. */
  | { readonly kind: 'evict' }
  /** A removal notice is sent, and that call ends, whether or not the notice has arrived. */
  | { readonly kind: 'notify'; readonly descriptor: NodeDescriptor }
  | { readonly kind: 'call-ended' };

const UNTIL_REMOVED = { replace: 'replaced', remove: 'removed' } as const;

// biome-ignore format: one row per state
export const MEMBER_TRANSITIONS: Transitions<MemberState, MemberEvent['kind']> = {
  unknown:   { ...UNTIL_REMOVED, admit: 'present' },
  present:   { ...UNTIL_REMOVED, admit: 'present',   displace: 'displaced' },
  displaced: { ...UNTIL_REMOVED, admit: 'displaced', displace: 'displaced', resume: 'present' },
  replaced:  { ...UNTIL_REMOVED, admit: 'present',   evict: 'unknown' },
  removed:   { notify: 'leaving' },
  leaving:   { 'call-ended': 'removed' },
};

const UNKNOWN: Member = { state: 'unknown' };

export class MemberTable {
  readonly #entries = new Map<string, Member>();
  // Indexes of the entries, oldest first, because removed nodes accumulate.
  readonly #byState = new Map<MemberState, Map<string, Member>>();
  readonly #members = new Map<string, NodeDescriptor>();
  readonly #removed = new Set<string>();

  /** The nodes that are present or displaced. */
  get members(): ReadonlyMap<string, NodeDescriptor> {
    return this.#members;
  }

  /** The nodes that are removed or leaving. */
  get removed(): ReadonlySet<string> {
    return this.#removed;
  }

  get(node: string): Member {
    return this.#entries.get(node) ?? UNKNOWN;
  }

  inState<S extends Exclude<MemberState, 'unknown'>>(state: S): ReadonlyMap<string, MemberIn<S>> {
    return this.#indexOf(state) as Map<string, MemberIn<S>>;
  }

  /** Returns true if the node's state has changed. */
  step(node: string, event: MemberEvent): boolean {
    const before = this.get(node);
    const state = MEMBER_TRANSITIONS[before.state][event.kind];
    if (state === undefined) return false;
    if (state !== before.state) this.#indexOf(before.state).delete(node);
    if (state === 'unknown') this.#entries.delete(node);
    else this.#store(node, entryFor(state, { ...before, ...event }));
    const count = (one: MemberState): number => this.#indexOf(one).size;
    assert(
      this.#members.size === count('present') + count('displaced') &&
        this.#removed.size === count('removed') + count('leaving') &&
        this.#entries.size === this.#members.size + this.#removed.size + count('replaced'),
      'each node must be in the indexes of exactly its own state',
    );
    return state !== before.state;
  }

  #store(node: string, entry: Member): void {
    const { state } = entry;
    if (state === 'removed' || state === 'leaving') this.#removed.add(node);
    else assert(!this.#removed.has(node), 'a removed node must not become a member again');
    if (state === 'present' || state === 'displaced') this.#members.set(node, entry.descriptor);
    else this.#members.delete(node);
    this.#indexOf(state).set(node, entry);
    this.#entries.set(node, entry);
  }

  #indexOf(state: MemberState): Map<string, Member> {
    return this.#byState.getOrInsertComputed(state, () => new Map());
  }
}

/** Picks what a state needs from the previous entry and the event. */
function entryFor(
  state: Exclude<MemberState, 'unknown'>,
  known: MemberEvent & { readonly descriptor?: NodeDescriptor; readonly successor?: string },
): Member {
  if (state === 'removed') return { state };
  const { descriptor, successor } = known;
  assert(descriptor !== undefined, 'a member that is not removed must have a descriptor');
  if (state === 'present' || state === 'leaving') return { state, descriptor };
  assert(successor !== undefined, 'a displaced or replaced node must have a successor');
  return { state, descriptor, successor };
}
