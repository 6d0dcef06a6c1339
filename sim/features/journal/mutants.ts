// Mutants of the journal's replay.

import type { HostLoss } from '../../../core/features/journal/lost-periods.ts';
import { type Mutant, type Mutation, onInput } from '../../check/mutant.ts';
import { SECOND } from '../../lib/clock.ts';
import type { Decision, HostChange } from '../../plan/plan.ts';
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
/** Only a node without peers replays into an empty database: here n0, which the others join. */
const WIPES = { ...COMMON, joins: 2, emptiesPerHour: 120 };
const SCRIPTED = {
  ...COMMON,
  nodes: 2,
  operatorsPerHour: 3600,
  safetySecs: 25,
  ownershipTtlSecs: 10,
};
/** Values of `pick`: see sim/features/operators/accounts.ts. */
const NEW_TOKEN = 1;
const FIRST_TOKEN = 3;
const ORDER: Decision = {
  kind: 'client',
  atUs: 5 * SECOND,
  client: 0,
  operation: 'certificate',
  with: { identifiers: [{ type: 'dns', value: 'a.example' }] },
};

export const MUTANTS: readonly Mutant[] = [
  {
    name: 'replays a live operator that the database lacks',
    what: 'a deleted administrator comes back once the peers have purged the tombstone',
    violates: 'a replay never grants access',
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
    violates: 'a new node serves only after its initial sync',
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
    name: 'does not lock an operator in a replay',
    what: 'a replaced token works again until a peer supplies the new one',
    violates: 'nothing withdrawn comes back',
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
  {
    name: 'applies held entries in a comparison',
    what: "a rehearsal's withdrawals spread before the operator can discard them",
    violates: 'only this cluster withdraws',
    seeds: 1,
    options: SCRIPTED,
    script: [restore('shared')],
    build: onInput((input) => {
      if (input.kind !== 'command' || input.command.kind !== 'compare-entries') return input;
      return { ...input, command: { ...input.command, kind: 'apply-entries' } };
    }),
  },
  {
    name: 'counts a gap as filled without its writes',
    what: 'a revocation by name misses a lost certificate, and does not say so',
    violates: 'a lost certificate is reported',
    seeds: 1,
    options: { nodes: 1, clients: 2, journal: 1, safetySecs: 40 },
    script: [ORDER, restore('renamed')],
    build: withHostLossWrites(new Map()),
  },
  {
    name: 'stores a gap that peers have filled',
    what: 'a cluster that has lost nothing warns at each revocation by name',
    violates: 'a filled gap is not stored',
    seeds: 1,
    options: { nodes: 2, clients: 2, journal: 1, safetySecs: 40, ownershipTtlSecs: 10 },
    script: [ORDER, restore('renamed')],
    build: withHostLossWrites(undefined),
  },
];

function withHostLossWrites(writes: HostLoss['writes']): Mutation {
  return onInput((input) => {
    if (input.kind !== 'command' || input.command.kind !== 'note-lost-periods') return input;
    const losses = input.command.losses.map((loss) => ({ ...loss, writes }));
    return { ...input, command: { ...input.command, losses } };
  });
}

function act(atSecs: number, operation: string, pick: number): Decision {
  return { kind: 'operator', atUs: atSecs * SECOND, node: 0, operation, with: { pick } };
}

function restore(host: HostChange): Decision {
  return { kind: 'restore', atUs: 20 * SECOND, node: 0, backupUs: SECOND, downUs: SECOND, host };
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
