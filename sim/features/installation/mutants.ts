// Defects in the replay of the journal. The rules in sim/check/mutant.ts apply.

import type { Mutant, Mutation } from '../../check/mutant.ts';
import { SECOND } from '../../lib/clock.ts';
import type { Decision } from '../../plan/plan.ts';
import { REPLAY_STEPS, type ReplaySteps } from '../../world/journal.ts';

const { planReplay, replay } = REPLAY_STEPS;
const COMMON = {
  nodes: 3,
  clients: 2,
  journal: 1,
  operatorsPerHour: 1200,
  faultSecs: 2,
  livenessSecs: 200,
};
const RESTORES = { ...COMMON, restoresPerHour: 240 };
const WIPES = { ...COMMON, emptiesPerHour: 120 };

/** Values of `pick`: see sim/features/operators/accounts.ts. */
const NEW_TOKEN = 1;
const FIRST_TOKEN = 3;

function act(atSecs: number, operation: string, pick: number): Decision {
  return { kind: 'operator', atUs: atSecs * SECOND, node: 0, operation, with: { pick } };
}

function onReplay(steps: Partial<ReplaySteps>): Mutation {
  return (base) => ({ ...base, replaySteps: { ...REPLAY_STEPS, ...steps } });
}

/** Leaves out the planned writes of one kind. */
function skipping(kind: string): Mutation {
  return onReplay({
    planReplay: (...given) => planReplay(...given).filter((write) => write.kind !== kind),
  });
}

export const MUTANTS: readonly Mutant[] = [
  {
    name: 'replays a live operator that the database lacks',
    what: 'a deleted administrator comes back once the peers have purged the tombstone',
    catchers: ['replay-grants'],
    seeds: 4,
    options: { ...WIPES, tombstoneTtlSecs: 10 },
    build: onReplay({
      planReplay: (schema, entries, rows, nowMs) => {
        const created = entries.flatMap((entry, at) => {
          if (entry.kind !== 'operator' || rows[at] !== undefined) return [];
          // The journal has no token hashes, but a new token would make the operator usable.
          const { credential: _, certificate: __, ...fields } = entry.fields;
          return 'made' in fields ? [{ ...entry, fields, entry }] : [];
        });
        return [...planReplay(schema, entries, rows, nowMs), ...created];
      },
    }),
  },
  {
    name: 'marks an emptied database as established in a replay',
    what: 'the node serves with only the replayed records, before its initial sync',
    catchers: ['first-contact'],
    seeds: 4,
    options: WIPES,
    build: onReplay({
      replay: (...given) => {
        const { state, ...rest } = replay(...given);
        const isEstablished = state.isEstablished || rest.put.length > 0;
        return { ...rest, state: { ...state, isEstablished } };
      },
    }),
  },
  {
    name: 'reuses the stored origin in a replay',
    what: 'the replayed writes take dots that the node had used after its backup',
    catchers: ['dots'],
    seeds: 6,
    options: RESTORES,
    build: onReplay({ beginReplay: (state) => state }),
  },
  {
    name: 'does not replay the revocation of a lost certificate',
    what: 'a certificate that is newer than the backup leaves the CRL',
    catchers: ['withdrawals'],
    seeds: 6,
    options: { ...WIPES, clients: 5 },
    build: skipping('revoked-serial'),
  },
  {
    name: 'does not lock an operator in a replay',
    what: 'a replaced token works again until a peer supplies the new one',
    catchers: ['withdrawals'],
    seeds: 1,
    options: { nodes: 1, clients: 0, journal: 1 },
    script: [
      act(1, 'create-operator', 7),
      act(10, 'change-operator', NEW_TOKEN),
      { kind: 'restore', atUs: 20 * SECOND, node: 0, backupUs: 5 * SECOND, downUs: SECOND },
      act(30, 'identify', FIRST_TOKEN),
    ],
    build: skipping('operator.lock'),
  },
];
