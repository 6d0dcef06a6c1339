// Are revocation lists right (RFC 5280 §5)? Numbers only grow at each node and CA, no two nodes give
// two lists the same, a list holds every revocation that was durable when it was ordered, and whoever
// was told of a revocation finds it in the list he asks the same node for afterwards: the one that
// has written it, where the request was handed on.
// Sees: lists made too early, a number that repeats, stale lists. Cannot see: lists whose form it
// does not know (real DER), that of the log's CA. Excuses: a disk that somebody exchanged.

import { serialAt } from '../../core/issuance-log/rows.ts';
import { fromBase64Url } from '../../core/lib/bytes.ts';
import { registerMember, storedStatus } from '../../core/object/records.ts';
import { bodyOf, factsOf, problemOf } from '../actor/exchange-facts.ts';
import { serialIn } from '../actor/serial-number.ts';
import type { Checker, Finding, Observed } from '../check/checker.ts';
import { CommandAnswers } from '../check/command-answers.ts';
import { nodeStory } from '../check/explanation.ts';
import type { ListOrder } from '../lib/crypto.ts';
import type { WorldView } from '../world/world.ts';
import { isLongExpired, readCrl } from './crl-entries.ts';

/** What is known of one node. */
interface AtNode {
  /** Greatest number ordered, by CA. */
  readonly numbers: Map<string, number>;
  /** Serials revoked on its disk, in the order they became durable. */
  readonly revoked: Set<string>;
  /** By CA and number: how many of them a list has to hold. */
  readonly ordered: Map<string, number>;
  /** Serials whose revocation it acknowledged, in order. */
  readonly acknowledged: Set<string>;
}

/**
 * A call whose answer matters: a revocation, or a list with how many serials it has to hold; and
 * those that the node had acknowledged on the disk that it had then.
 */
type Awaited = { readonly acknowledged: Set<string> } & (
  | { readonly serial: string }
  | { readonly count: number }
);

export function crl(): Checker {
  const nodes: AtNode[] = [];
  const awaited = new Map<number, Awaited>();
  /** Who made the list of a number, by CA, number and tag. */
  const makers = new Map<string, number>();
  const operators = new CommandAnswers();
  const at = (node: number): AtNode => (nodes[node] ??= nothingKnown());
  return {
    name: 'crl',
    watches: ['start', 'step', 'visible', 'durable', 'disk', 'call', 'reply'],
    observe: (observation, world) => {
      const told = operators.see(observation);
      // A recall can be off by now, and then nothing was revoked.
      if (told?.command.kind === 'revoke' && bodyOf(told.response)['status'] === 'revoked') {
        const { node } = observation as Observed<'visible'>;
        const { serial } = told.command;
        if (!isLogged(serial)) at(node).acknowledged.add(serial);
      }
      switch (observation.kind) {
        case 'disk':
          nodes[observation.node] = nothingKnown();
          for (const record of observation.disk.records()) {
            if (isRevoked(record)) at(observation.node).revoked.add(record.id);
          }
          return undefined;
        case 'durable':
          for (const { records } of observation.changes) {
            for (const record of records) {
              if (isRevoked(record)) at(observation.node).revoked.add(record.id);
            }
          }
          return undefined;
        case 'visible':
          return orders(at(observation.node), makers, observation, world);
        case 'step':
          return isBuilt(at(observation.node), observation, world);
        case 'call':
          asks(at(observation.node), awaited, observation);
          return undefined;
        case 'reply':
          return tells(at, awaited, observation, world);
        default:
          return undefined;
      }
    },
  };
}

function nothingKnown(): AtNode {
  return {
    numbers: new Map(),
    revoked: new Set(),
    ordered: new Map(),
    acknowledged: new Set(),
  };
}

function isRevoked(record: Parameters<typeof storedStatus>[0]): boolean {
  const isOnList = record.kind === 'certificate' && !isLogged(record.id);
  return isOnList && storedStatus(record, 'status') === 'revoked';
}

/** Certificates out of the log have a list of their own, which no client here asks for. */
function isLogged(serial: string): boolean {
  return serial.length === serialAt(0).length;
}

function orders(
  { numbers, revoked, ordered }: AtNode,
  makers: Map<string, number>,
  { node, effect }: Observed<'visible'>,
  world: WorldView,
): Finding | undefined {
  if (effect.kind !== 'build-crl') return undefined;
  const { ca, number } = effect;
  const before = numbers.get(ca) ?? 0;
  numbers.set(ca, number);
  ordered.set(`${ca} ${number}`, revoked.size);
  const whole = `${ca} ${number} ${effect.tag}`;
  const maker = makers.get(whole);
  makers.set(whole, node);
  if (maker !== undefined && maker !== node) {
    const end = `n${node} orders list ${number} of CA ${ca} under the number of one of n${maker}`;
    const story = nodeStory(world, node, end);
    return { promise: 'no two lists have one number', nodes: [node, maker], story };
  }
  if (number > before) return undefined;
  const end = `n${node} orders list ${number} of CA ${ca} after list ${before}`;
  return { promise: 'list numbers only grow', nodes: [node], story: nodeStory(world, node, end) };
}

function isBuilt(
  { revoked, ordered }: AtNode,
  { node, input }: Observed<'step'>,
  world: WorldView,
): Finding | undefined {
  if (input.kind !== 'crl-built') return undefined;
  const key = `${input.ca} ${input.number}`;
  const count = ordered.get(key);
  ordered.delete(key);
  const listed = readCrl(input.der);
  if (count === undefined || listed === undefined) return undefined;
  return missing(revoked, count, listed, node, `list ${input.number}`, world);
}

function asks(
  { acknowledged }: AtNode,
  awaited: Map<number, Awaited>,
  { call, web }: Observed<'call'>,
): void {
  const { route, payload } = factsOf(web);
  if (route === 'crl') awaited.set(call, { acknowledged, count: acknowledged.size });
  if (route !== 'revoke-cert') return;
  const der = fromBase64Url(String(payload?.['certificate']));
  const serial = der && serialIn(der);
  if (serial !== undefined && !isLogged(serial)) awaited.set(call, { acknowledged, serial });
}

function tells(
  at: (node: number) => AtNode,
  awaited: Map<number, Awaited>,
  { call, node, reply }: Observed<'reply'>,
  world: WorldView,
): Finding | undefined {
  const waits = awaited.get(call);
  awaited.delete(call);
  if (waits === undefined || reply.kind !== 'response') return undefined;
  const { response } = reply;
  if ('serial' in waits) {
    const isRevoked = response.status === 200 || problemOf(response) === 'alreadyRevoked';
    const writer = world.nodes.find(({ id }) => id === response.from);
    const { acknowledged } = writer === undefined ? waits : at(writer.index);
    if (isRevoked) acknowledged.add(waits.serial);
    return undefined;
  }
  const { body } = response;
  const listed = typeof body === 'string' ? undefined : readCrl(body);
  if (response.status !== 200 || listed === undefined) return undefined;
  const { acknowledged } = at(node);
  // Another disk was put in meanwhile: what was acknowledged before says nothing of it.
  if (waits.acknowledged !== acknowledged) return undefined;
  return missing(acknowledged, waits.count, listed, node, 'the list it shows', world);
}

/** The first of `count` serials that a list lacks. */
function missing(
  serials: ReadonlySet<string>,
  count: number,
  { ca, revoked, thisUpdateMs }: ListOrder,
  node: number,
  what: string,
  world: WorldView,
): Finding | undefined {
  const listed = new Set(revoked.map(({ serial }) => serial));
  let left = count;
  for (const serial of serials) {
    if (left-- === 0) return undefined;
    if (listed.has(serial)) continue;
    const stored = world.nodes[node]!.disk.get('certificate', serial);
    const issuer = (stored && registerMember(stored, 'made', 'ca')) ?? ca;
    if (issuer !== ca || isLongExpired(stored, thisUpdateMs)) continue;
    const end = `n${node}: ${what} lacks ${serial}, whose revocation came before it was ordered`;
    const story = nodeStory(world, node, end);
    return { promise: 'a list holds every revocation before it', nodes: [node], story };
  }
  return undefined;
}
