// Checks the command `leave`, which a server sends before it stops. The node must release its leases,
// except on email challenges, and must not reclaim a named lease. It must try every peer again, give
// up early only on unreachable ones, finish as soon as the others have its writes, keep to its
// timeout, and name exactly the peers that are missing its writes.
// Misses: the release of leases whose records have to be read first, or that need several steps, and a
// `leave` that waits for a single peer, which the simulator does not send.

import { vectorOf } from '../../../core/crdt/replica.ts';
import { EMPTY_VECTOR, hasUnseenWrites } from '../../../core/crdt/version-vector.ts';
import { LEASE, leaseOf } from '../../../core/lease/leases.ts';
import type { JsonObject } from '../../../core/lib/json.ts';
import { LIMITS } from '../../../core/lib/limits.ts';
import { SHUTDOWN_LIMITS } from '../../../core/shutdown.ts';
import type { Checker, Finding, Observed } from '../../check/checker.ts';
import { Deadlines } from '../../check/deadlines.ts';
import { difference } from '../../check/difference.ts';
import { nodeFinding } from '../../check/explanation.ts';
import { bodyOf } from '../../check/response-body.ts';
import { type Judge, perTraffic, type Traffic } from '../../check/traffic.ts';
import { isMergeAt, storedBy } from '../../check/writes.ts';
import type { WorldView } from '../../world/world.ts';

const INVARIANT = 'a node that stops hands over its leases and its writes';

const FINISHED = 'finished leaving';
const NOTICED = 'noticed that its peers have its writes';

type Duty = typeof FINISHED | typeof NOTICED;

/** A `leave` that has no result yet. */
interface Leave {
  readonly sinceMonoMs: number;
  readonly deadlines: Deadlines<Duty>;
  /** How many leases it has released; undefined if that takes more than one step. */
  readonly left: number | undefined;
}

class Process implements Judge {
  readonly #traffic: Traffic;
  /** By request. */
  readonly #open = new Map<number, Leave>();
  /** The authorizations with an email challenge. */
  readonly #emails = new Set<string>();
  #awayUntilMonoMs = 0;

  constructor(traffic: Traffic) {
    this.#traffic = traffic;
  }

  judge(step: Observed<'step'>, world: WorldView): Finding | undefined {
    const { input, effects } = step;
    for (const { id, fields } of storedBy(step)) if ('mail' in fields) this.#emails.add(id);
    let wrong = step.now.monoMs < this.#awayUntilMonoMs ? this.#judgeClaims(step) : undefined;
    if (input.kind === 'command' && input.command.kind === 'leave')
      wrong = this.#begin(input.request, step) ?? wrong;
    for (const [request, leave] of this.#open) {
      wrong ??= leave.deadlines.takeOverdue();
      const isDone = leave.left !== undefined && this.#awaited() === undefined;
      leave.deadlines.set(NOTICED, isDone, 2 * LIMITS.waitCheckMs);
      const at = effects.findIndex((one) => one.kind === 'respond' && one.request === request);
      const effect = effects[at];
      if (effect?.kind !== 'respond') continue;
      this.#open.delete(request);
      // The node's state is that at the end of the step.
      const isCurrent = !effects.slice(at).some(({ kind }) => kind === 'persist');
      if (!isCurrent || !this.#traffic.isExact) continue;
      world.judged();
      wrong ??= this.#judgeResult(leave, bodyOf(effect.response), step.now.monoMs);
    }
    return wrong === undefined ? undefined : nodeFinding(world, INVARIANT, step.node, wrong);
  }

  #begin(request: number, step: Observed<'step'>): string | undefined {
    const { context, gossip, isExact } = this.#traffic;
    const deadlines = new Deadlines<Duty>(this.#traffic);
    deadlines.set(FINISHED, true, SHUTDOWN_LIMITS.leaveMs + 2 * LIMITS.waitCheckMs);
    const released = storedBy(step).filter((record) => leaseOf(record)?.released);
    const { own } = context.leases!;
    const isOneStep = released.length + own.length <= SHUTDOWN_LIMITS.leftAtOnce;
    const left = isExact && isOneStep ? released.length : undefined;
    this.#open.set(request, { sinceMonoMs: step.now.monoMs, deadlines, left });
    if (!isExact || gossip.membership.isStopped) return undefined;
    this.#awayUntilMonoMs = step.now.monoMs + SHUTDOWN_LIMITS.awayMs;
    const skipped = gossip.membership.peers.find((peer) => !gossip.links.to(peer).mayBeUp());
    if (skipped !== undefined) return `leaves without trying ${skipped} again`;
    if (released.some(({ id }) => this.#emails.has(id)))
      return 'releases an email challenge as it leaves, although its email may be on its way';
    // A release wakes waiting requests, and one for a STAR certificate may then begin the next renewal.
    const begun = step.effects.flatMap((one) => (one.kind === 'issue' ? one.request.order : []));
    const kept = own.find(({ id }) => !this.#emails.has(id) && !begun.includes(id));
    if (kept === undefined || !isOneStep) return undefined;
    return `keeps its lease on ${kept.kind}/${kept.id} as it leaves`;
  }

  #judgeClaims({ effects }: Observed<'step'>): string | undefined {
    const { node } = this.#traffic.context.options;
    const written = effects.flatMap((effect, at) => {
      return effect.kind === 'persist' && !isMergeAt(effects, at) ? effect.records : [];
    });
    const claimed = written.find((record) => {
      const lease = leaseOf(record);
      return record.kind === LEASE.name && lease?.node === node && !lease.released;
    });
    return claimed && `claims the lease ${claimed.id} although it is leaving`;
  }

  #judgeResult(leave: Leave, result: JsonObject, monoMs: number): string | undefined {
    const { membership } = this.#traffic.gossip;
    if (membership.isStopped) return undefined;
    const behind = this.#behind();
    const waitedMs = monoMs - leave.sinceMonoMs;
    const reachable = this.#awaited();
    if (reachable !== undefined && waitedMs < SHUTDOWN_LIMITS.leaveMs)
      return `leaves after ${waitedMs} ms, although ${reachable} may be up and is missing its writes`;
    const lacking = behind.length > 0 ? behind.map((peer) => membership.urlOf(peer)) : undefined;
    const wrong = difference('result', result, { left: leave.left ?? result['left'], lacking });
    return wrong && `runs leave: ${wrong}`;
  }

  /** The peers that are missing writes of the node. */
  #behind(): readonly string[] {
    const { context, gossip } = this.#traffic;
    const { membership, links } = gossip;
    return membership.peers.filter((peer) => {
      const { seen = EMPTY_VECTOR } = links.to(peer);
      return hasUnseenWrites(membership.self.node, vectorOf(context.replica), seen);
    });
  }

  /** One of them that may be up. */
  #awaited(): string | undefined {
    return this.#behind().find((peer) => this.#traffic.gossip.links.to(peer).mayBeUp());
  }
}

export function shutdown(): Checker {
  const hooks = perTraffic((traffic) => new Process(traffic));
  return { name: 'shutdown', assumesHonestPeers: true, ...hooks };
}
