// Defects in the replay of the journal. The rules in sim/check/mutant.ts apply.

import type { Mutant, Mutation } from '../../check/mutant.ts';
import { REPLAY_STEPS, type ReplaySteps } from '../../world/journal.ts';

const { planReplay, replay } = REPLAY_STEPS;
const COMMON = { nodes: 3, clients: 2, journal: 1, operatorsPerHour: 1200, faultSecs: 2 };
const RESTORES = { ...COMMON, restoresPerHour: 240 };
const WIPES = { ...COMMON, emptiesPerHour: 120 };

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
    what: 'a replaced token or role works again until a peer supplies the change',
    catchers: ['withdrawals'],
    seeds: 12,
    options: { ...RESTORES, nodes: 1, clients: 0, operatorsPerHour: 3600 },
    build: skipping('operator.lock'),
  },
];
