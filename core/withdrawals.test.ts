// Withdraws each right that an operation depends on, at each point at which the operation waits: for
// a load, the validator, the signer, the issuance log, a sync barrier or its turn in the queue.
// Invariant: the operation then signs and stores nothing, although it succeeds if left alone.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Policy } from './features/acme/policy.ts';
import { boundClient, KID, SECRET } from './features/acme/testing/eab-key.ts';
import { issuer, policy as LOGGING } from './features/acme/testing/logged-order.ts';
import type { Credential } from './features/enrollment/contract.ts';
import { readTemplate } from './features/enrollment/name-template.ts';
import {
  command,
  count,
  enrollCommand,
  enrolled,
  grant,
  holding,
  password,
  specOf,
} from './features/enrollment/testing/device.ts';
import { MTC_PROFILE } from './features/issuance-log/contract.ts';
import { LIMITS } from './lib/limits.ts';
import { DAY_MS, formatTime } from './lib/time.ts';
import type { Command, Input } from './modules.ts';
import { throttleOf } from './runtime/throttle.ts';
import { freshMemory } from './runtime/transaction.ts';
import { Client, derOf, type JsonBody, path, serialIn } from './testing/client.ts';
import { Cluster } from './testing/cluster.ts';
import { accepted } from './testing/expect.ts';
import { encodeCsr, Rig } from './testing/rig.ts';

const KEY = 'leaf-key';
/** The EAB key grants the first name, and the second needs a challenge. */
const GRANTED = 'r1.net.test';
const PROVEN = 'r1.other.test';
const KEY_COMPROMISE = 1;
const MAX_WAITS = 40;

const LOGGED = LOGGING.profiles.get(MTC_PROFILE)!;
const PLAIN = {
  ...LOGGED,
  terms: { ...LOGGED.terms, ca: 'default' },
  allowedIdentifiers: ['dns:.*\\.test'],
};
const TOKENS = {
  credential: 'token' as const,
  issuer: 'https://issuer.test',
  audience: 'ca',
  claims: new Map(),
  names: [readTemplate(`dns:{sub}.net.test`)].flatMap((each) => (each.ok ? each.value : [])),
};
const POLICY: Partial<Policy> = {
  profiles: new Map([['plain', PLAIN]]),
  tokens: new Map([['plain', TOKENS]]),
  autoRenewal: { minLifetimeMs: DAY_MS, maxDurationMs: 365 * DAY_MS },
};

/** An operation that is ready to start, and the objects that it depends on. */
interface Scene {
  readonly steps: readonly ((rig: Rig) => unknown)[];
  readonly client?: Client;
  readonly account?: string;
  readonly order?: JsonBody;
  /** The certificate that it renews. */
  readonly serial?: string;
}

/** `rig` runs the operation, and `at` the operator's command, which may be on a peer. */
type Withdrawal = (scene: Scene, rig: Rig, at: Rig) => unknown;

const WITHDRAWALS = {
  account: ({ account }, _, at) => command(at, { kind: 'deactivate', account: account! }),
  'EAB key': (_, __, at) => command(at, { kind: 'revoke-eab', kid: KID }),
  certificate: ({ serial }, _, at) => command(at, { kind: 'revoke', serial: serial! }),
  key: (_, __, at) => {
    const [oldest] = at.select({ kind: 'certificate', limit: 9 }).filter(({ fields }) => {
      return JSON.stringify(fields).includes('first.test');
    });
    command(at, { kind: 'revoke', serial: oldest!.id, reason: KEY_COMPROMISE });
  },
  authorization: ({ client, order }) =>
    accepted(client!.post(path(order!['authorizations'][0]), { status: 'deactivated' })),
  'STAR order': ({ client, order }) =>
    accepted(client!.post(path(order!['url']), { status: 'canceled' })),
  name: (_, rig) => {
    const excluded = { dns: [GRANTED, PROVEN] };
    reload(rig, { rules: { excluded, bindings: new Map(), accounts: new Map() } });
  },
  profile: (_, rig) => reload(rig, { profiles: new Map() }),
  issuer: (_, rig) => {
    const [first, ...others] = rig.policy.cas.map((ca) => ({ ...ca, isRevoked: true as const }));
    reload(rig, { cas: [first!, ...others] });
  },
  'token rule': (_, rig) => reload(rig, { tokens: new Map() }),
} satisfies { readonly [right: string]: Withdrawal };

type Right = keyof typeof WITHDRAWALS;

interface Operation {
  readonly needs: readonly Right[];
  readonly prepare: (rig: Rig) => Scene;
  /** The number that grows if it succeeds. By default, that of the certificates. */
  readonly measure?: (rig: Rig) => number;
  readonly policy?: Partial<Policy>;
  /** Its waits in a cluster. */
  readonly waits?: readonly ('barrier' | 'queue')[];
}

const GATE = ['name', 'profile', 'issuer', 'key'] as const;

const OPERATIONS: { readonly [name: string]: Operation } = {
  'an order with a challenge': {
    needs: [...GATE, 'account', 'authorization'],
    prepare: (rig) => {
      const { client, order, ...scene } = ordering(rig, PROVEN);
      const { challenges } = client.post(path(order['authorizations'][0]), undefined).body;
      const respond = () => client.begin(path(challenges[0].url), {});
      return { ...scene, client, order, steps: [respond, ...scene.steps] };
    },
  },
  'an order for a granted name': {
    needs: ['account', 'EAB key', 'authorization'],
    prepare: (rig) => ordering(rig, GRANTED),
  },
  'an order that needs the issuance log': {
    needs: [...GATE, 'account', 'EAB key'],
    policy: { ...LOGGING, profiles: new Map([...POLICY.profiles!, ...LOGGING.profiles]) },
    prepare: (rig) => ordering(rig, GRANTED, { profile: MTC_PROFILE }),
  },
  'a STAR renewal': {
    needs: [...GATE, 'account', 'EAB key', 'STAR order', 'certificate'],
    prepare: (rig) => {
      const terms = { 'end-date': formatTime(rig.now.wallMs + 5 * DAY_MS), lifetime: 86_400 };
      const scene = ordering(rig, GRANTED, { 'auto-renewal': terms });
      const url = path(scene.client.finalize(scene.order, KEY).body['star-certificate']);
      const serial = [...rig.database.values()].findLast(({ kind }) => kind === 'certificate')!.id;
      rig.advance(DAY_MS);
      return { ...scene, serial, steps: [() => scene.client.begin(url, undefined)] };
    },
  },
  'a manual renewal': {
    needs: [...GATE, 'certificate'],
    waits: ['barrier'],
    prepare: (rig) => {
      const { serial } = command(rig, manual(PROVEN)).body;
      return { serial, steps: [sending(manual(PROVEN, serial))] };
    },
  },
  'an enrollment with a password': {
    needs: [...GATE, 'account', 'EAB key'],
    waits: ['barrier', 'queue'],
    prepare: (rig) => enrolling(rig, password()),
  },
  "a device's renewal": {
    needs: [...GATE, 'account', 'EAB key', 'certificate'],
    waits: ['barrier'],
    prepare: (rig) => enrolling(rig, password(), true),
  },
  "a workload's enrollment": {
    needs: [...GATE, 'account', 'token rule'],
    waits: ['barrier'],
    prepare: (rig) => {
      const exp = rig.now.wallMs / 1000 + 300;
      const claims = { iss: TOKENS.issuer, aud: TOKENS.audience, sub: 'r1', exp };
      return enrolling(rig, { type: 'token', claims });
    },
  },
  'a new order': {
    needs: ['account', 'name', 'profile', 'issuer'],
    waits: ['queue'],
    measure: (rig) => count(rig, 'order'),
    prepare: (rig) => {
      const payload = { identifiers: [{ type: 'dns', value: PROVEN }], profile: 'plain' };
      return posting(boundClient(rig), '/acme/new-order', payload);
    },
  },
  'a key change': {
    needs: ['account'],
    waits: ['barrier'],
    measure: (rig) => audited(rig, 'account-key-changed'),
    prepare: (rig) => {
      const client = boundClient(rig);
      return posting(client, '/acme/key-change', client.keyChange(new Client(rig)));
    },
  },
  'a registration': {
    needs: ['EAB key'],
    waits: ['barrier'],
    measure: (rig) => count(rig, 'account'),
    prepare: (rig) => {
      const client = new Client(rig);
      const payload = { externalAccountBinding: client.binding(KID, SECRET) };
      const header = { jwk: client.jwk };
      return { client, steps: [() => client.begin('/acme/new-account', payload, { header })] };
    },
  },
  "a revocation of another account's certificate": {
    needs: ['account', 'authorization'],
    measure: (rig) => rig.select({ kind: 'certificate', state: 'revoked', limit: 9 }).length,
    prepare: (rig) => {
      const { url, pem } = Client.registered(rig).certificate([PROVEN]);
      const { client, order } = ordering(rig, PROVEN);
      client.prove(order);
      const scene = posting(client, '/acme/revoke-cert', { certificate: derOf(pem) });
      return { ...scene, order, serial: serialIn(url) };
    },
  },
};

function ordering(rig: Rig, name: string, extra: JsonBody = {}) {
  const client = boundClient(rig);
  const reply = accepted(client.order([name], { profile: 'plain', ...extra }), 201);
  const order: JsonBody = { ...reply.body, url: reply.header('location') };
  const csr = encodeCsr({ names: order['identifiers'], spkiHash: KEY });
  return { ...posting(client, path(order['finalize']), { csr }), order };
}

function posting(client: Client, target: string, payload: JsonBody) {
  const account = client.kid.split('/').at(-1)!;
  return { client, account, steps: [() => client.begin(target, payload)] };
}

function enrolling(rig: Rig, credential: Credential, renews = false): Scene {
  const wanted = { names: [GRANTED], key: KEY, label: 'plain' };
  const first = enrolled(rig, credential, wanted);
  const steps = [sending(enrollCommand(renews ? holding(first) : credential, wanted))];
  return { account: specOf(rig, first).account, serial: first.body['serial'], steps };
}

function manual(name: string, renews?: string): Command {
  return {
    kind: 'issue-manually',
    csr: encodeCsr({ names: [], spkiHash: KEY }),
    key: { spkiHash: KEY, thumbprint: KEY, keyType: 'ec:P-256' },
    identifiers: [{ type: 'dns', value: name }],
    profile: 'plain',
    renews,
  };
}

function sending(sent: Command): Scene['steps'][number] {
  return (rig) => rig.administer(sent);
}

function reload(rig: Rig, change: Partial<Policy>): void {
  rig.policy = { ...rig.policy, ...change };
  rig.configure();
}

function audited({ logs }: Rig, event: string): number {
  return logs.filter((line) => line.event === event).length;
}

function signatures({ effects }: Rig): number {
  return effects.filter(({ kind }) => kind === 'issue').length;
}

function measured({ measure }: Operation, rig: Rig): number {
  return measure?.(rig) ?? count(rig, 'certificate');
}

/** Another certificate has the same key, so that the key can be reported as compromised. */
function prepared({ prepare }: Operation, rig: Rig): Scene {
  command(grant(rig), manual('first.test'));
  return prepare(rig);
}

/** Holds the nth wait from now on. Returns the function that ends it, once it has begun. */
function holdWait(rig: Rig, nth: number): () => (() => void) | undefined {
  let waits = 0;
  let resume: (() => void) | undefined;
  const holds = (end: () => void): boolean => {
    if (waits++ === nth) resume = end;
    return waits === nth + 1;
  };
  const ending = (input: () => Input) => holds(() => rig.submit(input()));
  rig.holds = () => holds(() => rig.releaseLoads());
  rig.issuer = (request) => {
    const result = issuer(request);
    return ending(() => ({ kind: 'issued', ...request, result })) ? undefined : result;
  };
  rig.validator = (attempt) => {
    const result = { ok: true } as const;
    const authorization = () => rig.probes[0]!.authorization;
    const validated = (): Input => {
      return { kind: 'validated', authorization: authorization(), attempt, result };
    };
    return ending(validated) ? undefined : result;
  };
  return () => {
    const end = resume;
    resume = undefined;
    return end;
  };
}

/** Runs it on a copy of `before` with an empty cache. False if it has no nth wait. */
function interrupt(
  operation: Operation,
  [before, scene]: readonly [Rig, Scene],
  nth: number,
  right?: Right,
): boolean {
  const { metadata, policy, now, voteFile } = before;
  const log = policy.log && voteFile !== undefined && { log: { ...policy.log, voteFile } };
  const database = new Map(before.database);
  const options = { node: 'a', database, metadata, wallMs: now.wallMs, issuer };
  const rig = new Rig({ ...options, policy: { ...policy, ...log } });
  if (scene.client !== undefined) scene.client.rig = rig;
  const start = measured(operation, rig);
  const takeWait = holdWait(rig, nth);
  const ticks = Array.from({ length: policy.log ? 8 : 0 }, () => () => rig.advance(250));
  let expected: readonly number[] | undefined;
  let hasWaited = false;
  for (const step of [...scene.steps, ...ticks]) {
    step(rig);
    const resume = takeWait();
    if (resume === undefined) continue;
    hasWaited = true;
    // An order that is being signed no longer depends on its authorizations (RFC 8555 §7.1.6).
    const isTooLate = right === 'authorization' && signatures(rig) > 0;
    if (right !== undefined && !isTooLate && measured(operation, rig) === start) {
      WITHDRAWALS[right](scene, rig, rig);
      expected = [start, signatures(rig)];
    }
    resume();
  }
  const outcome = [measured(operation, rig), signatures(rig)];
  if (expected === undefined) assert.is(outcome[0], start + 1, `it must succeed after wait ${nth}`);
  else assert.equal(outcome, expected, `the ${right} must count if withdrawn during wait ${nth}`);
  return hasWaited;
}

/** The operator acts on the peer, so a barrier has to fetch the withdrawal. */
function interruptInCluster(operation: Operation, wait: 'barrier' | 'queue', right?: Right): void {
  const durability = wait === 'queue' ? 'replicated' : 'local';
  const cluster = new Cluster(['a', 'b'], { policy: POLICY, durability });
  const rig = cluster.rig('a');
  const scene = prepared(operation, rig);
  cluster.run(1);
  const before = [measured(operation, rig), signatures(rig)];
  const throttle = throttleOf(rig.node.context);
  const admit = () => throttle.tryAdmit(freshMemory(rig.now, undefined));
  if (wait === 'queue') Array.from({ length: LIMITS.throttleBurst }, admit);
  rig.settle = wait === 'queue' ? () => cluster.deliver() : () => {};
  for (const step of scene.steps) step(rig);
  assert.is(throttle.size, wait === 'queue' ? 1 : 0, 'it must be queued only if tokens ran out');
  if (right !== undefined) WITHDRAWALS[right](scene, rig, cluster.rig('b'));
  cluster.deliver();
  cluster.run(2);
  assert.is(rig.node.sizes.parked, 0, 'it must have ended');
  const after = [measured(operation, rig), signatures(rig)];
  if (right === undefined) assert.is(after[0], before[0]! + 1, `it must succeed after the ${wait}`);
  else assert.equal(after, before, `the ${right} must count if withdrawn during the ${wait}`);
}

for (const [name, operation] of Object.entries(OPERATIONS)) {
  test(`${name} fails if a right is withdrawn while it waits`, () => {
    const rig = new Rig({ node: 'a', policy: { ...POLICY, ...operation.policy }, issuer });
    const before = [rig, prepared(operation, rig)] as const;
    let waits = 0;
    while (waits < MAX_WAITS && interrupt(operation, before, waits)) waits++;
    assert.ok(waits > 0 && waits < MAX_WAITS, 'it must wait, and end');
    for (let nth = 0; nth < waits; nth++)
      for (const right of operation.needs) interrupt(operation, before, nth, right);
    const stored = operation.needs.filter((right) => !GATE.some((each) => each === right));
    for (const wait of operation.waits ?? [])
      for (const right of [undefined, ...stored]) interruptInCluster(operation, wait, right);
  });
}

test.run();
