import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Checker } from '../check/checker.ts';
import { onEffect, onInput } from '../check/mutant.ts';
import { TRACERS } from '../features.ts';
import { SECOND } from '../lib/clock.ts';
import { failureLines } from '../report/failure-report.ts';
import { run, type Setup } from '../run.ts';
import { eventText } from '../scenario/run.ts';
import { readScenario } from '../scenario/scenario.ts';
import { workloadOf } from '../workloads.ts';
import type { Observation } from '../world/observation.ts';
import type { Input } from '../world/types.ts';
import { diagnose } from './diagnosis.ts';
import { quotedEvent } from './failure.ts';
import { Requests } from './requests.ts';

/** Runs into the deadline. Returns the report of one checker or actor, and the event that it quotes. */
function stuck(who: string, options: string, changes: Partial<Setup>, more = '') {
  const text = `why = "w"\nexpect = "pass"\n${more}\noptions = { safetySecs = 2, livenessSecs = 30, ${options} }`;
  const { plan } = readScenario(text, 'x.toml');
  const requests = new Requests(TRACERS);
  const { sink } = requests;
  const trace: Observation[] = [];
  const { violations } = run(plan, {
    ...workloadOf(plan),
    ...changes,
    traceSink: (seen, index, hash, world) => {
      trace.push(seen);
      sink(seen, index, hash, world);
    },
  });
  const violation = violations.find(({ checker }) => checker === `liveness: ${who}`);
  assert.ok(violation, JSON.stringify(violations));
  const failure = diagnose(violation, requests);
  const seen = trace[quotedEvent(failure) - 1]!;
  const report = failureLines([failure], () => eventText(seen), false).join('\n');
  const idleSecs = (failure.atUs - seen.atUs) / SECOND;
  return { event: eventText(seen), report: report.replace(/\s+/g, ' '), idleSecs };
}

/** Loses inputs. Only the named checker runs, so that no other catches this before the deadline. */
function dropping(isDropped: (input: Input) => boolean, checker = ''): Partial<Setup> {
  const { checkers } = workloadOf(readScenario('why = "w"\nexpect = "pass"', 'x.toml').plan);
  return {
    build: onInput((input) => (isDropped(input) ? undefined : input)),
    checkers: checkers.filter((make) => make().name === checker),
  };
}

function waitingFor(wait: ReturnType<NonNullable<Checker['unsettled']>>): Partial<Setup> {
  return {
    checkers: [
      () => ({ name: 'test', watches: [], observe: () => undefined, unsettled: () => wait }),
    ],
  };
}

const ONE = 'nodes = 1, clients = 1';

test('a stuck authorization points at the step that began its validation, and not at a poll', () => {
  const build = onEffect(() => (effect) => (effect.kind === 'validate' ? [] : [effect]));
  const lost = { build, checkers: [] };
  const { event, report, idleSecs } = stuck('clients', ONE, lost);
  assert.match(event, /^n0 step .*persist authorization\//);
  assert.match(report, /Request POST \/acme\/chall\/.* the authorization record last changed/);
  assert.match(report, /Record authorization\/.* the client's last request: /);
  assert.ok(idleSecs > 20);
});

test('a stuck order points at the step that lost its signature', () => {
  const { event, report } = stuck(
    'clients',
    ONE,
    dropping(({ kind }) => kind === 'issued'),
  );
  assert.match(event, /^n0 step issued \S+ ok$/);
  assert.match(report, /Request POST \S+\/finalize .* Record order\/.*status=processing/);
});

test('a client without a record points at the first attempt of its request', () => {
  const lost = dropping(
    (input) => input.kind === 'request' && input.web.target.endsWith('new-order'),
  );
  const { event, report, idleSecs } = stuck('clients', ONE, lost);
  assert.match(event, /^c0 call .*new-order/);
  assert.match(report, /Request POST \/acme\/new-order .* the wait began/);
  assert.ok(idleSecs > 25);
});

test('an operator points at the first attempt of the command that it retries', () => {
  const lost = dropping(({ kind }) => kind === 'command');
  const removal =
    'decisions = [{ at = "1s", do = "operator", node = 0, operation = "remove", with = { node = 2 } }]';
  const { event, report, idleSecs } = stuck('operators', 'nodes = 3, clients = 0', lost, removal);
  assert.match(event, /^c0 sent .* command /);
  assert.match(report, /still pending, such as /);
  assert.ok(idleSecs > 25);
});

test('a node that is not ready points at its last start', () => {
  const lost = dropping(({ kind }) => kind === 'loaded');
  const restart = 'decisions = [{ at = "1s", do = "empty", node = 0, down = "1ms" }]';
  const { event, report, idleSecs } = stuck('nodes', 'nodes = 1, clients = 0', lost, restart);
  assert.match(event, /^n0 start boot 2/);
  assert.match(report, /n0 last changed .* n0 has its disk emptied .* n0 restarts/);
  assert.ok(idleSecs > 20);
});

test('nodes that do not converge point at the write that one of them is missing', () => {
  const lost = dropping(({ kind }) => kind === 'sync-response', 'convergence');
  const { event, report } = stuck('convergence', 'nodes = 2, clients = 0', lost);
  const [, record] = /Record (\S+)/.exec(report)!;
  assert.match(event, new RegExp(`^n\\d step .*persist .*${record!.slice(0, 12)}`));
});

test('a key that nodes disagree on points at its last put', () => {
  const put =
    'workload = "kv"\ndecisions = [{ at = "1s", do = "kv", node = 0, operation = "put", key = "k0" }]';
  const lost = dropping(
    (input) => input.kind === 'command' && String(input.command.kind) === 'kv-get',
  );
  const { event } = stuck('clients', 'nodes = 2', lost, put);
  assert.match(event, /^n0 step .*persist kv-entry\//);
});

test('a lease points at its claim, and not at a renewal or a merge', () => {
  const options = 'nodes = 2, clients = 1, logSecs = 1, ownershipTtlSecs = 6';
  const { event, report, idleSecs } = stuck(
    'test',
    options,
    waitingFor({ reason: 'r', records: ['lease/log/log'] }),
  );
  assert.match(event, /^n\d step .*persist lease\/log\/log/);
  assert.match(report, /the lease record last changed .* merges version/);
  assert.ok(idleSecs > 20, String(idleSecs));
});

test('a reason about one node points at it, and one about a pair blames no event', () => {
  const options = 'nodes = 2, clients = 0';
  assert.match(
    stuck('test', options, waitingFor('n1 is odd')).report,
    /n1 last changed .* n1 becomes ready/,
  );
  const { report } = stuck('test', options, waitingFor('n0 and n1 differ'));
  assert.match(report, 'no single event is at fault');
  assert.not.match(report, 'Event');
});

test.run();
