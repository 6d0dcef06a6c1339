// Draws the space-time diagram on a canvas: lanes, bands, messages, events and violations. When
// messages between two lanes, or events of one kind on a lane, fall on the same pixel, only one is
// drawn, so the amount of drawing depends on the window's width rather than the run's length. It
// never modifies the state.

import type { Diagram } from '../trace/diagram.ts';
import { arrowHead, type Colours, cross, fitText, hatch, stripes, symbol } from './shapes.ts';
import { BAND_COLOURS, type Item, messageEndUs, type State } from './state.ts';
import { AXIS_PX, clockText, firstAt, GUTTER_PX, type Viewport } from './viewport.ts';

/** A lower row has no room for its lane's name. */
const NAME_PX = 11;
const LABEL_PX = 13;
/** A lower row has no room for a fault's label below its events. */
const LABELLED_ROW_PX = 34;
/** With more messages in view, their names would only clutter it. */
const MAX_LABELS = 40;
const LOUD: ReadonlySet<string> = new Set(['crash', 'stop', 'down', 'start', 'disk', 'fault']);
/** Round intervals for the grid lines. */
const STEPS_US: readonly number[] = [
  ...[1, 2, 5, 10, 20, 50, 100, 200, 500].flatMap((count) => [count, count * 1e3]),
  ...[0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1200, 1800].map((secs) => secs * 1e6),
  ...[1, 2, 6, 12, 24, 48, 120, 240, 480, 960].map((hours) => hours * 3.6e9),
].sort((a, b) => a - b);

export function drawPicture(
  pen: CanvasRenderingContext2D,
  size: { readonly width: number; readonly height: number },
  state: State,
  view: Viewport,
  colours: Colours,
): void {
  pen.clearRect(0, 0, size.width, size.height);
  pen.save();
  pen.beginPath();
  pen.rect(GUTTER_PX, AXIS_PX, size.width - GUTTER_PX, size.height - AXIS_PX);
  pen.clip();
  drawPhases(pen, size, state, view, colours);
  drawGrid(pen, size, view, colours);
  const labels = drawBands(pen, state, view, colours);
  drawLanes(pen, size, state, view, colours);
  drawMessages(pen, state, view, colours);
  drawEvents(pen, state, view, colours);
  drawOrder(pen, size, state, view, colours);
  labelBands(pen, labels, view, colours);
  drawViolations(pen, size, state, view, colours);
  for (const item of state.hits.length > 400 ? [] : state.hits)
    ring(pen, state, view, item, colours('hit'), 2);
  if (state.selected !== undefined) ring(pen, state, view, state.selected, colours('accent'), 3);
  if (state.hovered !== undefined) ring(pen, state, view, state.hovered, colours('ink'), 1.5);
  pen.restore();
  drawAxis(pen, size, view, colours);
  drawNames(pen, size, state, view, colours);
}

export function drawPhases(
  pen: CanvasRenderingContext2D,
  { height }: { readonly height: number },
  { diagram }: State,
  view: Viewport,
  colours: Colours,
): void {
  const healed = diagram.phases.find(({ name }) => name === 'liveness');
  if (healed === undefined) return;
  const from = view.x(healed.fromUs);
  const to = view.x(diagram.endUs);
  pen.fillStyle = colours('phase');
  pen.fillRect(from, 0, to - from, height);
  pen.fillStyle = colours('good');
  pen.fillRect(from, 0, 1, height);
}

export function drawGrid(
  pen: CanvasRenderingContext2D,
  { height }: { readonly height: number },
  view: Viewport,
  colours: Colours,
): void {
  pen.fillStyle = colours('line');
  for (const atUs of ticks(view)) pen.fillRect(Math.round(view.x(atUs)), 0, 1, height);
}

function ticks(view: Viewport): readonly number[] {
  const step = tickUs(view);
  const found: number[] = [];
  for (let at = Math.ceil(view.fromUs / step) * step; at <= view.toUs; at += step) found.push(at);
  return found;
}

function tickUs(view: Viewport): number {
  const minUs = view.usPerPx * 110;
  return (
    STEPS_US.find((step) => step >= minUs) ?? STEPS_US.at(-1)! * Math.ceil(minUs / STEPS_US.at(-1)!)
  );
}

interface BandLabel {
  readonly lane: number;
  readonly left: number;
  readonly right: number;
  readonly text: string;
  readonly colour: string;
}

/** Returns the labels of the bands in view, which must be drawn over the messages. */
function drawBands(
  pen: CanvasRenderingContext2D,
  { diagram, hidden }: State,
  view: Viewport,
  colours: Colours,
): readonly BandLabel[] {
  pen.lineJoin = 'round';
  for (const { lane, fromUs, toUs } of diagram.outages) {
    const left = view.x(fromUs);
    const right = view.x(toUs);
    if (right < GUTTER_PX || left > 1e5) continue;
    hatch(
      pen,
      left,
      view.y(lane) - view.rowPx(lane) * 0.36,
      right,
      view.rowPx(lane) * 0.72,
      colours('crash'),
    );
  }
  const labels: BandLabel[] = [];
  for (const band of diagram.bands) {
    if (hidden.has(band.kind) || band.kind === 'client') continue;
    const left = view.x(band.fromUs);
    const right = Math.max(view.x(band.toUs), view.x(band.fromUs) + 2);
    if (right < GUTTER_PX || left > pen.canvas.width) continue;
    const colour = colours(BAND_COLOURS[band.kind] ?? 'muted');
    for (const lane of band.lanes) {
      const row = view.rowPx(lane);
      const top = view.y(lane) - row * 0.42;
      pen.fillStyle = colour;
      const side = band.sideB && (band.sideB.includes(lane) ? 'B' : 'A');
      if (side === 'B') {
        pen.globalAlpha = 0.3;
        stripes(pen, left, top, right - left, row * 0.84);
      } else {
        pen.globalAlpha = band.kind === 'crash' ? 0.1 : 0.17;
        pen.fillRect(left, top, right - left, row * 0.84);
      }
      pen.globalAlpha = 0.9;
      pen.fillRect(left, top, right - left, 3);
      pen.globalAlpha = 1;
      const text = side === undefined ? band.label : `side ${side} of ${band.label}`;
      labels.push({ lane, left: Math.max(left, GUTTER_PX), right, text, colour });
    }
  }
  return labels;
}

/** Below the lane's events, on a plain background. A label starts after the previous one. */
function labelBands(
  pen: CanvasRenderingContext2D,
  labels: readonly BandLabel[],
  view: Viewport,
  colours: Colours,
): void {
  pen.font = '11px system-ui';
  pen.textAlign = 'left';
  const taken = new Map<number, number>();
  for (const { lane, left, right, text: whole, colour } of labels) {
    const from = Math.max(left, taken.get(lane) ?? 0);
    const text = fitText(pen, whole, Math.min(right, view.x(view.toUs)) - from - 6);
    if (text === '' || view.rowPx(lane) < LABELLED_ROW_PX) continue;
    const width = pen.measureText(text).width + 6;
    const top = view.y(lane) + Math.max(10, view.rowPx(lane) * 0.42 - LABEL_PX);
    pen.fillStyle = colours('surface');
    pen.fillRect(from, top, width, LABEL_PX);
    pen.fillStyle = colour;
    pen.fillText(text, from + 3, top + 10);
    taken.set(lane, from + width + 4);
  }
}

function drawLanes(
  pen: CanvasRenderingContext2D,
  { width }: { readonly width: number },
  { diagram }: State,
  view: Viewport,
  colours: Colours,
): void {
  for (let lane = 0; lane < diagram.lanes.length; lane++) {
    const y = Math.round(view.y(lane));
    pen.fillStyle = colours('lane');
    pen.fillRect(GUTTER_PX, y, width, lane < diagram.nodeLanes ? 2 : 1);
  }
  // Erase the lane's line while the node is down.
  for (const { lane, fromUs, toUs } of diagram.outages) {
    const left = view.x(fromUs);
    const right = view.x(toUs);
    pen.fillStyle = colours('surface');
    pen.fillRect(left, Math.round(view.y(lane)) - 1, right - left, 4);
  }
}

function drawMessages(
  pen: CanvasRenderingContext2D,
  state: State,
  view: Viewport,
  colours: Colours,
): void {
  const { messages, lanes } = state.diagram;
  const last = new Map<number, number>();
  const drawn: number[] = [];
  // When zoomed out, messages fade to a background texture behind the faults.
  const isFar = view.usPerPx > 50_000;
  const alpha = isFar ? 0.13 : view.usPerPx > 10_000 ? 0.32 : 0.75;
  const fromUs = view.fromUs;
  const toUs = view.toUs;
  const end = firstAt(messages.sentUs, toUs);
  for (let row = firstAt(messages.sentUs, fromUs - longestUs(state.diagram)); row < end; row++) {
    if (isHiddenMessage(state, row)) continue;
    const endUs = messageEndUs(state.diagram, row);
    if (endUs < fromUs) continue;
    const isLost = messages.fate[row] === 2;
    const x = view.x(messages.sentUs[row]!);
    const pair = (messages.from[row]! * lanes.length + messages.to[row]!) * 2 + (isLost ? 1 : 0);
    const before = last.get(pair);
    if (before !== undefined && x - before < (isLost ? 1.2 : isFar ? 7 : 2.4)) continue;
    last.set(pair, x);
    const colour = colours(messageColour(messages, row));
    arrow(pen, state, view, row, colour, isLost ? Math.max(alpha, 0.55) : alpha);
    drawn.push(row);
  }
  if (drawn.length <= MAX_LABELS) labelMessages(pen, state, view, drawn, colours);
}

/** Names each message beside its arrow, where there is room. Later ones take precedence. */
function labelMessages(
  pen: CanvasRenderingContext2D,
  { diagram }: State,
  view: Viewport,
  rows: readonly number[],
  colours: Colours,
): void {
  const { messages, texts, violations } = diagram;
  const taken: { readonly x: number; readonly y: number; readonly width: number }[] = [];
  pen.textAlign = 'left';
  for (const row of [...rows].reverse()) {
    const request = violations.find((one) => one.request?.event === messages.number[row])?.request;
    pen.font = `${request ? 650 : 400} 11px system-ui`;
    const text = fitText(
      pen,
      request?.text ?? texts[messages.what[row]!]!.replace(/^m\d+ /, ''),
      220,
    );
    const { width } = pen.measureText(text);
    const fromY = view.y(messages.from[row]!);
    const toY = view.y(messages.to[row]!);
    const share = Math.min(0.5, 24 / Math.abs(toY - fromY));
    const sentUs = messages.sentUs[row]!;
    const x = Math.min(
      view.x(sentUs + share * (messageEndUs(diagram, row) - sentUs)) + 6,
      view.x(view.toUs) - width,
    );
    const y = fromY + share * (toY - fromY) + 4;
    const overlaps = taken.some(
      (one) => Math.abs(one.y - y) < 12 && x < one.x + one.width && one.x < x + width,
    );
    if (overlaps || x < GUTTER_PX) continue;
    taken.push({ x, y, width });
    pen.fillStyle = colours(request ? 'bad' : 'muted');
    pen.fillText(text, x, y);
  }
}

export function isHiddenMessage({ diagram, hidden }: State, row: number): boolean {
  const { messages } = diagram;
  if (hidden.has('lost') && messages.fate[row] === 2) return true;
  return hidden.has(messages.gossip[row] === 1 ? 'gossip' : 'request');
}

let longest: { readonly of: Diagram; readonly us: number } | undefined;

/** The longest message latency: how far before the window a visible message may start. */
export function longestUs(diagram: Diagram): number {
  if (longest?.of === diagram) return longest.us;
  let us = 0;
  for (let row = 0; row < diagram.messages.sentUs.length; row++) {
    const { sentUs, endUs } = diagram.messages;
    if (endUs[row]! >= 0) us = Math.max(us, endUs[row]! - sentUs[row]!);
  }
  longest = { of: diagram, us };
  return us;
}

function arrow(
  pen: CanvasRenderingContext2D,
  { diagram }: State,
  view: Viewport,
  row: number,
  colour: string,
  alpha: number,
): void {
  const { messages } = diagram;
  const isLost = messages.fate[row] === 2;
  const x1 = view.x(messages.sentUs[row]!);
  const y1 = view.y(messages.from[row]!);
  let x2 = view.x(messageEndUs(diagram, row));
  let y2 = view.y(messages.to[row]!);
  if (isLost) {
    // A lost message's line stops short of the destination lane.
    const share = 0.62;
    [x2, y2] = [x1 + (x2 - x1) * share, y1 + (y2 - y1) * share];
  }
  pen.globalAlpha = alpha;
  pen.strokeStyle = colour;
  pen.lineWidth = isLost ? 1.4 : 1.1;
  pen.setLineDash(isLost || messages.fate[row] === 0 ? [4, 3] : []);
  pen.beginPath();
  pen.moveTo(x1, y1);
  pen.lineTo(x2, y2);
  pen.stroke();
  pen.setLineDash([]);
  pen.globalAlpha = 1;
  if (isLost) cross(pen, x2, y2, 3.5, colour);
  else if (Math.hypot(x2 - x1, y2 - y1) > 14 && alpha > 0.5) arrowHead(pen, x1, y1, x2, y2, colour);
}

function drawEvents(
  pen: CanvasRenderingContext2D,
  { diagram, hidden }: State,
  view: Viewport,
  colours: Colours,
): void {
  const { events, kinds } = diagram;
  const end = firstAt(events.atUs, view.toUs);
  const last = new Map<number, number>();
  for (let row = firstAt(events.atUs, view.fromUs); row < end; row++) {
    const lane = events.lane[row]!;
    const kind = kinds[events.kind[row]!]!;
    if (lane < 0 || hidden.has(kind)) continue;
    const x = view.x(events.atUs[row]!);
    const key = lane * 32 + events.kind[row]!;
    const isFar = view.usPerPx > 50_000;
    const apartPx = LOUD.has(kind) ? 0 : isFar && kind !== 'step' ? 7 : 2;
    if (x - (last.get(key) ?? -99) < apartPx) continue;
    last.set(key, x);
    symbol(pen, kind, x, view.y(lane), colours, isFar);
  }
}

/** Fades the picture, and draws the followed order over it. */
function drawOrder(
  pen: CanvasRenderingContext2D,
  { width, height }: { readonly width: number; readonly height: number },
  state: State,
  view: Viewport,
  colours: Colours,
): void {
  if (state.followed === undefined) return;
  pen.globalAlpha = 0.55;
  pen.fillStyle = colours('surface');
  pen.fillRect(0, 0, width, height);
  pen.globalAlpha = 1;
  const { events, messages, kinds } = state.diagram;
  for (const { kind, row } of state.followed.items) {
    if (kind === 'message') {
      arrow(pen, state, view, row, colours(messageColour(messages, row)), 1);
      continue;
    }
    const [x, y] = [view.x(events.atUs[row]!), view.y(events.lane[row]!)];
    symbol(pen, kinds[events.kind[row]!]!, x, y, colours, false);
  }
}

function messageColour({ fate, gossip }: Diagram['messages'], row: number): string {
  return fate[row] === 2 ? 'lost' : gossip[row] === 1 ? 'gossip' : 'request';
}

function drawViolations(
  pen: CanvasRenderingContext2D,
  { height }: { readonly height: number },
  { diagram }: State,
  view: Viewport,
  colours: Colours,
): void {
  const colour = colours('bad');
  for (const { atUs, nodes } of diagram.violations) {
    const x = view.x(atUs);
    pen.fillStyle = colour;
    pen.globalAlpha = 0.85;
    pen.fillRect(x - 1, AXIS_PX, 2, height);
    pen.globalAlpha = 0.22;
    for (const node of nodes) {
      pen.beginPath();
      pen.arc(x, view.y(node), 20, 0, 2 * Math.PI);
      pen.fill();
    }
    pen.globalAlpha = 1;
    for (const node of nodes) {
      pen.strokeStyle = colour;
      pen.lineWidth = 2;
      pen.beginPath();
      pen.arc(x, view.y(node), 11, 0, 2 * Math.PI);
      pen.stroke();
    }
  }
}

function ring(
  pen: CanvasRenderingContext2D,
  state: State,
  view: Viewport,
  item: Item,
  colour: string,
  width: number,
): void {
  pen.strokeStyle = colour;
  pen.lineWidth = width;
  if (item.kind === 'message') {
    arrow(pen, state, view, item.row, colour, 1);
    return;
  }
  const lane = state.diagram.events.lane[item.row]!;
  const x = view.x(state.diagram.events.atUs[item.row]!);
  pen.beginPath();
  if (lane < 0) pen.rect(x - 2, AXIS_PX + 2, 4, 14);
  else pen.arc(x, view.y(lane), 8, 0, 2 * Math.PI);
  pen.stroke();
}

function drawAxis(
  pen: CanvasRenderingContext2D,
  { width }: { readonly width: number },
  view: Viewport,
  colours: Colours,
): void {
  pen.fillStyle = colours('page');
  pen.fillRect(0, 0, width, AXIS_PX);
  pen.fillStyle = colours('line');
  pen.fillRect(0, AXIS_PX - 1, width, 1);
  pen.fillStyle = colours('muted');
  pen.font = '11px system-ui';
  pen.textAlign = 'center';
  const step = tickUs(view);
  for (const atUs of ticks(view)) {
    const x = view.x(atUs);
    if (x > GUTTER_PX + 20) pen.fillText(clockText(atUs, step), x, AXIS_PX - 12);
  }
}

function drawNames(
  pen: CanvasRenderingContext2D,
  { height }: { readonly height: number },
  { diagram }: State,
  view: Viewport,
  colours: Colours,
): void {
  pen.fillStyle = colours('surface');
  pen.fillRect(0, AXIS_PX, GUTTER_PX, height);
  pen.fillStyle = colours('line');
  pen.fillRect(GUTTER_PX - 1, AXIS_PX, 1, height);
  pen.textAlign = 'right';
  for (const [lane, name] of diagram.lanes.entries()) {
    const y = view.y(lane);
    const hasFocus = view.focus.includes(lane);
    if (y < AXIS_PX + 6 || (view.rowPx(lane) < NAME_PX && !hasFocus)) continue;
    const isNode = lane < diagram.nodeLanes;
    pen.font = isNode ? '650 14px system-ui' : '12px system-ui';
    pen.fillStyle = colours(hasFocus ? 'accent' : isNode ? 'ink' : 'muted');
    pen.fillText(name, GUTTER_PX - 14, y + 5);
  }
}
