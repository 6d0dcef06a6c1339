// Checks that nothing leaves a node before it is durable there. Each visible effect must wait for
// all earlier commits, and the contents of responses, sync requests and deltas must be on disk.
// Requests for the next delta and forwarded responses need not wait (`goesAhead`).
// Detects: effects that overtake a commit, responses and deltas emitted before their persist, a
// vector ahead of the disk. Misses: clock-dependent statuses (answers.ts).
// Allows: a valid order whose certificate is durable on another node and has not arrived yet; a
// delta built before one of its records was removed.

import { keyText, type Record } from '../../core/crdt/record.ts';
import type { Schema } from '../../core/crdt/schema.ts';
import { meantBy, wantsInFull } from '../../core/gossip/vector-codec.ts';
import { isJsonObject, type Json } from '../../core/lib/json.ts';
import type { Checker, Finding, Observed } from '../check/checker.ts';
import { lowered } from '../check/content.ts';
import { about, lostTombstone, nodeHistory, seenOf } from '../check/explanation.ts';
import { bodyOf } from '../check/response-body.ts';
import { headerOf, idOf } from '../features/acme/client/exchange-metadata.ts';
import type { DiskView } from '../world/observation.ts';
import type { Effect, WebResponse } from '../world/types.ts';
import type { WorldView } from '../world/world.ts';

const INVARIANT = 'what is shown is durable';

interface AtNode {
  /** How many persists the core has emitted, and how many are durable. */
  emitted: number;
  durable: number;
  /** Pending effects, each with the number of persists that must be durable first. */
  readonly waits: Map<Effect, number>;
  /** The last vector that passed the check, and the value of `durable` at that time. */
  said: { readonly vector: object; readonly durable: number } | undefined;
  /** Keys of records removed from its disk. */
  readonly forgotten: Set<string>;
}

/** A pseudo node index for a replaced disk, whose orders other nodes may still hold. */
const FORMER_DISK = -1;

export function durableBeforeVisible(): Checker {
  const nodes: AtNode[] = [];
  const certificates = new Map<string, Set<number>>();
  return {
    name: 'durable-before-visible',
    watches: ['start', 'step', 'durable', 'visible', 'disk'],
    observe: (observation, world) => {
      switch (observation.kind) {
        case 'start':
          nodes[observation.node] = {
            emitted: 0,
            durable: 0,
            waits: new Map(),
            said: undefined,
            forgotten: new Set(),
          };
          return undefined;
        case 'disk':
          for (const at of certificates.values()) if (at.has(observation.node)) at.add(FORMER_DISK);
          return undefined;
        case 'step':
          emit(nodes[observation.node]!, observation.effects);
          return undefined;
        case 'durable':
          nodes[observation.node]!.durable += observation.changes.length;
          for (const { forget } of observation.changes) {
            for (const key of forget) nodes[observation.node]!.forgotten.add(keyText(key));
          }
          noteCertificates(certificates, observation);
          return undefined;
        case 'visible':
          return shows(nodes[observation.node]!, certificates, observation, world);
        default:
          return undefined;
      }
    },
  };
}

function emit(at: AtNode, effects: readonly Effect[]): void {
  for (const effect of effects) {
    if (effect.kind === 'persist') at.emitted++;
    else if (isShown(effect)) at.waits.set(effect, at.emitted);
  }
}

function noteCertificates(
  certificates: Map<string, Set<number>>,
  { node, changes }: Observed<'durable'>,
): void {
  for (const { kind, id } of changes.flatMap(({ records }) => records)) {
    if (kind !== 'certificate') continue;
    certificates.set(id, (certificates.get(id) ?? new Set<number>()).add(node));
  }
}

const SHOWN: ReadonlySet<string> = new Set<Effect['kind']>([
  'respond',
  'send-sync',
  'reply',
  'call',
  'build-crl',
  'sign-log',
  'audited',
]);

function isShown(effect: Effect): boolean {
  if (effect.kind === 'validate') return effect.request.type === 'email-reply-00';
  return SHOWN.has(effect.kind) && !goesAhead(effect);
}

/** The effects that may be visible before the disk has caught up, stated apart from the host's rule. */
export function goesAhead(effect: Effect): boolean {
  if (effect.kind === 'call') return effect.method !== 'poll';
  if (effect.kind === 'respond') return effect.response.from !== undefined;
  if (effect.kind !== 'send-sync' || effect.push !== null) return false;
  return isJsonObject(effect.ask) && effect.ask['cursor'] != null;
}

function shows(
  at: AtNode,
  certificates: ReadonlyMap<string, ReadonlySet<number>>,
  { node, effect }: Observed<'visible'>,
  world: WorldView,
): Finding | undefined {
  if (!isShown(effect)) return undefined;
  const needed = at.waits.get(effect) ?? 0;
  at.waits.delete(effect);
  if (at.durable < needed) {
    const end = `n${node} shows a ${effect.kind} before ${needed - at.durable} changes are durable`;
    return { invariant: INVARIANT, nodes: [node], explanation: nodeHistory(world, node, end) };
  }
  const { disk } = world.nodes[node]!;
  const seen: Seen = {
    at,
    disk,
    schema: world.schema,
    isFromElsewhere: (serial) => [...(certificates.get(serial) ?? [])].some((at) => at !== node),
  };
  const ahead =
    effect.kind === 'respond' ? answerAhead(effect.response, seen) : saidAhead(effect, seen);
  if (ahead === undefined) return undefined;
  const end = `n${node} shows ${ahead.what}, which its disk does not have`;
  return { invariant: INVARIANT, nodes: [node], ...about(world, ahead.id, end) };
}

/** The state that a node's output is checked against. */
interface Seen {
  readonly at: AtNode;
  readonly disk: DiskView;
  readonly schema: Schema;
  /**
   * Whether a certificate was durable on another node, or on a former disk of this one. An order
   * can arrive one delta before its certificate, and the sender's disk can be lost in between.
   */
  readonly isFromElsewhere: (serial: string) => boolean;
}

interface Ahead {
  readonly id: string;
  readonly what: string;
}

function saidAhead(effect: Effect, seen: Seen): Ahead | undefined {
  if (effect.kind === 'reply') return tellAhead(effect.page as Members, seen);
  if (effect.kind !== 'send-sync') return undefined;
  const ahead = vectorAhead((effect.ask as Members)['vector'], seen);
  return ahead ?? (effect.push === null ? undefined : pageAhead(effect.push, seen));
}

type Members = { readonly [member: string]: Json };

/** Checks the objects in a response, and their statuses, against the disk. */
function answerAhead(response: WebResponse, seen: Seen): Ahead | undefined {
  // A forwarded response was checked on the node that produced it.
  if (response.status >= 300 || response.from !== undefined) return undefined;
  const { route } = response;
  const body = bodyOf(response);
  switch (route) {
    case 'new-account':
    case 'account':
      return behind(seen, 'account', idOf(headerOf(response, 'Location')), body['status']);
    case 'new-order':
    case 'order':
    case 'finalize':
      return orderAhead(idOf(body['finalize']), body, seen);
    case 'new-authz':
      return behind(seen, 'authorization', idOf(headerOf(response, 'Location')), undefined);
    case 'challenge':
      return behind(seen, 'authorization', idOf(body['url']), undefined);
    default:
      return undefined;
  }
}

function orderAhead(id: string, body: Members, seen: Seen): Ahead | undefined {
  const { disk, isFromElsewhere } = seen;
  const status = body['status'];
  const isStored = status === 'valid' || status === 'processing';
  const ahead = behind(seen, 'order', id, isStored ? status : undefined);
  const isCanceled = disk.get('order', id)?.fields['canceled'] !== undefined;
  if (status === 'canceled' && !isCanceled) return { id, what: `order ${id} as canceled` };
  // A STAR order has a star-certificate URL instead of a certificate serial.
  const isShown = status === 'valid' && body['star-certificate'] === undefined;
  if (ahead !== undefined || !isShown) return ahead;
  const serial = idOf(body['certificate']);
  return isFromElsewhere(serial) ? undefined : behind(seen, 'certificate', serial, undefined);
}

/** Reports an object that the disk lacks, or holds with a lower status than the one shown. */
function behind(
  { disk, schema }: Seen,
  kind: string,
  id: string,
  status: unknown,
): Ahead | undefined {
  const record = disk.get(kind, id);
  if (record === undefined) return { id, what: `${kind} ${id}` };
  if (typeof status !== 'string') return undefined;
  const shown = { status };
  if (lowered(schema, kind, shown, record.fields) === undefined) return undefined;
  return { id, what: `${kind} ${id} as ${status}` };
}

/** A reply is either a delta, or nonce verdicts with an optional delta. */
function tellAhead(told: Members, seen: Seen): Ahead | undefined {
  // Paxos replies are left to the log checkers.
  if (told['votes'] !== undefined) return undefined;
  const page = told['verdicts'] === undefined ? told : told['page'];
  return page == null ? undefined : pageAhead(page, seen);
}

/** Checks a delta's records and, if it is the last of its sync, its vector. */
function pageAhead(page: Json, seen: Seen): Ahead | undefined {
  if (wantsInFull(page)) return undefined;
  const { disk, at, schema } = seen;
  const { records, complete } = page as Members;
  for (const entry of records as readonly Json[]) {
    const [kind, id, origin, seq, fields] = entry as [string, string, string, number, Members];
    const held = disk.get(kind, id) ?? lostTombstone(disk, schema, keyText({ kind, id }));
    if (held?.fields === fields) continue;
    if (held === undefined && at.forgotten.has(keyText({ kind, id }))) continue;
    if (
      held === undefined ||
      lowered(schema, kind, fields as Record['fields'], held.fields) !== undefined
    ) {
      return { id, what: `${kind}/${id} at ${origin}:${seq}` };
    }
  }
  return complete === null ? undefined : vectorAhead((complete as Members)['vector'], seen);
}

/** Skips the check in the common case that neither the vector nor the disk has changed. */
function vectorAhead(json: Json | undefined, { at, disk }: Seen): Ahead | undefined {
  const vector = entriesOf(json);
  if (at.said?.vector === vector && at.said.durable === at.durable) return undefined;
  for (const [origin, seq] of vector) {
    if (seq > seenOf(disk, origin)) return { id: origin, what: `${origin} up to ${seq} as seen` };
  }
  at.said = { vector, durable: at.durable };
  return undefined;
}

/** A vector's entries, with delta encoding resolved. A mutant may send a plain array instead. */
function entriesOf(vector: Json | undefined): Iterable<readonly [string, number]> {
  const meant = vector === undefined ? undefined : meantBy(vector);
  return meant ?? (vector as unknown as readonly (readonly [string, number])[]);
}
