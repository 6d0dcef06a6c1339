import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Checker } from '../../check/checker.ts';
import { perWrite } from '../../check/writes.ts';
import { AKAMU } from '../../features.ts';
import { run } from '../../run.ts';
import { readScenario } from '../../scenario/scenario.ts';

const AUDITOR = 0;
const ADMINISTRATOR = 30;

function act(secs: number, node: number, operation: string, pick: number): string {
  return `{ at = "${secs}s", do = "operator", node = ${node}, operation = "${operation}", with = { pick = ${pick} } }`;
}

function partition(secs: number): string {
  return `{ at = "${secs}s", do = "partition", from = [0], to = [1], for = "15s" }`;
}

/** Runs two nodes under all checkers, and returns the responses of each. */
function responses(decisions: readonly string[], options = ''): readonly string[][] {
  const text = `why = "test"\nexpect = "pass"\ndecisions = [${decisions.join(', ')}]
    [options]\nnodes = 2\nclients = 0\nsafetySecs = 70\ngossipIntervalMs = 500\n${options}`;
  const seen: string[][] = [[], []];
  const recorder = (): Checker => ({
    name: 'recorder',
    ...perWrite((node) => ({
      reply: ({ input, response }) => {
        if (input.kind === 'command' && /login|identify|disable/.test(input.command.kind))
          seen[node]!.push(`${input.command.kind} ${response.status}`);
        return undefined;
      },
    })),
  });
  const checkers = [...AKAMU.checkers, recorder];
  const { verdict, failure } = run(readScenario(text, 'test').plan, { ...AKAMU, checkers });
  assert.is(verdict, 'pass', failure);
  return seen;
}

test('first logins on both sides of a partition merge, and no session gains rights', () => {
  const logins = [act(11, 0, 'oidc-login', AUDITOR), act(12, 1, 'oidc-login', ADMINISTRATOR)];
  assert.equal(responses([partition(10), ...logins]), [
    ['oidc-login 200', 'identify 401', 'identify 401', 'identify 401'],
    ['oidc-login 200', 'identify 401', 'identify 401', 'identify 200'],
  ]);
});

test('disabling wins over a login on the other side of a partition', () => {
  const [, other] = responses([
    act(5, 0, 'oidc-login', AUDITOR),
    partition(10),
    act(11, 0, 'oidc-disable', AUDITOR),
    act(12, 1, 'oidc-login', ADMINISTRATOR),
    act(55, 1, 'oidc-login', ADMINISTRATOR),
  ]);
  assert.equal(other, [
    'identify 200',
    'identify 200',
    'oidc-login 200',
    'identify 401',
    'oidc-login 403',
  ]);
});

test.run();
