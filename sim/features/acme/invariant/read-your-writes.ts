// Checks read-your-writes on each node: a later request finds what that node acknowledged.
// Detects: an acknowledged object that later goes missing; lost account contact updates.
// Misses: other nodes and forwarded responses; order lists; status regressions
// (monotonicity-seen.ts). Allows: replaced disks; orders and authorizations last shown so long ago
// that they may have been swept, in true time or by a clock that stayed ahead.

import { sameJson } from '../../../../core/crdt/canonical.ts';
import type { Json } from '../../../../core/lib/json.ts';
import type { WebResponse } from '../../../../core/lib/web.ts';
import type { Checker, Finding, Observed } from '../../../check/checker.ts';
import { explainRecord } from '../../../check/explanation.ts';
import { bodyOf } from '../../../check/response-body.ts';
import type { WorldView } from '../../../world/world.ts';
import { idOf, metadataOf, problemOf } from '../client/exchange-metadata.ts';
import { shownBy } from '../status-rank.ts';

const INVARIANT = 'a client reads what it was told';
/** The record kind that each route looks up by the id in its path. */
const KIND_OF: { readonly [route: string]: string } = {
  account: 'account',
  orders: 'account',
  order: 'order',
  finalize: 'order',
  authz: 'authorization',
  challenge: 'authorization',
  cert: 'certificate',
  'cert-full': 'certificate',
};

/** What one node has acknowledged to clients. */
interface Shown {
  /** When each object was last shown. */
  readonly objects: Map<string, number>;
  /** By account: the contacts in the response to the last write. */
  readonly contacts: Map<string, Json>;
  /** By account: the last call that wrote contacts. Only its response is current. */
  readonly writing: Map<string, number>;
  /** Accounts with concurrent writes, whose order is unknown. */
  readonly unclear: Set<string>;
}

/** What a call in flight may rely on. */
interface Expectations {
  readonly shown: Shown;
  readonly object: string;
  readonly id: string;
  readonly isKnown: boolean;
  /** The object is the requesting account itself. */
  readonly isOwn: boolean;
  readonly contact: Json | undefined;
  readonly isWrite: boolean;
}

export function readYourWrites(): Checker {
  const nodes: Shown[] = [];
  const open = new Map<number, Expectations>();
  /** By call in flight: the node's `Shown` when it began, which a disk replacement resets. */
  const begun = new Map<number, Shown>();
  const at = (node: number): Shown => (nodes[node] ??= nothing());
  return {
    name: 'read-your-writes',
    watches: ['call', 'reply', 'disk', 'visible'],
    observe: (observation, world) => {
      switch (observation.kind) {
        case 'disk':
          nodes[observation.node] = nothing();
          return undefined;
        case 'visible':
          if (observation.effect.kind === 'respond') {
            const { response } = observation.effect;
            // A forwarded response was recorded for the node that produced it.
            if (response.from !== undefined) return undefined;
            remember(at(observation.node), undefined, -1, response, observation.atUs);
          }
          return undefined;
        case 'call':
          begun.set(observation.call, at(observation.node));
          onRequest(at(observation.node), open, observation, world);
          return undefined;
        case 'reply': {
          const expectations = open.get(observation.call);
          open.delete(observation.call);
          const shown = begun.get(observation.call);
          begun.delete(observation.call);
          // A response in flight during a disk replacement describes the old disk.
          if (shown !== at(observation.node)) return undefined;
          return take(at(observation.node), expectations, observation, world);
        }
        default:
          return undefined;
      }
    },
  };
}

function nothing(): Shown {
  return { objects: new Map(), contacts: new Map(), writing: new Map(), unclear: new Set() };
}

function onRequest(
  shown: Shown,
  open: Map<number, Expectations>,
  { call, web, node }: Observed<'call'>,
  { ledger }: WorldView,
): void {
  const { route, ids, payload, defect, account } = metadataOf(web);
  const kind = KIND_OF[route];
  if (kind === undefined || defect !== undefined) return;
  const id = ids[0]!;
  const object = `${kind}/${id}`;
  const isWrite = route === 'account' && payload?.['contact'] !== undefined;
  if (isWrite) {
    // An unanswered write may take effect at any later time.
    if (shown.writing.has(id)) shown.unclear.add(id);
    shown.writing.set(id, call);
    shown.contacts.delete(id);
  }
  const isRead = route === 'account' && payload === undefined && !shown.unclear.has(id);
  const contact = isRead ? shown.contacts.get(id) : undefined;
  const shownUs = shown.objects.get(object);
  const [write] = ledger.writesOf({ kind, id });
  const isKnown =
    shownUs !== undefined && !(write && ledger.mayLack(node, write.record, { isOnDisk: true }));
  // A client that has since created another account signs as that one.
  const isOwn = account === id;
  open.set(call, { shown, object, id, isKnown, isOwn, contact, isWrite });
}

function take(
  shown: Shown,
  expectations: Expectations | undefined,
  { node, call, reply, atUs }: Observed<'reply'>,
  world: WorldView,
): Finding | undefined {
  if (reply.kind !== 'response') return undefined;
  const { response } = reply;
  const finding =
    expectations?.shown === shown ? wrongAnswer(expectations, response, node, world) : undefined;
  if (response.from === undefined) remember(shown, expectations, call, response, atUs);
  return finding;
}

function wrongAnswer(
  { shown: earlier, object, id, isKnown, isOwn, contact }: Expectations,
  response: WebResponse,
  node: number,
  world: WorldView,
): Finding | undefined {
  // A 404 for a challenge can just mean that the authorization does not offer it.
  const isUnknown = response.status === 404 && response.route !== 'challenge';
  const isUnknownAccount = isOwn && problemOf(response) === 'accountDoesNotExist';
  if (isKnown && (isUnknown || isUnknownAccount)) {
    const end = `n${node} acknowledged ${object} earlier, but now responds with ${response.status}`;
    return { invariant: INVARIANT, nodes: [node], ...explainRecord(world, id, end) };
  }
  // A write concurrent with this read may have been applied first.
  const isSettled = contact !== undefined && earlier.contacts.get(id) === contact;
  if (!isSettled || response.status !== 200 || response.route !== 'account') return undefined;
  const now = bodyOf(response)['contact'] ?? [];
  // A client that can switch nodes may have made a later write elsewhere.
  const mayMove = world.options.sticky === 0 || world.options.removals + world.options.destroy > 0;
  if (sameJson(now, contact) || mayMove) return undefined;
  const [before, shown] = [JSON.stringify(contact), JSON.stringify(now)];
  const end = `n${node} acknowledged the contacts ${before}, but returns ${shown}`;
  return { invariant: INVARIANT, nodes: [node], ...explainRecord(world, id, end) };
}

function remember(
  earlier: Shown,
  expectations: Expectations | undefined,
  call: number,
  response: WebResponse,
  atUs: number,
): void {
  if (response.status >= 300) return;
  const shown = shownBy(response);
  if (shown !== undefined) earlier.objects.set(shown.object, atUs);
  if (
    expectations?.shown === earlier &&
    expectations.isWrite &&
    earlier.writing.get(expectations.id) === call
  ) {
    earlier.writing.delete(expectations.id);
    earlier.contacts.set(expectations.id, bodyOf(response)['contact'] ?? []);
  }
  const serial = idOf(bodyOf(response)['certificate']);
  if (serial !== '' && shown?.object.startsWith('order/'))
    earlier.objects.set(`certificate/${serial}`, atUs);
}
