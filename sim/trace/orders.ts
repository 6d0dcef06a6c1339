// Collects the events of each order for the diagram: its requests and their responses, its
// validation and signature, and the writes and gossip of its records.
// An event belongs to an order if it names one of the order's IDs, or a call that has named one.

import type { StoredRecord } from '../../core/crdt/record.ts';
import { isJsonObject, type Json } from '../../core/lib/json.ts';
import { decodeRecords } from '../check/deltas.ts';
import type { Message } from '../world/message.ts';
import type { Changes, Observation } from '../world/observation.ts';
import type { Command, Effect, Input } from '../world/types.ts';
import type { Tracer } from './tracer.ts';

export interface TracedOrder {
  readonly id: string;
  /** What it orders, such as `a.example`. */
  readonly name: string;
  /** Ascending trace numbers. A message has the number of the event that sent it. */
  readonly events: readonly number[];
}

interface Thread {
  readonly id: string;
  readonly name: string;
  readonly events: number[];
  readonly calls: Set<Call>;
  isIssued: boolean;
}

/** The events of one client request, at every node that handles it. */
type Call = number[];

export class Orders {
  readonly #tracers: readonly Tracer[];
  readonly #threads = new Map<string, Thread>();
  /** By record ID. Orders can share an authorization. */
  readonly #owners = new Map<string, readonly Thread[]>();
  /** By the client's call number, by its payload, and by what a node calls it. */
  readonly #calls = new Map<number | object | string, Call>();

  constructor(tracers: readonly Tracer[]) {
    this.#tracers = tracers;
  }

  observe(seen: Observation, event: number): void {
    if (seen.kind === 'sent') this.#onSent(seen.message, event);
    else if (seen.kind === 'call')
      this.#link(event, this.#call(seen.call), wordsOf(seen.web.target));
    else if (seen.kind === 'reply') this.#link(event, this.#call(seen.call));
    else if (seen.kind === 'visible') this.#onPart(seen.node, seen.effect, event);
    else if (seen.kind === 'step') {
      for (const part of [seen.input, ...seen.effects]) this.#onPart(seen.node, part, event);
    } else if ('changes' in seen) this.#onChanges(seen.changes, event);
    else if ('lost' in seen) this.#onChanges(seen.lost, event);
  }

  finish(): readonly TracedOrder[] {
    return [...this.#threads.values()].map(({ id, name, events, calls }) => {
      const all = new Set([events, ...calls].flat());
      return { id, name, events: [...all].sort((a, b) => a - b) };
    });
  }

  #onSent({ from, to, content }: Message, event: number): void {
    if (content.kind === 'request') this.#calls.set(content.web, this.#call(content.call));
    if (content.kind === 'command') {
      this.#calls.set(content.command, this.#call(content.call));
      this.#link(event, this.#call(content.call), this.#commandWords(content.command));
    } else if ('call' in content) this.#link(event, this.#call(content.call));
    else if (content.kind === 'relay') {
      const call = this.#call(content.web);
      this.#calls.set(`relay ${from} ${content.boot} ${content.exchange}`, call);
      this.#link(event, call);
    } else if (content.kind === 'ask') this.#onDelta(content.push, event);
    else if (content.kind === 'page') this.#onDelta(content.page, event);
    else this.#link(event, this.#calls.get(`relay ${to} ${content.boot} ${content.exchange}`));
  }

  /** An input or an effect. */
  #onPart(node: number, part: Input | Effect, event: number): void {
    if (part.kind === 'persist') {
      this.#onChanges([part], event);
      return;
    }
    const key = 'request' in part && typeof part.request === 'number' && `${node} ${part.request}`;
    if (key && part.kind === 'request') this.#calls.set(key, this.#call(part.web));
    if (key && part.kind === 'command') this.#calls.set(key, this.#call(part.command));
    const texts = this.#tracers.map((tracer) => tracer.details?.(part));
    // Only its response names the order that a request has created.
    if (part.kind === 'respond')
      texts.push(part.response.headers.find(([name]) => name === 'Location')?.[1]);
    this.#link(event, key ? this.#calls.get(key) : undefined, wordsOf(texts.join(' ')));
  }

  #onDelta(delta: Json, event: number): void {
    if (isJsonObject(delta)) this.#onRecords(decodeRecords(delta['records']), event);
  }

  /** Only a stored record can start an order, because a delta may be forged. */
  #onChanges(changes: readonly Changes[], event: number): void {
    const records = changes.flatMap((each) => each.records);
    for (const record of records) this.#adopt(record);
    this.#onRecords(records, event);
  }

  #onRecords(records: readonly StoredRecord[], event: number): void {
    const ids = records.map(({ id }) => id);
    this.#link(event, undefined, ids);
  }

  #adopt(record: StoredRecord): void {
    const part = this.#tracers.map((tracer) => tracer.partOfOrder?.(record)).find(Boolean);
    if (part === undefined || this.#owners.has(record.id)) return;
    const { order: id, name, uses, isResult } = part;
    const fresh: Thread = { id, name, events: [], calls: new Set(), isIssued: false };
    const thread = this.#threads.getOrInsert(id, fresh);
    thread.isIssued ||= isResult;
    for (const each of [record.id, ...uses]) {
      // What happens to a reused authorization no longer concerns a completed order.
      const others = this.#owners.get(each)?.filter(({ isIssued }) => !isIssued) ?? [];
      this.#owners.set(each, [...others, thread]);
    }
  }

  #link(event: number, call: Call | undefined, ids: readonly string[] = []): void {
    call?.push(event);
    for (const thread of ids.flatMap((id) => this.#owners.get(id) ?? [])) {
      if (call === undefined) thread.events.push(event);
      else thread.calls.add(call);
    }
  }

  #call(key: number | object): Call {
    return this.#calls.getOrInsert(key, []);
  }

  #commandWords(command: Command): readonly string[] {
    return wordsOf(this.#tracers.map((tracer) => tracer.commandDetails?.(command)).join(' '));
  }
}

function wordsOf(text: string): readonly string[] {
  return text.split(/[ /?]/);
}
