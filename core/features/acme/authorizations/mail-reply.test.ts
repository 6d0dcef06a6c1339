// Orders for email addresses (RFC 8823): who gets each part of the token, and which replies count.

import { hash } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { OWNERSHIP_TTL_MS } from '../../../lease/leases.ts';
import { Client, type JsonBody, path, type Reply, read } from '../../../testing/client.ts';
import { Cluster } from '../../../testing/cluster.ts';
import { accepted, refused } from '../../../testing/expect.ts';
import { POLICY, Rig } from '../../../testing/rig.ts';
import type { ValidationRequest } from '../contract/validation.ts';
import type { MailPolicy } from '../policy.ts';

const MAIL: MailPolicy = {
  from: 'acme@ca.test',
  domains: ['example.com'],
  mailsPerMailboxHour: 5,
  mailsPerAccountHour: 20,
};
const ALICE = 'Alice@example.com';

/** A client with an account, whose emails are captured. */
class Person extends Client {
  readonly mails: ValidationRequest[] = [];

  static of(policy = {}): Person {
    const person = new Person(new Rig({ policy: { mail: MAIL, ...policy } }));
    person.rig.validator = (request) => {
      person.mails.push(request);
      return { ok: true };
    };
    person.register();
    return person;
  }

  want(...addresses: readonly string[]): Reply {
    const identifiers = addresses.map((value) => ({ type: 'email', value }));
    return this.post('/acme/new-order', { identifiers });
  }

  challenge(order: JsonBody): JsonBody {
    const authorization = this.post(path(order['authorizations'][0]), undefined).body;
    assert.is(authorization['challenges'].length, 1);
    return authorization['challenges'][0];
  }

  /** The response that RFC 8823 §3, item 6, requires in the reply. */
  response(part1: string, part2: string): string {
    const { crv, kty, x, y } = this.jwk;
    const thumbprint = hash('sha256', JSON.stringify({ crv, kty, x, y }), 'base64url');
    return hash('sha256', `${part1}${part2}.${thumbprint}`, 'base64url');
  }

  answer(token: string, response: string, more = {}): JsonBody {
    const reply = { token, from: 'alice@EXAMPLE.com', response, ...more };
    return read(this.rig.administer({ kind: 'mail-reply', ...reply })!).body;
  }
}

test('§3: validation needs both token parts, one from the email and one from the challenge', () => {
  const person = Person.of();
  const order = accepted(person.want(ALICE), 201).body;
  const challenge = person.challenge(order);
  assert.is(challenge['type'], 'email-reply-00');
  assert.is(challenge['from'], 'acme@ca.test');
  const [mail, ...others] = person.mails;
  assert.is(others.length, 0, 'one mail');
  assert.equal(mail!.identifier, { type: 'email', value: ALICE });
  const part1 = mail!.mailToken!;
  assert.not.match(JSON.stringify([order, challenge]), part1.slice(-22), 'no client sees it');
  const url = path(challenge['url']);
  assert.is(accepted(person.post(url, {})).body['status'], 'pending');
  assert.is(person.mails.length, 1, 'to say that one has answered sends no other mail');
  const response = person.response(part1, challenge['token']);
  assert.is(person.answer(part1, response)['proven'], true);
  assert.is(person.post(url, undefined).body['status'], 'valid');
  assert.is(accepted(person.finalize(order)).body['status'], 'valid');
  assert.is(person.answer(part1, response)['proven'], true, 'mail servers may say it twice');
});

test('§3, item 6: both parts can be joined as text or as bytes', () => {
  const person = Person.of();
  const part2 = person.challenge(person.want(ALICE).body)['token'];
  const part1 = person.mails[0]!.mailToken!;
  const bytes = [part1, part2].map((part) => Buffer.from(part, 'base64url'));
  assert.is(Buffer.concat(bytes).toString('base64url'), part1 + part2);
  assert.ok(
    bytes.every(({ length }) => length >= 16),
    'of 128 bits at least',
  );
});

test('§6: a wrong digest fails the challenge, which prevents guessing', () => {
  const person = Person.of();
  const order = person.want(ALICE).body;
  const { token, url } = person.challenge(order);
  const part1 = person.mails[0]!.mailToken!;
  assert.is(person.answer(part1, person.response(part1, 'guess'))['proven'], false);
  const { status, error } = person.post(path(url), undefined).body;
  assert.is(status, 'invalid');
  assert.match(error.type, /incorrectResponse$/);
  assert.is(person.answer(part1, person.response(part1, token))['proven'], false);
});

test('§3.2: an unauthenticated reply changes nothing, and the client sees why', () => {
  const person = Person.of();
  const { token, url } = person.challenge(person.want(ALICE).body);
  const part1 = person.mails[0]!.mailToken!;
  const response = person.response(part1, token);
  const cases: [JsonBody, RegExp][] = [
    [{ from: 'bob@example.com' }, /came from bob@example\.com instead of Alice@example\.com/],
    [{ fault: 'it has no DKIM signature' }, /was rejected: it has no DKIM signature/],
    [{ response: undefined }, /contains no ACME RESPONSE block/],
  ];
  for (const [more, pattern] of cases) {
    assert.match(person.answer(part1, response, more)['detail'], pattern);
    const { status, error } = person.post(path(url), undefined).body;
    assert.is(status, 'pending');
    assert.match(error.detail, pattern);
  }
  assert.is(person.answer(part1, response)['proven'], true);
  assert.is(person.post(path(url), undefined).body['error'], undefined);
});

test('a reply with a different subject is not for this CA', () => {
  const person = Person.of();
  const { token } = person.challenge(person.want(ALICE).body);
  const part1 = person.mails[0]!.mailToken!;
  const other = part1.slice(0, -1) + (part1.endsWith('A') ? 'B' : 'A');
  for (const subject of [other, 'x', '', 'A'.repeat(44), '../'.repeat(20)]) {
    const { proven, detail } = person.answer(subject, person.response(subject, token));
    assert.is(proven, false);
    assert.match(detail, /subject does not match any recent challenge email/);
  }
});

test('an email that cannot be sent is retried for no longer than other challenges', () => {
  const person = Person.of();
  let tries = 0;
  person.rig.validator = ({ afterMs }) => {
    tries++;
    person.rig.now = { ...person.rig.now, monoMs: person.rig.now.monoMs + afterMs };
    return { ok: false, problem: 'connection', detail: 'the mail server is away', mayPass: true };
  };
  const { url } = person.challenge(person.want(ALICE).body);
  const { status, error } = person.post(path(url), undefined).body;
  assert.is(status, 'invalid');
  assert.match(error.detail, /the mail server is away \(\d+ attempts\)/);
  assert.ok(tries > 3 && tries < 20, `${tries} attempts`);
});

test('emails are rate-limited per account, and per mailbox across accounts', () => {
  const person = Person.of();
  for (let i = 0; i < 5; i++) accepted(person.want(`alice+${i}@example.com`), 201);
  refused(person.want('ALICE@example.com'), 'rateLimited', /is limited to 5 challenge emails/);
  const other = Client.registered(person.rig);
  const identifiers = [{ type: 'email', value: 'alice@example.com' }];
  refused(
    other.post('/acme/new-order', { identifiers }),
    'rateLimited',
    /is limited to 5 challenge emails/,
  );
  const many = Array.from({ length: 16 }, (_, i) => `p${i}@example.com`);
  refused(person.want(...many), 'rateLimited', /this account is limited to 20 challenge emails/);
  const bobs = many.map((_, i) => `bob+${i}@example.com`);
  refused(
    person.want(...bobs.slice(0, 6)),
    'malformed',
    /bob.* 5 challenge emails .* needs 6; split the order/,
  );
  assert.is(person.mails.length, 5);
  person.rig.advance(3_900_001);
  accepted(person.want('alice@example.com'), 201);
});

test('an address needs no further email while its authorization is valid', () => {
  const person = Person.of();
  const { token } = person.challenge(person.want(ALICE).body);
  const part1 = person.mails[0]!.mailToken!;
  person.answer(part1, person.response(part1, token));
  assert.is(accepted(person.want(ALICE), 201).body['status'], 'ready');
  assert.is(person.mails.length, 1);
});

test('RFC 8555 §7.6: the owner of a mailbox may revoke its certificates', () => {
  const person = Person.of();
  const order = person.want(ALICE).body;
  const { token } = person.challenge(order);
  const part1 = person.mails[0]!.mailToken!;
  person.answer(part1, person.response(part1, token));
  const url = path(person.finalize(order).body['certificate']);
  const pem = person.post(url, undefined).text;
  const next = new Person(person.rig);
  next.register();
  refused(next.revoke(pem), 'unauthorized', /./);
  const identifier = { type: 'email', value: ALICE };
  const early = accepted(next.post('/acme/new-authz', { identifier }), 201);
  const other = person.mails[1]!.mailToken!;
  const response = next.response(other, early.body['challenges'][0].token);
  assert.is(next.answer(other, response)['proven'], true);
  accepted(next.revoke(pem), 200);
});

test('email validation is off by default, and limited to the configured domains', () => {
  const none = Client.registered(new Rig());
  const identifier = { type: 'email', value: ALICE };
  const order = { identifiers: [identifier] };
  refused(
    none.post('/acme/new-order', order),
    'unsupportedIdentifier',
    /type "email" is not supported/,
  );
  const person = Person.of();
  refused(
    person.want('a@other.test'),
    'rejectedIdentifier',
    /is not in an email domain that this server issues for/,
  );
  refused(person.want('a@sub.example.com'), 'rejectedIdentifier', /is not in an email domain/);
  const mixed = { identifiers: [identifier, { type: 'dns', value: 'example.com' }] };
  refused(person.post('/acme/new-order', mixed), 'rejectedIdentifier', /order them separately/);
  const cas = [{ ...POLICY.cas[0], isForMail: false }] as const;
  refused(Person.of({ cas }).want(ALICE), 'rejectedIdentifier', /does not allow issuing S\/MIME/);
  assert.is(person.mails.length, 0);
});

test('§3.3: certificates are for email, whichever node issues them', () => {
  const person = Person.of();
  const { token } = person.challenge(person.want(ALICE).body);
  const part1 = person.mails[0]!.mailToken!;
  person.answer(part1, person.response(part1, token));
  const issued: unknown[] = [];
  person.rig.issuer = (request) => {
    issued.push(request.terms?.purposes);
    return undefined;
  };
  person.begin(path(person.want(ALICE).body['finalize']), {
    csr: Buffer.from(
      JSON.stringify({ names: [{ type: 'email', value: ALICE }], spkiHash: 'k' }),
    ).toString('base64url'),
  });
  assert.equal(issued, [['1.3.6.1.5.5.7.3.4']]);
});

test('any node accepts a reply, and another node sends an unsent email exactly once', () => {
  const cluster = new Cluster(['a', 'b', 'c'], { policy: { mail: MAIL } });
  const sent: string[] = [];
  for (const [name, rig] of cluster.rigs) {
    rig.validator = ({ mailToken }) => {
      if (name === 'a') return undefined;
      sent.push(mailToken!);
      return { ok: true };
    };
  }
  const person = new Person(cluster.rig('a'));
  person.register();
  const order = accepted(person.want(ALICE), 201).body;
  const { token } = person.challenge(order);
  cluster.run(1);
  assert.equal(sent, [], 'the node that has the order sends it');
  cluster.stop('a');
  cluster.run((OWNERSHIP_TTL_MS * 1.05) / 1000 + 6);
  assert.is(sent.length, 1);
  for (const node of ['b', 'c']) {
    person.rig = cluster.rig(node);
    const response = person.response(sent[0]!, token);
    assert.is(person.answer(sent[0]!, response)['proven'], true, node);
  }
});

test.run();
