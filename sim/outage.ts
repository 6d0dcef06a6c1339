// The outage phase, with the option `permanentFault`. All other faults have ended, and this one stays
// until every surviving node is ready and has served new clients, so no progress can rely on its end.

import type { Pending } from './check/checker.ts';
import { completesDownload } from './check/explanation.ts';
import { HoldUps } from './check/hold-ups.ts';
import { MS, SECOND } from './lib/clock.ts';
import { stream } from './lib/prng.ts';
import type { Options } from './plan/options.ts';
import {
  type CrashDecision,
  type DiskDecision,
  FIREWALLS,
  type PartitionDecision,
} from './plan/plan.ts';
import { durabilityOf } from './world/build.ts';
import { hasAheadKey } from './world/disk.ts';
import type { Observation } from './world/observation.ts';
import { mayCall } from './world/peer-urls.ts';
import type { Actor, NodeView, Visit, World } from './world/world.ts';

const OUTAGE = stream('fault.permanent');
/** Clients arrive as the fault begins, and again once the nodes have given up on lost peers. */
const SECOND_VISIT_US = 70 * SECOND;
/** An order takes a client's last back-off and its polls, and this many messages and commits. */
const ORDER_US = 45 * SECOND;
const ORDER_STEPS = 100;

/** By the value of `permanentFault`, from 1. */
export const PERMANENT_FAULTS = ['partition', 'dead machine', 'one-way link', 'hung disk'] as const;

export type PermanentFault = CrashDecision | DiskDecision | PartitionDecision;

/** Undefined if the run has no such fault, or no second node. */
export function drawPermanentFault(world: World): PermanentFault | undefined {
  const { options, cluster, draws, nowUs: atUs } = world;
  const name = PERMANENT_FAULTS[options.permanentFault - 1];
  if (name === undefined || cluster.length < 2) return undefined;
  const draw = draws.sequence(OUTAGE, 0);
  const forUs = (options.livenessSecs + 1) * SECOND + SECOND_VISIT_US;
  const node = draw.pick(cluster).index;
  if (name === 'dead machine') return { kind: 'crash', atUs, node, boundary: 0, downUs: forUs };
  if (name === 'hung disk')
    return { kind: 'disk', atUs, forUs, node, slowdown: 1, fails: false, hangs: true };
  const others = cluster.map(({ index }) => index).filter((index) => index !== node);
  const from = [node, ...others.slice(0, draw.below(others.length))];
  const to = [...world.nodes.keys()].filter((index) => !from.includes(index));
  const bothWays = name === 'partition';
  const firewall = bothWays ? 'none' : draw.pick(FIREWALLS);
  return { kind: 'partition', atUs, forUs, from, to, bothWays, firewall };
}

export class Outage {
  readonly #world: World;
  readonly #fault: PermanentFault;
  /** The nodes that were ready when the fault began. */
  readonly #ready: ReadonlySet<NodeView>;
  /** When the last clients arrive. */
  readonly lastVisitUs: number;
  readonly #holdUps = new HoldUps();
  readonly #visits: { readonly node: NodeView; readonly unfinished: Visit }[] = [];

  constructor(world: World, fault: PermanentFault, actors: readonly Actor[]) {
    this.#world = world;
    this.#fault = fault;
    this.lastVisitUs = world.nowUs + SECOND_VISIT_US;
    this.#ready = new Set(world.nodes.filter(({ isReady }) => isReady));
    const visitAll = (): void => {
      for (const node of this.#survivors()) {
        const visits = actors.flatMap((actor) => actor.visit?.(node.index) ?? []);
        for (const unfinished of visits) this.#visits.push({ node, unfinished });
      }
    };
    visitAll();
    world.schedule(this.lastVisitUs, visitAll);
    for (let atUs = world.nowUs + SECOND; atUs < this.lastVisitUs; atUs += SECOND)
      world.schedule(atUs, () => this.#noteRecovery());
  }

  observe(seen: Observation): void {
    if (seen.kind === 'step') this.#holdUps.observe(seen, this.#world);
  }

  /** Yields why a surviving node has not served its clients yet. */
  *unserved(): Generator<Pending & { readonly node: number }, void> {
    const world = this.#world;
    const survivors = this.#survivors();
    for (const { node, unfinished } of this.#visits) {
      const wait = unfinished();
      if (wait === undefined || !survivors.includes(node)) continue;
      const peers = survivors.filter((peer) => this.#canSync(node, peer));
      if (!node.isReady || node.distrustsClock) {
        const isNew = node.startedEmpty === true && !this.#ready.has(node);
        const sources = peers.filter(({ isReady, startedEmpty }) => isReady || !startedEmpty);
        // A restored peer may have lost the data that the node had begun to download.
        const hasSource = sources.some(({ index, disk }) => {
          return mayCall(node.index, index, world.options) && completesDownload(node.disk, disk);
        });
        if (world.excused('nothing-to-copy', isNew && !hasSource)) continue;
        yield { who: 'nodes', node: node.index, reason: `n${node.index} is not ready` };
        continue;
      }
      const isStrict = durabilityOf(world.options) === 'strict';
      if (world.excused('no-second-disk', isStrict && peers.length === 0)) continue;
      const reason = `${wait.reason}, although n${node.index} is ready`;
      yield { ...wait, who: 'clients', node: node.index, reason };
    }
  }

  /**
   * Yields those that have waited longer than the manual allows. A node's time starts over whenever
   * something holds it up, so this must be polled after the last visit.
   */
  *overdue(): Generator<Pending, void> {
    const world = this.#world;
    const deadlineUs = serviceDeadlineUs(world.options);
    this.#noteRecovery();
    if (world.nowUs <= this.lastVisitUs + deadlineUs) return;
    for (const pending of this.unserved()) {
      const holdUp = this.#holdUps.latest(pending.node);
      const isRecent = holdUp && world.nowUs <= holdUp.atUs + SECOND_VISIT_US + deadlineUs;
      if (!isRecent || !world.excused(holdUp.allowance)) yield pending;
    }
  }

  /** A node that still recovers from the earlier faults also holds up those that sync with it. */
  #noteRecovery(): void {
    const survivors = this.#survivors();
    for (const slow of survivors.filter(isRecovering)) {
      for (const node of survivors.filter((each) => each === slow || this.#canSync(each, slow)))
        this.#holdUps.note(node.index, { allowance: 'not-ready', atUs: this.#world.nowUs });
    }
  }

  /** A node may have been removed although the operator has had no answer yet. */
  #survivors(): readonly NodeView[] {
    const { cluster } = this.#world;
    return cluster.filter(({ index, id }) => {
      if ('node' in this.#fault && this.#fault.node === index) return false;
      return !cluster.some(({ disk }) => disk.get('node', id)?.fields['status'] === 'removed');
    });
  }

  /** Reverse syncs cross a firewall, if the side that can call knows of the other. */
  #canSync(a: NodeView, b: NodeView): boolean {
    const fault = this.#fault;
    if (a === b || fault.kind !== 'partition') return a !== b;
    if (fault.from.includes(a.index) === fault.from.includes(b.index)) return true;
    const [blocked, caller] = fault.from.includes(a.index) ? [a, b] : [b, a];
    const isKnown =
      mayCall(caller.index, blocked.index, this.#world.options) ||
      caller.disk.get('node', blocked.id) !== undefined;
    return isKnown && fault.firewall !== 'none';
  }
}

/** Other checkers judge whether a node is right to be unready. */
function isRecovering({ isReady, distrustsClock, disk }: NodeView): boolean {
  return !isReady || distrustsClock === true || hasAheadKey(disk.metadata);
}

/** How long the second clients may take: until the nodes have noticed the fault, and one order. */
function serviceDeadlineUs(options: Options): number {
  const { nodes, fanOut, gossipIntervalMs, exchangeTimeoutMs } = options;
  const latencyUs = options.delayUs + options.diskUs + options.readUs;
  const rotation = fanOut === 0 ? 1 : Math.ceil((nodes - 1) / fanOut);
  const detectionMs = 2 * rotation * gossipIntervalMs + exchangeTimeoutMs;
  return detectionMs * MS + ORDER_US + ORDER_STEPS * latencyUs;
}
