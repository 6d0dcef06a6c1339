// The reminder job, with a mail server that accepts, rejects or defers each reminder. Each run has
// its own lead time, as if `remind_days` changed all the time. As in the server, a failure is left to
// the next run.
// Invariant: it draws only from its own streams, and plans nothing unless there are jobs and people.

import { CERTIFICATE } from '../../../core/features/acme/records/kinds.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import type { ValueOf } from '../../../core/modules.ts';
import { bodyOf } from '../../check/response-body.ts';
import { stream } from '../../lib/prng.ts';
import type { Planner } from '../../plan/plan.ts';
import { PEOPLE } from '../acme/profiles.ts';
import type { Operator } from '../operator.ts';
import { planActs } from '../operators/plan.ts';

const GAP = stream('reminder.gap');
const FLOW = stream('reminder.flow');
/** The maximum of `remind_days`. It takes the watermark past the certificates that are still to come. */
const MAX_LEAD_MS = 365 * DAY_MS;

export const planReminders: Planner = planActs(
  ({ jobsPerHour, manualPerHour }) => (manualPerHour === 0 ? 0 : jobsPerHour / 3),
  GAP,
  (draws, { nodes }, count) => {
    const sequence = draws.sequence(FLOW, count);
    const node = sequence.below(nodes);
    return { node, operation: 'send-reminders', with: { pick: sequence.below(1000) } };
  },
);

export function sendReminders(operator: Operator, node: number, pick: number): void {
  const { skewedPeers = [] } = operator.world.nodes[node]!;
  const leadsMs = { [PEOPLE]: leadMs(operator, node, pick) };
  const ask = (): void =>
    operator.command(node, { kind: 'due-reminders', leadsMs, skewedPeers }, (reply) => {
      if (reply?.kind !== 'response' || reply.response.status !== 200) return;
      const { due, hasMore } = bodyOf(reply.response) as ValueOf<'due-reminders'>;
      if (hasMore) ask();
      for (const [index, { serial }] of due.entries())
        deliver(operator, node, serial, pick + index);
    });
  ask();
}

/** Reaches to a second before or after the expiry of a person's certificate, or far beyond it. */
function leadMs({ world }: Operator, node: number, pick: number): number {
  const at = world.nodes[node]!;
  const expiries = at.disk.select({ kind: 'certificate', limit: Infinity }).flatMap((record) => {
    const spec = CERTIFICATE.read(record, 'made');
    return spec?.profile === PEOPLE ? spec.notAfterMs : [];
  });
  if (expiries.length === 0 || pick % 3 === 0) return MAX_LEAD_MS;
  const offsetMs = pick % 3 === 1 ? -1000 : 1000;
  return Math.max(0, expiries[pick % expiries.length]! + offsetMs - at.now().wallMs);
}

function deliver(operator: Operator, node: number, serial: string, pick: number): void {
  const outcome = (['sent', 'deferred', 'rejected', 'sent', 'deferred'] as const)[pick % 5];
  operator.world.note(`reminder ${outcome}: ${serial}`, { node });
  if (outcome === 'deferred') return;
  const rejection = outcome === 'rejected' && { rejection: '550 5.1.1 no such user' };
  operator.commandAny(node, { kind: 'note-reminder', serial, ...rejection }, false);
}
