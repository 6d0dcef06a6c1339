// Passes what a start has found missing to the core, with the peers' evidence, as the server does.

import { entriesAhead } from '../../../core/crdt/version-vector.ts';
import type { HostLoss } from '../../../core/features/journal/lost-periods.ts';
import { seenSeq } from '../../check/explanation.ts';
import { bodyOf } from '../../check/response-body.ts';
import { SECOND } from '../../lib/clock.ts';
import { retryPauseUs } from '../../world/command.ts';
import type { Environment } from '../../world/environment.ts';
import type { Machine } from '../../world/machine.ts';
import type { Process } from '../../world/shell.ts';
import { Operator } from '../operator.ts';

/** The later ones find the record, and may have more evidence. */
const ROUNDS = 3;

export function noteLoss(running: Process, machine: Machine, env: Environment): void {
  const loss = lossOf(machine);
  if (loss === undefined) return;
  const syncAgesMs: number[] = [];
  const command = {
    kind: 'note-lost-periods',
    losses: [loss],
    syncAgesMs,
    isTentative: false,
  } as const;
  const operator = env.actors.find((actor) => actor instanceof Operator);
  const round = (left: number): void => {
    running.later(retryPauseUs(2 * SECOND, env.options), () => {
      if (!machine.isReady) return round(left);
      running.host.command({ ...command, syncAgesMs: syncAgesMs.splice(0) }, () => {});
      if (left === 1) return;
      for (const { index } of loss.writes ? [] : (operator?.world.cluster ?? [])) {
        operator!.command(index, { kind: 'sync-ages' }, (reply) => {
          const ages = reply?.kind === 'response' && bodyOf(reply.response)['ages'];
          const ageMs = ages && (ages as Record<string, number>)[machine.id];
          if (typeof ageMs === 'number') syncAgesMs.push(ageMs);
        });
      }
      round(left - 1);
    });
  };
  round(ROUNDS);
}

function lossOf(machine: Machine): HostLoss | undefined {
  const { journal, disk, index, boot } = machine;
  if (journal === undefined) return undefined;
  const period = { id: `${index}-${boot}`, fromMs: 0, toMs: Math.floor(machine.now().wallMs) };
  if (journal.isMissing) return period;
  const stored = new Map([...journal.written.keys()].map((of) => [of, seenSeq(disk, of)]));
  const writes = entriesAhead(journal.written, stored);
  return writes.size === 0 ? undefined : { ...period, writes };
}
