// `npm run interop`: runs every scenario of real clients against real servers, two at a time; with
// `--nodes 3` against three nodes behind a balancer that picks a node at random for each request.
// Invariant: however it exits, it leaves no processes or files behind.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { atExit } from '../rig/scope.ts';
import { conclude } from '../rig/verdict.ts';
import type { Verdict } from './failures.ts';
import { DnsApi } from './fixture/dns-api.ts';
import { readOptions } from './options.ts';
import { perform } from './scenario.ts';
import { ADDRESS_SCENARIOS } from './scenarios/address.ts';
import { CADDYFILE_SCENARIO } from './scenarios/caddyfile.ts';
import { CERTBOT_SCENARIOS } from './scenarios/certbot.ts';
import { ABSENT_CLIENTS, CLIENT_SCENARIOS } from './scenarios/client.ts';
import { CLUSTER_SCENARIOS } from './scenarios/cluster.ts';
import { DEVICE_SCENARIOS } from './scenarios/device.ts';
import { EST_SCENARIOS } from './scenarios/est.ts';
import { GRANT_SCENARIOS } from './scenarios/grant.ts';
import { LEGO_SCENARIOS } from './scenarios/lego.ts';
import { LOG_SCENARIOS } from './scenarios/log.ts';
import { MAIL_SCENARIOS } from './scenarios/mail.ts';
import { OCSP_SCENARIOS } from './scenarios/ocsp.ts';
import { PERSISTENT_SCENARIOS } from './scenarios/persistent.ts';
import { PROFILE_SCENARIOS } from './scenarios/profile.ts';
import { RELYING_PARTY_SCENARIOS } from './scenarios/relying-party.ts';
import { SERVER_SCENARIOS } from './scenarios/server.ts';
import { WORKLOAD_SCENARIOS } from './scenarios/workload.ts';

const AT_A_TIME = 2;

const { word, ...how } = readOptions();
// The longest first, so that none is left to run alone.
const scenarios = [
  ...CLUSTER_SCENARIOS,
  ...CLIENT_SCENARIOS,
  ...EST_SCENARIOS,
  ...WORKLOAD_SCENARIOS,
  ...CERTBOT_SCENARIOS,
  ...LEGO_SCENARIOS,
  ...SERVER_SCENARIOS,
  ...ADDRESS_SCENARIOS,
  ...RELYING_PARTY_SCENARIOS,
  ...OCSP_SCENARIOS,
  ...PROFILE_SCENARIOS,
  CADDYFILE_SCENARIO,
  ...GRANT_SCENARIOS,
  ...DEVICE_SCENARIOS,
  ...LOG_SCENARIOS,
  ...PERSISTENT_SCENARIOS,
  ...MAIL_SCENARIOS,
].filter(({ title }) => title.toLowerCase().includes(word.toLowerCase()));
if (scenarios.length === 0) {
  console.error(`no scenario has "${word}" in its title, or its client is not installed`);
  process.exit(2);
}

for (const { title } of ABSENT_CLIENTS) console.log(`${title} is optional and not installed`);

const parent = mkdtempSync(join(tmpdir(), 'akamu-interop-'));
const remove = atExit(() => rmSync(parent, { recursive: true, force: true }));
const dnsApi = new DnsApi();
await dnsApi.open();

const verdicts: Verdict[] = [];
let next = 0;
async function performInTurn(): Promise<void> {
  while (next < scenarios.length) {
    const index = next++;
    verdicts.push(await perform(scenarios[index]!, `scenario-${index}`, parent, dnsApi, how));
  }
}
await Promise.all(Array.from({ length: AT_A_TIME }, performInTurn));
await dnsApi.close();
remove();

const count = (verdict: Verdict): number => verdicts.filter((one) => one === verdict).length;
conclude({
  passed: count('passed'),
  failed: count('failed') + count('transient'),
  skipped: count('skipped'),
  transient: count('transient'),
});
