import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DURABILITIES } from '../../../core/gossip/contract.ts';
import { skipIf } from '../../../core/testing/skip.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { NO_GIT } from '../../../tools/rig/requirements.ts';
import { type Mutant, onInput } from '../../check/mutant.ts';
import { MUTANTS } from '../../mutants/all.ts';
import { commandRow } from '../../report/layout.ts';
import { commandFor } from '../command/commands.ts';
import { revisionText } from '../revision.ts';
import { type Printed, printedBy, reportOf } from '../testing/session.ts';

const gitTest = skipIf(test, NO_GIT);

const SMALL = '--seed 42 --nodes 2 --clients 1 --safety-secs 10 --log-secs 0'.split(' ');
const UNSYNCED = MUTANTS.find(({ name }) => name === 'responds before its commit is durable')!;
const THROWING: Mutant = {
  name: 'throws after issuing a certificate',
  what: 'throws',
  violates: 'the core never throws',
  seeds: 1,
  build: onInput((input) => {
    if (input.kind === 'issued') throw new Error('planted');
    return input;
  }),
};

function simulate(...args: readonly string[]): Printed {
  return printedBy(args, (session) => commandFor(session.arguments)(session));
}

function assertFits({ lines, text }: Printed, verdict: string): void {
  assert.equal(
    lines.filter((line) => line.length > 80 && !line.startsWith(tmpdir())),
    [],
  );
  assert.match(lines.at(-2)!, /^trace hash [0-9a-f]{16}$/);
  assert.is(lines.at(-1), `verdict ${verdict}`);
  assert.is(/^Result +FAILED: /m.test(text), verdict !== 'pass');
}

/** The words that a shell reads from a printed command. */
function shellWords(command: string): readonly string[] {
  return execFileSync('sh', ['-c', `printf '%s\\n' ${command}`], { encoding: 'utf8' })
    .trim()
    .split('\n');
}

test('a run fits on one screen, and its replay command gives the same run', () => {
  const printed = simulate(...SMALL);
  assertFits(printed, 'pass');
  assert.ok(printed.lines.length <= 24);
  assert.match(
    printed.text,
    /^Clients +[1-9]\d* certificates? issued.* [1-9]\d* operations? done/m,
  );
  assert.match(printed.text, /^Recovery +converged .* the faults ended; all work finished in \d/m);
  const command = /^Replay +akamu sim (.*)\ntrace hash/ms.exec(printed.text)![1]!;
  const again = simulate(...shellWords(command), '--verbose');
  assert.equal(again.lines.slice(-2), printed.lines.slice(-2));
  assert.match(
    again.text,
    /^seed=42 nodes=2 [\w=\s]+\ncheckers .* durability=\d+ .*\nallowances .*\ncounts .*\nmarks /,
  );
});

test('the summary states the actual spread of the clocks, if there is one', () => {
  const start = (skewMs: string) => simulate(...SMALL, '--max-events', '1', '--skew-ms', skewMs);
  const spreadMs = Number(/^Cluster .* (\d+)ms clock skew$/m.exec(start('400').text)![1]);
  assert.ok(spreadMs > 0 && spreadMs < 800 && spreadMs !== 400);
  assert.not.match(start('0').text, 'clock skew');
});

test('the key-value workload counts its own operations', () => {
  const printed = simulate(...SMALL, '--workload', 'kv', '--flows-per-hour', '3600');
  assertFits(printed, 'pass');
  assert.match(printed.text, /^Clients +[1-9]\d* of \d+ requests succeeded: [1-9]\d* puts?,/m);
});

test('a run that is cut short or does not recover never claims to have converged', () => {
  const cut = simulate(...SMALL, '--max-events', '50');
  assert.match(cut.text, /^Recovery +not checked/m);
  assert.match(cut.text, /no violations in the first \d+ events/);
  const stuck = simulate(...SMALL, '--liveness-secs', '1', '--delay-us', '500000');
  assertFits(stuck, 'liveness');
  assert.match(stuck.text, /^Recovery +did not recover within 1s/m);
});

test('the report names the machine that a permanent fault hit', () => {
  const { text } = simulate(...SMALL, '--permanent-fault', '2');
  assert.match(text, /^Outage +a dead machine \(n\d\) for \w+, until new clients were served$/m);
});

test('the last node of a strict cluster does not have to recover, and the report says why', () => {
  const file = join(tempDir(), 'last-node.toml');
  writeFileSync(
    file,
    `why = "A strict cluster loses one of its two nodes."
       seed = 1
       expect = "pass"
       options = { nodes = 2, clients = 1, safetySecs = 20, livenessSecs = 60, durability = ${DURABILITIES.indexOf('strict')} }
       decisions = [
         { at = "10s", do = "destroy", node = 1 },
         { at = "15s", do = "client", client = 0, operation = "certificate", with = { identifiers = [{ type = "dns", value = "a.example" }] } },
       ]`,
  );
  const printed = simulate('--replay', file);
  assertFits(printed, 'pass');
  assert.match(printed.text, /^Recovery +not required: only one node is left/m);
});

test('the trace command and the diagram of a liveness report lead to the event that it quotes', () => {
  const file = join(tempDir(), 'stuck.html');
  const { text } = simulate(
    ...SMALL,
    '--liveness-secs',
    '1',
    '--delay-us',
    '500000',
    '--html',
    file,
  );
  const event = /^Deadline +passed at 0:00:11.000000; .*?\nEvent +(\d+) /ms.exec(text)![1];
  assert.match(readFileSync(file, 'utf8'), new RegExp(`"stuck":{[^}]*"event":${event}\\b`));
  const command = /^Trace +akamu sim (.*)\nDraw/ms.exec(text)![1]!;
  assert.match(command, new RegExp(`--max-events ${Number(event) + 1}$`));
  const { lines } = simulate(...shellWords(command));
  const last = lines.filter((line) => /^ +\d+ +0:00:/.test(line)).slice(-20);
  assert.ok(last.some((line) => line.trim().startsWith(`${event} `)));
});

test('the story names up to three changed limits, and counts more', () => {
  const three =
    '--buggify-ppm 0 --focus 0 --max-events 1 --rereads 1 --index-page 3 --push-burst 1';
  const args = [...SMALL, ...three.split(' ')];
  assert.match(simulate(...args).text, /--rereads 1,\s+--push-burst 1,\s+--index-page 3/);
  assert.match(simulate(...args, '--live-turns', '1').text, '4 internal limits changed');
});

test('a failure report names the node and quotes the failing event as --trace prints it', () => {
  const printed = reportOf(UNSYNCED);
  assertFits(printed, 'safety');
  assert.is(printed.code, 3);
  const [, event] = /^Event +(.*?)\nNode +n\d$/ms.exec(printed.text)!;
  const squeezed = (text: string): string => text.replace(/\s+/g, '');
  const number = Number(event!.split(' ')[0]);
  const traced = reportOf(UNSYNCED, '--trace').lines.find((line) =>
    line.trim().startsWith(`${number} `),
  );
  assert.is(squeezed(event!), squeezed(traced!));
  assert.match(traced!, / visible /, 'the checker reports the effect that left too early');
  assert.match(
    printed.text,
    /^Trace +akamu sim --seed 1 --trace.*\nDraw .* --html .*\nShrink .* --shrink/m,
  );
});

test('a crash of the core is reported with its event, node, input and record', () => {
  const printed = reportOf(THROWING);
  assertFits(printed, 'crash');
  assert.match(printed.text, /^Violated +the core never throws\n.*^Event +\d+ 0:00:/ms);
  assert.not.match(printed.text, 'reset #', 'the event comes before the crash, not after it');
  const [, node, order] = /^Node +(n\d)\nRecord +order\/(\S+)$/m.exec(printed.text)!;
  const flat = printed.text.replace(/\s+/g, ' ');
  assert.match(flat, `${node} threw on the input "issued ${order} ok": Error: planted`);
});

test('a failure is shrunk to a file, whose replay says that it fails as expected', () => {
  const directory = tempDir();
  const [from, to] = [join(directory, 'from.toml'), join(directory, 'to.toml')];
  const options = 'nodes = 1\nclients = 1\nsafetySecs = 1\nlivenessSecs = 1\ndelayUs = 900000';
  writeFileSync(from, `why = "x"\nexpect = "pass"\n[options]\n${options}\n`);
  const unexpected = simulate('--replay', from);
  assertFits(unexpected, 'liveness');
  assert.match(unexpected.text, /^Scenario +not as expected/m);
  assert.is(unexpected.code, 4);
  assert.is(simulate('--replay', from, '--shrink', '--out', to).code, 4);
  const saved = readFileSync(to, 'utf8');
  for (const source of [SMALL, ['--replay', from]]) {
    assert.throws(() => simulate(...source, '--shrink', '--out', to), /already exists; delete it/);
  }
  assert.is(readFileSync(to, 'utf8'), saved);
  assert.is(simulate('--replay', to, '--shrink', '--out', `${directory}/./to.toml`).code, 4);
  const expected = simulate('--replay', to);
  assert.equal([expected.code, expected.lines.at(-3)], [0, 'Scenario  as expected']);
  const nowhere = join(directory, 'missing', 'run.html');
  assert.throws(() => simulate('--replay', to, '--html', nowhere), /cannot write the --html file/);
});

test('a wrapped command keeps file names whole, and a shell reads the original words', () => {
  for (const length of [59, 60, 70, 78, 200]) {
    const path = 'a.toml'.padStart(length, 'long-');
    const lines = commandRow('', ['akamu sim', `--replay ${path}`, "--html 'a $b.html'"]);
    assert.ok(lines.some((line) => line.includes(path)));
    assert.ok(lines.every((line) => line.length <= Math.max(80, length + 2)));
    const words = ['akamu', 'sim', '--replay', path, '--html', 'a $b.html'];
    assert.equal(shellWords(lines.join('\n')), words);
  }
});

gitTest('the revision is the commit with a dirty flag, or else the package version', () => {
  const root = tempDir();
  // A git hook's environment would point these commands at the real repository.
  const env = { PATH: process.env['PATH'] };
  const git = (...args: string[]): string => {
    const author = ['-c', 'user.name=test', '-c', 'user.email=test@example.org'];
    return execFileSync('git', [...author, ...args], {
      cwd: root,
      env,
      stdio: 'pipe',
    }).toString();
  };
  const installed = join(root, 'installed');
  mkdirSync(installed);
  writeFileSync(join(installed, 'package.json'), '{"version":"1.2.3"}');
  git('init');
  git('add', '.');
  git('commit', '-m', 'first');
  const commit = `commit ${git('rev-parse', 'HEAD').slice(0, 8)}`;
  assert.is(revisionText(root), commit);
  writeFileSync(join(installed, 'package.json'), '{"version":"1.2.4"}');
  assert.is(revisionText(root), `${commit}-dirty`);
  assert.is(revisionText(installed), 'version unknown');
  mkdirSync(join(installed, 'dist/server'), { recursive: true });
  writeFileSync(join(installed, 'dist/server/version.txt'), '1.2.3+1a2b3c4');
  assert.is(revisionText(installed), 'version 1.2.3+1a2b3c4');
});

test.run();
