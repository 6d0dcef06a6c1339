import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Client, path } from '../../../testing/client.ts';
import { Rig } from '../../../testing/rig.ts';
import type { ValidationResult } from '../contract/validation.ts';
import { ACME_LIMITS } from '../limits.ts';

const PAIR = ['*.example.com', 'example.com'];
const WRONG = { ok: false, problem: 'incorrectResponse', detail: 'wrong', mayPass: true } as const;

type Probe = Rig['probes'][number];

/** A client whose validations end only when a test says so. */
function setUp() {
  const challengeTypes = ['http-01', 'dns-01', 'dns-account-01'] as const;
  const policy = { challengeTypes, allowsSubdomains: true };
  const rig = new Rig({ policy, validator: () => undefined });
  const client = Client.registered(rig);
  const order = (names = PAIR, extra = {}): [string, string] =>
    client.order(names, extra).body['authorizations'].map(path);
  const start = (authorization: string, type = 'dns-01'): Probe => {
    assert.is(client.post(`${authorization.replace('authz', 'chall')}/${type}`, {}).status, 200);
    return rig.probes.at(-1)!;
  };
  const end = ({ authorization, request }: Probe, result: ValidationResult = { ok: true }) => {
    rig.submit({ kind: 'validated', authorization, attempt: request, result });
    return request.keyAuthorization;
  };
  const statusOf = (probe: Probe) =>
    rig.record('authorization', probe.authorization).fields['status'];
  return { rig, client, order, start, end, statusOf };
}

function proofIn(probe: Probe | undefined): string | undefined {
  return probe!.request.partnerKeyAuthorization;
}

test('the leftover record of an earlier order proves nothing, even in the same millisecond', () => {
  for (const earlier of [PAIR, ['*.example.com']]) {
    const { order, start, end } = setUp();
    const [wildcard] = order(earlier);
    const [, concurrent] = order();
    end(start(wildcard));
    const [reused, later] = order();
    assert.is(reused, wildcard);
    assert.is(proofIn(start(later)), undefined);
    assert.is(proofIn(start(concurrent)), undefined);
  }
});

test('other names of an order share no proof', () => {
  const { order, start, end } = setUp();
  const [wildcard, host] = order(['*.example.com', 'www.example.com']);
  end(start(wildcard));
  assert.is(proofIn(start(host)), undefined);
});

test('an authorization that covers subdomains shares no proof', () => {
  const { order, start, end } = setUp();
  const identifiers = [
    { type: 'dns', value: '*.a.example.com' },
    { type: 'dns', value: 'a.example.com', ancestorDomain: 'example.com' },
  ];
  const [wildcard, parent] = order([], { identifiers });
  end(start(wildcard));
  assert.is(proofIn(start(parent)), undefined);
});

test('a proof counts only for its own type of challenge', () => {
  for (const type of ['http-01', 'dns-account-01']) {
    const { order, start, end } = setUp();
    const [wildcard, domain] = order();
    end(start(domain, type));
    assert.is(proofIn(start(wildcard)), undefined);
  }
});

test('a proof counts from when it is validated, and no longer than a cache keeps it', () => {
  const { rig, order, start, end } = setUp();
  const [wildcard, domain] = order();
  const first = start(wildcard);
  const second = start(domain);
  assert.is(proofIn(second), undefined);
  const proof = end(first);
  end(second, WRONG);
  assert.is(proofIn(rig.probes.at(-1)), proof);
  const [otherWildcard, otherDomain] = order(['*.example.org', 'example.org']);
  end(start(otherWildcard));
  rig.advance(ACME_LIMITS.dnsCacheMs + 1);
  assert.is(proofIn(start(otherDomain)), undefined);
});

test('if the partner is deactivated during an attempt, the attempt is repeated without it', () => {
  const { rig, client, order, start, end, statusOf } = setUp();
  const [wildcard, domain] = order();
  end(start(wildcard));
  const probe = start(domain);
  client.post(wildcard, { status: 'deactivated' });
  end(probe);
  assert.is(statusOf(probe), 'pending');
  assert.is(proofIn(rig.probes.at(-1)), undefined);
  end(rig.probes.at(-1)!);
  assert.is(statusOf(probe), 'valid');
});

test("a CAA refusal fails the wildcard despite its domain's proof", () => {
  const { order, start, end, statusOf } = setUp();
  const [wildcard, domain] = order();
  end(start(domain));
  const probe = start(wildcard);
  end(probe, { ok: false, problem: 'caa', detail: 'issuewild forbids it' });
  assert.is(statusOf(probe), 'invalid');
});

test("either of a pair may show the other's proof, also after a restart", () => {
  for (const type of ['dns-01', 'dns-account-01']) {
    for (const first of [0, 1]) {
      const { rig, order, start, end } = setUp();
      const pair = order();
      const proof = end(start(pair[first]!, type));
      assert.is(proofIn(start(pair[1 - first]!, type)), proof);
      const { database, metadata } = rig;
      const restarted = new Rig({ database, metadata, validator: () => undefined });
      assert.is(proofIn(restarted.probes.at(-1)), proof);
    }
  }
});

test.run();
