// Draws a run as text: a lane of faults for each node and for the network, a row of the records that
// differ between nodes, and a legend. Nodes share a lane if there are too many, and where faults
// share a cell the rarest kind is shown, so that it is not hidden by a common one.
// Invariant: only the drawing depends on the cells. Every figure comes from the run itself.

import { type Decision, endUs, type Fault } from '../plan/plan.ts';
import { faultName } from '../plan/text.ts';
import type { Series } from '../trace/diagram.ts';
import type { Observation } from '../world/observation.ts';
import { countText, LABEL_WIDTH, listRow, numberText, row, TEXT_WIDTH } from './layout.ts';
import { type LaterPhase, TimeAxis } from './time-axis.ts';

type Kind = Fault['kind'] | 'stop' | 'remove';

const SYMBOLS: { readonly [K in Kind]: string } = {
  crash: 'X',
  stop: 'x',
  destroy: 'T',
  pause: 'Z',
  clock: 'C',
  disk: 'D',
  restore: 'R',
  empty: 'E',
  damage: 'd',
  clone: 'K',
  protocol: 'V',
  reload: 'c',
  join: 'J',
  remove: 'Q',
  return: 'B',
  partition: 'P',
  link: 'L',
  message: 'M',
};

const UP = '.';
const IMPAIRED = '~';
const CUT_OFF = '=';
const DOWN = '_';
const NOT_JOINED = '-';
const FAILED = '!';
const BARS = '.▁▂▃▄▅▆▇█';
const NETWORK = -1;
const MAX_LANES = 16;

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
  readonly #phases: LaterPhase[] = [];
  readonly #faults = new Map<Kind, Point[]>();
  readonly #impairments: Span[] = [];
  /** Partitions, on the lanes of the network and of the smaller side. */
  readonly #cuts: Span[] = [];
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
    if (seen.kind === 'start') this.#start(seen.node, atUs);
    if (seen.kind === 'phase' && seen.phase === 'outage') this.#heal('outage', atUs);
    if (seen.kind === 'phase' && seen.phase === 'liveness') this.#heal('recovery', atUs);
    if (seen.kind === 'crash' || seen.kind === 'stop') this.#down(seen.node, atUs);
    if (seen.kind === 'stop') this.#add('stop', seen.node, atUs);
    if (seen.kind !== 'mark') return;
    if (seen.name.startsWith('a node was removed')) this.#add('remove', seen.node, atUs);
  }

  /** The row of `divergence` ends with its last count. */
  lines(untilUs: number, divergence: Series, failure?: FailurePoint): readonly string[] {
    const lastCount = numberText(divergence.count.at(-1)!);
    const axis = new TimeAxis(this.#phases, untilUs, TEXT_WIDTH - lastCount.length);
    const peak = divergence.count.reduce((a, b) => Math.max(a, b));
    const bars = samplesOf(divergence, peak, axis).map(
      (count) => BARS[count && Math.ceil((count / peak) * (BARS.length - 1))]!,
    );
    const perLane = Math.ceil(this.#nodes / MAX_LANES);
    const lanes: string[] = [];
    for (let first = 0; first < this.#nodes; first += perLane) {
      const last = Math.min(first + perLane, this.#nodes) - 1;
      const name = first === last ? `n${first}` : `n${first}-n${last}`;
      const cells = this.#cells((lane) => lane >= first && lane <= last, axis, failure);
      lanes.push(`  ${name}`.padEnd(LABEL_WIDTH) + cells);
    }
    const network = this.#cells((lane) => lane === NETWORK, axis, failure);
    return [
      'Faults'.padEnd(LABEL_WIDTH) + axis.heading,
      ...lanes,
      '  network'.padEnd(LABEL_WIDTH) + network,
      'Diverged'.padEnd(LABEL_WIDTH) + axis.line(bars) + lastCount,
      ...row('', `records that differ between nodes (peak: ${numberText(peak)})`),
      ...this.#legend(failure !== undefined),
    ];
  }

  /** A join is drawn when the node starts, which needs no decision once the faults have ended. */
  #start(node: number, atUs: number): void {
    const span = this.#latest[node]!;
    if (this.#beforeJoin.includes(span)) this.#add('join', node, atUs);
    span.toUs = atUs;
  }

  /** A new phase ends every fault, regardless of its planned duration. */
  #heal(name: string, fromUs: number): void {
    this.#phases.push({ name, fromUs });
    for (const span of [...this.#impairments, ...this.#cuts])
      span.toUs = Math.min(span.toUs, fromUs);
  }

  #fault(decision: Decision, atUs: number): void {
    if (!Object.hasOwn(SYMBOLS, decision.kind) || decision.kind === 'join') return;
    const lane = 'node' in decision ? decision.node : NETWORK;
    const needsProcess = decision.kind === 'crash' || decision.kind === 'pause';
    if (needsProcess && this.#latest[lane]!.toUs > atUs) return;
    this.#add(decision.kind as Kind, lane, atUs);
    const span = { lane, fromUs: atUs, toUs: endUs(decision) };
    if (decision.kind === 'partition') {
      const { from, to } = decision;
      const side = from.length <= to.length ? from : to;
      this.#cuts.push(span, ...side.map((node) => ({ ...span, lane: node })));
    } else if ('forUs' in decision) this.#impairments.push(span);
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

  #cells(has: (lane: number) => boolean, axis: TimeAxis, failure?: FailurePoint): string {
    const cells = Array<string>(axis.cells).fill(UP);
    for (const [symbol, , spans] of this.#states()) {
      for (const { lane, fromUs, toUs } of spans) {
        if (has(lane)) cells.fill(symbol, axis.cellOf(fromUs), axis.cellOf(toUs - 1) + 1);
      }
    }
    const kinds = this.#commonestFirst();
    // These change the shape of the cluster, so they are drawn over the rest.
    const onTop = kinds.filter(([kind]) => kind === 'partition' || kind === 'join');
    for (const [kind, points] of [...kinds, ...onTop]) {
      for (const { lane, atUs } of points) if (has(lane)) cells[axis.cellOf(atUs)] = SYMBOLS[kind];
    }
    const failed = failure?.nodes.length === 0 ? [NETWORK] : failure?.nodes;
    if (failed?.some(has)) cells[axis.cellOf(failure!.atUs)] = FAILED;
    return axis.line(cells);
  }

  /** Each state is drawn over those before it. */
  #states(): readonly (readonly [symbol: string, name: string, spans: readonly Span[]])[] {
    const lasts = ({ fromUs, toUs }: Span): boolean => fromUs < toUs;
    return [
      [IMPAIRED, 'impaired', this.#impairments.filter(lasts)],
      [CUT_OFF, 'cut off', this.#cuts.filter(lasts)],
      [DOWN, 'down', this.#outages.filter(lasts)],
      [NOT_JOINED, 'not joined', this.#beforeJoin.filter(lasts)],
    ];
  }

  #legend(hasFailure: boolean): readonly string[] {
    const counts = this.#commonestFirst().map(([kind, { length }]) => {
      const many = kind === 'crash' ? 'crashes' : undefined;
      return `${SYMBOLS[kind]} ${countText(length, faultName(kind), many)}`;
    });
    const states = this.#states()
      .filter(([, , spans]) => spans.length > 0)
      .map(([symbol, name]) => `${symbol} ${name}`);
    if (hasFailure) states.push(`${FAILED} failure`);
    return [counts, states]
      .filter((items) => items.length > 0)
      .flatMap((items, index) => listRow(index === 0 ? 'Legend' : '', items, '  '));
  }
}

/**
 * The count at the end of each cell, or the peak of the run. With the highest count of each cell,
 * writes that take milliseconds to replicate would hide that the nodes have converged.
 */
function samplesOf({ atUs, count }: Series, peak: number, axis: TimeAxis): readonly number[] {
  const samples = Array<number>(axis.cells);
  for (const [at, fromUs] of atUs.entries()) samples.fill(count[at]!, axis.cellOf(fromUs));
  samples[axis.cellOf(atUs[count.indexOf(peak)]!)] = peak;
  return samples;
}
