// The visible part of the diagram: maps virtual time and lanes to pixels. The window is never
// empty, and stays within the run plus a margin.

import type { Diagram } from '../trace/diagram.ts';

export const GUTTER_PX = 64;
export const AXIS_PX = 34;
const NODE_ROW_PX = 84;
const CLIENT_ROW_PX = 28;
/** Rows shrink this far before the lanes scroll. */
const MIN_STRETCH = 0.4;
const SMALLEST_WINDOW_US = 20;

export class Viewport {
  readonly #diagram: Diagram;
  #width = 1;
  #height = 1;
  #top = 0;
  #minStretch = MIN_STRETCH;
  /** The lanes that were last brought into view. */
  focus: readonly number[] = [];
  fromUs = 0;
  toUs = 1;

  constructor(diagram: Diagram) {
    this.#diagram = diagram;
    this.fit();
  }

  resize(width: number, height: number): void {
    this.#width = Math.max(1, width - GUTTER_PX);
    this.#height = Math.max(1, height);
    this.scroll(0);
  }

  fit(): void {
    const marginUs = this.#diagram.endUs * 0.01 + SMALLEST_WINDOW_US;
    this.fromUs = -marginUs;
    this.toUs = this.#diagram.endUs + marginUs;
  }

  get usPerPx(): number {
    return (this.toUs - this.fromUs) / this.#width;
  }

  x(atUs: number): number {
    return GUTTER_PX + (atUs - this.fromUs) / this.usPerPx;
  }

  us(x: number): number {
    return this.fromUs + (x - GUTTER_PX) * this.usPerPx;
  }

  /** The y coordinate of a lane's center. */
  y(lane: number): number {
    const { nodeLanes } = this.#diagram;
    const stretch = this.#stretch();
    const nodes = Math.min(lane, nodeLanes) * NODE_ROW_PX;
    const clients = Math.max(0, lane - nodeLanes) * CLIENT_ROW_PX;
    const half = (lane < nodeLanes ? NODE_ROW_PX : CLIENT_ROW_PX) / 2;
    return AXIS_PX - this.#top + (nodes + clients + half) * stretch;
  }

  rowPx(lane: number): number {
    return (lane < this.#diagram.nodeLanes ? NODE_ROW_PX : CLIENT_ROW_PX) * this.#stretch();
  }

  zoom(factor: number, aroundX: number): void {
    const atUs = this.us(aroundX);
    const longest = this.#diagram.endUs * 1.04 + 2 * SMALLEST_WINDOW_US;
    const span = Math.min(
      longest,
      Math.max(SMALLEST_WINDOW_US, (this.toUs - this.fromUs) * factor),
    );
    const share = (atUs - this.fromUs) / (this.toUs - this.fromUs);
    this.#show(atUs - share * span, span);
  }

  pan(byPx: number): void {
    this.#show(this.fromUs + byPx * this.usPerPx, this.toUs - this.fromUs);
  }

  scroll(byPx: number): void {
    const max = Math.max(0, this.#contentPx() * this.#stretch() - this.#height + AXIS_PX);
    this.#top = Math.min(max, Math.max(0, this.#top + byPx));
  }

  /** Brings these lanes into view together, with lower rows if they are far apart. */
  showLanes(lanes: readonly number[]): void {
    const first = Math.min(...lanes);
    const last = Math.max(...lanes);
    const spanPx = (this.y(last) - this.y(first)) / this.#stretch();
    const roomPx = Math.max(1, this.#height - AXIS_PX - NODE_ROW_PX);
    this.#minStretch = Math.min(MIN_STRETCH, roomPx / spanPx);
    this.focus = lanes;
    this.scroll((this.y(first) + this.y(last) - this.#height - AXIS_PX) / 2);
  }

  /** Centers the view on a time, optionally with a new span. */
  goTo(atUs: number, spanUs: number = this.toUs - this.fromUs): void {
    this.#show(atUs - spanUs / 2, Math.max(SMALLEST_WINDOW_US, spanUs));
  }

  #show(fromUs: number, span: number): void {
    const marginUs = Math.max(this.#diagram.endUs * 0.02, span * 0.5);
    const first = -marginUs;
    const last = this.#diagram.endUs + marginUs - span;
    this.fromUs = Math.min(Math.max(fromUs, first), Math.max(first, last));
    this.toUs = this.fromUs + span;
  }

  #contentPx(): number {
    const { nodeLanes, lanes } = this.#diagram;
    return nodeLanes * NODE_ROW_PX + (lanes.length - nodeLanes) * CLIENT_ROW_PX;
  }

  /** Scales the lanes to fill the height. Many lanes scroll instead. */
  #stretch(): number {
    const stretch = (this.#height - AXIS_PX - 8) / Math.max(1, this.#contentPx());
    return Math.min(2.2, Math.max(this.#minStretch, stretch));
  }
}

/** Binary search for the index of the first value that is not less than `value`. */
export function firstAt(values: ArrayLike<number>, value: number): number {
  let low = 0;
  let high = values.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (values[middle]! < value) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Formats a time with the precision that `stepUs` calls for. */
export function clockText(atUs: number, stepUs: number): string {
  const sign = atUs < 0 ? '-' : '';
  const us = Math.abs(Math.round(atUs));
  const secs = Math.floor(us / 1_000_000);
  const pad = (value: number, width: number): string => String(value).padStart(width, '0');
  const base = `${sign}${Math.floor(secs / 3600)}:${pad(Math.floor(secs / 60) % 60, 2)}:${pad(secs % 60, 2)}`;
  if (stepUs >= 1_000_000) return base;
  const digits = stepUs >= 100_000 ? 1 : stepUs >= 1000 ? 3 : 6;
  return `${base}.${pad(us % 1_000_000, 6).slice(0, digits)}`;
}
