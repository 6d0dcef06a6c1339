import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { TRACERS } from '../features.ts';
import { SECOND } from '../lib/clock.ts';
import { run } from '../run.ts';
import { readScenario } from '../scenario/scenario.ts';
import { workloadOf } from '../workloads.ts';
import { diagnose } from './diagnosis.ts';
import { Requests } from './requests.ts';

const ORDER =
  'operation = "certificate", with = { identifiers = [{ type = "dns", value = "a.example" }] }';
const SCENARIO = `why = "A revocation is lost when a partition ends, after other requests."
  bug = "lost-revocation"
  violates = "a node has every write that its version vector covers"
  options = { nodes = 2, clients = 2, safetySecs = 90 }
  decisions = [
    { at = "1s", do = "client", client = 0, ${ORDER} },
    { at = "15s", do = "partition", from = [0], to = [1], for = "60s" },
    { at = "20s", do = "client", client = 0, operation = "revoke" },
    { at = "55s", do = "client", client = 1, ${ORDER} },
  ]`;

test('a lost write is traced to its request, and not to a later one', () => {
  const { plan } = readScenario(SCENARIO, 'x.toml');
  const requests = new Requests(TRACERS);
  const [violation] = run(plan, { ...workloadOf(plan), traceSink: requests.sink }).violations;
  const { symptom, request, atUs } = diagnose(violation!, requests);
  assert.match(symptom, /^Clients of n\d would see a certificate as valid, although it is revoked/);
  assert.match(request!.summary, /^POST \/acme\/revoke-cert from c0 .* response 200$/);
  assert.ok(request!.atUs < 55 * SECOND && atUs >= 75 * SECOND);
});

test.run();
