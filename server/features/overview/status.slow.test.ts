// `akamu status`, `akamu ca show` and `akamu order list --state` against running servers.

import { X509Certificate } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Role } from '../../../core/lib/role.ts';
import { NO_EXPIRY_MS } from '../../../io/pki/x509/certificate.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { until } from '../../../tools/rig/until.ts';
import { type CommandRun, runCommand } from '../../cli/testing/command.ts';
import { programVersion } from '../../cli/version.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { AcmeClient } from '../../testing/acme-client.ts';
import { BASE_URL } from '../../testing/installation.ts';
import type { Member } from '../../testing/member.ts';
import { withMembers } from '../../testing/members.ts';
import { NODE_A, PEER_B } from '../cluster/testing/status.ts';
import { newToken } from '../operators/token.ts';
import { clusterHealthOf, statusText } from './status.ts';

type Akamu = (...args: string[]) => Promise<CommandRun>;

async function operatorOf(member: Member, role: Role, cas?: readonly string[]): Promise<Akamu> {
  const { text, operator, credential } = newToken();
  const command = { kind: 'create-operator', operator, name: role, role, credential } as const;
  await (member.engine.operator() as OperatorSide).command({ ...command, ...(cas && { cas }) });
  return async (...args) => {
    const run = await runCommand(args, { env: { AKAMU_SERVER: member.url, AKAMU_TOKEN: text } });
    if (!args.includes('--json')) assert.not.match(run.out, /.{81}/);
    return run;
  };
}

test('a single node shows its status and its CA, and a limited operator sees only theirs', () =>
  withMembers(async (start) => {
    allowWarnings('access denied');
    const member = await start('a');
    const akamu = await operatorOf(member, 'auditor');
    const client = new AcmeClient();
    await client.register(member);
    await client.certificate([member], 'a.example.com');
    // `status` does not wait long for the first count.
    await akamu('stats');
    const status = await akamu('status');
    assert.is(status.code, 0, status.err);
    assert.is(/^node +ready\nversion +akamu (.+)\n/.exec(status.out)?.[1], programVersion());
    assert.match(status.out, /^certificates +1 valid$/m);
    assert.match(
      status.out,
      /^expiring +0 overdue for renewal, 0 recently expired without renewal$/m,
    );
    assert.match(status.out, /^cluster +single-node mode$/m);
    assert.match(status.out, /^health +no errors or warnings\n\nadvice: /m);

    const { fingerprint256 } = new X509Certificate(member.authority.rootPem!);
    const shown = await akamu('ca', 'show');
    assert.match(shown.out, /^directory +https:\/\/acme\.test\/acme\/directory$/m);
    assert.match(shown.out.replace(/\s/g, ''), fingerprint256);
    const { chain } = JSON.parse((await akamu('ca', 'show', '--ca', 'main', '--json')).out);
    assert.is(chain[1].pem, member.authority.rootPem);
    const unknown = await akamu('ca', 'show', '--ca', 'old');
    assert.equal([unknown.code, /choose one of: main/.test(unknown.err)], [1, true]);

    const limited = await operatorOf(member, 'ca_ra', ['old']);
    const { cas, certificates, cluster, findings } = JSON.parse(
      (await limited('status', '--json')).out,
    );
    assert.equal([cas, certificates, cluster, findings], [[], null, null, []]);
    assert.match((await limited('status')).out, 'no errors or warnings that you can see');
    assert.not.match((await limited('ca', 'show')).err, 'main');
  }));

test('an unreachable node makes the status fail, and is named', () =>
  withMembers(async (start) => {
    const a = await start('a', { gossip: {} });
    const b = await start('b', { gossip: { peers: [a.url] } });
    const akamu = await operatorOf(b, 'auditor');
    let seen: CommandRun | undefined;
    const shows = (text: string, code: number) => async (): Promise<boolean> => {
      seen = await akamu('status');
      // The summary and the findings come from separate requests, so they can briefly disagree.
      return seen.out.includes(text) && seen.code === code;
    };
    await until(shows('healthy, 2 of 2', 0), () => JSON.stringify(seen));
    assert.match(b.metrics(), `akamu_gossip_peer_info{peer="${a.node}",name="a"} 1`);
    await a.kill();
    await until(shows('degraded, 1 of 2', 1), () => JSON.stringify(seen));
    assert.match(
      seen!.out,
      new RegExp(`^error: Node a is unreachable .*\n +a at ${a.url} has been`, 'm'),
    );
  }));

test('an overdue sync or a skewed clock is not healthy, as in the console', () => {
  const clusterWith = (syncOverdue: boolean, clockSkewSecs: number) => {
    const members = [{ ...PEER_B, digest: 'equal' as const, syncOverdue, clockSkewSecs }];
    return clusterHealthOf({ ...NODE_A, members });
  };
  const all = [clusterWith(false, 0), clusterWith(true, 0), clusterWith(false, 60)];
  assert.equal(
    all.map(({ healthy }) => healthy),
    [true, false, false],
  );
  const rest = {
    healthy: false,
    ready: true,
    reason: null,
    version: null,
    directoryUrl: null,
    findings: [],
  };
  const text = statusText({ ...rest, cas: [], certificates: null, cluster: all[1]! }, 0);
  assert.match(text, /^cluster +unconfirmed, 1 of 2 nodes reachable\n +a node has just stopped/m);
  assert.not.match(text, /.{81}/);
});

test('the default CA is marked, and neither a retired one nor the log needs renewal', () => {
  const ca = { name: '', isDefault: false, expiresMs: 0, isRevoked: true, isRetired: false };
  const cas = [
    { ...ca, id: 'lab', isDefault: true },
    { ...ca, id: 'old', isRetired: true },
    { ...ca, id: 'log', isRevoked: false, expiresMs: NO_EXPIRY_MS },
  ];
  const rest = {
    healthy: false,
    ready: true,
    reason: null,
    version: null,
    directoryUrl: null,
    findings: null,
  };
  const text = statusText({ ...rest, cas, certificates: null, cluster: null }, 0);
  assert.match(text, /^CA +lab \(default\), revoked\nCA +old, retired$/m);
  assert.match(text, /^CA +log, never expires$/m);
});

test('orders are listed by state, and failed ones with the reason before the names', () =>
  withMembers(async (start) => {
    const member = await start('a');
    const akamu = await operatorOf(member, 'auditor');
    const client = new AcmeClient();
    await client.register(member);
    await client.certificate([member], 'a.example.com');
    const identifiers = [{ type: 'dns', value: 'b.example.com' }];
    const { body } = await client.post(member, `${BASE_URL}/acme/new-order`, { identifiers });
    const list = async (state: string): Promise<string> => {
      return (await akamu('order', 'list', '--state', state)).out;
    };
    assert.match(await list('pending'), /^.*\n.* pending +b\.example\.com\n$/);
    assert.match(await list('valid'), /^.*\n.* valid +a\.example\.com\n$/);
    await client.post(member, JSON.parse(body).authorizations[0], { status: 'deactivated' });
    assert.match(await list('invalid'), /^ID +REASON +NAMES\n\S+ +expired or deactivated +b\./);
    assert.is((await akamu('order', 'list', '--state', 'good')).code, 2);
  }));

test.run();
