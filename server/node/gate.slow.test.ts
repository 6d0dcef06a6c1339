// Name policy from the config file to the signer, through the real core, on every path of an order.

import { hash } from 'node:crypto';
import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Policy } from '../../core/features/acme/policy.ts';
import * as logged from '../../core/features/acme/testing/logged-order.ts';
import type { IssueRequest } from '../../core/features/ca/issuance.ts';
import { LOG_LIMITS } from '../../core/features/issuance-log/limits.ts';
import type { Identifier } from '../../core/lib/names/identifier.ts';
import { DAY_MS, formatTime } from '../../core/lib/time.ts';
import { Client, type JsonBody, path } from '../../core/testing/client.ts';
import { Cluster } from '../../core/testing/cluster.ts';
import { accepted } from '../../core/testing/expect.ts';
import { runs } from '../../core/testing/property-runs.ts';
import { encodeCsr, POLICY, plainIssue, Rig } from '../../core/testing/rig.ts';
import { buildRules } from '../features/acme/rules.ts';
import { readConfig } from '../testing/config.ts';

/**
 * The oracle's view of names and patterns: a path in a tree, from the root down. The labels of a domain
 * are a path, and so are the bytes of an address.
 */
interface Name {
  readonly path: readonly string[];
  /** As the client spells it. */
  readonly identifier: Identifier;
}
interface Pattern {
  readonly path: readonly string[];
  readonly isBelowOnly: boolean;
  readonly text: string;
}
interface Section {
  readonly allowed: readonly Pattern[];
  readonly denied: readonly Pattern[];
}
/** For the account, for its EAB key, and for everyone. */
type Sections = readonly [Section, Section, Section];

function covers(pattern: Pattern, path: readonly string[]): boolean {
  const isLongEnough = path.length >= pattern.path.length + Number(pattern.isBelowOnly);
  return isLongEnough && pattern.path.every((step, at) => path[at] === step);
}

/** docs/guide/policy.md. A wildcard is denied if any name that it matches is. */
function isAllowed(sections: Sections, { path }: Name): boolean {
  const allowed = sections.find((section) => section.allowed.length > 0)?.allowed;
  if (allowed !== undefined && !allowed.some((pattern) => covers(pattern, path))) return false;
  const matched = LABELS.map((label) => path.map((step) => (step === '*' ? label : step)));
  const denied = sections.flatMap((section) => section.denied);
  return !denied.some((pattern) => matched.some((one) => covers(pattern, one)));
}

const LABELS = ['a', 'ba', 'xn--bcher-kva'];
const labels = fc.array(fc.constantFrom(...LABELS), { maxLength: 2 });
const bytes = fc.array(fc.constantFrom('1', '2'), { minLength: 3, maxLength: 3 });
const domain = (below: readonly string[]): string => ['test', ...below].reverse().join('.');

const pattern: fc.Arbitrary<Pattern> = fc.oneof(
  fc.tuple(labels, fc.boolean()).map(([below, isBelowOnly]) => {
    return {
      path: ['dns', ...below],
      isBelowOnly,
      text: (isBelowOnly ? '*.' : '') + domain(below),
    };
  }),
  fc.tuple(bytes, fc.nat(3), fc.constantFrom('v4', 'mapped', 'v6')).map(([all, count, form]) => {
    const kept = all.slice(0, count);
    const filled = [...kept, '0', '0', '0'].slice(0, 3);
    const text = {
      v4: `10.${filled.join('.')}/${8 + 8 * count}`,
      mapped: `::ffff:10.${filled.join('.')}/${104 + 8 * count}`,
      v6: `FD00:${filled.join(':')}::/${16 + 16 * count}`,
    }[form];
    return { path: [form === 'v6' ? 'v6' : 'v4', ...kept], isBelowOnly: false, text };
  }),
);
const section = fc.record({
  allowed: fc.oneof(fc.constant([]), fc.array(pattern, { maxLength: 4 })),
  denied: fc.array(pattern, { maxLength: 1 }),
});

const name: fc.Arbitrary<Name> = fc
  .tuple(labels, bytes, fc.constantFrom('dns', 'wildcard', 'email', 'v4', 'v6'))
  .map(([below, host, form]): Name => {
    const upper = domain(below).toUpperCase();
    const [path, type, value] = (
      {
        dns: [['dns', ...below], 'dns', upper],
        wildcard: [['dns', ...below, '*'], 'dns', `*.${upper}`],
        email: [['dns', ...below], 'email', `Ceo@${upper}`],
        v4: [['v4', ...host], 'ip', `10.${host.join('.')}`],
        v6: [['v6', ...host], 'ip', `FD00:000${host.join(':')}:0:0:0:1`],
      } as const
    )[form];
    return { path, identifier: { type, value } };
  });

const SECRET = new Uint8Array(32).fill(1);
const SUBDOMAINS = [[], ...LABELS.flatMap((one) => [[one], ...LABELS.map((two) => [one, two])])];
const [LOG_PROFILE] = logged.policy.profiles.values();
const OPEN: Policy = {
  ...POLICY,
  eabKeys: new Map([['fleet', SECRET]]),
  autoRenewal: { minLifetimeMs: DAY_MS, maxDurationMs: 365 * DAY_MS },
  mail: {
    from: 'acme@ca.test',
    domains: SUBDOMAINS.map(domain),
    mailsPerMailboxHour: 9,
    mailsPerAccountHour: 9,
  },
};
const WITH_LOG: Policy = {
  ...OPEN,
  ...logged.policy,
  profiles: new Map([
    ['mtc', { ...LOG_PROFILE!, terms: { ...LOG_PROFILE!.terms, purposes: ['1.3.6.1.5.5.7.3.4'] } }],
  ]),
};

/** One account, one identifier, and a policy that takes effect at some point on the way. */
class Run {
  readonly client: Client;
  readonly policy: Policy;
  readonly #identifier: Identifier;

  constructor(rig: Rig, sections: Sections, { identifier }: Name) {
    this.#identifier = identifier;
    this.client = new Client(rig);
    this.client.register({ externalAccountBinding: this.client.binding('fleet', SECRET) });
    const account = this.client.kid.split('/').at(-1)!;
    const tables = [`policy.accounts."${account}"`, 'policy.bindings.fleet', 'policy'];
    const list = (some: readonly Pattern[]): string =>
      JSON.stringify([...new Set(some.map(({ text }) => text))]);
    const file = sections.map(({ allowed, denied }, at) => {
      return `[${tables[at]}]\nallowed_names = ${list(allowed)}\ndenied_names = ${list(denied)}\n`;
    });
    const result = readConfig(file.join(''), 'f');
    if (!result.ok) throw new Error(result.errors[0]!.message);
    this.policy = { ...rig.policy, rules: buildRules(result.config)! };
  }

  reload(rig: Rig = this.client.rig): void {
    rig.submit({ kind: 'configure', policy: this.policy });
  }

  order(extra: JsonBody = {}) {
    return this.client.post('/acme/new-order', { identifiers: [this.#identifier], ...extra });
  }

  /** An order that is ready. */
  ready(extra: JsonBody = {}): JsonBody {
    const order = accepted(this.order(extra), 201).body;
    const { rig } = this.client;
    if (this.#identifier.type === 'email') {
      const mail = rig.effects.findLast((effect) => effect.kind === 'validate')!.request;
      const response = hash('sha256', mail.keyAuthorization, 'base64url');
      const from = mail.identifier.value;
      rig.administer({ kind: 'mail-reply', token: mail.mailToken!, from, response });
    } else this.client.prove(order);
    return order;
  }

  finalize(order: JsonBody): void {
    const csr = encodeCsr({ names: order['identifiers'], spkiHash: 'key' });
    this.client.begin(path(order['finalize']), { csr });
  }
}

/** Certificates that a node asks its signer for while `act` runs. */
function signedBy(rig: Rig, act: () => unknown): number {
  const before = rig.effects.length;
  act();
  return rig.effects.slice(before).filter(({ kind }) => kind === 'issue').length;
}

/** Each path returns how many certificates it produced after the policy took effect. */
const PATHS: { readonly [path: string]: (sections: Sections, name: Name) => number } = {
  'a new order': (sections, name) => {
    const run = new Run(new Rig({ policy: OPEN }), sections, name);
    run.reload();
    return Number(run.order().status === 201);
  },
  'an order that was placed earlier': (sections, name) => {
    const run = new Run(new Rig({ policy: OPEN }), sections, name);
    const order = run.ready();
    run.reload();
    return signedBy(run.client.rig, () => run.finalize(order));
  },
  'an order that waits for CAA': (sections, name) => {
    const requests: IssueRequest[] = [];
    const rig = new Rig({ policy: OPEN, issuer: (request) => void requests.push(request) });
    const run = new Run(rig, sections, name);
    run.finalize(run.ready());
    run.reload();
    const { order, csr } = requests[0]!;
    rig.submit({ kind: 'issued', order, csr, result: plainIssue(requests[0]!) });
    return rig.select({ kind: 'certificate', limit: 9 }).length;
  },
  'an order that is resumed after a restart': (sections, name) => {
    const run = new Run(new Rig({ policy: OPEN, issuer: () => undefined }), sections, name);
    run.finalize(run.ready());
    const { database, metadata } = run.client.rig;
    const next = new Rig({ policy: run.policy, database, metadata });
    assert.equal(next.select({ kind: 'order', state: 'processing', limit: 9 }), []);
    return next.effects.filter(({ kind }) => kind === 'issue').length;
  },
  'an order that another node takes over': (sections, name) => {
    const cluster = new Cluster(['a', 'b'], { policy: OPEN });
    const [a, b] = [cluster.rig('a'), cluster.rig('b')];
    a.issuer = () => undefined;
    const run = new Run(a, sections, name);
    const order = run.ready();
    a.settle = () => {};
    run.finalize(order);
    run.reload(b);
    const count = signedBy(b, () => {
      a.administer({ kind: 'leave' });
      cluster.run(2);
    });
    assert.equal(b.select({ kind: 'order', state: 'processing', limit: 9 }), []);
    return count;
  },
  'a STAR renewal': (sections, name) => {
    const rig = new Rig({ policy: OPEN });
    const run = new Run(rig, sections, name);
    const end = formatTime(rig.now.wallMs + 30 * DAY_MS);
    const order = run.ready({ 'auto-renewal': { 'end-date': end, lifetime: 4 * 86_400 } });
    const url = accepted(run.client.finalize(order)).body['star-certificate'];
    run.reload();
    rig.advance(3 * DAY_MS);
    return signedBy(rig, () => run.client.post(path(url), undefined));
  },
  'an order that waits for the issuance log': (sections, name) => {
    const rig = new Rig({ node: 'a', policy: WITH_LOG, issuer: logged.issuer });
    const run = new Run(rig, sections, name);
    run.finalize(run.ready({ profile: 'mtc' }));
    run.reload();
    const count = signedBy(rig, () => {
      for (let step = 0; step < 4; step++) rig.advance(LOG_LIMITS.logSignPauseMs);
    });
    assert.equal(rig.select({ kind: 'order', state: 'processing', limit: 9 }), []);
    return count;
  },
};

for (const [title, signed] of Object.entries(PATHS)) {
  test(`for any name policy, ${title} is signed exactly if the policy allows its name`, async () => {
    const property = fc.property(fc.tuple(section, section, section), name, (sections, name) => {
      assert.is(signed(sections, name), Number(isAllowed(sections, name)));
    });
    await fc.assert(property, runs(title === 'a new order' ? 150 : 25));
  });
}

test.run();
