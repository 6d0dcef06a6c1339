// Checks that the nodes sync again within a few gossip intervals once the faults have ended. The bound
// is what an operator expects, and takes nothing from the node's own back-off.
// Misses: a peer whose response was invalid, which is avoided for longer; a node that makes no calls;
// a link that is wrongly up (link-status.ts); how long the data then takes to arrive (convergence.ts).

import { Calm } from '../check/calm.ts';
import { type Checker, type Observed, on } from '../check/checker.ts';
import { nodeFinding } from '../check/explanation.ts';
import { type Traffic, trafficOf } from '../check/traffic.ts';
import { MS, SECOND } from '../lib/clock.ts';
import type { Options } from '../plan/options.ts';
import type { WorldView } from '../world/world.ts';

const INVARIANT = 'nodes sync soon after the faults end';

/** One each for a handshake and the sync, and one to spare. */
const INTERVALS = 3;
/** The messages, reads and commits that those take, with room for slow ones. */
const STEPS = 40;

export function recovery(): Checker {
  const calm = new Calm();
  /** By node and peer, since when a sync has been due. */
  const downUs: Map<number, number>[] = [];
  /** Some faults, such as the clocks' initial skew, end only with their phase. */
  let healedUs = 0;

  function phase(seen: Observed<'phase'>): void {
    calm.hooks.phase(seen);
    healedUs = seen.atUs;
  }

  function step(seen: Observed<'step'>, world: WorldView) {
    const { node, atUs } = seen;
    const traffic = trafficOf(seen, world);
    const isMember = world.cluster.some(({ index }) => index === node);
    if (traffic === undefined || !isMember) return undefined;
    const down: Map<number, number> = (downUs[node] ??= new Map());
    for (const { id, index } of world.cluster) {
      if (!owesSync(traffic, id)) {
        down.delete(index);
        continue;
      }
      if (!down.has(index)) down.set(index, atUs);
      if (world.phase !== 'liveness') continue;
      world.judged();
      const waitedUs = atUs - Math.max(down.get(index)!, healedUs, calm.sinceUs(world));
      if (waitedUs <= deadlineUs(world.options)) continue;
      const secs = Math.round(waitedUs / SECOND);
      const what = `has not synced with n${index} after ${secs} s without faults`;
      return nodeFinding(world, INVARIANT, node, what);
    }
    return undefined;
  }

  /** Idle nodes have the same records, so the run could end before they have synced. */
  function unsettled({ cluster }: WorldView): string | undefined {
    const late = cluster.find(({ index }) =>
      cluster.some((peer) => downUs[index]?.has(peer.index)),
    );
    return late && `n${late.index} has not synced with every peer`;
  }

  const hooks = on({ ...calm.hooks, phase, step });
  return { name: 'recovery', assumesHonestPeers: true, unsettled, ...hooks };
}

function owesSync({ gossip, links, hasRounds }: Traffic, id: string): boolean {
  const isCalled = hasRounds && links.some(({ peer, isRejected }) => peer === id && !isRejected);
  return isCalled && !gossip.links.to(id).isUp();
}

/** A request that was sent during the fault has to time out first. */
function deadlineUs(options: Options): number {
  const { gossipIntervalMs, exchangeTimeoutMs, delayUs, diskUs, readUs } = options;
  const waitMs = INTERVALS * gossipIntervalMs + exchangeTimeoutMs;
  return waitMs * MS + STEPS * (delayUs + diskUs + readUs);
}
