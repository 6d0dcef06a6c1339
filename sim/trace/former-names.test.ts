import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { CONTRACT } from '../check/contract.ts';
import { AKAMU } from '../features.ts';
import { judge } from '../scenario/run.ts';
import { readScenario } from '../scenario/scenario.ts';
import { isNamed } from './former-names.ts';

/** Whether a scenario in which two nodes start passes with these `shows`. */
function isShown(shows: readonly string[]): boolean {
  const text = `why = "Two nodes start."
    expect = "pass"
    shows = ${JSON.stringify(shows)}
    options = { nodes = 2, clients = 0, safetySecs = 20 }`;
  return judge(readScenario(text, 'x.toml'), AKAMU).problem === undefined;
}

test('a scenario can name an invariant as earlier releases did', () => {
  assert.ok(isNamed(CONTRACT.oneNode, 'a client reads what it was told'));
  assert.not(isNamed(CONTRACT.absence, 'a client reads what it was told'));
  assert.ok(isNamed('a stored record never regresses', 'nothing goes back'));
});

test('a sync response has one name as an effect, a message and an input', () => {
  assert.ok(
    isShown(['n1 visible sync-response', 'n1 → n0 sync-response', 'n0 step sync-response from n1']),
  );
});

test('a scenario can quote the trace of an earlier release, also part of a probe', () => {
  assert.ok(
    isShown([
      'step introduced',
      'n0 visible ask n1',
      'n1 visible tell',
      'n1 → n0 page',
      'n0 step told by n1',
    ]),
  );
  assert.ok(isShown(['mark a call carried']));
  assert.not(isShown(['n0 step told by n0']));
});

test.run();
