import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { registerMember } from '../../../crdt/fields.ts';
import type { Identifier } from '../../../lib/names/identifier.ts';
import { DAY_MS } from '../../../lib/time.ts';
import { Client, type Reply, read } from '../../../testing/client.ts';
import { Cluster } from '../../../testing/cluster.ts';
import { encodeCsr, POLICY, plainIssue, Rig } from '../../../testing/rig.ts';
import type { IssueRequest } from '../../ca/issuance.ts';
import type { Profile } from '../../ca/profile.ts';
import { ACME_LIMITS } from '../limits.ts';
import { mailTerms } from '../orders/profile.ts';
import type { Policy } from '../policy.ts';
import { certificateSpec } from '../records/records.ts';
import type { ManualCommand } from './manual.ts';

const [CA] = POLICY.cas;
const dns = (value: string): Identifier => ({ type: 'dns', value });
const rules = (denied: string): NonNullable<Policy['rules']> => {
  return { excluded: { dns: [denied] }, bindings: new Map(), accounts: new Map() };
};
const YEAR: Profile = {
  description: '',
  terms: { ...mailTerms(CA), validityMs: 365 * DAY_MS, keyTypes: ['ec:P-256'] },
  allowedIdentifiers: [],
  allowedBindings: [],
  allowedAccounts: [],
};

function commandOf(more: Partial<ManualCommand> = {}, spkiHash = 'key') {
  return {
    kind: 'issue-manually',
    csr: encodeCsr({ names: [], spkiHash }),
    key: { spkiHash, thumbprint: spkiHash, keyType: 'ec:P-256' },
    identifiers: [dns('nas.test')],
    ...more,
  } as const;
}

function issue(rig: Rig, more?: Partial<ManualCommand>, spkiHash?: string): Reply {
  return read(rig.administer(commandOf(more, spkiHash))!);
}

function denied(reply: Reply, error: RegExp): void {
  assert.is(reply.body['code'], 'issuance_denied', reply.text);
  assert.match(reply.body['error'], error);
}

function certificates(rig: Rig): number {
  return rig.select({ kind: 'certificate', limit: 100 }).length;
}

/** Starts a command whose signer answers only when the returned function is called. */
function slowly(rig: Rig): () => Reply {
  let outgoing: IssueRequest | undefined;
  rig.issuer = (request) => {
    outgoing = request;
    return undefined;
  };
  rig.submit({ kind: 'command', request: 1000, command: commandOf() });
  rig.issuer = plainIssue;
  return () => {
    rig.submit({
      kind: 'issued',
      order: outgoing!.order,
      csr: outgoing!.csr,
      result: plainIssue(outgoing!),
    });
    return read(rig.response(1000)!);
  };
}

test("the certificate and its line in the operators' audit chain are one commit", () => {
  const rig = new Rig();
  const before = rig.persists;
  const { body } = issue(rig, { identifiers: [dns('b.test'), dns('a.test'), dns('b.test')] });
  assert.is(rig.persists, before + 1);
  assert.equal(body['names'], ['a.test', 'b.test']);
  const { account, operator } = certificateSpec(rig.record('certificate', body['serial']));
  assert.equal([account, operator], ['manual', 'local operator']);
  const audited = rig.effects.findLast((effect) => effect.kind === 'audited')!;
  assert.is(audited.chain, 'operators');
  assert.match(audited.passage.lines[0]!, body['serial']);
  assert.is.not(issue(rig).body['serial'], issue(rig).body['serial']);
});

test('the name policy applies, with the overrides for the account "manual"', () => {
  const accounts = new Map([['manual', { excluded: { dns: ['ca.test'] } }]]);
  const rig = new Rig({ policy: { rules: { ...rules('secret.test'), accounts } } });
  denied(issue(rig, { identifiers: [dns('a.test'), dns('db.secret.test')] }), /name policy/);
  denied(issue(rig, { identifiers: [dns('ca.test')] }), /name policy/);
  denied(issue(rig, { identifiers: [dns('UPPER.test')] }), /must be written as/);
  denied(issue(rig, { identifiers: [] }), /no identifiers/);
  denied(issue(rig, { identifiers: [{ type: 'email', value: 'a@a.test' }] }), /a profile/);
  denied(issue(rig, {}, 'ca-key'), /CA's keys/);
  assert.not.ok(rig.effects.some(({ kind }) => kind === 'issue'));
  assert.is(rig.logs.filter(({ event }) => event === 'issuance-denied').length, 6);
});

test("an operator's mistake is logged as a denial, and not as an error of the node", () => {
  const rig = new Rig();
  assert.is(issue(rig, { renews: 'ab'.repeat(16) }).status, 404);
  assert.is(rig.logs.at(-1)!.event, 'issuance-denied');
});

test('a profile sets the validity and the key types, and a restricted one must name "manual"', () => {
  const profiles = new Map([
    ['year', YEAR],
    ['closed', { ...YEAR, allowedBindings: ['kid'] }],
    ['ours', { ...YEAR, allowedAccounts: ['manual'] }],
  ]);
  const rig = new Rig({ policy: { profiles } });
  const days = (more: Partial<ManualCommand>): number => {
    const { notBeforeMs, notAfterMs } = issue(rig, more).body;
    return (notAfterMs + 1000 - notBeforeMs) / DAY_MS;
  };
  assert.equal(
    [{}, { days: 7 }, { profile: 'year' }, { profile: 'ours' }].map(days),
    [90, 7, 365, 365],
  );
  denied(issue(rig, { days: 91 }), /maximum validity is 90 days/);
  assert.match(issue(rig, { days: 91 }).body['fix'], /^request fewer days/);
  denied(issue(rig, { profile: 'closed' }), /not allowed to use the profile/);
  denied(issue(rig, { profile: 'none' }), /unknown profile/);
  const key = { ...commandOf().key, keyType: 'rsa:2048' };
  denied(issue(rig, { profile: 'year', key }), /requires one of ec:P-256/);
});

test('an imposed profile binds operators too', () => {
  const profiles = new Map([
    ['year', YEAR],
    ['other', YEAR],
  ]);
  const rig = new Rig({
    policy: { profiles, rules: { ...rules('secret.test'), profile: 'year' } },
  });
  assert.is(issue(rig).body['profile'], 'year');
  denied(issue(rig, { profile: 'other' }), /must use the profile "year"/);
});

test('an operator who is limited to some CAs can use no other, not even through a profile', () => {
  const profiles = new Map([
    ['year', YEAR],
    ['bench', { ...YEAR, terms: { ...YEAR.terms, ca: 'lab' } }],
  ]);
  const rig = new Rig({
    policy: { cas: [CA, { ...CA, id: 'lab' }, { ...CA, id: 'idle' }], profiles },
  });
  denied(issue(rig, { ca: 'idle' }), /"idle" is retired/);
  assert.is(issue(rig, { ca: 'lab' }).body['profile'], 'bench');
  assert.is(issue(rig, { cas: ['lab'] }).body['ca'], 'lab');
  assert.is(issue(rig, { cas: ['idle', 'lab'] }).body['ca'], 'lab');
  denied(issue(rig, { cas: ['lab'], ca: 'default' }), /"default" does not exist/);
  denied(issue(rig, { cas: ['lab'], profile: 'year' }), /another CA/);
});

test('CAA is checked for every DNS name, and its verdict counts', () => {
  const rig = new Rig({ policy: { cas: [{ ...CA, caaIdentities: ['ca.test'] }] } });
  rig.issuer = () => ({ ok: false, problem: 'caa', detail: 'no CA may issue' });
  const identifiers = [dns('*.lab.test'), { type: 'ip', value: '192.0.2.1' } as const];
  denied(issue(rig, { identifiers }), /no CA may issue/);
  const { caa } = rig.effects.find((effect) => effect.kind === 'issue')!;
  assert.equal(
    caa.map(({ identifier, wildcard }) => [identifier.value, wildcard]),
    [['lab.test', true]],
  );
});

test('the gate is checked again after signing', () => {
  const rig = new Rig();
  const { serial } = issue(rig).body;
  const [first, second] = [slowly(rig), new Rig()];
  assert.is(rig.administer({ kind: 'revoke', serial, reason: 1 })!.status, 200);
  denied(first(), /compromised/);
  assert.is(certificates(rig), 1);

  const finish = slowly(second);
  second.submit({ kind: 'configure', policy: { ...POLICY, rules: rules('test') } });
  denied(finish(), /name policy/);
  assert.is(certificates(second), 0);
});

test('a signature that comes after the timeout is dropped', () => {
  const rig = new Rig();
  const finish = slowly(rig);
  rig.advance(ACME_LIMITS.finalizeWaitMs);
  assert.is(finish().body['code'], 'unavailable');
  assert.is(certificates(rig), 0);
});

test('a preview checks the gate, and neither signs nor writes', () => {
  const rig = new Rig({ policy: { rules: rules('secret.test') } });
  const before = rig.persists;
  const preview = (name: string): Reply => {
    const command = commandOf({ identifiers: [dns(name)] });
    return read(rig.administer({ ...command, kind: 'preview-manually' })!);
  };
  assert.equal(preview('a.test').body['names'], ['a.test']);
  denied(preview('secret.test'), /name policy/);
  assert.is(rig.persists, before);
  assert.not.ok(rig.effects.some(({ kind }) => kind === 'issue'));
});

test('an IP address is not the CN where clients would check it against DNS name constraints', () => {
  const ip: Identifier = { type: 'ip', value: '192.0.2.7' };
  const nameConstraints = [{ permitted: { dns: ['test'] }, excluded: {} }];
  const constrained = new Rig({ policy: { cas: [{ ...CA, nameConstraints }] } });
  const commonName = (rig: Rig, ...identifiers: Identifier[]) => {
    const { status, body } = issue(rig, { identifiers, commonName: ip.value });
    assert.is(status, 200);
    return body['commonName'];
  };
  assert.is(commonName(new Rig(), ip), ip.value);
  assert.is(commonName(constrained, ip, dns('nas.test')), ip.value);
  assert.is(commonName(constrained, ip), undefined);
});

test("a renewal syncs only when it issues, and then sees a peer's revocation", () => {
  const cluster = new Cluster(['a', 'b']);
  cluster.run(2);
  const renews = String(issue(cluster.rig('a')).body['serial']);
  cluster.run(2);
  cluster.split(['a'], ['b']);
  cluster.rig('a').administer({ kind: 'revoke', serial: renews });
  cluster.heal();
  const rig = cluster.rig('b');
  const before = cluster.messages;
  assert.is(rig.administer({ kind: 'resolve-manually', renews, isPreview: false })?.status, 200);
  assert.is(cluster.messages, before, 'looking up a known certificate must not sync');
  denied(issue(rig, { renews }), /is revoked/);
});

test('a renewal records its predecessors, unless it renews an ACME certificate', () => {
  const rig = new Rig();
  const renew = (renews?: string) => String(issue(rig, { renews }).body['serial']);
  const predecessors = (serial: string) =>
    registerMember(rig.record('certificate', serial), 'made', 'renews');
  Client.registered(rig).certificate(['a.example.com']);
  const ordered = rig.select({ kind: 'certificate', limit: 1 })[0]!.id;
  assert.equal([predecessors(ordered), predecessors(renew(ordered))], [[], []]);
  const serials = [renew()];
  for (let count = 0; count < 20; count++) serials.push(renew(serials.at(-1)));
  assert.equal(serials.slice(0, 3).map(predecessors), [
    [],
    serials.slice(0, 1),
    serials.slice(0, 2),
  ]);
  // The list is capped at the oldest and the 15 newest.
  assert.equal(predecessors(serials[20]!), [serials[0], ...serials.slice(5, 20)]);
});

const OUTAGES: Record<string, (cluster: Cluster) => void> = {
  'has been down for a while': (cluster) => {
    cluster.stop('b');
    cluster.run(5);
  },
  'has just stopped': (cluster) => cluster.stop('b'),
  'has just gone silent': (cluster) => {
    cluster.drops = () => true;
  },
};
for (const [name, fail] of Object.entries(OUTAGES)) {
  test(`a strict node signs nothing if its only peer ${name}`, () => {
    const cluster = new Cluster(['a', 'b'], { durability: 'strict' });
    const rig = cluster.rig('a');
    const { serial } = issue(rig).body;
    fail(cluster);
    rig.advance(1);
    for (const more of [{}, { renews: serial }]) {
      const { status, body } = issue(rig, more, 'new');
      assert.equal([status, body['code']], [503, 'unavailable']);
      assert.match(body['error'], /cannot issue.*no peer/);
    }
    assert.is(rig.administer({ ...commandOf(), kind: 'preview-manually' })?.status, 503);
    assert.is(rig.effects.filter(({ kind }) => kind === 'issue').length, 1);
    assert.is(certificates(rig), 1);
  });

  test(`a node still issues if its peer ${name}, unless it is strict and has no other`, () => {
    for (const cluster of [
      new Cluster(['a', 'b'], { durability: 'replicated' }),
      new Cluster(['a', 'b', 'c'], { durability: 'strict' }),
    ]) {
      fail(cluster);
      const { drops } = cluster;
      cluster.drops = (from, to, message) => [from, to].includes('b') && drops(from, to, message);
      assert.is(issue(cluster.rig('a')).status, 200);
    }
  });
}

test('a strict node stores nothing if it loses its peer while the signer is busy', () => {
  const cluster = new Cluster(['a', 'b'], { durability: 'strict' });
  const rig = cluster.rig('a');
  rig.issuer = () => undefined;
  rig.submit({ kind: 'command', request: 1000, command: commandOf() });
  cluster.run(1);
  const { request } = rig.effects.findLast((effect) => effect.kind === 'issue')!;
  cluster.stop('b');
  cluster.run(2);
  const { order, csr } = request;
  rig.submit({ kind: 'issued', order, csr, result: plainIssue(request) });
  assert.match(read(rig.response(1000)!).body['error'], /no peer/);
  assert.is(certificates(rig), 0);
});

test.run();
