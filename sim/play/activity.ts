// Follows the observations of a run and keeps what the playground displays beyond the nodes' own
// state: messages in flight, active faults, and a log of notable events.
// Invariant: it only reads, so watching a run never changes it.

import { type Lease, registerValue } from '../../core/crdt/lattice.ts';
import type { StoredRecord } from '../../core/crdt/record.ts';
import { CERTIFICATE } from '../../core/features/acme/records/kinds.ts';
import { leaseOf } from '../../core/lease/leases.ts';
import { isJsonObject, type Json } from '../../core/lib/json.ts';
import type { Options } from '../plan/options.ts';
import type { CrashDecision, Decision, PartitionDecision } from '../plan/plan.ts';
import { describeDecision, durationText } from '../plan/text.ts';
import type { Content, Message } from '../world/message.ts';
import { isClient } from '../world/network.ts';
import type { Observation } from '../world/observation.ts';

export interface Flight {
  readonly message: Message;
  /** `delta` is gossip that carries records. A `lost` message stops halfway. */
  readonly kind: 'gossip' | 'delta' | 'client' | 'lost';
  readonly sentUs: number;
  readonly arrivalUs: number;
}

export interface LogEntry {
  readonly atUs: number;
  readonly tone: 'plain' | 'good' | 'bad';
  readonly text: string;
}

const MAX_LOG = 100;
/** Flights that have arrived are discarded when there are this many. */
const PRUNE_AT = 512;

export class Activity {
  readonly partitions: Set<PartitionDecision> = new Set();
  /** By node: the crash that is about to happen, or that the node is down from. */
  readonly crashes: Map<number, { decision: CrashDecision; downSinceUs?: number }> = new Map();
  /** Certificates by serial number, in the order they were first stored. */
  readonly certificates: Map<string, { name: string; number: number }> = new Map();
  /** Newest first. */
  readonly log: LogEntry[] = [];
  /** The latest delivery, drop or logged event, and how many there have been. */
  latest: Observation | undefined;
  changes = 0;
  /** How many orders their clients have completed or given up. */
  endedOrders = 0;
  readonly #delayUs: number;
  readonly #down = new Set<number>();
  /** Both sides of a partition can revoke one certificate. */
  readonly #revocations = new Set<string>();
  readonly #orders = new Set<string>();
  readonly #leases = new Map<string, Lease>();
  #flights: Flight[] = [];
  #lastSent: Message | undefined;

  constructor({ delayUs }: Options) {
    this.#delayUs = delayUs;
  }

  flightsAt(nowUs: number): readonly Flight[] {
    return this.#flights.filter(({ arrivalUs }) => arrivalUs >= nowUs);
  }

  travel(message: Message, sentUs: number, arrivalUs: number, kind = kindOf(message)): void {
    this.#lastSent = undefined;
    if (this.#flights.length >= PRUNE_AT) this.#flights = [...this.flightsAt(sentUs)];
    this.#flights.push({ message, kind, sentUs, arrivalUs });
  }

  observe(seen: Observation): void {
    switch (seen.kind) {
      case 'sent':
        this.#lastSent = seen.message;
        return;
      case 'dropped':
        // A message that is dropped as it is sent never travels, but should be visible.
        if (seen.message === this.#lastSent) {
          this.travel(seen.message, seen.atUs, seen.atUs + 2 * this.#delayUs, 'lost');
        }
        this.#changed(seen);
        return;
      case 'delivered':
        this.#changed(seen);
        return;
      case 'start':
        this.crashes.delete(seen.node);
        this.#down.delete(seen.node);
        if (seen.boot > 1) this.#note(seen, 'good', `n${seen.node} restarted from its disk`);
        return;
      case 'crash':
      case 'stop': {
        const crash = this.crashes.get(seen.node);
        if (crash !== undefined) crash.downSinceUs = seen.atUs;
        this.#down.add(seen.node);
        const cause = seen.kind === 'crash' && seen.cause;
        this.#note(seen, 'bad', `n${seen.node} ${cause ? `stopped (${cause})` : 'crashed'}`);
        return;
      }
      case 'fault':
        this.#fault(seen, seen.decision, seen.isOver);
        return;
      case 'durable':
        for (const { records } of seen.changes) for (const one of records) this.#stored(seen, one);
        return;
      case 'note': {
        if (/^certificate \d+: /.test(seen.text)) this.endedOrders++;
        const [, why] = /^certificate \d+: (?:refused|lost), (.*)/.exec(seen.text) ?? [];
        if (why !== undefined) this.#note(seen, 'bad', `An order failed: ${why}`);
        return;
      }
      default:
    }
  }

  #fault(seen: Observation, decision: Decision, isOver: boolean): void {
    const { who, what } = describeDecision(decision);
    if (decision.kind === 'crash') {
      if (!this.#down.has(decision.node)) this.crashes.set(decision.node, { decision });
    } else if (decision.kind === 'partition') {
      if (isOver) this.partitions.delete(decision);
      else this.partitions.add(decision);
      const text = isOver ? 'The partition healed' : 'The network was partitioned';
      this.#note(seen, isOver ? 'good' : 'bad', text);
    } else if (decision.kind === 'join') this.#note(seen, 'good', `${who} is joining through n0`);
    else if (decision.kind === 'empty') this.#note(seen, 'bad', `${who}'s disk was wiped`);
    else if (decision.kind === 'restore')
      this.#note(seen, 'bad', `${who} was restored from a backup`);
    else if (decision.kind === 'clock' && decision.wallByUs !== 0 && !isOver) {
      this.#note(seen, 'plain', `${who}'s clock jumped by ${offsetText(decision.wallByUs)}`);
    } else this.#note(seen, 'plain', `${who} ${what}${isOver ? ' ended' : ''}`.trim());
  }

  /** Logs each change once, at the node that made it. */
  #stored(seen: Observation & { readonly node: number }, record: StoredRecord): void {
    const actor = `n${seen.node}`;
    const name = nameOf(record);
    if (record.kind === 'order') {
      if (!this.#orders.has(record.id) && name !== '') {
        this.#orders.add(record.id);
        this.#note(seen, 'plain', `${actor} accepted an order for ${name}`);
      }
      const lease = leaseOf(record);
      const before = this.#leases.get(record.id);
      if (lease === undefined || lease.epoch <= (before?.epoch ?? 0)) return;
      this.#leases.set(record.id, lease);
      if (before !== undefined && before.node !== lease.node) {
        this.#note(seen, 'plain', `${lease.node} took over the order for ${name}`);
      }
    }
    if (record.kind !== 'certificate' || name === '') return;
    let known = this.certificates.get(record.id);
    if (known === undefined) {
      known = { name, number: this.certificates.size + 1 };
      this.certificates.set(record.id, known);
      this.#note(seen, 'good', `${actor} issued certificate ${known.number} for ${name}`);
    }
    if (CERTIFICATE.read(record, 'status') !== 'revoked') return;
    const revocation = JSON.stringify([record.id, record.fields['revocation']]);
    if (this.#revocations.has(revocation)) return;
    this.#revocations.add(revocation);
    this.#note(seen, 'plain', `${actor} revoked certificate ${known.number}`);
  }

  #note(seen: Observation, tone: LogEntry['tone'], text: string): void {
    this.log.unshift({ atUs: seen.atUs, tone, text });
    if (this.log.length > MAX_LOG) this.log.pop();
    this.#changed(seen);
  }

  #changed(seen: Observation): void {
    this.latest = seen;
    this.changes++;
  }
}

/** The first identifier of a certificate, order or authorization; empty for other records. */
export function nameOf({ fields }: StoredRecord): string {
  const spec = registerValue(fields['made']);
  if (!isJsonObject(spec)) return '';
  const { identifiers, identifier } = spec;
  const first: unknown = Array.isArray(identifiers) ? identifiers[0] : identifier;
  return isJsonObject(first) ? String(first['value']) : '';
}

/** A signed duration, such as `+1h`. */
export function offsetText(us: number): string {
  return `${us < 0 ? '−' : '+'}${durationText(Math.abs(us))}`;
}

/** How many records a gossip message carries. */
export function countRecords(content: Content): number {
  const delta: Json =
    content.kind === 'page' ? content.page : content.kind === 'ask' ? content.push : null;
  const records = isJsonObject(delta) ? delta['records'] : undefined;
  return Array.isArray(records) ? records.length : 0;
}

function kindOf({ from, to, content }: Message): Flight['kind'] {
  if (isClient(from) || isClient(to) || content.kind.startsWith('relay')) return 'client';
  return countRecords(content) > 0 ? 'delta' : 'gossip';
}
