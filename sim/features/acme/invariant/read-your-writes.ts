// Checks read-your-writes on each node: a later request finds what that node acknowledged.
// Detects: an acknowledged object that later goes missing; lost account contact updates.
// Misses: other nodes and forwarded responses; order lists; status regressions
// (monotonicity-seen.ts). Allows: replaced disks; orders and authorizations last shown so long ago
// that they may have been swept, in true time or by a clock that stayed ahead.

import { sameJson } from '../../../../core/crdt/canonical.ts';
import type { Json } from '../../../../core/lib/json.ts';
import { DAY_MS } from '../../../../core/lib/time.ts';
import type { WebResponse } from '../../../../core/lib/web.ts';
import type { Checker, Finding, Observed } from '../../../check/checker.ts';
import { trueMs } from '../../../check/content.ts';
import { about } from '../../../check/explanation.ts';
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
interface Told {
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
interface Relies {
  readonly told: Told;
  readonly object: string;
  readonly id: string;
  readonly isKnown: boolean;
  /** The object is the requesting account itself. */
  readonly isOwn: boolean;
  readonly contact: Json | undefined;
  readonly isWrite: boolean;
}

export function readYourWrites(): Checker {
  const nodes: Told[] = [];
  const open = new Map<number, Relies>();
  /** By call in flight: the node's `Told` when it began, which a disk replacement resets. */
  const begun = new Map<number, Told>();
  const at = (node: number): Told => (nodes[node] ??= nothing());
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
          ask(at(observation.node), open, observation, world);
          return undefined;
        case 'reply': {
          const relies = open.get(observation.call);
          open.delete(observation.call);
          const told = begun.get(observation.call);
          begun.delete(observation.call);
          // A response in flight during a disk replacement describes the old disk.
          if (told !== at(observation.node)) return undefined;
          return take(at(observation.node), relies, observation, world);
        }
        default:
          return undefined;
      }
    },
  };
}

function nothing(): Told {
  return { objects: new Map(), contacts: new Map(), writing: new Map(), unclear: new Set() };
}

function ask(
  told: Told,
  open: Map<number, Relies>,
  { call, web, atUs }: Observed<'call'>,
  { sustainedMs }: WorldView,
): void {
  const { route, ids, payload, defect, account } = metadataOf(web);
  const kind = KIND_OF[route];
  if (kind === undefined || defect !== undefined) return;
  const id = ids[0]!;
  const object = `${kind}/${id}`;
  const isWrite = route === 'account' && payload?.['contact'] !== undefined;
  if (isWrite) {
    // An unanswered write may take effect at any later time.
    if (told.writing.has(id)) told.unclear.add(id);
    told.writing.set(id, call);
    told.contacts.delete(id);
  }
  const isLook = route === 'account' && payload === undefined && !told.unclear.has(id);
  const contact = isLook ? told.contacts.get(id) : undefined;
  const toldUs = told.objects.get(object);
  const isLasting = kind === 'account' || kind === 'certificate';
  const sweptByMs = Math.max(trueMs(atUs), sustainedMs);
  const isKnown = toldUs !== undefined && (isLasting || sweptByMs - trueMs(toldUs) < DAY_MS);
  // A client that has since created another account signs as that one.
  const isOwn = account === id;
  open.set(call, { told, object, id, isKnown, isOwn, contact, isWrite });
}

function take(
  told: Told,
  relies: Relies | undefined,
  { node, call, reply, atUs }: Observed<'reply'>,
  world: WorldView,
): Finding | undefined {
  if (reply.kind !== 'response') return undefined;
  const { response } = reply;
  const finding = relies?.told === told ? wrongAnswer(relies, response, node, world) : undefined;
  if (response.from === undefined) remember(told, relies, call, response, atUs);
  return finding;
}

function wrongAnswer(
  { told, object, id, isKnown, isOwn, contact }: Relies,
  response: WebResponse,
  node: number,
  world: WorldView,
): Finding | undefined {
  // A 404 for a challenge can just mean that the authorization does not offer it.
  const isUnknown = response.status === 404 && response.route !== 'challenge';
  const isNobody = isOwn && problemOf(response) === 'accountDoesNotExist';
  if (isKnown && (isUnknown || isNobody)) {
    const end = `n${node} acknowledged ${object} earlier, but now responds with ${response.status}`;
    return { invariant: INVARIANT, nodes: [node], ...about(world, id, end) };
  }
  // A write concurrent with this read may have been applied first.
  const isSettled = contact !== undefined && told.contacts.get(id) === contact;
  if (!isSettled || response.status !== 200 || response.route !== 'account') return undefined;
  const now = bodyOf(response)['contact'] ?? [];
  // A client that can switch nodes may have made a later write elsewhere.
  const mayMove = world.options.sticky === 0 || world.options.removals + world.options.destroy > 0;
  if (sameJson(now, contact) || mayMove) return undefined;
  const [before, shown] = [JSON.stringify(contact), JSON.stringify(now)];
  const end = `n${node} acknowledged the contacts ${before}, but returns ${shown}`;
  return { invariant: INVARIANT, nodes: [node], ...about(world, id, end) };
}

function remember(
  told: Told,
  relies: Relies | undefined,
  call: number,
  response: WebResponse,
  atUs: number,
): void {
  if (response.status >= 300) return;
  const shown = shownBy(response);
  if (shown !== undefined) told.objects.set(shown.object, atUs);
  if (relies?.told === told && relies.isWrite && told.writing.get(relies.id) === call) {
    told.writing.delete(relies.id);
    told.contacts.set(relies.id, bodyOf(response)['contact'] ?? []);
  }
  const serial = idOf(bodyOf(response)['certificate']);
  if (serial !== '' && shown?.object.startsWith('order/'))
    told.objects.set(`certificate/${serial}`, atUs);
}
