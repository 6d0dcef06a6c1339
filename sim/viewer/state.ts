// The viewer's UI state: the selection, search hits, hidden kinds and hovered item. Code that
// changes it must request a redraw.

import type { Diagram } from '../trace/diagram.ts';
import type { TracedOrder } from '../trace/orders.ts';

/** An event or a message, by its row. */
export type Item =
  | { readonly kind: 'event'; readonly row: number }
  | { readonly kind: 'message'; readonly row: number };

export interface State {
  readonly diagram: Diagram;
  /** Names of legend entries that are switched off. */
  readonly hidden: Set<string>;
  selected: Item | undefined;
  hovered: Item | undefined;
  /** The search results, in time order. */
  hits: readonly Item[];
  hit: number;
  /** The order that the selected item belongs to, with those of its items that are shown. */
  followed: { readonly order: TracedOrder; readonly items: readonly Item[] } | undefined;
}

export const SHAPES = {
  step: 'step',
  durable: 'durable',
  replayed: 'durable',
  visible: 'note',
  crash: 'crash',
  stop: 'crash',
  down: 'ink',
  start: 'start',
  disk: 'disk',
  mark: 'mark',
  note: 'note',
  call: 'request',
  reply: 'request',
  fault: 'cut',
  phase: 'good',
} as const;

/** Legend entries that are off by default. */
export const QUIET: readonly string[] = ['visible', 'note', 'mark'];

/** The colour variable of each kind of band. */
export const BAND_COLOURS: { readonly [kind: string]: string } = {
  crash: 'crash',
  pause: 'pause',
  'clock fault': 'clock',
  'disk fault': 'slow',
  restore: 'disk',
  'disk wipe': 'disk',
  clone: 'disk',
  'protocol change': 'cut',
  partition: 'cut',
  join: 'start',
  'bad link': 'link',
  'message fault': 'lost',
  reload: 'reload',
  client: 'request',
  operator: 'accent',
};

export function timeOf({ diagram }: State, { kind, row }: Item): number {
  return kind === 'event' ? diagram.events.atUs[row]! : diagram.messages.sentUs[row]!;
}

export function numberOf({ diagram }: State, { kind, row }: Item): number {
  return kind === 'event' ? diagram.events.number[row]! : diagram.messages.number[row]!;
}

/** When a message arrived or was lost, or the end of the run if it was still in flight. */
export function messageEndUs({ messages, endUs }: Diagram, row: number): number {
  const end = messages.endUs[row]!;
  return end < 0 ? endUs : end;
}

/** The text that describes an item. */
export function describeItem(
  { diagram }: State,
  { kind, row }: Item,
): {
  readonly who: string;
  readonly kind: string;
  readonly what: string;
  readonly details: string;
} {
  const { texts, lanes, events, messages, kinds } = diagram;
  if (kind === 'event') {
    return {
      who: lanes[events.lane[row]!] ?? '',
      kind: kinds[events.kind[row]!]!,
      what: texts[events.what[row]!]!,
      details: texts[events.details[row]!]!,
    };
  }
  const fate = (['in flight', 'delivered', 'lost'] as const)[messages.fate[row]!]!;
  const why = texts[messages.why[row]!]!;
  return {
    who: lanes[messages.from[row]!]!,
    kind: 'message',
    what: `${lanes[messages.from[row]!]} → ${lanes[messages.to[row]!]}  ${texts[messages.what[row]!]}`,
    details: why === '' ? fate : `${fate}: ${why}`,
  };
}
