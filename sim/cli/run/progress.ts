// Shows how far a run has come. The host's clock only paces the display: a run never sees it.

import { SECOND } from '../../lib/clock.ts';
import type { Plan } from '../../plan/plan.ts';
import { countText } from '../../report/layout.ts';
import type { Setup } from '../../run.ts';
import type { Observation, Phase } from '../../world/observation.ts';
import type { Session } from '../command/session.ts';

/** The clock is read once in this many events. */
const STRIDE = 256;
const INTERVAL_MS = 200;

/** The parts of a setup that show a run's progress, and stop it when the command is interrupted. */
export function attended(session: Session, plan: Plan, label: string): Partial<Setup> {
  const { isInterrupted } = session;
  return {
    traceSink: progressSink(session, plan, label),
    ...(isInterrupted && { isInterrupted }),
  };
}

/** Shows nothing for a run that takes only a moment, or next to `--trace`. */
export function progressSink(
  session: Session,
  { options }: Plan,
  label: string,
  hostMs: () => number = () => performance.now(),
): (seen: Observation, index: number) => void {
  if (session.arguments.flags.has('trace')) return () => {};
  let phase: Phase = 'safety';
  let shownMs = hostMs();
  return (seen, index) => {
    if (seen.kind === 'phase') phase = seen.phase;
    if ((index + 1) % STRIDE !== 0 || hostMs() - shownMs < INTERVAL_MS) return;
    shownMs = hostMs();
    const percent = Math.floor((100 * seen.atUs) / (options.safetySecs * SECOND));
    const stage = {
      safety: `faults ${percent}%`,
      outage: 'outage',
      liveness: 'recovery',
      end: 'done',
    };
    session.progress(`${label}: ${stage[phase]}, ${countText(index + 1, 'event')}`);
  };
}
