// Anti-entropy as the node does it: calling a peer with what it seems to lack, answering an ask with
// a page, taking in a page, and what follows. Invariant: an answer is made of one instant: the
// replica state and the rows belong together. Never here: when to ask (rounds.ts), the mathematics
// (core/crdt).

import type { GossipCall } from '../contract/input.ts';
import { LIMITS } from '../contract/limits.ts';
import type { Selection } from '../crdt/columns.ts';
import {
  type Delta,
  decodeDelta,
  decodeRequest,
  encodeDelta,
  encodeRequest,
} from '../crdt/delta.ts';
import type { DigestKey, KeyedHash } from '../crdt/digest.ts';
import { valueOf } from '../crdt/lattice.ts';
import { type Receipt, receive, skipOwn, syncRequest } from '../crdt/receive.ts';
import type { Record } from '../crdt/record.ts';
import { pullEverything, type ReplicaState, reincarnate, vectorOf } from '../crdt/replica.ts';
import { DELETABLE, isTombstone } from '../crdt/schema.ts';
import { beginScrub } from '../crdt/scrub.ts';
import { type DeltaLimits, isNewcomer, serve } from '../crdt/serve.ts';
import {
  coversAll,
  EMPTY_VECTOR,
  hasNewsOf,
  joinVectors,
  MAX_ORIGINS,
  type VersionVector,
} from '../crdt/version-vector.ts';
import type { View } from '../crdt/view.ts';
import type { Json } from '../lib/json.ts';
import { faultOf } from '../object/contents.ts';
import { falseCertificate, isDisputed } from '../object/genuine-certificate.ts';
import type { Transaction } from '../runtime/transaction.ts';
import type { Conflicts } from './conflicts.ts';
import { readDescriptor, sameDescriptor } from './descriptor.ts';
import { mayReincarnate, nextIncarnation } from './incarnation.ts';
import type { Membership } from './membership.ts';
import type { RoundOptions } from './rounds.ts';
import { IN_FULL, type VectorCodecs, wantsInFull } from './vector-codec.ts';

export interface ExchangeOptions {
  readonly digestKey: DigestKey;
  readonly page: DeltaLimits;
  /** For a new node, while no client of this one would have to wait for it. */
  readonly bulkPage?: DeltaLimits;
}

/** What an exchange needs besides records. */
export interface Exchanging extends Pick<ExchangeOptions, 'page'> {
  /** The limits of a page for a new node. */
  bulkPage(wallMs: number): DeltaLimits;
  readonly hash: KeyedHash;
  readonly vocabularies: VectorCodecs;
  readonly disputes: Conflicts;
  readonly membership: Pick<Membership, 'members' | 'isGenuine' | 'isPassive' | 'self'>;
}

/**
 * What to do with a peer next: ask it at once, wait for the next round, or leave it alone. `lost`: it
 * names what is forgotten here and says it in full next; it is there all the same.
 */
export type FollowUp = 'ask' | 'rest' | 'refuse' | 'lost';

/** What a page brought. */
export interface Gain {
  /** The kinds of the records that this node did not have, one for each. */
  readonly kinds: readonly string[];
  /** All that the peer had seen is covered now. */
  readonly isComplete: boolean;
  /** The peer has served: see ReplicaState. */
  readonly isEstablished: boolean;
}

/** What an exchange came to: what to do next, and what the peer said it has seen. */
export interface Exchanged {
  readonly followUp: FollowUp;
  readonly seen: VersionVector | undefined;
  /** Its clock, as in ReplicaState. */
  readonly clockMs: number;
  /** Whether contents agree, where they can be compared. */
  readonly agrees?: boolean | undefined;
  /** The name under which the peer numbers its events, where it says so. */
  readonly origin?: string | undefined;
  /** What its page brought; absent when there was none, or nothing of it was merged. */
  readonly gain?: Gain;
}

/** The peer has sent what cannot be read. */
export const REFUSED: Exchanged = { followUp: 'refuse', seen: undefined, clockMs: 0 };

/** The peer names a vector that this node has forgotten. */
export const LOST: Exchanged = { followUp: 'lost', seen: undefined, clockMs: 0 };

/** Asks a peer, and hands it what it seems to lack, so that a write is there after one call. */
export function callPeer(
  tx: Transaction,
  options: Exchanging & Pick<RoundOptions, 'fanOut'>,
  { peer, url, seen, isFarewell, isRound }: GossipCall,
): void {
  if (isFarewell) {
    tx.emit({
      kind: 'send-sync',
      peer,
      url,
      ask: encodeRequest(syncRequest(tx.replica, peer)),
      push: pushOf(tx, peer),
      isBrief: false,
    });
    return;
  }
  const state = tx.instant;
  // What came from others they hand over themselves, unless a round leaves some out. And while a
  // long fetch from this peer is under way, it knows better than we what it lacks.
  const lacks = seen !== null && !coversAll(seen, vectorOf(state));
  const { node } = options.membership.self;
  const isOurs = lacks && (options.fanOut > 0 || hasNewsOf(node, vectorOf(state), seen));
  const pull = tx.replica.pulls.get(peer);
  const isFetching = pull !== undefined;
  // The peer may lack something as well, and compares contents only with what it is handed.
  const isApart = pull?.everything === true && pull.cursor === null && seen !== null;
  const speech = options.vocabularies.of(peer).speech(tx.primitives.sha256);
  const page = isApart || (isOurs && !isFetching) ? pushFor(tx, options, seen) : null;
  if (page !== null && lacks) tx.mark('a call carried what the peer lacked');
  const push = page === null ? null : encodeDelta(page, speech);
  // A peer not heard yet in this process may know keys of ours that are given up, and then nothing
  // that it says is understood: it is told first who we are.
  const greeting = seen === null ? pushOf(tx, node) : null;
  const ask = encodeRequest(syncRequest(tx.replica, peer), speech);
  const isBrief = !isRound && seen !== null && !isFetching;
  tx.emit({ kind: 'send-sync', peer, url, ask, push: push ?? greeting, isBrief });
}

/** A page of nothing but the record of a node; null when there is none yet. */
function pushOf(tx: Transaction, node: string): Json | null {
  const record = tx.stored({ kind: 'node', id: node });
  if (record === undefined) return null;
  return encodeDelta({
    base: EMPTY_VECTOR,
    chain: '',
    clockMs: 0,
    complete: null,
    gcWatermark: EMPTY_VECTOR,
    isEstablished: false,
    known: null,
    scan: null,
    next: null,
    records: [record],
    since: null,
  });
}

/** A page for a peer that has seen this much. */
function pushFor(tx: Transaction, options: Exchanging, vector: VersionVector): Delta {
  const ask = { origin: null, vector, cursor: null, chain: '', scan: null, clockMs: 0 };
  return serve(tx.instant, viewOf(tx), ask, options.page);
}

/** Takes in what a peer hands over with its ask. `lost`: it is told to say it in full. */
export function takePush(
  tx: Transaction,
  options: Exchanging,
  exchange: number,
  peer: string,
  json: Json,
): Exchanged {
  const listener = options.vocabularies.of(peer).listen(tx.primitives.sha256);
  const page = decodeDelta(json, listener);
  if (listener.isLost) {
    tx.emit({ kind: 'reply', exchange, page: IN_FULL });
    return LOST;
  }
  if (page === undefined || page.scan !== null) return REFUSED;
  const merged = merge(tx, options, peer, page);
  // Whether to ask on shows when the ask that came with it has been answered.
  return { ...merged, followUp: 'rest', seen: page.complete?.vector, clockMs: page.clockMs };
}

/**
 * Answers a peer's ask. `ask` when the peer has seen what we have not; `lost`: it is told to say it
 * in full.
 */
export function answerAsk(
  tx: Transaction,
  options: Exchanging,
  exchange: number,
  peer: string,
  json: Json,
): Exchanged {
  const vocabulary = options.vocabularies.of(peer);
  const listener = vocabulary.listen(tx.primitives.sha256);
  const ask = decodeRequest(json, listener);
  if (listener.isLost) {
    tx.emit({ kind: 'reply', exchange, page: IN_FULL });
    return LOST;
  }
  if (ask === undefined) return REFUSED;
  const limits = isNewcomer(ask) ? options.bulkPage(tx.memory.firstRunMs) : options.page;
  const page = serve(tx.instant, viewOf(tx), ask, limits);
  const speech = vocabulary.speech(tx.primitives.sha256, listener.named);
  tx.emit({ kind: 'reply', exchange, page: encodeDelta(page, speech) });
  // Who begins no rounds fetches what it has lost when it is called.
  const isOwed = options.membership.isPassive && tx.replica.pulls.get(peer)?.everything === true;
  const hasAll = coversAll(vectorOf(tx.replica), ask.vector) && !isOwed;
  const followUp = hasAll ? 'rest' : 'ask';
  const origin = ask.origin ?? undefined;
  return { followUp, seen: ask.vector, clockMs: ask.clockMs, origin };
}

/** Takes in the page a peer answered with. */
export function takePage(
  tx: Transaction,
  options: Exchanging,
  peer: string,
  json: Json,
): Exchanged {
  const vocabulary = options.vocabularies.of(peer);
  const listener = vocabulary.listen(tx.primitives.sha256);
  const page = wantsInFull(json) ? undefined : decodeDelta(json, listener);
  if (wantsInFull(json) || listener.isLost) {
    tx.mark('a vector had to be said in full again');
    if (vocabulary.forget()) return { ...REFUSED, followUp: 'ask' };
    // It is no liar's privilege: answers to what a slow node has asked before come so as well.
    tx.log('warn', 'gossip', 'unexpected sync message from peer', { peer });
    return LOST;
  }
  if (page === undefined) return REFUSED;
  vocabulary.understood();
  // Own rows that a listing is compared with must be of this very instant. Where writes never pause
  // long enough for that, the page is left alone: the next round brings it again.
  if (page.scan !== null && tx.instant !== tx.replica) {
    if (!tx.forgetRows()) return { followUp: 'rest', seen: undefined, clockMs: page.clockMs };
  }
  const merged = merge(tx, options, peer, page);
  return { ...merged, seen: page.complete?.vector, clockMs: page.clockMs };
}

/** Merges a page, asked for or not, and says what is to follow. */
function merge(
  tx: Transaction,
  options: Exchanging,
  peer: string,
  page: Delta,
): Pick<Exchanged, 'followUp' | 'agrees' | 'gain'> {
  if (hasTooManyOrigins(tx.replica, page)) {
    tx.log('error', 'gossip', 'peer reported too many origins', { peer });
    return { followUp: 'refuse' };
  }
  const incoming = [...page.records, ...(page.scan?.records ?? [])];
  const held = tx.records(incoming.map(({ kind, id }) => ({ kind, id })));
  for (const [at, record] of incoming.entries()) {
    const field =
      faultOf(record) ??
      forgeryIn(record, options.membership) ??
      falseCertificate(record, held[at], tx.primitives);
    if (field === undefined) continue;
    const { id } = record;
    tx.log('error', 'gossip', 'peer sent an invalid record', { peer, field, id });
    return { followUp: 'refuse' };
  }
  const settled = settle(tx, options, peer, page, incoming, held);
  const expiredMs = tx.now.wallMs - LIMITS.expiredRetentionMs;
  const take = (state: ReplicaState): Receipt => {
    return receive(state, viewOf(tx), options.hash, peer, settled, expiredMs);
  };
  let receipt = take(tx.replica);
  if (receipt.result === 'forgotten' && !mayReincarnate(tx.replica)) {
    tx.log('error', 'gossip', 'peer reported writes that this node never made', { peer });
    const state = skipOwn(tx.replica, settled);
    if (state === undefined) return { followUp: 'refuse' };
    tx.mark('numbers of own events were skipped');
    receipt = take(state);
  }
  if (receipt.result === 'forgotten') {
    const origin = nextIncarnation(tx.replica);
    tx.advance({ state: reincarnate(tx.replica, origin), put: [], remove: [] });
    tx.mark('a new incarnation was taken');
    tx.log(
      'warn',
      'gossip',
      "database is missing this node's own writes; recovering them from peers",
      {
        peer,
        origin,
      },
    );
    return { followUp: 'ask' };
  }
  tx.advance(receipt);
  markMerge(tx, peer, receipt);
  const { agrees } = receipt;
  const isNew = (record: Record): boolean => !tx.stored(record) && !isTombstone(record);
  const kinds = receipt.put.filter(isNew).map(({ kind }) => kind);
  const isComplete = receipt.result === 'complete';
  const gain = { kinds, isComplete, isEstablished: page.isEstablished };
  const isMore = receipt.result === 'merged' && page.next !== null;
  if (agrees !== false || !options.disputes.mayReconcile(peer, tx.now.monoMs)) {
    return { followUp: isMore ? 'ask' : 'rest', agrees, gain };
  }
  tx.mark('a divergence was noticed');
  tx.log('error', 'gossip', 'replicas have diverged; starting a full sync', { peer });
  // The own digest may be wrong as well: a disk has lost what came back later.
  const state = receipt.state.scrub === null ? beginScrub(receipt.state) : receipt.state;
  tx.advance({ ...receipt, state: pullEverything(state, peer) });
  // At the next round and not at once: if that does not heal it, the log and not the network fills.
  return { followUp: 'rest', agrees, gain };
}

/** The page with what this node holds of certificates in the place of what contradicts it. */
function settle(
  tx: Transaction,
  { disputes }: Exchanging,
  peer: string,
  page: Delta,
  incoming: readonly Record[],
  held: readonly (Record | undefined)[],
): Delta {
  const settled = incoming.map((record, at): Record => {
    const ours = held[at];
    if (ours === undefined || !isDisputed(record, ours)) return record;
    const { id, fields } = record;
    disputes.note(peer, tx.now.monoMs);
    const message = 'peer sent conflicting certificate data; keeping the local copy';
    tx.log('error', 'gossip', message, { peer, id });
    return { ...record, fields: { ...fields, made: ours.fields['made']! } };
  });
  if (settled.every((record, at) => record === incoming[at])) return page;
  const { length } = page.records;
  const listing = page.scan && { ...page.scan, records: settled.slice(length) };
  return { ...page, records: settled.slice(0, length), scan: listing };
}

/**
 * The field of a `node` record that its node has not said: written often enough, it would hide that
 * node from all who start later, and for good.
 */
function forgeryIn(
  { kind, id, fields }: Record,
  membership: Exchanging['membership'],
): string | undefined {
  if (kind !== 'node' || fields['descriptor'] === undefined) return undefined;
  const descriptor = readDescriptor(valueOf(fields['descriptor']));
  const isOwn = descriptor?.node === id;
  const isKnown = isOwn && sameDescriptor(membership.members.get(id), descriptor);
  return isKnown || (isOwn && membership.isGenuine(descriptor)) ? undefined : 'node.descriptor';
}

function markMerge(tx: Transaction, peer: string, { put, result, state }: Receipt): void {
  const isOwn = ({ dot }: Record): boolean => dot.origin === tx.replica.origin;
  if (put.length > 0) tx.mark('records merged from a peer');
  if (put.some(isOwn)) tx.mark('concurrent versions were joined');
  if (result === 'merged') tx.mark('a page was not the last');
  const wasListing = tx.replica.pulls.get(peer)?.scan != null;
  if (wasListing && !state.pulls.has(peer)) tx.mark('a full reconciliation ran');
}

/** No vector may grow beyond what peers accept. */
function hasTooManyOrigins(state: ReplicaState, { complete }: Delta): boolean {
  if (complete === null || complete.vector.size + state.seen.size < MAX_ORIGINS) return false;
  return joinVectors(vectorOf(state), complete.vector).size >= MAX_ORIGINS;
}

/** What the replica sees of the records. */
export function viewOf(tx: Transaction): View {
  return {
    load: (keys) => tx.records(keys),
    ranges: (ranges, limit) => tx.ranges(ranges.map((range) => ({ limit, ...range }))),
    deletables: (after, limit) => {
      const kinds = DELETABLE.filter((kind) => after === null || kind >= after.kind);
      const selections = kinds.map((kind): Selection => {
        return { kind, ...(after?.kind === kind && { afterId: after.id }), limit };
      });
      tx.need([], selections);
      return selections.flatMap((selection) => tx.select(selection)).slice(0, limit);
    },
  };
}
