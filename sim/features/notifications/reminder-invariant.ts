// Compares the reminders that a node finds due with all the certificates that it holds.
// Misses: the delivery, which is the server's, and whether the clock guard is right to have doubts.

import { CERTIFICATE } from '../../../core/features/acme/records/kinds.ts';
import type { ValueOf } from '../../../core/modules.ts';
import { clockDoubt } from '../../../core/runtime/clock-guard.ts';
import type { Checker } from '../../check/checker.ts';
import { nodeFinding } from '../../check/explanation.ts';
import { bodyOf } from '../../check/response-body.ts';
import { perWrite } from '../../check/writes.ts';
import { type CommandModels, refused } from '../results.ts';

export const NONE_MISSED = 'a reminder stays due until it is sent';
export const NONE_NEEDLESS =
  'a reminder is due only once, for a valid certificate that expires soon';

export const REMINDER_MODELS: CommandModels = {
  'note-reminder': ({ serial, rejection }, { before, nowMs }) => {
    const { made, reminded = 0 } = before('certificate', serial)?.fields ?? {};
    if (made === undefined) return refused('not_found');
    const writes = { [`certificate/${serial}`]: { reminded: Math.max(nowMs, Number(reminded)) } };
    const outcome = rejection ? { event: 'reminder-rejected', detail: rejection } : {};
    const events = [{ event: 'reminder-sent', serial, to: /@/, ...outcome }];
    return { result: { serial }, writes, events };
  },
};

export function reminders(): Checker {
  const hooks = perWrite((node, world, { disk }) => {
    const stored = [...disk.records()].filter(({ kind }) => kind === CERTIFICATE.name);
    const serials = new Set(stored.map(({ id }) => id));
    const arrivalsMs = new WeakMap<object, number>();
    return {
      step: ({ input, now }) =>
        void (input.kind === 'command' && arrivalsMs.set(input, now.wallMs)),
      write: ({ records }) => {
        for (const { kind, id } of records) if (kind === CERTIFICATE.name) serials.add(id);
        return undefined;
      },
      reply: ({ input, response, after }, { now: { wallMs } }) => {
        if (input.kind !== 'command' || input.command.kind !== 'due-reminders') return undefined;
        if (response.status !== 200) return undefined;
        const { leadsMs, skewedPeers } = input.command;
        const { due, hasMore } = bodyOf(response) as ValueOf<'due-reminders'>;
        const isPaused = hasMore || clockDoubt(world.nodes[node]!.node!.context, skewedPeers);
        const times = [arrivalsMs.get(input)!, wallMs];
        for (const id of new Set([...serials, ...due.map(({ serial }) => serial)])) {
          const record = after({ kind: CERTIFICATE.name, id });
          const {
            profile = '',
            notAfterMs = 0,
            identifiers = [],
          } = (record && CERTIFICATE.read(record, 'made')) ?? {};
          const isWaiting =
            !isPaused &&
            record?.fields['status'] === 'valid' &&
            !('reminded' in record.fields) &&
            identifiers.some(({ type }) => type === 'email') &&
            notAfterMs > wallMs;
          const isSoon = (atMs: number) => notAfterMs - atMs <= (leadsMs[profile] ?? 0);
          const isDue = due.some(({ serial }) => serial === id);
          if (isWaiting || isDue) world.judged();
          if (isDue ? isWaiting && times.some(isSoon) : !(isWaiting && times.every(isSoon)))
            continue;
          const what = `finds a reminder for certificate ${id} ${isDue ? 'due' : 'not due'}`;
          const finding = nodeFinding(world, isDue ? NONE_NEEDLESS : NONE_MISSED, node, what);
          return { ...finding, record: `certificate/${id}` };
        }
        return undefined;
      },
    };
  });
  return { name: 'reminders', assumesHonestPeers: true, ...hooks };
}
