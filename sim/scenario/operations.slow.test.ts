import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { AKAMU } from '../features.ts';
import { type Decision, sorted } from '../plan/plan.ts';
import { run } from '../run.ts';
import { defaultPlan } from '../workloads.ts';
import { type ActorKind, OPERATIONS } from './operations.ts';
import { readScenario, type Scenario, ScenarioError, writeScenario } from './scenario.ts';

const HEAD = 'why = "w"\nexpect = "pass"\n[[decisions]]\nat = "1s"\n';
const NEEDED = {
  identifiers: [{ type: 'dns', value: 'a.example' }],
  contact: [],
  bend: 'url',
  node: 2,
  what: 'order',
  feature: 'acme',
} as const;

function refusal(text: string): string {
  try {
    readScenario(HEAD + text, 'x.toml');
  } catch (error) {
    if (error instanceof ScenarioError) return error.message;
    throw error;
  }
  throw new Error('it was accepted');
}

function refusalOf(actorKind: ActorKind, operation: string, members: string): string {
  const target = actorKind === 'client' ? 'client' : 'node';
  const text = `do = "${actorKind}"\n${target} = 0\noperation = "${operation}"\n`;
  return refusal(`${text}with = { ${members} }\n`);
}

test('an unknown operation is rejected, and the error lists the valid ones', () => {
  const unknown = refusalOf('client', 'rollover', '');
  assert.match(unknown, /^x\.toml:7: decisions\[0\]\.operation must be one of certificate, new-/);
  assert.not.match(unknown, /did you mean/);
  assert.match(refusalOf('client', 'key-chain', ''), /; did you mean key-change\?$/);
  assert.match(refusalOf('operator', 'certificate', ''), /must be one of list, chain, root/);
});

test('an operation with an unknown, missing or invalid member is rejected', () => {
  const cases: readonly (readonly [ActorKind, string, string, RegExp])[] = [
    [
      'client',
      'certificate',
      'identifier = []',
      /^x\.toml:8: decisions\[0\]\.with\.identifier is unknown; certificate takes identifiers, node, forgets, hastes, mistake, days, hours, profile, follows, attests, mails, doubles, begins, wish, slow, countsPolls, stallsSecs; did you mean identifiers\?$/,
    ],
    ['client', 'list', 'pick = 0', /with\.pick is unknown; list takes no members$/],
    [
      'client',
      'certificate',
      '',
      /^x\.toml:8: .*with\.identifiers is missing; certificate needs it/,
    ],
    ['client', 'certificate', 'identifiers = []', /with\.identifiers must be a list such as/],
    ['client', 'certificate', 'identifiers = ["a.example"]', /identifiers must be a list such as/],
    ['client', 'certificate', 'identifiers = [{ type = "dns" }]', /must be a list such as/],
    ['client', 'contact', 'contact = "a@example.org"', /contact must be a list of strings such as/],
    ['client', 'revoke', 'pick = "first"', /with\.pick must be a whole number from 0/],
    [
      'client',
      'revoke',
      'by = "keys"',
      /by must be one of account, key, other, stranger, wrong key; did you mean key\?/,
    ],
    ['client', 'download', 'full = 1', /with\.full must be true or false/],
    ['client', 'wrong', '', /with\.bend is missing; wrong needs it/],
    ['operator', 'remove', 'node = 3', /with\.node must be a node from 0 to 2/],
    ['operator', 'revoke', 'of = 3', /with\.of must be a node from 0 to 2/],
    ['operator', 'revoke', 'reason = 7', /reason must be one of 0, 1, 2, 3, 4, 5, 6, 9, 10$/],
  ];
  for (const [actorKind, operation, members, message] of cases) {
    assert.match(refusalOf(actorKind, operation, members), message);
  }
  assert.match(
    refusal('do = "client"\nclient = 0\noperation = "contact"\n'),
    /^x\.toml:3: decisions\[0\]\.with\.contact is missing/,
  );
});

test('a single node has no peer that could remove it', () => {
  const text = `why = "w"
expect = "pass"
[options]
nodes = 1
[[decisions]]
at = "1s"
do = "operator"
node = 0
operation = "remove"
with = { node = 0 }
`;
  assert.throws(() => readScenario(text, 'x.toml'), /with\.node cannot be the only node; raise/);
});

test('every operation that is accepted with only its required members can run', () => {
  const { seed, options } = defaultPlan(1, { nodes: 3, clients: 1, operatorsPerHour: 1 });
  const decisions = sorted([...each('client'), ...each('operator')]);
  const safetySecs = decisions.at(-1)!.atUs / 1_000_000 + 30;
  const scenario: Scenario = {
    why: 'w',
    plan: {
      seed,
      options: { ...options, safetySecs, liars: 0, caChangesPerHour: 1 },
      decisions,
    },
    expectation: { kind: 'pass' },
    shows: [],
  };
  const { plan } = readScenario(writeScenario(scenario), 'x.toml');
  assert.is(plan.decisions.length, decisions.length);
  const { verdict, failure } = run(plan, AKAMU);
  assert.is(verdict, 'pass', failure);
});

test('any plan from a seed can be written as a scenario file', () => {
  let count = 0;
  for (let seed = 1; seed <= 30; seed++) {
    const plan = defaultPlan(seed, { operatorsPerHour: 60, nodes: 4, removals: 1, liars: 0 });
    const scenario: Scenario = { why: 'w', plan, expectation: { kind: 'pass' }, shows: [] };
    assert.equal(readScenario(writeScenario(scenario), 'x.toml').plan, plan);
    count += plan.decisions.filter(({ kind }) => kind === 'operator').length;
  }
  assert.ok(count > 100, `${count} operator actions`);
});

/** Every operation once, half a minute apart, with only its required members. */
function each(actorKind: ActorKind): readonly Decision[] {
  return Object.entries(OPERATIONS[actorKind]).map(([operation, members], index): Decision => {
    const names = Object.keys(members).filter((name) => members[name]!.default === undefined);
    const what = names.map((name) => [name, NEEDED[name as keyof typeof NEEDED]] as const);
    const rest = { atUs: (1 + 30 * index) * 1_000_000, operation, with: Object.fromEntries(what) };
    return actorKind === 'client'
      ? { kind: 'client', client: 0, ...rest }
      : { kind: 'operator', node: 0, ...rest };
  });
}

test.run();
