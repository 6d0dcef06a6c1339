// Builds the data for a run's space-time diagram as the run proceeds: lanes, events, messages,
// fault bands, outages and violations. The result is plain JSON, which sim/viewer draws. Columnar
// storage and a shared string pool keep 100,000 events small enough for one HTML page. A longer run
// is complete only within a window of events; the rest are counted in `omitted`.

import type { Result } from '../check/verdict.ts';
import { optionsText } from '../plan/options.ts';
import { CLIENTS, type Decision, type Endpoint, endUs, type Plan } from '../plan/plan.ts';
import { describeDecision, faultName } from '../plan/text.ts';
import type { Message } from '../world/message.ts';
import type { Observation, ObservationKind } from '../world/observation.ts';
import type { Diagnosis } from './diagnosis.ts';
import { contentText, describe } from './line.ts';
import { Orders, type TracedOrder } from './orders.ts';
import type { TraceSink } from './recorder.ts';
import type { Tracer } from './tracer.ts';

export interface Diagram {
  readonly title: string;
  readonly verdict: string;
  /** Name-value pairs shown next to the diagram. */
  readonly facts: readonly (readonly [name: string, value: string])[];
  /** `n0` …, then `c0` …. Global events have lane -1. */
  readonly lanes: readonly string[];
  readonly nodeLanes: number;
  readonly endUs: number;
  readonly phases: readonly { readonly name: string; readonly fromUs: number }[];
  readonly kinds: readonly string[];
  readonly texts: readonly string[];
  readonly events: EventColumns;
  readonly messages: MessageColumns;
  readonly orders: readonly TracedOrder[];
  readonly bands: readonly Band[];
  readonly outages: readonly Outage[];
  /** How many records differ between nodes, over the whole run. */
  readonly divergence: Series;
  /** Includes a crash of the core. The viewer opens at the first. */
  readonly violations: readonly Diagnosis[];
  /** The number of events dropped because there were too many. */
  readonly omitted: number;
  /** The numbers of the first and last event of the part that is complete. */
  readonly window: readonly [first: number, last: number];
}

/** A step function from time 0. Each count holds until the next. */
export interface Series {
  readonly atUs: number[];
  readonly count: number[];
}

export interface EventColumns {
  /** 1-based position in the trace. */
  readonly number: number[];
  readonly atUs: number[];
  readonly lane: number[];
  /** Index into `kinds`. */
  readonly kind: number[];
  /** Indexes into `texts`. */
  readonly what: number[];
  readonly details: number[];
}

export const FATES = ['in flight', 'delivered', 'lost'] as const;

export interface MessageColumns {
  readonly number: number[];
  readonly from: number[];
  readonly to: number[];
  readonly sentUs: number[];
  /** -1 if the message was still in flight at the end. */
  readonly endUs: number[];
  /** The number of the event that ended it, or -1. */
  readonly endNumber: number[];
  /** Index into `FATES`. */
  readonly fate: number[];
  /** 1 for messages between nodes. */
  readonly gossip: number[];
  readonly what: number[];
  readonly why: number[];
}

export interface Band {
  /** The fault's name, as in the summary. */
  readonly kind: string;
  readonly lanes: readonly number[];
  /** Only in a partition: the lanes of its second side. The others are side A. */
  readonly sideB?: readonly number[];
  readonly fromUs: number;
  readonly toUs: number;
  readonly label: string;
}

export interface Outage {
  readonly lane: number;
  readonly fromUs: number;
  readonly toUs: number;
  readonly why: string;
}

/** The size of the window. Outside it, only the kinds in ALWAYS are kept. */
const MAX_EVENTS = 200_000;
/** How much of the window follows the event that it has to show. */
const EVENTS_AFTER = 20_000;
const ALWAYS: ReadonlySet<ObservationKind> = new Set<ObservationKind>([
  ...(['start', 'crash', 'stop', 'disk', 'fault', 'phase', 'mark'] as const),
]);

export class DiagramBuilder {
  readonly #plan: Plan;
  readonly #tracers: readonly Tracer[];
  readonly #orders: Orders;
  readonly #kinds: string[] = [];
  readonly #texts = new Map<string, number>();
  readonly #events: EventColumns = {
    number: [],
    atUs: [],
    lane: [],
    kind: [],
    what: [],
    details: [],
  };
  readonly #messages: MessageColumns = {
    number: [],
    from: [],
    to: [],
    sentUs: [],
    endUs: [],
    endNumber: [],
    fate: [],
    gossip: [],
    what: [],
    why: [],
  };
  readonly #rows = new Map<number, number>();
  readonly #bands: Band[] = [];
  readonly #outages: Outage[] = [];
  readonly #downSince = new Map<number, { readonly atUs: number; readonly why: string }>();
  readonly #phases: { readonly name: string; readonly fromUs: number }[] = [];
  readonly #first: number;
  readonly #last: number;
  #omitted = 0;
  /** The operator and the clients of an outage come after the planned clients. */
  #clients: number;

  /** `focus` is the number of an event that the diagram must show, however long the run is. */
  constructor(plan: Plan, tracers: readonly Tracer[], focus = 0) {
    this.#plan = plan;
    this.#tracers = tracers;
    this.#orders = new Orders(tracers);
    this.#clients = plan.options.clients;
    this.#last = Math.max(MAX_EVENTS, focus + EVENTS_AFTER);
    this.#first = this.#last - MAX_EVENTS + 1;
  }

  /** Whether the event with this number is within the window. */
  covers(number: number): boolean {
    return number >= this.#first && number <= this.#last;
  }

  get sink(): TraceSink {
    return (seen, index) => this.#observe(seen, index + 1);
  }

  /** Call once the run has ended. */
  finish(
    result: Result,
    violations: readonly Diagnosis[],
    { facts, divergence }: Pick<Diagram, 'facts' | 'divergence'>,
  ): Diagram {
    const { options, seed } = this.#plan;
    const end = result.virtualUs;
    for (const [lane, { atUs, why }] of this.#downSince) {
      this.#outages.push({ lane, fromUs: atUs, toUs: end, why });
    }
    return {
      title: `seed ${seed}`,
      verdict: result.verdict,
      facts: [
        ...facts,
        ['events', String(result.events)],
        ['virtual time', `${Math.round(end / 1_000_000)} s`],
        ['trace hash', result.traceHash],
        ['options', optionsText(options)],
      ],
      lanes: [...names('n', options.nodes), ...names('c', this.#clients)],
      nodeLanes: options.nodes,
      endUs: end,
      phases: this.#phases,
      kinds: this.#kinds,
      texts: [...this.#texts.keys()],
      events: this.#events,
      messages: byNumber(this.#messages),
      orders: this.#orders.finish(),
      bands: this.#bands.map((band) => ({ ...band, toUs: Math.min(band.toUs, end) })),
      outages: this.#outages,
      divergence,
      violations,
      omitted: this.#omitted,
      window: [this.#first, Math.min(this.#last, result.events)],
    };
  }

  #observe(seen: Observation, number: number): void {
    if (!this.covers(number) && !ALWAYS.has(seen.kind)) {
      this.#omitted++;
      return;
    }
    this.#orders.observe(seen, number);
    switch (seen.kind) {
      case 'sent':
        this.#send(seen.message, seen.atUs, number);
        return;
      case 'delivered':
        this.#arrive(seen.message, seen.atUs, number, 'delivered', '');
        return;
      case 'dropped':
        this.#arrive(seen.message, seen.atUs, number, 'lost', seen.why);
        return;
      case 'crash':
      case 'stop':
        this.#downSince.set(seen.node, {
          atUs: seen.atUs,
          why: this.#describe(seen).what,
        });
        break;
      case 'start':
        this.#endOutage(seen.node, seen.atUs);
        break;
      case 'phase':
        this.#phases.push({ name: seen.phase, fromUs: seen.atUs });
        if (seen.phase === 'outage' || seen.phase === 'liveness') this.#endBands(seen.atUs);
        break;
      case 'fault':
        if (!seen.isOver) this.#begin(seen.decision, seen.atUs);
        break;
      default:
    }
    this.#add(seen, number);
  }

  #add(seen: Observation, number: number): void {
    const { kind, what, details } = this.#describe(seen);
    const events = this.#events;
    events.number.push(number);
    events.atUs.push(seen.atUs);
    events.lane.push(this.#laneOf(seen));
    events.kind.push(this.#kind(kind));
    events.what.push(this.#text(what));
    events.details.push(this.#text(details));
  }

  /** As in the trace, but in the words of the summary, which counts only planned crashes. */
  #describe(seen: Observation): { kind: string; what: string; details: string } {
    const { what, details } = describe(seen, this.#tracers);
    if (seen.kind === 'crash' && seen.cause) return { kind: 'down', what: seen.cause, details };
    return { kind: seen.kind, what: seen.kind === 'fault' ? faultName(what) : what, details };
  }

  #send({ id, from, to, content }: Message, atUs: number, number: number): void {
    const row = this.#messages;
    this.#rows.set(id, row.number.length);
    row.number.push(number);
    row.from.push(this.#laneOfEndpoint(from));
    row.to.push(this.#laneOfEndpoint(to));
    row.sentUs.push(atUs);
    row.endUs.push(-1);
    row.endNumber.push(-1);
    row.fate.push(FATES.indexOf('in flight'));
    row.gossip.push(from < CLIENTS && to < CLIENTS ? 1 : 0);
    row.what.push(this.#text(`m${id} ${contentText(content, this.#tracers)}`));
    row.why.push(this.#text(''));
  }

  /** Records a message's fate. A duplicate gets a row of its own. */
  #arrive(
    message: Message,
    atUs: number,
    endNumber: number,
    fate: (typeof FATES)[number],
    why: string,
  ): void {
    let at = this.#rows.get(message.id);
    if (at === undefined) return;
    const row = this.#messages;
    if (row.endUs[at] !== -1) {
      const sentUs = row.sentUs[at]!;
      const number = row.number[at]!;
      this.#send(message, sentUs, number);
      at = row.number.length - 1;
    }
    row.endUs[at] = atUs;
    row.endNumber[at] = endNumber;
    row.fate[at] = FATES.indexOf(fate);
    row.why[at] = this.#text(why);
  }

  #begin(decision: Decision, atUs: number): void {
    const { what, details } = describeDecision(decision);
    const lanes =
      decision.kind === 'partition'
        ? [...decision.from, ...decision.to]
        : decision.kind === 'link' || decision.kind === 'message'
          ? [decision.from, decision.to]
          : 'node' in decision
            ? [decision.node]
            : [];
    this.#bands.push({
      kind: faultName(decision.kind),
      lanes: lanes.map((end) => this.#laneOfEndpoint(end)),
      ...(decision.kind === 'partition' && { sideB: decision.to }),
      fromUs: atUs,
      toUs: Math.max(atUs, endUs(decision)),
      label: `${faultName(what)} ${details}`,
    });
  }

  /** Healing ends every fault, regardless of its planned duration. */
  #endBands(atUs: number): void {
    for (const [index, band] of this.#bands.entries()) {
      if (band.toUs > atUs) this.#bands[index] = { ...band, toUs: Math.max(band.fromUs, atUs) };
    }
  }

  #endOutage(lane: number, toUs: number): void {
    const since = this.#downSince.get(lane);
    if (since === undefined) return;
    this.#downSince.delete(lane);
    this.#outages.push({ lane, fromUs: since.atUs, toUs, why: since.why });
  }

  #laneOf(seen: Observation): number {
    if ('client' in seen && seen.client >= 0) return this.#laneOfEndpoint(CLIENTS + seen.client);
    if ('node' in seen) return seen.node;
    if (seen.kind !== 'fault') return -1;
    return 'node' in seen.decision ? seen.decision.node : -1;
  }

  #laneOfEndpoint(end: Endpoint): number {
    if (end < CLIENTS) return end;
    this.#clients = Math.max(this.#clients, end - CLIENTS + 1);
    return this.#plan.options.nodes + end - CLIENTS;
  }

  #kind(kind: string): number {
    const known = this.#kinds.indexOf(kind);
    return known >= 0 ? known : this.#kinds.push(kind) - 1;
  }

  #text(text: string): number {
    const known = this.#texts.get(text);
    if (known !== undefined) return known;
    this.#texts.set(text, this.#texts.size);
    return this.#texts.size - 1;
  }
}

/** Sorts the messages into send order, since duplicates were appended on arrival. */
function byNumber(columns: MessageColumns): MessageColumns {
  const order = columns.number.map((number, row) => ({ number, row }));
  order.sort((a, b) => a.number - b.number || a.row - b.row);
  const pairs = Object.entries(columns).map(([name, values]: [string, readonly number[]]) => {
    return [name, order.map(({ row }) => values[row])];
  });
  return Object.fromEntries(pairs) as MessageColumns;
}

function names(letter: string, count: number): readonly string[] {
  return Array.from({ length: count }, (_, index) => letter + index);
}
