// Checks session consistency across nodes. A nonce names its issuer, and a node that accepts it
// must already hold the writes acknowledged by the response that carried the nonce.
// Detects: a peer's nonce accepted while those records are missing or stale.
// Misses: writes acknowledged by other responses. Allows: a node whose wait for the records timed
// out; replaced disks; expired records.

import type { Record } from '../../../../core/crdt/record.ts';
import { ACME_LIMITS } from '../../../../core/features/acme/limits.ts';
import type { Checker, Finding, Observed } from '../../../check/checker.ts';
import { regressedField } from '../../../check/content.ts';
import { explainRecord, originOf, recordText } from '../../../check/explanation.ts';
import type { WorldView } from '../../../world/world.ts';
import { headerOf, metadataOf, problemOf } from '../client/exchange-metadata.ts';

const INVARIANT = 'whoever takes a nonce knows what came with it';

/** The writes acknowledged by the response that carried a nonce. */
interface Acknowledged {
  readonly node: number;
  readonly records: readonly Record[];
}

/** A request with another node's nonce. */
interface Open {
  readonly nonce: string;
  readonly monoMs: number;
}

export function sessions(): Checker {
  const acknowledged = new Map<string, Acknowledged>();
  /** By node: the open requests of its current process. */
  const open: Map<number, Open>[] = [];
  return {
    name: 'sessions',
    watches: ['start', 'step', 'visible'],
    assumesHonestPeers: true,
    observe: (observation, world) => {
      switch (observation.kind) {
        case 'start':
          open[observation.node] = new Map();
          return undefined;
        case 'step':
          take(open[observation.node]!, acknowledged, observation);
          issue(acknowledged, observation, world);
          return undefined;
        case 'visible':
          return judge(open[observation.node]!, acknowledged, observation, world);
        default:
          return undefined;
      }
    },
  };
}

/** Tracks requests that carry another node's nonce. */
function take(
  open: Map<number, Open>,
  acknowledged: ReadonlyMap<string, Acknowledged>,
  { node, input, now }: Observed<'step'>,
): void {
  if (input.kind === 'abandon') open.delete(input.request);
  // The request was handed back to its object's creator.
  if ('why' in input && input.method === 'relay' && input.why === 'yours')
    open.delete(input.request);
  if (input.kind !== 'request' || input.web.method !== 'POST') return;
  // A forwarded request reaches the authority on its object, which may lack the other records.
  if (input.via !== undefined) return;
  const { nonce = '', defect } = metadataOf(input.web);
  const came = acknowledged.get(nonce);
  if (came === undefined || came.node === node || defect !== undefined) return;
  open.set(input.request, { nonce, monoMs: now.monoMs });
}

/** Records the writes that a response acknowledges, if they were made in the same step. */
function issue(
  acknowledged: Map<string, Acknowledged>,
  { node, effects }: Observed<'step'>,
  { nodes }: WorldView,
): void {
  const at = effects.findIndex(({ kind }) => kind === 'respond');
  const answer = effects[at];
  if (answer?.kind !== 'respond' || answer.response.from !== undefined) return;
  if (effects.some(({ kind }, other) => kind === 'respond' && other !== at)) return;
  const nonce = headerOf(answer.response, 'Replay-Nonce');
  const origin = originOf(nodes[node]!.disk);
  // Effects after the response belong to other requests that the same input woke.
  const before = effects.slice(0, at);
  const records = before.flatMap((effect) => (effect.kind === 'persist' ? effect.records : []));
  const own = records.filter(({ dot }) => dot.origin === origin);
  if (nonce !== undefined && own.length > 0) acknowledged.set(nonce, { node, records: own });
}

function judge(
  open: Map<number, Open>,
  acknowledged: Map<string, Acknowledged>,
  { node, effect }: Observed<'visible'>,
  world: WorldView,
): Finding | undefined {
  if (effect.kind !== 'respond') return undefined;
  const request = open.get(effect.request);
  open.delete(effect.request);
  // The records behind a forwarded response need not be on this node.
  if (request === undefined || effect.response.from !== undefined) return undefined;
  const { disk } = world.nodes[node]!;
  const problem = problemOf(effect.response);
  // Other errors may be returned before the nonce is checked.
  const isTaken = effect.response.status < 300 || problem === 'accountDoesNotExist';
  const isLate = world.nodes[node]!.now().monoMs - request.monoMs >= ACME_LIMITS.coverageMs;
  const came = acknowledged.get(request.nonce);
  if (!isTaken || isLate || came === undefined) return undefined;
  acknowledged.delete(request.nonce);
  for (const record of came.records) {
    const held = disk.get(record.kind, record.id);
    if (held === record || world.ledger.mayLack(0, record, { isOnDisk: true })) continue;
    if (
      held !== undefined &&
      regressedField(world.schema, record.kind, record.fields, held.fields) === undefined
    )
      continue;
    const has = held === undefined ? 'no such record' : recordText(held);
    const end = `n${node} accepts a nonce that n${came.node} issued with ${recordText(record)}, and has ${has}`;
    return {
      invariant: INVARIANT,
      nodes: [node, came.node],
      ...explainRecord(world, record, end),
    };
  }
  return undefined;
}
