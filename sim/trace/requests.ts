// Follows the requests of clients and operators through a run, to find the one that led to a
// violation. That is rarely the latest: gossip can mishandle a write minutes after its request.

import { type Dot, keyText, type StoredRecord } from '../../core/crdt/record.ts';
import type { Observed, Violation } from '../check/checker.ts';
import { isMergeAt } from '../check/writes.ts';
import { CLIENTS } from '../plan/plan.ts';
import type { Input } from '../world/types.ts';
import { commandText, replyText } from './line.ts';
import type { TraceSink } from './recorder.ts';
import type { Tracer } from './tracer.ts';

export interface TracedRequest {
  /** The number and time of the event that sent it. */
  readonly event: number;
  readonly atUs: number;
  readonly client: number;
  readonly node: number;
  /** `POST /acme/new-order`, or an admin command. */
  readonly text: string;
  /** The latest response that a node has produced for it, such as `400 badNonce`. */
  response?: string;
}

export class Requests {
  readonly #tracers: readonly Tracer[];
  /** By the object that the client created, which a forwarded request shares. */
  readonly #byPayload = new WeakMap<object, TracedRequest>();
  readonly #byCall = new Map<number, TracedRequest>();
  readonly #lastOfClient = new Map<string, TracedRequest>();
  /** By node and request number, until the response has left. */
  readonly #open: Map<number, TracedRequest>[] = [];
  /** The requests that each event sent, received or responded to. */
  readonly #byEvent = new Map<number, TracedRequest[]>();
  /** The last request that changed a record: so far, and as of each write. */
  readonly #byRecord = new Map<string, TracedRequest>();
  readonly #byWrite = new Map<string, TracedRequest | undefined>();

  constructor(tracers: readonly Tracer[]) {
    this.#tracers = tracers;
  }

  get sink(): TraceSink {
    return (seen, index) => {
      const event = index + 1;
      if (seen.kind === 'start') this.#open[seen.node] = new Map();
      else if (seen.kind === 'sent') this.#onSent(seen, event);
      else if (seen.kind === 'step') this.#onStep(seen, event);
      else if (seen.kind === 'reply') this.#link(event, this.#byCall.get(seen.call));
      else if (seen.kind === 'visible' && seen.effect.kind === 'respond') {
        const open = this.#open[seen.node]!;
        this.#link(event, open.get(seen.effect.request));
        open.delete(seen.effect.request);
      }
    };
  }

  /** Undefined if no request was involved, as in a fault of a timer or a handshake. */
  behind(violation: Violation): TracedRequest | undefined {
    const { deadline, write, isFinal, record = '', explanation } = violation;
    if (write !== undefined) return this.#byWrite.get(writeKey(record, write));
    const event = deadline === undefined ? violation.event : deadline.stuck?.event;
    const handled = isFinal || event === undefined ? [] : (this.#byEvent.get(event) ?? []);
    if (handled.length === 1) return handled[0];
    const named = handled.find(({ text }) => explanation.at(-1)?.includes(text));
    return named ?? handled.find((one) => refersTo(one, record)) ?? this.#byRecord.get(record);
  }

  /** `client` is such as `client 0`. */
  lastOf(client: string): TracedRequest | undefined {
    return this.#lastOfClient.get(client);
  }

  #onSent({ message: { from, to, content }, atUs }: Observed<'sent'>, event: number): void {
    if (content.kind !== 'request' && content.kind !== 'command') return;
    const isWeb = content.kind === 'request';
    const text = isWeb
      ? `${content.web.method} ${content.web.target}`
      : `command ${commandText(content.command, this.#tracers)}`;
    const request = { event, atUs, client: from - CLIENTS, node: to, text };
    this.#byPayload.set(isWeb ? content.web : content.command, request);
    this.#byCall.set(content.call, request);
    // A web request's `call` is the event before its message.
    this.#link(isWeb ? event - 1 : event, request);
    this.#lastOfClient.set(`client ${request.client}`, request);
  }

  #onStep(step: Observed<'step'>, event: number): void {
    const { node, input, effects } = step;
    const open = this.#open[node]!;
    const received = this.#receivedWith(input);
    if (received !== undefined && 'request' in input) open.set(input.request, received);
    if (input.kind === 'abandon') open.delete(input.request);
    this.#link(event, received);
    for (const [index, effect] of effects.entries()) {
      if (effect.kind === 'persist')
        this.#onWrite(effect.records, this.#writer(step, index, effect.records));
      const request = effect.kind === 'respond' && open.get(effect.request);
      if (!request) continue;
      request.response = replyText({ kind: 'response', response: effect.response });
      if (request !== received) this.#link(event, request);
    }
  }

  #receivedWith(input: Input): TracedRequest | undefined {
    if (input.kind === 'request') return this.#byPayload.get(input.web);
    return input.kind === 'command' ? this.#byPayload.get(input.command) : undefined;
  }

  /** The request on whose behalf the effect at `index` stores these records. */
  #writer(
    { node, input, effects }: Observed<'step'>,
    index: number,
    records: readonly StoredRecord[],
  ): TracedRequest | undefined {
    if (input.kind === 'tick' || isMergeAt(effects, index)) return undefined;
    if (input.kind === 'request' || input.kind === 'command') return this.#receivedWith(input);
    // The result of a validation or a signature belongs to the request that started that work.
    const work = this.#tracers.map((tracer) => tracer.record?.(input)).find(Boolean);
    if (work !== undefined) return this.#byRecord.get(work);
    // A request that had to wait either responds right after its write, or names the record.
    const open = this.#open[node]!;
    const next = effects
      .slice(index + 1)
      .find(({ kind }) => kind === 'respond' || kind === 'persist');
    if (next?.kind === 'respond') return open.get(next.request);
    return [...open.values()].find((one) => records.some((each) => refersTo(one, keyText(each))));
  }

  #onWrite(records: readonly StoredRecord[], writer: TracedRequest | undefined): void {
    for (const record of records) {
      const key = keyText(record);
      const write = writeKey(key, record.dot);
      if (this.#byWrite.has(write)) continue;
      if (writer !== undefined) this.#byRecord.set(key, writer);
      this.#byWrite.set(write, this.#byRecord.get(key));
    }
  }

  #link(event: number, request: TracedRequest | undefined): void {
    if (request) this.#byEvent.getOrInsert(event, []).push(request);
  }
}

function writeKey(record: string, { origin, seq }: Dot): string {
  return `${record} ${origin}:${seq}`;
}

/** `record` is `kind/id`. */
function refersTo({ text }: TracedRequest, record: string): boolean {
  return record !== '' && text.split(/[ /?]/).includes(record.slice(record.indexOf('/') + 1));
}
