// The fix that a finding gives for each way in which all clients can fail.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { runChecks } from '../../../testing/checks.ts';
import { CONFIG, clients, fixture, SELF } from '../outcomes/testing/fixture.ts';
import { CLIENT_CHECK } from './clients.ts';

const FIVE = clients(5);
const THREE_TWICE = [...clients(3), ...clients(3)];

type Node = ReturnType<typeof fixture>;

/** Expects `count` findings, which all have a matching fix. */
async function expectFixes(node: Node, count: number, fix: RegExp): Promise<void> {
  const context = { outcomes: node.outcomes, config: CONFIG, nowMs: node.state.nowMs };
  const found = [...(await node.findings()), ...(await runChecks([CLIENT_CHECK], context))];
  assert.is(found.length, count, String(fix));
  for (const finding of found) assert.match(finding.fix, fix);
}

test('a failed validation has the fix for its problem type, whichever tally notices', async () => {
  const fixes = {
    caa: /^allow .* caa_identities in the CAA record shown\./,
    connection: /firewall/,
    dns: /DNS records/,
    incorrectResponse: /challenge setup/,
    rejectedIdentifier: /validation_networks/,
    serverInternal: /log/,
    tls: /TLS/,
    unauthorized: /challenge setup/,
  };
  for (const [problem, fix] of Object.entries(fixes)) {
    for (const accounts of [FIVE, THREE_TWICE]) {
      const node = fixture();
      node.order(accounts);
      node.validate(accounts, SELF, problem);
      await expectFixes(node, 1, fix);
    }
  }
});

test('a CAA record that stops an order at its finalization has the same fix', async () => {
  const node = fixture();
  node.order(FIVE);
  node.finalize(FIVE, SELF, 'caa');
  await expectFixes(node, 1, /caa_identities/);
});

test('a refused request has the fix for its problem type, in each finding', async () => {
  const cases: [string, number, string, number, RegExp][] = [
    // route, status, problem, findings, fix
    ['new-order', 400, 'badNonce', 1, /Replay-Nonce/],
    ['new-account', 403, 'externalAccountRequired', 2, /EAB keys/],
    ['new-account', 403, 'unauthorized', 2, /valid EAB keys/],
    ['new-order', 400, 'rejectedIdentifier', 2, /allow them in \[policy\]/],
    ['new-order', 400, 'invalidProfile', 2, /profile/],
    ['new-order', 429, 'rateLimited', 2, /raise the limit/],
    ['finalize', 400, 'badCSR', 2, /CSRs/],
    ['none', 404, 'malformed', 1, /directory URL/],
    ['new-order', 500, 'serverInternal', 1, /log/],
  ];
  for (const [route, status, problem, count, fix] of cases) {
    const node = fixture();
    node.respond(FIVE, status, route, problem);
    await expectFixes(node, count, fix);
  }
});

test('requests need former_base_urls only if they are signed for an unknown URL', async () => {
  for (const url of ['https://old.test', 'https://ca.test/old', 'https://former.test']) {
    const node = fixture();
    node.state.url = url;
    node.respond(FIVE, 403, 'new-order', 'unauthorized');
    const isKnown = CONFIG.formerBaseUrls.includes(url);
    await expectFixes(node, 2, isKnown ? /their accounts/ : /former_base_urls/);
  }
});

test('unknown accounts point to the backup only if the CA has never issued', async () => {
  const node = fixture();
  node.respond(FIVE, 400, 'new-order', 'accountDoesNotExist');
  await expectFixes(node, 2, /never issued .* restore its backup .* Otherwise, register/);
  node.finalize(['new'], SELF);
  await expectFixes(node, 1, /^register/);
});

test.run();
