// Checks which polls of an order or authorization in progress are held. A node without peers holds
// them all. In a cluster, a poll is held if the lease holder is unreachable, or from a second before
// the holder's attempt begins until two seconds after, and is otherwise answered at once.
// Misses: polls that first wait for a read or a peer; leases that the node read from its disk; a
// holder whose link has only just recovered.

import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { ACME_LIMITS } from '../../../../core/features/acme/limits.ts';
import { leaseOf } from '../../../../core/lease/leases.ts';
import type { Checker, Finding, Observed } from '../../../check/checker.ts';
import { recordFinding } from '../../../check/explanation.ts';
import { isDisplaced } from '../../../invariant/history.ts';
import { asSeenBy } from '../../../world/release.ts';
import type { WorldView } from '../../../world/world.ts';
import { metadataOf } from '../client/exchange-metadata.ts';
import { failuresOf, retryDelayMs } from '../model/documents.ts';
import { isValidating, type ProcessView, perView, type Watched } from './watched-work.ts';

const INVARIANT = 'a poll is held exactly when a result is near';

const KINDS = new Map([
  ['authz', 'authorization'],
  ['order', 'order'],
]);

export function polls(): Checker {
  return { name: 'polls', assumesHonestPeers: true, ...perView((view) => view, step) };
}

function step(view: ProcessView, seen: Observed<'step'>, world: WorldView): Finding | undefined {
  const { node, input, effects } = seen;
  if (input.kind !== 'request') return undefined;
  const { route, ids } = metadataOf(input.web);
  const key = `${KINDS.get(route)}/${ids[0]}`;
  const watched = view.watcher.work.get(key);
  const record = watched && view.held(watched.record);
  if (watched === undefined || record === undefined) return undefined;
  if (route === 'authz' && !isValidating(asSeenBy(world.nodes[node]!.release, record)))
    return undefined;
  const isHeld = world.nodes[node]!.node?.waits?.some(
    (wait) => wait.task.request === input.request && wait.key === key,
  );
  const isAnswered = effects.some(
    (effect) =>
      effect.kind === 'respond' && effect.request === input.request && effect.response.status < 400,
  );
  const isNear = isResultNear(view, watched, record, seen, world);
  if (isNear === undefined) return undefined;
  world.judged();
  if (isNear ? !isAnswered : !isHeld) return undefined;
  const what = isNear
    ? 'answers a poll at once, although a result is near'
    : 'holds a poll, although no result is near';
  return recordFinding(world, INVARIANT, node, record, what);
}

/** Undefined if the node's inputs leave it open. */
function isResultNear(
  { syncs }: ProcessView,
  { sinceMonoMs, mayBeUnwatched }: Watched,
  record: StoredRecord,
  { node, now }: Observed<'step'>,
  world: WorldView,
): boolean | undefined {
  const { id, node: core } = world.nodes[node]!;
  if (!core?.context.gossip?.membership.peers.length) return true;
  if (sinceMonoMs === undefined || mayBeUnwatched) return undefined;
  const failures = record.kind === 'order' ? 0 : failuresOf(record);
  const attemptMonoMs = sinceMonoMs + (failures === 0 ? 0 : retryDelayMs(failures));
  const { longPollMs } = ACME_LIMITS;
  if (now.monoMs >= attemptMonoMs - longPollMs && now.monoMs < attemptMonoMs + 2 * longPollMs)
    return true;
  const holder = leaseOf(record)?.node ?? id;
  if (holder === id) return false;
  const link = syncs.to(holder);
  if (link?.isSilent && !core.context.gossip.links.to(holder).isLegacy()) return true;
  return link?.isSteady && !isDisplaced(holder, world) ? false : undefined;
}
