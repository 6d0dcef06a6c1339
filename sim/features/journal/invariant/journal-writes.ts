// Base for checkers of the rows that come from a journal: in a replay, or from held entries.

import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { type Finding, type Hooks, on } from '../../../check/checker.ts';
import { perWrite, type Write } from '../../../check/writes.ts';
import type { WorldView } from '../../../world/world.ts';

type Judge = (
  after: StoredRecord,
  before: StoredRecord | undefined,
  node: number,
  world: WorldView,
) => Finding | undefined;

export function perJournalWrite(judge: Judge): Hooks {
  const replays = on({
    replayed: ({ node }, world) =>
      world.ledger.lastCommit
        .map(({ before, after }) => after && judge(after, before, node, world))
        .find(Boolean),
  });
  const commands = perWrite((node, world) => {
    let latest: Write | undefined;
    return {
      step: () => void (latest = undefined),
      write: (write) => void (latest = write),
      reply: ({ input, before }) => {
        const records = latest?.isMerge === false ? latest.records : [];
        latest = undefined;
        if (input.kind !== 'command') return undefined;
        const { command } = input;
        if (command.kind !== 'apply-entries' && command.kind !== 'compare-entries')
          return undefined;
        return records
          .filter((record) => command.entries.some(({ id }) => id === record.id))
          .map((record) => judge(record, before(record), node, world))
          .find(Boolean);
      },
    };
  });
  return {
    watches: [...replays.watches, ...commands.watches],
    skipsIdleSteps: true,
    observe: (seen, world) => replays.observe(seen, world) ?? commands.observe(seen, world),
  };
}
