// The frame of a checker that judges the responses to some commands by the node's records.

import type { StoredRecord } from '../../../core/crdt/record.ts';
import type { Command, ValueOf } from '../../../core/modules.ts';
import type { Checker } from '../../check/checker.ts';
import { nodeFinding } from '../../check/explanation.ts';
import type { Invariant } from '../../check/invariants.ts';
import { bodyOf } from '../../check/response-body.ts';
import { type Held, perWrite } from '../../check/writes.ts';
import type { ClockErrorsView } from '../../world/ledger-view.ts';
import type { WorldView } from '../../world/world.ts';
import { isInvalidCommand } from '../results.ts';

type Lookup = (
  kind: 'certificate' | 'notice' | 'revoked-serial',
  id: string,
) => StoredRecord | undefined;

export interface Call<K extends Command['kind']> {
  readonly command: Extract<Command, { readonly kind: K }>;
  readonly status: number;
  /** Meaningful only if the status is 200. */
  readonly value: ValueOf<K>;
  readonly wallMs: number;
  readonly clocks: ClockErrorsView;
  readonly world: WorldView;
  /** The node's records before and after the command's commit. */
  readonly before: Lookup;
  readonly after: Lookup;
}

/** A violation, and the record that it concerns as `kind/id`. */
export type Wrong = readonly [record: string, what: string];

/** `judge` describes the violation, if there is one. `see` gets every record that a node stores. */
export function commandChecker<K extends Command['kind']>(
  { name, invariant, kinds }: { name: string; invariant: Invariant; kinds: readonly K[] },
  judge: (call: Call<K>) => Wrong | undefined,
  see?: (record: StoredRecord) => void,
): Checker {
  const hooks = perWrite((node, world) => ({
    write: ({ records }) => void (see && records.forEach(see)),
    reply: ({ input, response, before, after }, { now: { wallMs } }) => {
      if (input.kind !== 'command' || !kinds.includes(input.command.kind as K)) return undefined;
      const { command } = input;
      const { status } = response;
      // results.ts checks that an invalid command is refused.
      if (status === 503 || isInvalidCommand(command)) return undefined;
      world.judged();
      const records = { before: lookupIn(before), after: lookupIn(after) };
      const wrong = judge({
        command,
        status,
        value: bodyOf(response),
        wallMs,
        clocks: world.ledger.clockErrors,
        world,
        ...records,
      } as Call<K>);
      return (
        wrong && {
          ...nodeFinding(world, invariant, node, `runs ${command.kind}: ${wrong[1]}`),
          record: wrong[0],
        }
      );
    },
  }));
  return { name, assumesHonestPeers: true, ...hooks };
}

function lookupIn(held: Held): Lookup {
  return (kind, id) => held({ kind, id });
}
