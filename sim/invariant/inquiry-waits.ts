// Checks the timing of an inquiry about a copy of the node: its handshakes keep their pace, and a node
// that has not yielded ends it soon after the last sign of a copy. While a copy runs, copies.ts has
// the bounds. Times are on the stopwatch of check/traffic.ts, so no fault excuses a delay.

import { INQUIRY_EVERY_MS } from '../../core/gossip/members/duplicates.ts';
import { RECENT_MS } from '../../core/gossip/members/sightings.ts';
import type { Checker, Finding, Observed } from '../check/checker.ts';
import { Deadlines } from '../check/deadlines.ts';
import { nodeFinding } from '../check/explanation.ts';
import { type Judge, perTraffic, type Traffic } from '../check/traffic.ts';
import type { Input } from '../world/types.ts';
import type { WorldView } from '../world/world.ts';

const INVARIANT = 'every wait of gossip ends within its bound';

const SENT = 'sent the handshakes of its inquiry';
const ENDED = 'ended its inquiry without a sign of a copy';

/** The last sign of a copy counts for a while, and the next handshakes then end the inquiry. */
const END_MS = RECENT_MS + INQUIRY_EVERY_MS;

class Process implements Judge {
  readonly #traffic: Traffic;
  readonly #deadlines: Deadlines<typeof SENT | typeof ENDED>;
  /** When it last sent an inquiry's handshakes. */
  #sentMonoMs = -Infinity;

  constructor(traffic: Traffic) {
    this.#traffic = traffic;
    this.#deadlines = new Deadlines(traffic);
  }

  judge(step: Observed<'step'>, world: WorldView): Finding | undefined {
    const overdue = this.#deadlines.takeOverdue();
    const { duplicates, isLoaded, isRemoved } = this.#traffic.gossip.membership;
    const isInquiring = duplicates.url !== undefined && isLoaded && !isRemoved;
    if (isInquiring) world.judged();
    const wrong = overdue ?? this.#judgeHandshakes(step);
    this.#deadlines.set(SENT, isInquiring, INQUIRY_EVERY_MS);
    if (this.#showsCopy(step.input)) this.#deadlines.end(ENDED);
    this.#deadlines.set(ENDED, isInquiring && !duplicates.hasYielded, END_MS);
    return wrong === undefined ? undefined : nodeFinding(world, INVARIANT, step.node, wrong);
  }

  #judgeHandshakes({ effects, now }: Observed<'step'>): string | undefined {
    const urls = effects.flatMap((one) => {
      return one.kind === 'send-handshake' && one.inquiry ? one.url : [];
    });
    if (urls.length === 0) return undefined;
    this.#deadlines.end(SENT);
    const pauseMs = now.monoMs - this.#sentMonoMs;
    this.#sentMonoMs = now.monoMs;
    if (pauseMs < INQUIRY_EVERY_MS) return `repeats its inquiry after only ${pauseMs} ms`;
    const { gossip, links } = this.#traffic;
    const skipped = links.find(({ peer }) => !urls.includes(gossip.membership.urlOf(peer)));
    return skipped && `leaves ${skipped.peer} out of its inquiry`;
  }

  /** Whether a process with the node's ID has answered, or a peer reports an active copy. */
  #showsCopy(input: Input): boolean {
    if (input.kind !== 'handshake' || input.url === null) return input.kind === 'duplicate';
    if (input.descriptor.node === this.#traffic.context.options.node) return true;
    const [, ...others] = input.sightings ?? [];
    return others.some(({ hasYielded }) => !hasYielded);
  }
}

export function inquiryWaits(): Checker {
  const hooks = perTraffic((traffic) => new Process(traffic));
  return { name: 'inquiry-waits', assumesHonestPeers: true, ...hooks };
}
