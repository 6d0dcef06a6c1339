// Settles the journals that a process holds. The host compares each with the data, as the server does.
// If withdrawals are missing, an operator applies this cluster's journal, or discards a rehearsal's.

import { type Draft, keyText } from '../../../core/crdt/record.ts';
import { entriesToRelease } from '../../../core/features/journal/held.ts';
import type { ValueOf } from '../../../core/modules.ts';
import { seenSeq } from '../../check/explanation.ts';
import { MS, SECOND } from '../../lib/clock.ts';
import { stream } from '../../lib/prng.ts';
import { retryPauseUs } from '../../world/command.ts';
import type { Environment } from '../../world/environment.ts';
import { type HeldJournal, PAGE_ENTRIES } from '../../world/journal.ts';
import { isRehearsal } from '../../world/journal-host.ts';
import type { Machine } from '../../world/machine.ts';
import type { Process } from '../../world/shell.ts';

const REACTION = stream('journal.reaction');
/** The time between comparisons, and the longest that an operator takes to react. */
const CHECK_US = 8 * SECOND;

export function settleHeld(running: Process, machine: Machine, env: Environment): void {
  for (const held of machine.journal?.held ?? []) settle(held, running, machine, env);
}

function settle(held: HeldJournal, running: Process, machine: Machine, env: Environment): void {
  const { index, boot, disk } = machine;
  const journal = machine.journal!;
  const send = sender(running, machine, env);
  const reload = (): void => machine.reload(machine.policy, machine.peerList);

  const release = (how: 'in force' | 'discarded'): void => {
    journal.release(held, how !== 'discarded');
    env.mark(`a held journal was ${how}`, index);
    reload();
  };

  const compare = (done: (missing: readonly string[]) => void): void =>
    send('compare-entries', held.entries, (pages) => {
      const missing = pages.flatMap(({ withdrawals }) => withdrawals.map(({ entry }) => entry));
      const open = new Set([...missing, ...pages.flatMap(({ dormant }) => dormant)]);
      const hasChanged = open.size < held.entries.length;
      held.entries = held.entries.filter((entry) => open.has(keyText(entry)));
      held.isDormant = missing.length === 0;
      if (hasChanged) reload();
      running.later(0, () => done(missing));
    });

  const apply = (entries = held.entries): void =>
    send('apply-entries', entries, () =>
      compare((refused) => {
        journal.add(entries.filter((entry) => !refused.includes(keyText(entry))));
        env.mark('a held journal was applied', index);
        // The removal of a current member takes another command.
        if (refused.length > 0) {
          env.mark('a held removal was discarded', index);
          release('discarded');
        } else releaseIfSettled();
      }),
    );

  const releaseIfSettled = (): void => {
    const { written } = held.file;
    const hasAllWrites = [...written].every(([of, seq]) => seenSeq(disk, of) >= seq);
    const last = entriesToRelease(held.entries, written, hasAllWrites);
    if (last === undefined) {
      running.later(Math.max(CHECK_US, env.options.gossipIntervalMs * MS), check);
      return;
    }
    send('apply-entries', last, () => {
      journal.add(held.entries);
      release('in force');
    });
  };

  const check = (): void =>
    compare((missing) => {
      const decide = () => (isRehearsal(held.file) ? release('discarded') : apply());
      if (missing.length === 0) releaseIfSettled();
      else running.later(env.draws.below(CHECK_US, REACTION, index, boot), decide);
    });

  running.later(0, check);
}

/** Returns a function that sends a command for each page of entries, while the node is ready. */
function sender(running: Process, machine: Machine, { options }: Environment) {
  return function send<K extends 'compare-entries' | 'apply-entries'>(
    kind: K,
    rest: readonly Draft[],
    done: (pages: readonly ValueOf<K>[]) => void,
    pages: readonly ValueOf<K>[] = [],
  ): void {
    const retry = () =>
      running.later(retryPauseUs(SECOND, options), () => send(kind, rest, done, pages));
    if (!machine.isReady) retry();
    else if (rest.length === 0) done(pages);
    else
      running.host.command({ kind, entries: rest.slice(0, PAGE_ENTRIES) }, (result) => {
        const next = result?.ok && [...pages, result.value as ValueOf<K>];
        if (next) running.later(0, () => send(kind, rest.slice(PAGE_ENTRIES), done, next));
        else retry();
      });
  };
}
