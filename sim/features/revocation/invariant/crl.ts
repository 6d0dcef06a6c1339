// Checks CRLs (RFC 5280 §5). CRL numbers increase per disk and CA, and no two nodes share one. An
// acknowledged revocation is in every later CRL from the node that wrote it (for a forwarded request,
// the target node). crl-entries.ts compares each CRL with the disk.
// Detects: CRLs built too early, repeated numbers, stale CRLs. Misses: real DER CRLs, and the CRL
// of the log's CA.

import { registerMember } from '../../../../core/crdt/fields.ts';
import { serialAt } from '../../../../core/features/issuance-log/rows.ts';
import { fromBase64Url } from '../../../../core/lib/bytes.ts';
import type { WebResponse } from '../../../../core/lib/web.ts';
import { type Checker, type Finding, type Observed, on, perDisk } from '../../../check/checker.ts';
import { nodeFinding, nodeHistory, recordFinding } from '../../../check/explanation.ts';
import { bodyOf } from '../../../check/response-body.ts';
import type { Input } from '../../../world/types.ts';
import type { WorldView } from '../../../world/world.ts';
import { metadataOf, problemOf } from '../../acme/client/exchange-metadata.ts';
import { readSerial } from '../../acme/serial-number.ts';
import { isLongExpired, readCrl } from './crl-entries.ts';

interface AtNode {
  /** The highest CRL number requested, by CA. */
  readonly numbers: Map<string, number>;
  /** Serials whose revocation it acknowledged, in order. */
  readonly acknowledged: Set<string>;
  /** Set when a signature fails: the CAs that have had a CRL signed since. */
  recovered?: ReadonlySet<string>;
  failures: number;
}

/** A request for a CRL, which must list the first `count` serials of the disk that its node had. */
type Awaited = Readonly<Omit<AtNode, 'numbers'>> & { readonly count: number };

export function crl(): Checker {
  const stateOn = perDisk(
    (): AtNode => ({ numbers: new Map(), acknowledged: new Set(), failures: 0 }),
  );
  const awaited = new Map<number, Awaited>();
  /** The node that built each CRL, by CA, number and tag. */
  const creators = new Map<string, number>();
  /** By node and request: the serials that its process was asked to revoke. */
  const revoking: Map<number, string>[] = [];
  return {
    name: 'crl',
    skipsIdleSteps: true,
    ...on({
      start: ({ node }) => {
        revoking[node] = new Map();
      },
      visible: (seen, world) => {
        const at = stateOn(seen.node, world);
        const { node, effect } = seen;
        const serial = effect.kind === 'respond' && revoking[node]!.get(effect.request);
        if (serial && confirmsRevocation(effect.response)) at.acknowledged.add(serial);
        return orders(at, creators, seen, world);
      },
      step: (seen, world) => {
        const { node, input } = seen;
        const serial = 'request' in input && serialToRevoke(input);
        if (serial && !isLogged(serial)) revoking[node]!.set(input.request, serial);
        followSigner(stateOn(seen.node, world), seen);
      },
      call: ({ node, call, web }, world) => {
        if (metadataOf(web).route !== 'crl') return;
        const at = stateOn(node, world);
        awaited.set(call, { ...at, count: at.acknowledged.size });
      },
      reply: (seen, world) => onResponse(stateOn(seen.node, world), awaited, seen, world),
    }),
  };
}

/** Certificates issued from the log have their own CRL, which simulated clients never fetch. */
function isLogged(serial: string): boolean {
  return serial.length === serialAt(0).length;
}

function orders(
  { numbers }: AtNode,
  creators: Map<string, number>,
  { node, effect }: Observed<'visible'>,
  world: WorldView,
): Finding | undefined {
  if (effect.kind !== 'build-crl') return undefined;
  world.judged();
  const { ca, number } = effect;
  const before = numbers.get(ca) ?? 0;
  numbers.set(ca, number);
  const key = `${ca} ${number} ${effect.tag}`;
  const creator = creators.get(key);
  creators.set(key, node);
  if (creator !== undefined && creator !== node) {
    const end = `n${node} builds CRL ${number} of CA ${ca}, a number that n${creator} has used`;
    const explanation = nodeHistory(world, node, end);
    return { invariant: 'CRL numbers are unique', nodes: [node, creator], explanation };
  }
  if (number > before) return undefined;
  const what = `builds CRL ${number} of CA ${ca} after CRL ${before}`;
  return nodeFinding(world, 'CRL numbers increase', node, what);
}

function followSigner(node: AtNode, { input }: Observed<'step'>): void {
  if (input.kind === 'unsigned' || input.kind === 'crl-unsigned') {
    node.failures++;
    node.recovered = new Set();
  } else if (input.kind === 'crl-built' && node.recovered !== undefined) {
    node.recovered = new Set([...node.recovered, input.ca]);
  }
}

function serialToRevoke(input: Input): string | undefined {
  if (input.kind === 'command' && input.command.kind === 'revoke') return input.command.serial;
  const { route, payload } = input.kind === 'request' ? metadataOf(input.web) : {};
  const der = route === 'revoke-cert' && fromBase64Url(String(payload?.['certificate']));
  return der ? readSerial(der) : undefined;
}

/** A forwarded response binds only the node that gave it. */
function confirmsRevocation(response: WebResponse): boolean {
  if (response.from !== undefined) return false;
  // An operator's command revokes nothing if its recall was canceled in the meantime.
  if (response.route !== 'revoke-cert') return bodyOf(response)['status'] === 'revoked';
  return response.status === 200 || problemOf(response) === 'alreadyRevoked';
}

function onResponse(
  { acknowledged, failures }: AtNode,
  awaited: Map<number, Awaited>,
  { call, node, reply }: Observed<'reply'>,
  world: WorldView,
): Finding | undefined {
  const waits = awaited.get(call);
  awaited.delete(call);
  if (waits === undefined || reply.kind !== 'response') return undefined;
  const { response } = reply;
  const { body } = response;
  const listed = typeof body === 'string' ? undefined : readCrl(body);
  if (response.status !== 200 || listed === undefined) return undefined;
  // The disk was replaced in the meantime, so earlier acknowledgements no longer apply.
  if (waits.acknowledged !== acknowledged) return undefined;
  const serials = new Set(listed.revoked.map(({ serial }) => serial));
  const omitted = [...acknowledged].slice(0, waits.count).find((serial) => {
    const stored = world.nodes[node]!.disk.get('certificate', serial);
    const ca = (stored && registerMember(stored, 'made', 'ca')) ?? listed.ca;
    return !serials.has(serial) && ca === listed.ca && !isLongExpired(stored, listed.thisUpdateMs);
  });
  const lacksSigner = failures > waits.failures || waits.recovered?.has(listed.ca) === false;
  if (omitted === undefined || world.excused('stale-crl', lacksSigner)) return undefined;
  const what = `omits ${omitted} from the CRL that it serves, although it was revoked before`;
  return recordFinding(
    world,
    'a CRL lists every revocation that its node has acknowledged',
    node,
    omitted,
    what,
  );
}
