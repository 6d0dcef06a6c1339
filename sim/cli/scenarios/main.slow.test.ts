import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { type ActorKind, OPERATIONS } from '../../scenario/operations.ts';
import { readScenario } from '../../scenario/scenario.ts';
import { membersOf, VERBS, type Verb } from '../../scenario/verbs.ts';

const HERE = import.meta.dirname;
const FOLDER = resolve(HERE, '../../../scenarios');
const SCENARIO = `why = "w"
expect = "pass"

[options]
nodes = 1
clients = 0
safetySecs = 5

[golden]
kinds = ["start"]
lines = ""
`;

/** Runs the command in a folder with these scenario files. */
function runIn(
  files: { readonly [name: string]: string },
  argv: readonly string[],
): {
  readonly status: number | null;
  readonly out: string;
  readonly after: (name: string) => string;
} {
  const folder = tempDir();
  mkdirSync(join(folder, 'scenarios/bugs'), { recursive: true });
  for (const [name, text] of Object.entries(files))
    writeFileSync(join(folder, 'scenarios', name), text);
  const program = join(HERE, 'main.ts');
  const { status, stdout } = spawnSync(process.execPath, [program, ...argv], {
    cwd: folder,
    encoding: 'utf8',
  });
  const after = (name: string): string => readFileSync(join(folder, 'scenarios', name), 'utf8');
  return { status, out: stdout, after };
}

test('an invalid file is reported with its line, and the others still run', () => {
  const { status, out } = runIn({ 'a-broken.toml': 'why = 1\n', 'b-fine.toml': SCENARIO }, [
    '--rewrite',
  ]);
  assert.is(status, 1);
  assert.match(out, /^bad {2}a broken\n +scenarios\/a-broken\.toml:1: why is missing/m);
  assert.match(out, /^new {2}b fine /m);
});

test('a changed golden trace fails until it is rewritten', () => {
  const before = runIn({ 'bugs/x.toml': SCENARIO }, []);
  assert.is(before.status, 3);
  assert.match(before.out, /^FAIL bugs\/x\n.*--rewrite/s);
  const after = runIn({ 'bugs/x.toml': SCENARIO }, ['--rewrite']);
  assert.is(after.status, 0);
  assert.is(runIn({ 'bugs/x.toml': after.after('bugs/x.toml') }, []).status, 0);
});

test('listed seeds are replayed with their options, and bad lines are reported', () => {
  const small = '--nodes 2 --clients 2 --safety-secs 10';
  const lines = [
    '# a comment',
    `--seed 1 ${small} # passes`,
    '',
    `--seed 1 ${small} --liveness-secs 1 # has too little time to settle`,
    '--seeds 5',
    '--seed 1 --nodez 2',
  ];
  const { status, out } = runIn({ 'bugs/seeds.txt': lines.join('\r\n') }, []);
  assert.is.not(status, 0);
  assert.match(out, /^ok .*--seed 1 .*\nFAIL .*\s+--liveness-secs 1\n/);
  assert.match(
    out,
    /seeds\.txt:5: expected --seed NUMBER.*\n.*seeds\.txt:6: .* --nodez.*\n1 of 4 /s,
  );
});

test('long names and errors fit in 80 columns', () => {
  const name = 'long-'.repeat(20);
  const files = { [`${name}name.toml`]: SCENARIO, 'short.toml': SCENARIO };
  for (const argv of [[], ['--rewrite']]) {
    const { out } = runIn(files, argv);
    assert.match(out, 'long name');
    assert.not.match(out, /.{81}/);
  }
});

test('unknown flags and names are rejected', () => {
  assert.is(runIn({ 'x.toml': SCENARIO }, ['--rewrit']).status, 1);
  assert.is(runIn({ 'x.toml': SCENARIO }, ['elephant']).status, 1);
});

test('the last line says how many of the selected scenarios behaved as expected', () => {
  const fine = runIn({ 'x.toml': SCENARIO }, ['--rewrite']).after('x.toml');
  const files = { 'a-fine-one.toml': fine, 'b-other.toml': SCENARIO };
  assert.match(runIn(files, []).out, /\n1 of 2 as expected\n$/);
  assert.match(runIn(files, ['fine']).out, /\n1 of 1 as expected\n$/);
});

test('a scenario is found by its display name or its file name', () => {
  for (const part of ['fine one', 'fine-one', 'bugs/a fine', 'bugs/a-fine']) {
    const { out } = runIn({ 'bugs/a-fine-one.toml': SCENARIO }, [part, '--rewrite']);
    assert.match(out, /^new {2}bugs\/a fine one .*\n1 of 1 as expected\n$/, part);
  }
});

test('closing the output pipe early causes no error', () => {
  // More than a pipe buffers, so the writer is certain to see it close.
  const command = `'${process.execPath}' '${join(HERE, '../main.ts')}' --seed 42 --safety-secs 20 --trace`;
  const line = `{ ${command}; echo "code $?" >&2; } | head -1`;
  const { stdout, stderr } = spawnSync('sh', ['-c', line], { encoding: 'utf8' });
  assert.match(stdout, /^ +number +time [^\n]*\n$/);
  assert.is(stderr, 'code 141\n');
});

test('every scenario of the project can be read, and its name reads as a sentence', () => {
  const names = readdirSync(FOLDER, { recursive: true, encoding: 'utf8' });
  const files = names.filter((name) => name.endsWith('.toml'));
  assert.ok(files.length >= 20, `${files.length} scenarios`);
  for (const name of files) {
    const scenario = readScenario(readFileSync(join(FOLDER, name), 'utf8'), name);
    assert.ok(scenario.shows.length > 0 || scenario.undo !== undefined, `${name} shows nothing`);
    assert.ok(scenario.why.length > 40, `${name}: why?`);
    assert.match(name, /^[a-z-]+\/[a-z0-9]+(-[a-z0-9]+){2,}\.toml$/);
  }
});

test('the README documents every verb and each of its members', () => {
  const readme = readFileSync(join(FOLDER, 'README.md'), 'utf8');
  for (const verb of Object.keys(VERBS) as Verb[]) {
    const row = readme.split('\n').find((line) => line.startsWith(`| \`${verb}\``));
    assert.ok(row !== undefined, `no row for ${verb}`);
    for (const { called } of membersOf(verb)) {
      if (!['at', 'when', 'anyNode'].includes(called)) assert.match(row, `\`${called}\``);
    }
  }
});

test('the README documents every operation and its `with` members', () => {
  const readme = readFileSync(join(FOLDER, 'README.md'), 'utf8');
  for (const actorKind of ['client', 'operator'] as const) {
    assert.ok(
      readme.includes(`${operationsRow(actorKind)}\n`),
      `it should say ${operationsRow(actorKind)}`,
    );
  }
});

/** Operations that have the same members are listed together. */
function operationsRow(actorKind: ActorKind): string {
  const byMembers = new Map<string, string[]>();
  for (const [operation, members] of Object.entries(OPERATIONS[actorKind])) {
    const texts = Object.entries(members).map(([name, { default: value }]) => {
      return value === undefined ? `\`${name}\`` : `\`${name}\` (${value})`;
    });
    const list = texts.join(', ');
    byMembers.getOrInsert(list, []).push(`\`${operation}\``);
  }
  const bare = byMembers.get('') ?? [];
  byMembers.delete('');
  const cells = [...byMembers].map(([list, names]) => `${names.join(', ')}: ${list}`);
  return `| \`${actorKind}\` | ${cells.join('; ')} | ${bare.join(', ')} |`;
}

test.run();
