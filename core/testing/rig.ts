// One node on the real executor and effect handlers, for tests of the core. Its ports respond at
// once: a map as the database, a validator that accepts, and a CA that signs JSON.
// Invariant: it is deterministic, except for the keys that clients generate.

import { createPrimitives } from '../../io/pki/crypto/primitives.ts';
import { readAttestation } from '../../server/features/acme/validate/device-attest-01.ts';
import { toResponse } from '../admin/response.ts';
import type { RangeQuery } from '../crdt/columns.ts';
import { matchesSelection, type Selection } from '../crdt/columns.ts';
import { changedMetadata, replicaFrom } from '../crdt/metadata.ts';
import { keyText, type StoredRecord } from '../crdt/record.ts';
import { emptyReplica, type ReplicaState } from '../crdt/replica.ts';
import { effectHandlers, type FeaturePorts } from '../effects.ts';
import type { ValidationRequest, ValidationResult } from '../features/acme/contract/validation.ts';
import type { Policy } from '../features/acme/policy.ts';
import type { IssueAnswer, IssueRequest, IssueResult } from '../features/ca/issuance.ts';
import { nonceIssuerId } from '../gossip/members/descriptor.ts';
import { fromBase64Url, fromUtf8, toBase64, toBase64Url, toHex, toUtf8 } from '../lib/bytes.ts';
import type { Reading } from '../lib/json.ts';
import { LIMITS } from '../lib/limits.ts';
import { type Identifier, readIdentifier } from '../lib/names/identifier.ts';
import type { CertificateInfo, Primitives } from '../lib/primitives.ts';
import { DAY_MS, type Now } from '../lib/time.ts';
import type { Via, WebRequest, WebResponse } from '../lib/web.ts';
import {
  type Command,
  type Effect,
  type EffectOf,
  type Input,
  type NodeOptions,
  SCHEMA,
} from '../modules.ts';
import { Node } from '../node.ts';
import { CLOCK_DOUBT } from '../runtime/clock-guard.ts';
import type { Changes } from '../runtime/commit-log.ts';
import type { ClusterOptions } from '../runtime/contract.ts';
import { Executor } from '../runtime/executor.ts';
import type { EffectHandler } from '../runtime/host/ports.ts';

export const BASE_URL = 'https://ca.test';

export const POLICY: Policy = {
  baseUrl: BASE_URL,
  formerBaseUrls: [],
  cas: [
    {
      id: 'default',
      chainPem: '-----BEGIN CERTIFICATE-----\nY2hhaW4=\n-----END CERTIFICATE-----\n',
      fullChainPem: '-----BEGIN CERTIFICATE-----\nZnVsbA==\n-----END CERTIFICATE-----\n',
      rootPem: '-----BEGIN CERTIFICATE-----\ncm9vdA==\n-----END CERTIFICATE-----\n',
      keyHashes: ['ca-key'],
      keyId: 'Y2EtaWQ',
      validityMs: 90 * DAY_MS,
      validFromMs: 0,
      validUntilMs: 253_402_300_799_000,
      crlNextUpdateMs: DAY_MS,
      caaIdentities: [],
      nameConstraints: [],
      isForServers: true,
      defaultPurposes: ['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2'],
      isForMail: true,
    },
  ],
  challengeTypes: ['http-01', 'dns-01', 'tls-alpn-01'],
  orderExpiryMs: DAY_MS,
  authorizationExpiryMs: DAY_MS,
  validationRetryMs: 60_000,
  externalAccountRequired: false,
  eabKeys: new Map(),
  renewalRetryAfterSecs: 21_600,
};

/** The rig's CSR format: the contents of a real CSR, as JSON. */
export interface PlainCsr {
  readonly names: readonly Identifier[];
  readonly spkiHash: string;
  /** Set this to match an account key. */
  readonly thumbprint?: string;
  readonly keyType?: string;
}

export function encodeCsr(csr: PlainCsr): string {
  return toBase64Url(toUtf8(JSON.stringify(csr)));
}

/** Real hashing and signatures; CSRs and certificates are JSON. */
export const PRIMITIVES: Primitives = createPrimitives(
  {
    readCsr: (der) => {
      const reading = readPlain(der, isPlainCsr);
      if (!reading.ok) return reading;
      const value = { thumbprint: reading.value.spkiHash, keyType: 'ec:P-256', ...reading.value };
      return { ok: true, value };
    },
    readCertificate: (der) => readPlain(der, isPlainCertificate),
    readAttestation,
  },
  () => [new Uint8Array(32).fill(9)],
);

function readPlain<T>(der: Uint8Array, isOne: (value: unknown) => value is T): Reading<T> {
  try {
    const value: unknown = JSON.parse(fromUtf8(der) ?? '');
    if (isOne(value)) return { ok: true, value };
  } catch {
    // Falls through to the refusal.
  }
  return { ok: false, reason: 'this is not what the test CA reads' };
}

function isPlainCsr(value: unknown): value is PlainCsr {
  const { names, spkiHash } = (value ?? {}) as { names?: unknown; spkiHash?: unknown };
  const isValid = Array.isArray(names) && names.every((name) => readIdentifier(name).ok);
  return isValid && typeof spkiHash === 'string';
}

function isPlainCertificate(value: unknown): value is CertificateInfo {
  const { serial, spkiHash, notBeforeMs, notAfterMs } = (value ?? {}) as Partial<CertificateInfo>;
  const isTimed = Number.isSafeInteger(notBeforeMs) && Number.isSafeInteger(notAfterMs);
  return typeof serial === 'string' && typeof spkiHash === 'string' && isTimed;
}

export interface RigOptions {
  readonly policy?: Partial<Policy>;
  readonly limits?: NodeOptions['limits'];
  readonly primitives?: Partial<Primitives>;
  readonly node?: string;
  readonly gossip?: ClusterOptions;
  /** For `Cluster` nodes. The default is `local`, so a test decides when records replicate. */
  readonly durability?: ClusterOptions['durability'];
  /** For the nodes of a `Cluster`. */
  readonly ownershipTtlMs?: number;
  /** The database of an earlier rig, to start from. */
  readonly database?: Map<string, StoredRecord>;
  /** Its metadata. Without it, only the position is inferred from the records. */
  readonly metadata?: ReadonlyMap<string, string>;
  /** The wall clock at the start. */
  readonly wallMs?: number;
  readonly loadMs?: number;
  readonly holds?: Rig['holds'];
  readonly issuer?: Rig['issuer'];
  readonly validator?: Rig['validator'];
}

const REFUSED = 'refused to store an invalid record';

type Load = Extract<Effect, { kind: 'load' }>;
export type ListOrder = Extract<Effect, { kind: 'build-crl' }>;

export class Rig {
  now: Now = { wallMs: 1_800_000_000_000, monoMs: 5_000 };
  policy: Policy;
  readonly database: Map<string, StoredRecord>;
  readonly metadata: Map<string, string> = new Map();
  readonly logs: Extract<Effect, { kind: 'log' }>[] = [];
  readonly effects: Effect[] = [];
  /** Messages to peers, in order; a test takes them out. */
  readonly outbox: Extract<Effect, { kind: 'send-sync' | 'reply' | 'send-handshake' | 'call' }>[] =
    [];
  /** The issuance log's vote file. */
  voteFile: string | undefined;
  /** Otherwise the test fails if a handler writes an invalid record, whatever its input was. */
  mayRefuse = false;
  /** SQL reads a real database would have done. */
  loads = 0;
  /** Writes it would have done. */
  persists = 0;
  /** Milliseconds that pass on both clocks while a load is in flight. */
  loadMs = 0;
  /** Selects loads to hold until `releaseLoads`, to simulate a slow database. */
  holds: (effect: Load) => boolean = () => false;
  /** Called for each probe. Returning undefined leaves it pending until `conclude`. */
  validator: (request: ValidationRequest) => ValidationResult | undefined = () => ({ ok: true });
  issuer: (request: IssueRequest) => IssueAnswer | undefined = plainIssue;
  readonly probes: Extract<Effect, { kind: 'validate' }>[] = [];
  /** Called for each CRL. Returning undefined leaves it pending. */
  lister: (effect: ListOrder) => Uint8Array | undefined = () => this.#plainList();
  readonly listOrders: ListOrder[] = [];
  /** Called when a request is not answered at once: lets the rest of a cluster do its part. */
  settle: (isAnswered: () => boolean) => void = () => {};
  readonly node: Node;
  readonly #heldLoads: { readonly effect: Load; readonly input: Input }[] = [];
  readonly #responses = new Map<number, WebResponse>();
  /** The callers waiting for responses to forwarded requests. */
  readonly #nodes = new Map<number, (response: WebResponse) => void>();
  readonly #executor: Executor<Input, Effect>;
  #failure: unknown;
  #requests = 0;

  constructor(options: RigOptions = {}) {
    this.policy = { ...POLICY, ...options.policy };
    this.database = options.database ?? new Map();
    this.now = { ...this.now, wallMs: options.wallMs ?? this.now.wallMs };
    this.loadMs = options.loadMs ?? 0;
    this.holds = options.holds ?? this.holds;
    this.issuer = options.issuer ?? this.issuer;
    this.validator = options.validator ?? this.validator;
    const { node = 'node-a' } = options;
    for (const entry of options.metadata ?? []) this.metadata.set(...entry);
    this.node = new Node({
      node,
      replica: this.#replicaOf(options, node),
      clockDoubt: this.metadata.get(CLOCK_DOUBT),
      ...(options.gossip !== undefined && { gossip: options.gossip }),
      digestKey: [1, 2, 3, 4],
      nonces: { issuer: nonceIssuerId(node), boot: bootOf(this.database), key: new Uint8Array(32) },
      policy: this.policy,
      primitives: { ...PRIMITIVES, ...options.primitives },
      ...(options.limits !== undefined && { limits: options.limits }),
    });
    this.#executor = this.#createExecutor();
    this.submit({ kind: 'boot' });
  }

  #replicaOf(options: RigOptions, node: string): ReplicaState {
    const known = replicaFrom(SCHEMA, this.metadata, `boot${this.database.size}`);
    if (known !== undefined && 'origin' in known) return known;
    const seqs = [...(options.database ?? new Map()).values()].map(({ dot }) => dot.seq);
    const fresh = { ...emptyReplica(SCHEMA, `${node}.1`, 'boot'), seq: Math.max(0, ...seqs) };
    for (const [name, value] of changedMetadata(undefined, fresh)) this.metadata.set(name, value!);
    return fresh;
  }

  /** Sends a request. The response is undefined while it waits. */
  request(web: WebRequest): { readonly id: number; readonly response: WebResponse | undefined } {
    const id = ++this.#requests;
    this.submit({ kind: 'request', request: id, web, entropy: this.#entropy(id) });
    if (!this.#responses.has(id)) this.settle(() => this.#responses.has(id));
    return { id, response: this.#responses.get(id) };
  }

  /** Receives a request forwarded by another node. */
  take(web: WebRequest, via: Via, answered: (response: WebResponse) => void): void {
    const id = ++this.#requests;
    this.#nodes.set(id, answered);
    this.submit({ kind: 'request', request: id, web, entropy: this.#entropy(id), via });
  }

  #entropy(request: number): Uint8Array {
    const entropy = new Uint8Array(32);
    new DataView(entropy.buffer).setUint32(0, request);
    new DataView(entropy.buffer).setFloat64(8, this.now.wallMs + this.database.size);
    return entropy;
  }

  /** Runs an operator command. Returns undefined if it is still waiting. */
  administer(command: Command): WebResponse | undefined {
    const id = ++this.#requests;
    this.submit({ kind: 'command', request: id, command });
    if (!this.#responses.has(id)) this.settle(() => this.#responses.has(id));
    return this.#responses.get(id);
  }

  /** Reloads the node with these changes to `policy`. They do not carry over to the next call. */
  configure(changes: Partial<Policy> = {}): void {
    this.submit({ kind: 'configure', policy: { ...this.policy, ...changes } });
  }

  response(id: number): WebResponse | undefined {
    return this.#responses.get(id);
  }

  /** Advances both clocks and sends the node a tick. */
  advance(ms: number): void {
    this.now = later(this.now, ms);
    this.submit({ kind: 'tick' });
  }

  /** Moves only the wall clock, and sends the node a tick. */
  jumpClock(ms: number): void {
    this.now = { ...this.now, wallMs: this.now.wallMs + ms };
    this.advance(0);
  }

  /** Advances time, plus the delay before a sweep trusts the clock. */
  sweepAfter(ms: number): void {
    this.advance(ms);
    this.advance(LIMITS.sweepCautionMs);
  }

  /** Delivers the loads that `holds` held back, oldest first, and stops holding. */
  releaseLoads(isDue: (effect: Load) => boolean = () => true): void {
    this.holds = () => false;
    const due = this.#heldLoads.filter(({ effect }) => isDue(effect));
    for (const held of due) {
      this.#heldLoads.splice(this.#heldLoads.indexOf(held), 1);
      this.submit(held.input);
    }
  }

  /** The requests sent to the signer, oldest first. */
  get issueRequests(): readonly IssueRequest[] {
    return this.effects.flatMap((effect) => (effect.kind === 'issue' ? [effect.request] : []));
  }

  /** The number of held loads. */
  get held(): number {
    return this.#heldLoads.length;
  }

  /** Delivers one held load, indexed from the oldest. */
  deliverLoad(index: number): void {
    const [held] = this.#heldLoads.splice(index, 1);
    if (held !== undefined) this.submit(held.input);
  }

  submit(input: Input): void {
    this.#executor.submit(input);
    if (this.#executor.isStopped) throw this.#failure;
  }

  #createExecutor(): Executor<Input, Effect> {
    const step = (now: Now, input: Input): readonly Effect[] => {
      const effects = this.node.step(now, input);
      this.effects.push(...effects);
      return effects;
    };
    const table = { waits: () => true, perform: (effect: Effect) => this.#perform(effect) };
    return new Executor({ step }, table, {
      now: () => this.now,
      soon: (action) => action(),
      commit: (changes, committed) => {
        for (const each of changes) this.#store(each);
        committed();
      },
      writeSidecar: (text, written) => {
        this.voteFile = text;
        written();
      },
      fail: (error) => {
        this.#failure = error;
      },
    });
  }

  #store({ records, local = [], forget, metadata }: Changes): void {
    this.persists++;
    for (const record of [...records, ...local]) this.database.set(keyText(record), record);
    for (const key of forget) this.database.delete(keyText(key));
    for (const [name, value] of metadata) {
      if (value === null) this.metadata.delete(name);
      else this.metadata.set(name, value);
    }
  }

  #perform(effect: Effect): void {
    switch (effect.kind) {
      case 'respond':
        this.#responses.set(effect.request, effect.response);
        this.#nodes.get(effect.request)?.(effect.response);
        break;
      case 'result':
        this.#responses.set(effect.request, toResponse(effect.result));
        break;
      case 'load':
        this.#load(effect);
        break;
      case 'log':
        if (effect.message === REFUSED && !this.mayRefuse)
          throw new Error(`${REFUSED}: ${JSON.stringify(effect.fields)}`);
        this.logs.push(effect);
        break;
      case 'send-sync':
      case 'reply':
      case 'send-handshake':
      case 'call':
        this.outbox.push(effect);
        break;
      case 'validate':
      case 'issue':
      case 'build-crl':
      case 'sign-log': {
        const handler: EffectHandler<Effect, Input> = effectHandlers(this.#portsFor(effect))[
          effect.kind
        ];
        handler.perform!(effect, this.#executor);
      }
    }
  }

  #load(effect: Load): void {
    this.loads++;
    const records = effect.keys.map((key) => this.database.get(keyText(key)));
    const selections = effect.selections.map((selection) => this.select(selection));
    const ranges = effect.ranges.map((range) => this.range(range));
    const loaded = { records, selections, ranges };
    const input: Input = { kind: 'loaded', load: effect.load, loaded };
    this.now = later(this.now, this.loadMs);
    if (this.holds(effect)) this.#heldLoads.push({ effect, input });
    else this.submit(input);
  }

  /** The ports that perform one effect, which they record for the test. */
  #portsFor(effect: Effect): FeaturePorts {
    return {
      validate: (request, done) => {
        const result = this.validator(request);
        if (result === undefined) this.probes.push(effect as EffectOf<'validate'>);
        else done(result);
      },
      checkCaa: (_, done) => done({ ok: true }),
      issue: (request, done) => {
        const result = this.issuer(request);
        if (result !== undefined) done(result);
      },
      buildCrl: (_, done) => {
        this.listOrders.push(effect as ListOrder);
        const der = this.lister(effect as ListOrder);
        if (der !== undefined) done({ der });
      },
      signLog: ({ log, size, hash, subtrees }) => ({
        note: `${log} ${size} ${toBase64(hash)}`,
        // Each signature is just the hash that it signs.
        signatures: subtrees.map((subtree) => toBase64(subtree.hash)),
      }),
      audited: () => {},
    };
  }

  select(selection: Selection): readonly StoredRecord[] {
    const found = [...this.database.values()].filter(
      (record) =>
        record.kind === selection.kind && matchesSelection(SCHEMA.columnsOf(record), selection),
    );
    found.sort((a, b) => SCHEMA.compareIn(selection, a, b) || (a.id < b.id ? -1 : 1));
    const rest = found.filter(({ id }) => id > (selection.afterId ?? ''));
    return rest.slice(0, selection.limit);
  }

  /** The rig's CRL format: the revoked serials as JSON. */
  #plainList(): Uint8Array {
    const revoked = this.select({ kind: 'certificate', state: 'revoked', limit: 1000 });
    return toUtf8(JSON.stringify(revoked.map(({ id }) => id)));
  }

  range({ origin, afterSeq, limit }: RangeQuery): readonly StoredRecord[] {
    const found = [...this.database.values()].filter(({ dot }) => {
      return dot.origin === origin && dot.seq > afterSeq;
    });
    return found.sort((a, b) => a.dot.seq - b.dot.seq).slice(0, limit);
  }

  /** Returns a record that must exist in the database. */
  record(kind: string, id: string): StoredRecord {
    const record = this.database.get(`${kind}/${id}`);
    if (record === undefined) throw new Error(`no ${kind} ${id}`);
    return record;
  }

  columns(kind: string, id: string): ReturnType<typeof SCHEMA.columnsOf> {
    return SCHEMA.columnsOf(this.record(kind, id));
  }
}

function later({ wallMs, monoMs }: Now, ms: number): Now {
  return { wallMs: wallMs + ms, monoMs: monoMs + ms };
}

/** Each start gets its own boot ID, as in production. */
let boots = 0;
function bootOf(database: Map<string, StoredRecord>): Uint8Array {
  boots = (boots + 1 + database.size) & 0xffff;
  return Uint8Array.of(0, 0, boots >> 8, boots & 0xff);
}

/** Issues a certificate that is just its request as JSON. */
export function plainIssue(request: IssueRequest): IssueResult {
  const csr = JSON.parse(fromUtf8(fromBase64Url(request.csr)!)!) as PlainCsr;
  const serial = toHex(PRIMITIVES.sha256(`${request.order} ${request.csr}`).subarray(0, 8));
  const notAfterMs = request.notAfterMs ?? request.notBeforeMs + 90 * DAY_MS;
  const { notBeforeMs } = request;
  const info = { serial, notBeforeMs, notAfterMs, spkiHash: csr.spkiHash };
  const der = toBase64(toUtf8(JSON.stringify({ ...request, ...info })));
  return { ok: true, certificate: { ...info, der } };
}
