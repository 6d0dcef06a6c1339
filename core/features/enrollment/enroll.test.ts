import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { registerMember } from '../../crdt/fields.ts';
import { LIMITS } from '../../lib/limits.ts';
import { DAY_MS } from '../../lib/time.ts';
import type { Command } from '../../modules.ts';
import { throttleOf } from '../../runtime/throttle.ts';
import { Client, type Reply, read } from '../../testing/client.ts';
import { Cluster } from '../../testing/cluster.ts';
import { accepted, refused } from '../../testing/expect.ts';
import { POLICY, Rig } from '../../testing/rig.ts';
import type { OrderRules } from '../acme/contract/rules.ts';
import { ACME_LIMITS } from '../acme/limits.ts';
import { boundClient, KID } from '../acme/testing/eab-key.ts';
import { orderRules } from '../acme/testing/rules.ts';
import {
  auditText,
  command,
  count,
  enroll,
  enrollCommand,
  enrolled,
  grant,
  holding,
  password,
  refuses,
  slowly,
  specOf,
} from './testing/device.ts';

const [CA] = POLICY.cas;
const SINGLE = { isShared: false };
let requests = 5000;

function rigWith(rules: Partial<OrderRules>): Rig {
  return grant(new Rig({ policy: { rules: orderRules(rules) } }));
}

test('the account, the use of its key, the certificate and the audit lines are one commit', () => {
  const rig = grant(new Rig(), SINGLE);
  const before = rig.persists;
  const reply = enrolled(rig);
  assert.is(rig.persists, before + 1);
  const { account } = specOf(rig, reply);
  assert.is(registerMember(rig.record('eab', KID), 'used', 'account'), account);
  assert.is(registerMember(rig.record('account', account), 'made', 'enrollment'), 'est-password');
  assert.match(
    auditText(rig),
    new RegExp(
      `account created.*authorized by a grant.*certificate issued.*${reply.body['serial']}`,
      's',
    ),
  );
});

test("the name policy applies: everyone's, that of the EAB key, and that of operators", () => {
  const denied = { excluded: { dns: ['db.net.test'] } };
  const all = [
    denied,
    { bindings: new Map([[KID, denied]]) },
    { accounts: new Map([['manual', denied]]) },
  ];
  for (const rules of all) {
    const rig = rigWith(rules);
    refuses(rig, 403, /name policy/, password(), { names: ['db.net.test'] });
    enrolled(rig);
  }
});

test("a CSR must not have a CA's key or an ACME account's", () => {
  const rig = grant(new Rig(), SINGLE);
  refuses(rig, 400, /one of the CA's keys/, password(), { key: 'ca-key' });
  refuses(rig, 400, /key of an ACME account/, password(), {
    key: Client.registered(rig).thumbprint,
  });
  enrolled(rig);
});

test('a certificate has no more names than an order', () => {
  const rig = grant(new Rig());
  const names = Array.from(
    { length: ACME_LIMITS.orderIdentifiers + 1 },
    (_, at) => `r${at}.net.test`,
  );
  refuses(rig, 403, /at most 100 names/, password(), { names });
  enrolled(rig, password(), { names: names.slice(1) });
});

test("CAA is looked up for the device's account, and a refusal leaves the key unused", () => {
  const rig = grant(new Rig({ policy: { cas: [{ ...CA, caaIdentities: ['ca.test'] }] } }), SINGLE);
  const reply = slowly(rig, password())({ ok: false, problem: 'caa', detail: 'CAA forbids it' });
  assert.equal([reply.status, reply.body['problem'], count(rig, 'account')], [403, 'caa', 0]);
  const { account } = specOf(rig, enrolled(rig, password(), { key: 'other' }));
  const question = rig.effects.findLast((effect) => effect.kind === 'issue')!.caa[0]!;
  assert.equal(
    [question.identifier.value, question.accountUrl.split('/').pop()],
    ['r1.net.test', account],
  );
});

test('a signer that fails or times out gives a temporary error, and its late answer is dropped', () => {
  const rig = grant(new Rig(), SINGLE);
  assert.is(
    slowly(rig, password())({ ok: false, problem: 'serverInternal', detail: 'no HSM' }).status,
    503,
  );
  const answer = slowly(rig, password());
  rig.advance(ACME_LIMITS.finalizeWaitMs + 1000);
  assert.is(answer().status, 503);
  assert.equal([count(rig, 'account'), count(rig, 'certificate')], [0, 0]);
  enrolled(rig, password(), { key: 'other' });
});

test('whatever is withdrawn while the signer is busy stops the certificate', () => {
  const withdrawals: ((rig: Rig, first: Reply) => Command)[] = [
    (_, { body }) => ({ kind: 'revoke', serial: body['serial'] }),
    (rig, first) => ({ kind: 'deactivate', account: specOf(rig, first).account }),
    () => ({ kind: 'revoke-eab', kid: KID }),
  ];
  for (const withdrawal of withdrawals) {
    const rig = grant(new Rig());
    const first = enrolled(rig);
    accepted(slowly(rig, holding(first))());
    const answer = slowly(rig, holding(first));
    command(rig, withdrawal(rig, first));
    assert.equal([answer().status, count(rig, 'certificate')], [403, 2]);
  }
});

test('so does a name policy that has changed', () => {
  const rig = rigWith({});
  const answer = slowly(rig, password());
  const rules = { ...rig.policy.rules!, excluded: { dns: ['r1.net.test'] } };
  rig.configure({ rules });
  assert.equal([answer().status, count(rig, 'certificate')], [403, 0]);
});

test('of two devices that send a single-use key to one node at once, one gets a certificate', () => {
  const rig = grant(new Rig(), SINGLE);
  const answers = ['one', 'two'].map((key) => slowly(rig, password(), { key }));
  assert.equal(
    answers.map((answer) => answer().status),
    [200, 403],
  );
});

test('an enrollment counts as an order in every rate limit', () => {
  const from = { client: '10.0.0.1' };
  const elsewhere = { client: '10.0.0.2', names: ['r2.net.test'] };
  for (const rules of [
    { ordersPerHour: 2 },
    { nameOrdersPerHour: 2 },
    { clientOrdersPerHour: 2 },
  ]) {
    const rig = rigWith(rules);
    const old = holding(enrolled(rig, password(), from));
    enrolled(rig, old, from);
    for (const each of [password(), old]) {
      assert.ok(
        Number(refuses(rig, 429, /rate limit of 2/, each, from).body['retryAfter']) >= 3600,
      );
    }
    enrolled(rig, password(), elsewhere);
    rig.advance(DAY_MS);
    enrolled(rig, old, from);
  }
});

test('a limit holds for requests that arrive together, and across both protocols', () => {
  const rig = rigWith({ nameOrdersPerHour: 1 });
  const answers = ['one', 'two'].map((key) => slowly(rig, password(), { key }));
  assert.equal(
    answers.map((answer) => answer().status),
    [200, 429],
  );
  refused(boundClient(rig).order(['r1.net.test']), 'rateLimited', /r1\.net\.test/);
});

test('only a new device counts against the limit of new accounts', () => {
  const rig = rigWith({ clientAccountsPerHour: 1 });
  const from = { client: '10.0.0.1' };
  enrolled(rig, holding(enrolled(rig, password(), from)), from);
  enrolled(rig, password(), from);
  refuses(rig, 429, /1 new accounts/, password(), { ...from, names: ['r2.net.test'] });
});

test('a renewal that is due is exempt from rate limits', () => {
  const rig = rigWith({ ordersPerHour: 1 });
  const old = holding(enrolled(rig));
  rig.advance(70 * DAY_MS);
  const fresh = holding(enrolled(rig, old));
  refuses(rig, 429, /rate limit/, fresh);
  enrolled(rig, old);
});

test('without a limit that needs it, the address is not stored', () => {
  const rig = rigWith({ ordersPerHour: 5 });
  enrolled(rig, password(), { client: '192.0.2.1' });
  assert.not.match(JSON.stringify([...rig.database]), '192.0.2.1');
});

test('a certificate is on a second disk before the device gets it', () => {
  const cluster = new Cluster(['a', 'b'], { durability: 'strict' });
  const reply = enrolled(grant(cluster.rig('a'), SINGLE));
  cluster.stop('a');
  assert.ok(cluster.rig('b').record('account', specOf(cluster.rig('b'), reply).account));
});

test('a strict node without a peer signs nothing, so the key stays unused', () => {
  const cluster = new Cluster(['a', 'b'], { durability: 'strict' });
  const rig = grant(cluster.rig('a'), SINGLE);
  cluster.drops = () => true;
  rig.advance(1);
  assert.equal([enroll(rig).status, count(rig, 'certificate')], [503, 0]);
  cluster.drops = () => false;
  cluster.split(['a'], ['b']);
  cluster.run(40);
  assert.equal([enroll(rig).status, count(rig, 'certificate')], [503, 0]);
  cluster.heal();
  cluster.run(60);
  enrolled(rig, password(), { key: 'other' });
});

/** Sends a burst of devices to one node, and returns their replies once all have one. */
function burst(cluster: Cluster, size: number, wait: () => void): readonly Reply[] {
  const rig = grant(cluster.rig('a'));
  const ids = Array.from({ length: size }, () => ++requests);
  for (const request of ids) {
    const names = [`r${request}.net.test`];
    rig.submit({ kind: 'command', request, command: enrollCommand(password(), { names }) });
  }
  for (let turn = 0; turn < 100 && ids.some((id) => !rig.response(id)); turn++) wait();
  assert.is(throttleOf(rig.node.context).size, 0, 'an answered command must leave the queue');
  return ids.map((id) => read(rig.response(id)!));
}

test('a burst of devices waits in the queue of new orders, and all get their certificates', () => {
  const cluster = new Cluster(['a', 'b'], { durability: 'strict' });
  let queued = 0;
  const replies = burst(cluster, 2 * LIMITS.throttleBurst, () => {
    cluster.hop(50);
    queued = Math.max(queued, throttleOf(cluster.rig('a').node.context).size);
  });
  assert.equal([...new Set(replies.map(({ status }) => status))], [200]);
  assert.ok(queued > 0);
});

test('an enrollment that is abandoned in the queue ends at once, and nothing is signed for it', () => {
  const cluster = new Cluster(['a', 'b'], { durability: 'strict' });
  const rig = cluster.rig('a');
  let abandoned: number | undefined;
  const replies = burst(cluster, 2 * LIMITS.throttleBurst, () => {
    if (abandoned === undefined && throttleOf(rig.node.context).size > 0) {
      abandoned = requests;
      rig.submit({ kind: 'abandon', request: abandoned });
      assert.is(rig.response(abandoned)?.status, 503);
    }
    cluster.hop(50);
  });
  assert.ok(abandoned);
  assert.is(count(rig, 'certificate'), replies.length - 1);
});

test('a device that has waited too long is refused before anything is signed', () => {
  const cluster = new Cluster(['a', 'b'], { durability: 'strict' });
  const rig = cluster.rig('a');
  const { context } = rig.node;
  const replies = burst(cluster, 3 * LIMITS.throttleBurst, () => {
    cluster.deliver();
    if (throttleOf(context).size > 0) rig.advance(LIMITS.throttleWaitMs + 1000);
    else cluster.pass(100);
  });
  const late = replies.filter(({ status, text }) => status === 503 && /are waiting/.test(text));
  assert.ok(late.length > 0);
  assert.is(count(rig, 'certificate'), replies.length - late.length);
});

test.run();
