// Checks that all work finishes: every request that was not abandoned gets a response, and every
// load, validation, issuance and CRL build returns a result.
// Detects: requests or results still outstanding after faults have stopped.
// Misses: unfinished client flows (the run asks the clients) and lagging nodes (convergence.ts).

import type { Effect, Input } from '../../../../core/modules.ts';
import { type Checker, perProcess } from '../../../check/checker.ts';
import { timeText } from '../../../check/explanation.ts';
import { MS } from '../../../lib/clock.ts';
import type { Moment, Wait } from '../../../world/wait.ts';
import type { WorldView } from '../../../world/world.ts';

/** Periodic jobs never stop reading, so there may be a recent load whenever the run checks. */
const RECENT_US = 100 * MS;

/** A process's unfinished work, with a description and the step that began it. */
type Open = Map<string, Moment & { readonly what: string }>;

export function liveness(): Checker {
  const nodes: Open[] = [];
  return {
    name: 'liveness',
    ...perProcess(
      ({ node }): Open => (nodes[node] = new Map()),
      (open, { input, effects, atUs }, world) => {
        if (input.kind === 'request') {
          world.judged();
          open.set(`request ${input.request}`, {
            what: `${input.web.method} ${input.web.target}`,
            atUs,
            event: world.events,
          });
        } else open.delete(taskOf(input));
        for (const effect of effects) {
          const what = taskOf(effect);
          if (effect.kind === 'respond') open.delete(what);
          else if (what !== '') open.set(what, { what, atUs, event: world.events });
        }
        return undefined;
      },
    ),
    unsettled: (world) => oldest(nodes, world),
  };
}

/** The task that an effect or input begins or ends; empty if there is none. */
function taskOf(event: Effect | Input): string {
  const { kind } = event;
  if (kind === 'respond' || kind === 'abandon') return `request ${event.request}`;
  if (kind === 'load' || kind === 'loaded') return `load ${event.load}`;
  if (kind === 'validate' || kind === 'validated') return `validating ${event.authorization}`;
  if (kind === 'issue') return `issuing ${event.request.order}`;
  if (kind === 'issued' || kind === 'unsigned') return `issuing ${event.order}`;
  const isCrl = kind === 'build-crl' || kind === 'crl-built' || kind === 'crl-unsigned';
  return isCrl ? `CRL ${event.number} of ${event.ca}` : '';
}

function oldest(nodes: readonly Open[], world: WorldView): Wait | undefined {
  for (const { index, isUp } of world.cluster) {
    const first = [...(nodes[index]?.values() ?? [])].find(({ what, atUs }) => {
      return !what.startsWith('load ') || world.nowUs - atUs >= RECENT_US;
    });
    if (isUp && first !== undefined) {
      const reason = `n${index} has not finished ${first.what}, begun at ${timeText(first.atUs)}`;
      return { reason, since: first };
    }
  }
  return undefined;
}
