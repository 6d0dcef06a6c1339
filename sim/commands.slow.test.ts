// Every command of the core is simulated. Running the default swarm would take minutes, so this test
// takes a few of each operation that its first seeds plan, and runs them in one small cluster.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { REGISTRY } from '../core/modules.ts';
import { perWrite } from './check/writes.ts';
import { AKAMU } from './features.ts';
import { MS, SECOND } from './lib/clock.ts';
import { quiet } from './options/table.ts';
import type { Decision, Plan } from './plan/plan.ts';
import { run } from './run.ts';
import { defaultPlan } from './workloads.ts';

/** Some operations come only from a race, and a seed that has races runs about a third of them. */
const SEEDS = 200;
/** An operation may need an object that another one creates, so each runs several times. */
const ROUNDS = 8;
const GAP_US = 100 * MS;
/** The rates plan nothing here: they only turn on their features. */
const OPTIONS = quiet({
  nodes: 3,
  clients: 8,
  gossipIntervalMs: 5000,
  logSecs: 10,
  archive: 20,
  retentionHours: 36,
  caChangesPerHour: 1,
  secretsPerHour: 1,
});
/** No seed plans `stop-waiting`: the operator sends it when a new node turns out to be stuck. */
const GIVING_UP: readonly Decision[] = [
  { kind: 'partition', atUs: 0, forUs: 500 * MS, from: [2], to: [0, 1], bothWays: true },
  { kind: 'operator', atUs: 300 * MS, node: 2, operation: 'stop-waiting', with: {} },
];
/** A host compares and applies entries when it holds a journal, as it does after a wipe. */
const TOTAL_LOSS: Plan = {
  seed: 1,
  options: quiet({ nodes: 2, clients: 1, journal: 1, safetySecs: 20 }),
  decisions: [
    { kind: 'client', atUs: SECOND, client: 0, operation: 'deactivate-account', with: {} },
    { kind: 'empty', atUs: 5 * SECOND, node: 0, downUs: SECOND },
    { kind: 'empty', atUs: 5 * SECOND, node: 1, downUs: SECOND },
  ],
};
/** A host without the journal of its database requests its peers' evidence. */
const NEW_HOST: Plan = {
  ...TOTAL_LOSS,
  decisions: [
    {
      kind: 'restore',
      atUs: 5 * SECOND,
      node: 0,
      backupUs: 2 * SECOND,
      downUs: SECOND,
      host: 'standby',
    },
  ],
};

test('the default swarm plans operations that make every command of the core succeed', () => {
  const missing = new Set(REGISTRY.commands.keys());
  const hooks = perWrite(() => ({
    reply: ({ input, response }) => {
      if (input.kind === 'command' && response.status === 200) missing.delete(input.command.kind);
      return undefined;
    },
  }));
  const planned = sample().map((one, index) => ({ ...one, atUs: SECOND + index * GAP_US }));
  const decisions = [...GIVING_UP, ...planned];
  const options = { ...OPTIONS, safetySecs: Math.ceil(decisions.at(-1)!.atUs / SECOND) + 1 };
  const checkers = [() => ({ name: 'commands', ...hooks })];
  assert.is(run({ seed: 1, options, decisions }, { ...AKAMU, checkers }).failure, undefined);
  for (const plan of [TOTAL_LOSS, NEW_HOST])
    assert.is(run(plan, { ...AKAMU, checkers }).failure, undefined);
  const fix = 'add an operation to its feature in sim/features, and a planner that seeds use';
  assert.equal([...missing], [], `not simulated: ${[...missing].join(', ')}; ${fix}`);
});

function sample(): readonly Decision[] {
  const byOperation = new Map<string, Decision[]>();
  for (let seed = 1; seed <= SEEDS; seed++) {
    for (const decision of defaultPlan(seed, { nodes: OPTIONS.nodes }, 'any').decisions) {
      const isMail = decision.kind === 'client' && decision.with['mails'] === true;
      if (!isMail && decision.kind !== 'operator') continue;
      if (!byOperation.has(decision.operation)) byOperation.set(decision.operation, []);
      byOperation.get(decision.operation)!.push(decision);
    }
  }
  const removal = byOperation.get('remove')?.slice(0, 1) ?? [];
  byOperation.delete('remove');
  // These come late, because nothing can be imported for a revoked issuer.
  const revocations = byOperation.get('revoke-intermediate')!.slice(0, ROUNDS);
  byOperation.delete('revoke-intermediate');
  const rounds = Array.from({ length: ROUNDS }, (_, round) =>
    [...byOperation.values()].map((planned) => planned[round % planned.length]!),
  );
  // A node sends `add-ca-records` by itself, when it has a CA file without its records.
  const loss = { kind: 'damage', atUs: 0, node: 0, loses: 'ca-chain', pick: 0, downUs: 1 } as const;
  return [...rounds.flat(), ...revocations, loss, ...removal];
}

test.run();
