// Draws the faults of a run as text: one lane for each node and one for the network, with a legend
// that counts them. Its size does not depend on the run. Nodes share a lane if there are too many,
// and where faults share a cell the rarest kind is shown, so that it is not hidden by a common one.

import { SECOND } from '../lib/clock.ts';
import { type Decision, endUs, type Fault } from '../plan/plan.ts';
import { durationText } from '../plan/text.ts';
import type { Observation } from '../world/observation.ts';
import { countText, LABEL_WIDTH, listRow, TEXT_WIDTH } from './layout.ts';

type Kind = Fault['kind'] | 'stop' | 'remove';

const KINDS: { readonly [K in Kind]: readonly [symbol: string, one: string, many?: string] } = {
  crash: ['X', 'crash', 'crashes'],
  stop: ['x', 'exit'],
  destroy: ['T', 'destroyed machine'],
  pause: ['Z', 'pause'],
  clock: ['C', 'clock fault'],
  disk: ['D', 'disk fault'],
  restore: ['R', 'restore'],
  empty: ['E', 'disk wipe'],
  damage: ['d', 'lost record'],
  clone: ['K', 'clone'],
  reload: ['c', 'reload'],
  join: ['J', 'join'],
  remove: ['Q', 'removal'],
  return: ['B', 'return'],
  partition: ['P', 'partition'],
  link: ['L', 'bad link'],
  message: ['M', 'message fault'],
};

const UP = '.';
const IMPAIRED = '~';
const DOWN = '_';
const NOT_JOINED = '-';
const FAILED = '!';
const NETWORK = -1;

interface Span {
  readonly lane: number;
  readonly fromUs: number;
  toUs: number;
}

interface Point {
  readonly lane: number;
  readonly atUs: number;
}

/** Where the first violation was found. */
export interface FailurePoint {
  readonly nodes: readonly number[];
  readonly atUs: number;
}

export class Timeline {
  readonly #nodes: number;
  readonly #faults = new Map<Kind, Point[]>();
  readonly #impairments: Span[] = [];
  readonly #outages: Span[] = [];
  /** For each node that joins later, the time before its first start. */
  readonly #beforeJoin: Span[] = [];
  /** The latest span in which each node was not running. The first lasts until its first start. */
  readonly #latest: Span[] = [];

  constructor(nodes: number, isJoiner: (node: number) => boolean = () => false) {
    this.#nodes = nodes;
    for (let node = 0; node < nodes; node++) {
      this.#down(node, 0, isJoiner(node) ? this.#beforeJoin : this.#outages);
    }
  }

  observe(seen: Observation): void {
    const { atUs } = seen;
    if (seen.kind === 'fault' && !seen.isOver) this.#fault(seen.decision, atUs);
    if (seen.kind === 'start') this.#latest[seen.node]!.toUs = atUs;
    if (seen.kind === 'crash' || seen.kind === 'stop') this.#down(seen.node, atUs);
    if (seen.kind === 'stop') this.#add('stop', seen.node, atUs);
    if (seen.kind === 'mark' && seen.name.startsWith('a node was removed')) {
      this.#add('remove', seen.node, atUs);
    }
  }

  /** The time from 0 to `untilUs`, in at most `height` lines if that leaves a lane for nodes. */
  lines(untilUs: number, height: number, failure?: FailurePoint): readonly string[] {
    const shown = failure !== undefined && failure.atUs <= untilUs ? failure : undefined;
    const legend = this.#legend(shown !== undefined);
    const perLane = Math.ceil(this.#nodes / Math.max(1, height - legend.length - 2));
    const lanes: string[] = [];
    for (let first = 0; first < this.#nodes; first += perLane) {
      const last = Math.min(first + perLane, this.#nodes) - 1;
      const name = first === last ? `n${first}` : `n${first}-n${last}`;
      const cells = this.#cells((lane) => lane >= first && lane <= last, untilUs, shown);
      lanes.push(`  ${name}`.padEnd(LABEL_WIDTH) + cells);
    }
    const network = this.#cells((lane) => lane === NETWORK, untilUs, shown);
    return [
      'Faults'.padEnd(LABEL_WIDTH) + axis(untilUs),
      ...lanes,
      '  network'.padEnd(LABEL_WIDTH) + network,
      ...legend,
    ];
  }

  #fault(decision: Decision, atUs: number): void {
    if (!Object.hasOwn(KINDS, decision.kind)) return;
    const lane = 'node' in decision ? decision.node : NETWORK;
    const needsProcess = decision.kind === 'crash' || decision.kind === 'pause';
    if (needsProcess && this.#latest[lane]!.toUs > atUs) return;
    this.#add(decision.kind as Kind, lane, atUs);
    if ('forUs' in decision) this.#impairments.push({ lane, fromUs: atUs, toUs: endUs(decision) });
  }

  #add(kind: Kind, lane: number, atUs: number): void {
    if (!this.#faults.has(kind)) this.#faults.set(kind, []);
    this.#faults.get(kind)!.push({ lane, atUs });
  }

  #down(lane: number, fromUs: number, spans: Span[] = this.#outages): void {
    this.#latest[lane] = { lane, fromUs, toUs: Number.POSITIVE_INFINITY };
    spans.push(this.#latest[lane]);
  }

  #commonestFirst(): readonly (readonly [Kind, readonly Point[]])[] {
    return [...this.#faults].sort(([, a], [, b]) => b.length - a.length);
  }

  #cells(has: (lane: number) => boolean, untilUs: number, failure?: FailurePoint): string {
    const cells = Array<string>(TEXT_WIDTH).fill(UP);
    const cellOf = (atUs: number): number => {
      return Math.min(TEXT_WIDTH - 1, Math.floor((atUs * TEXT_WIDTH) / Math.max(1, untilUs)));
    };
    const paint = (spans: readonly Span[], symbol: string): void => {
      for (const { lane, fromUs, toUs } of spans) {
        const isShown = has(lane) && fromUs < Math.min(toUs, untilUs);
        if (isShown) cells.fill(symbol, cellOf(fromUs), cellOf(toUs) + 1);
      }
    };
    paint(this.#impairments, IMPAIRED);
    paint(this.#beforeJoin, NOT_JOINED);
    paint(this.#outages, DOWN);
    for (const [kind, points] of this.#commonestFirst()) {
      for (const { lane, atUs } of points) if (has(lane)) cells[cellOf(atUs)] = KINDS[kind][0];
    }
    const failed = failure?.nodes.length === 0 ? [NETWORK] : failure?.nodes;
    if (failed?.some(has)) cells[cellOf(failure!.atUs)] = FAILED;
    return cells.join('');
  }

  #legend(hasFailure: boolean): readonly string[] {
    const counts = this.#commonestFirst().map(([kind, { length }]) => {
      const [symbol, one, many] = KINDS[kind];
      return `${symbol} ${countText(length, one, many)}`;
    });
    const states =
      counts.length === 0 ? ['no faults injected'] : [`${DOWN} down`, `${IMPAIRED} impaired`];
    if (this.#beforeJoin.length > 0) states.push(`${NOT_JOINED} not joined`);
    return listRow('', [...counts, ...states, ...(hasFailure ? [`${FAILED} failure`] : [])], '  ');
  }
}

/** A duration cut to its two largest units, such as `4d12h`. */
export function roughDuration(us: number): string {
  const roundedUs = us < 10 * SECOND ? us : us - (us % SECOND);
  const [first = '', second = ''] = durationText(roundedUs).match(/\d+[a-z]+/g) ?? [];
  if (/^\d+s$/.test(first)) return `${Math.floor(roundedUs / (SECOND / 10)) / 10}s`;
  return /[mu]s$/.test(first) ? first : first + second;
}

function axis(untilUs: number): string {
  const half = TEXT_WIDTH / 2;
  const middle = `|${roughDuration(Math.floor(untilUs / 2))}`;
  const end = `${roughDuration(untilUs)}|`;
  return '|0s'.padEnd(half) + middle + end.padStart(half - middle.length);
}
