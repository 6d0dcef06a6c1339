// Scripted histories for testing a checker: a world of disks without machines, in which the test
// dictates every event, including violations. Invariant: observations reach the checker in script
// order.

import { keyedHash } from '../../core/crdt/digest.ts';
import type { RecordKey, StoredRecord } from '../../core/crdt/record.ts';
import type { WebRequest, WebResponse } from '../../core/lib/web.ts';
import type { Effect, Input } from '../../core/modules.ts';
import { SCHEMA } from '../../core/modules.ts';
import type { Checker, Finding } from '../check/checker.ts';
import { isIdleStep } from '../check/idle-steps.ts';
import { Ledger } from '../check/ledger.ts';
import { cheapCrypto } from '../features/acme/crypto.ts';
import { POLICY } from '../features/acme/policy.ts';
import { EPOCH_MS } from '../lib/clock.ts';
import { quiet } from '../options/table.ts';
import { Disk } from '../world/disk.ts';
import type { DiskExchange, Observation } from '../world/observation.ts';
import { type Wait, waitOf } from '../world/wait.ts';
import type { WorldView } from '../world/world.ts';

export class History {
  readonly disks: Disk[];
  readonly findings: Finding[] = [];
  readonly unlisted: Set<number> = new Set();
  /** The nodes that started empty and are not ready yet. */
  readonly joining: Set<number> = new Set();
  readonly world: WorldView;
  readonly #checker: Checker;
  readonly #ledger: Ledger;
  readonly #seen: Observation[] = [];
  #atUs = 0;
  #calls = 0;

  constructor(checker: Checker, nodes: number = 2) {
    this.#checker = checker;
    this.disks = Array.from({ length: nodes }, () => new Disk(SCHEMA));
    const history = this;
    this.world = {
      options: quiet({ nodes, nonceWindow: 64 }),
      crypto: cheapCrypto(),
      seed: 1,
      schema: SCHEMA,
      get ledger(): Ledger {
        return history.#ledger;
      },
      get nowUs(): number {
        return history.#atUs;
      },
      get events(): number {
        return history.#seen.length;
      },
      phase: 'safety',
      unlisted: this.unlisted,
      get nodes(): WorldView['nodes'] {
        return history.disks.map((disk, index) => history.#view(disk, index));
      },
      get cluster(): WorldView['nodes'] {
        return this.nodes;
      },
      hash: keyedHash([1, 2, 3, 4], cheapCrypto().primitives.sha256),
      recent: (isWanted, limit) => history.#seen.filter(isWanted).slice(-limit),
      judged: () => {},
      excused: (_, applies = true) => applies,
    };
    this.#ledger = new Ledger(this.world);
    for (let node = 0; node < nodes; node++) {
      this.metadata(node, { 'replica/origin': `n${node}.1` });
      this.start(node);
    }
  }

  #view(disk: Disk, index: number): WorldView['nodes'][number] {
    const now = { wallMs: EPOCH_MS, monoMs: 1 };
    const state = { isUp: true, isReady: true, isPaused: false, boot: 1, now: () => now };
    const joining = this.joining.has(index) && { isReady: false, startedEmpty: true };
    return { index, id: `n${index}`, disk, policy: POLICY, ...state, ...joining };
  }

  get invariants(): readonly string[] {
    return this.findings.map(({ invariant }) => invariant);
  }

  end(): readonly Finding[] {
    return this.#checker.atEnd?.(this.world) ?? [];
  }

  unsettled(): string | undefined {
    return this.wait()?.reason;
  }

  wait(): Wait | undefined {
    return waitOf(this.#checker.unsettled?.(this.world));
  }

  pass(us: number): void {
    this.#atUs += us;
  }

  see(observation: Observation): void {
    this.#seen.push(observation);
    this.#ledger.observe(observation);
    if (!this.#checker.watches.includes(observation.kind)) return;
    if (this.#checker.skipsIdleSteps && isIdleStep(observation)) return;
    const finding = this.#checker.observe(observation, this.world);
    if (finding !== undefined) this.findings.push(finding);
  }

  start(node: number, id: string = `n${node}`): void {
    const disk = this.disks[node]!;
    this.see({ kind: 'start', atUs: this.#atUs, node, boot: 1, id, disk });
  }

  /** Puts metadata on the disk without an observed commit. */
  metadata(node: number, metadata: { readonly [name: string]: string }): void {
    const map = new Map(Object.entries(metadata));
    this.disks[node]!.apply({ records: [], forget: [], metadata: map });
  }

  /** A commit that is on the disk. */
  commit(
    node: number,
    records: readonly StoredRecord[],
    metadata: { readonly [name: string]: string } = {},
    forget: readonly RecordKey[] = [],
  ): void {
    const own = records.filter(({ dot }) => dot.origin === `n${node}.1`);
    const seq = own.length === 0 ? {} : { 'replica/seq': String(own.at(-1)!.dot.seq) };
    const entries = new Map(Object.entries({ ...seq, ...metadata }));
    const changes = { kind: 'persist', records, forget, metadata: entries };
    this.disks[node]!.apply(changes);
    this.see({ kind: 'durable', atUs: ++this.#atUs, node, changes: [changes] });
  }

  /** Swaps the disk. */
  exchange(
    node: number,
    records: readonly StoredRecord[] = [],
    how: DiskExchange = 'restored',
  ): void {
    const disk = new Disk(SCHEMA);
    const origin = new Map([['replica/origin', `n${node}.1`]]);
    disk.apply({ records, forget: [], metadata: origin });
    this.disks[node] = disk;
    const atUs = ++this.#atUs;
    this.see({ kind: 'disk', atUs, node, how, disk, ofUs: 0 });
  }

  step(node: number, input: Input, effects: readonly Effect[] = [], monoMs: number = 1): void {
    const now = { wallMs: EPOCH_MS + Math.floor(this.#atUs / 1000), monoMs };
    this.see({ kind: 'step', atUs: ++this.#atUs, node, now, input, effects });
  }

  /** A step that persists these at a given time on the node's own clock. */
  writes(node: number, records: readonly StoredRecord[], monoMs: number): void {
    const effect: Effect = { kind: 'persist', records, forget: [], metadata: new Map() };
    this.step(node, { kind: 'tick' }, [effect], monoMs);
  }

  /** A step that stores these as the result of a merge. */
  merges(node: number, records: readonly StoredRecord[]): void {
    const effect: Effect = { kind: 'persist', records, forget: [], metadata: new Map() };
    this.step(node, { kind: 'tick' }, [
      effect,
      { kind: 'mark', name: 'records merged from a peer' },
    ]);
  }

  visible(node: number, effect: Effect): void {
    this.see({ kind: 'visible', atUs: ++this.#atUs, node, effect });
  }

  /** A forged message reaches a node. */
  forge(from: number, to: number): void {
    const original = { kind: 'unreachable', exchange: 1, boot: 1 } as const;
    const message = { id: 1, from, to, content: { ...original, exchange: 2 }, original };
    this.see({ kind: 'delivered', atUs: ++this.#atUs, message });
  }

  /** A request reaches the core of a node. */
  take(node: number, web: WebRequest): number {
    const request = ++this.#calls;
    this.step(node, { kind: 'request', request, web, entropy: new Uint8Array(32) });
    return request;
  }

  /** Its answer leaves the node. */
  answer(node: number, request: number, response: WebResponse): void {
    this.visible(node, { kind: 'respond', request, response });
  }

  /** Sends a request that has no response yet. */
  call(node: number, web: WebRequest): number {
    const call = ++this.#calls;
    this.see({ kind: 'call', atUs: ++this.#atUs, node, client: 0, call, web });
    return call;
  }

  reply(node: number, call: number, response: WebResponse): void {
    const reply = { kind: 'response', response } as const;
    this.see({ kind: 'reply', atUs: ++this.#atUs, node, client: 0, call, reply });
  }

  /** Sends a request and gets its response. */
  exchangeOf(node: number, web: WebRequest, response: WebResponse): void {
    this.reply(node, this.call(node, web), response);
  }
}

/** A timestamp `ms` after the start of a run. */
export function stamp(ms: number, node: string = 'n0'): string {
  return `${(EPOCH_MS + ms).toString(16).padStart(12, '0')}-0000-${node}`;
}

/** A record of an origin's event. */
export function record(
  key: string,
  fields: StoredRecord['fields'],
  origin: string = 'n0.1',
  seq: number = 1,
): StoredRecord {
  const [kind = '', id = ''] = key.split('/');
  return { kind, id, fields, dot: { origin, seq } };
}

/** The same, with only a status. */
export function status(key: string, rung: string, origin?: string, seq?: number): StoredRecord {
  return record(key, { status: rung }, origin, seq);
}

export function response(
  route: string,
  code: number,
  body: unknown = {},
  headers: readonly (readonly [string, string])[] = [],
): WebResponse {
  const text = body instanceof Uint8Array ? body : JSON.stringify(body);
  return { status: code, headers, body: text, route };
}

export function refusal(route: string, code: number, type: string): WebResponse {
  const body = { type: `urn:ietf:params:acme:error:${type}`, detail: 'no', status: code };
  return response(route, code, body, [
    ['Content-Type', 'application/problem+json'],
    ['Replay-Nonce', `n${type}`],
    ['Cache-Control', 'no-store'],
  ]);
}

/** A history for an observer of steps and disks that is not a checker. */
export function observedBy(observer: {
  observe(seen: Observation, world: WorldView): void;
}): History {
  return new History({
    name: 'observer',
    watches: ['start', 'step', 'durable', 'disk'],
    observe: (seen, world) => void observer.observe(seen, world),
  });
}
