// The viewer's entry point: reads the diagram from the page and wires up the pointer, wheel,
// keyboard and search box. It redraws at most once per frame.

import type { Diagnosis } from '../trace/diagnosis.ts';
import type { Diagram } from '../trace/diagram.ts';
import type { TracedOrder } from '../trace/orders.ts';
import type { TracedRequest } from '../trace/requests.ts';
import { drawChart } from './chart.ts';
import { drawPicture } from './draw.ts';
import { itemAt, itemsOf, numbered, ordersOf, search } from './find.ts';
import { drawOverview, overviewUs } from './overview.ts';
import {
  byId,
  element,
  type PanelHost,
  quietKinds,
  showLegend,
  showRunDetails,
  showSelected,
  showViolations,
} from './panel.ts';
import { describeItem, type Item, type State, timeOf } from './state.ts';
import { AXIS_PX, clockText, Viewport } from './viewport.ts';

/** The page shows this much time before an event, or more on a slow network. */
const MIN_LEAD_US = 2000;
const MAX_LEAD_US = 100_000;

const diagram = JSON.parse(byId('diagram').textContent!) as Diagram;
const state: State = {
  diagram,
  hidden: quietKinds(),
  selected: undefined,
  hovered: undefined,
  hits: [],
  hit: -1,
  followed: undefined,
};
const view = new Viewport(diagram);
const picture = byId<HTMLCanvasElement>('picture');
const chart = byId<HTMLCanvasElement>('chart');
const overview = byId<HTMLCanvasElement>('overview');
const tip = byId('tip');
const colourCache = new Map<string, string>();
let isDrawPlanned = false;
let shownViolation = -1;

/** Looks up a color in the page's CSS custom properties. */
function colours(name: string): string {
  let colour = colourCache.get(name);
  if (colour === undefined) {
    colour = getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim();
    colourCache.set(name, colour);
  }
  return colour;
}

function redraw(): void {
  if (isDrawPlanned) return;
  isDrawPlanned = true;
  requestAnimationFrame(() => {
    isDrawPlanned = false;
    paint(picture, (pen, size) => {
      view.resize(size.width, size.height);
      drawPicture(pen, size, state, view, colours);
    });
    paint(chart, (pen, size) => drawChart(pen, size, state, view, colours));
    paint(overview, (pen, size) => drawOverview(pen, size, state, view, colours));
  });
}

/** Draws in CSS pixels on a canvas that has the screen's resolution. */
function paint(
  canvas: HTMLCanvasElement,
  draw: (pen: CanvasRenderingContext2D, size: { width: number; height: number }) => void,
): void {
  const { clientWidth: width, clientHeight: height } = canvas;
  const scale = window.devicePixelRatio || 1;
  const wide = Math.round(width * scale);
  const tall = Math.round(height * scale);
  if (canvas.width !== wide || canvas.height !== tall) [canvas.width, canvas.height] = [wide, tall];
  const pen = canvas.getContext('2d')!;
  pen.setTransform(scale, 0, 0, scale, 0, 0);
  draw(pen, { width, height });
}

const host: PanelHost = {
  choose: (item) => {
    choose(item, state.followed !== undefined);
    const atUs = timeOf(state, item);
    if (atUs < view.fromUs || atUs > view.toUs) view.goTo(atUs);
  },
  showOrder,
  showNeighbors: () => choose(state.selected, false),
  showViolation,
  showRequest,
  redraw: () => choose(state.selected, state.followed !== undefined),
};

/** An item can belong to several orders, so the one that is being followed takes precedence. */
function choose(
  item: Item | undefined,
  followsOrder = true,
  preferred = state.followed?.order,
): void {
  const orders = item && followsOrder ? ordersOf(state, item) : [];
  const order = orders.find((each) => each === preferred) ?? orders[0];
  state.selected = item;
  state.followed = order && { order, items: itemsOf(state, order) };
  showSelected(state, host);
  redraw();
}

function showOrder(order: TracedOrder): void {
  choose(state.selected, true, order);
  const [fromUs, toUs] = [0, -1].map((at) => numbered(state, order.events.at(at)!)!.atUs);
  view.goTo((fromUs! + toUs!) / 2, 1.1 * (toUs! - fromUs!));
}

function point(event: PointerEvent): void {
  const item =
    event.offsetY < AXIS_PX ? undefined : itemAt(state, view, event.offsetX, event.offsetY);
  state.hovered = item;
  tip.hidden = item === undefined;
  if (item !== undefined) {
    const { who, kind, what, details } = describeItem(state, item);
    const title = element('div');
    title.append(element('b', `${who} ${kind}`.trim()), ` ${what}`);
    tip.replaceChildren(
      title,
      element('div', details),
      element('small', clockText(timeOf(state, item), 1)),
    );
    const left = Math.min(event.offsetX + 14, picture.clientWidth - tip.offsetWidth - 8);
    const isLow = event.offsetY + tip.offsetHeight + 30 > picture.clientHeight;
    tip.style.left = `${Math.max(4, left)}px`;
    tip.style.top = `${isLow ? event.offsetY - tip.offsetHeight - 12 : event.offsetY + 16}px`;
  }
  redraw();
}

function listenToPicture(): void {
  let drag: { x: number; y: number; isMoved: boolean } | undefined;
  picture.addEventListener('pointerdown', (event) => {
    drag = { x: event.clientX, y: event.clientY, isMoved: false };
    picture.setPointerCapture(event.pointerId);
  });
  picture.addEventListener('pointermove', (event) => {
    if (drag === undefined) return point(event);
    const byX = event.clientX - drag.x;
    const byY = event.clientY - drag.y;
    if (!drag.isMoved && Math.hypot(byX, byY) < 4) return;
    drag = { x: event.clientX, y: event.clientY, isMoved: true };
    picture.classList.add('dragging');
    tip.hidden = true;
    view.pan(-byX);
    view.scroll(-byY);
    redraw();
  });
  picture.addEventListener('pointerup', (event) => {
    picture.classList.remove('dragging');
    if (drag !== undefined && !drag.isMoved)
      choose(itemAt(state, view, event.offsetX, event.offsetY));
    drag = undefined;
  });
  picture.addEventListener('pointerleave', () => {
    tip.hidden = true;
    state.hovered = undefined;
    redraw();
  });
  picture.addEventListener(
    'wheel',
    (event) => {
      event.preventDefault();
      if (event.shiftKey) view.scroll(event.deltaY || event.deltaX);
      else if (Math.abs(event.deltaX) > Math.abs(event.deltaY)) view.pan(event.deltaX);
      else view.zoom(1.0016 ** event.deltaY, event.offsetX);
      redraw();
    },
    { passive: false },
  );
}

function listenToOverview(): void {
  const move = (event: PointerEvent): void => {
    if (event.buttons === 0) return;
    view.goTo(overviewUs(event.offsetX, overview.clientWidth, diagram.endUs));
    redraw();
  };
  overview.addEventListener('pointerdown', move);
  overview.addEventListener('pointermove', move);
}

function zoomBy(factor: number): void {
  view.zoom(factor, picture.clientWidth / 2);
  redraw();
}

function fit(): void {
  view.fit();
  redraw();
}

/** Selects an event by its number in the trace, and zooms in on what led up to it. */
function showEvent(number: number, { nodes = [], request }: Partial<Diagnosis> = {}): boolean {
  const found = numbered(state, number);
  if (found === undefined) return false;
  const { item, atUs } = found;
  const { events, messages } = diagram;
  const lane = Math.max(0, (item.kind === 'event' ? events.lane : messages.to)[item.row]!);
  const toUs = item.kind === 'message' ? Math.max(atUs, messages.endUs[item.row]!) : atUs;
  const leadUs = toUs - leadInUs(lane, number, timeOf(state, item), request);
  view.resize(picture.clientWidth, picture.clientHeight);
  view.goTo(toUs - 0.45 * leadUs, 1.3 * leadUs);
  const lanes = item.kind === 'message' ? [lane, messages.from[item.row]!] : [lane];
  if (request !== undefined) lanes.push(request.node, diagram.nodeLanes + request.client);
  view.showLanes([...lanes, ...nodes]);
  // A failure is explained by whatever led up to it, not only by its order.
  choose(item, false);
  return true;
}

/** When an event's request, or the last message to its lane, was sent, unless that was long ago. */
function leadInUs(lane: number, event: number, atUs: number, request?: TracedRequest): number {
  const { to, sentUs, endUs, endNumber } = diagram.messages;
  const row = endNumber.findLastIndex((end, at) => to[at] === lane && end >= 0 && end <= event);
  const latencyUs = row < 0 ? 0 : endUs[row]! - sentUs[row]!;
  const earliestUs = atUs - Math.max(MAX_LEAD_US, 8 * latencyUs);
  const causes = [sentUs[row] ?? atUs, request?.atUs ?? atUs].filter((us) => us >= earliestUs);
  return Math.min(atUs - MIN_LEAD_US, ...causes);
}

function showRequest({ event, atUs }: TracedRequest): void {
  if (!showEvent(event)) showTime(atUs);
}

function showViolation(index: number): void {
  const violation = diagram.violations[index];
  if (violation === undefined) return;
  shownViolation = index;
  const { deadline, isFinal, request } = violation;
  const moment = deadline ? deadline.stuck : isFinal ? request : violation;
  if (!moment || !showEvent(moment.event, violation)) showTime((moment ?? violation).atUs);
}

/** For a failure without an event, or an event outside those that the page holds. */
function showTime(atUs: number): void {
  view.goTo(atUs);
  choose(undefined);
}

function nextViolation(): void {
  showViolation((shownViolation + 1) % diagram.violations.length);
}

function listenToKeys(): void {
  const keys: { readonly [key: string]: () => void } = {
    ArrowLeft: () => view.pan(-120),
    ArrowRight: () => view.pan(120),
    ArrowUp: () => view.scroll(-60),
    ArrowDown: () => view.scroll(60),
    '+': () => zoomBy(0.6),
    '=': () => zoomBy(0.6),
    '-': () => zoomBy(1 / 0.6),
    '0': fit,
    n: nextViolation,
    '/': () => byId('query').focus(),
    Escape: () => choose(undefined),
  };
  document.addEventListener('keydown', (event) => {
    const isTyping = event.target instanceof HTMLInputElement && event.target.type === 'search';
    if (isTyping || event.ctrlKey || event.metaKey || event.altKey) return;
    // The side panel needs the arrow keys for scrolling.
    if (event.key.startsWith('Arrow') && (event.target as Element).closest('aside')) return;
    const action = Object.hasOwn(keys, event.key) ? keys[event.key] : undefined;
    if (action === undefined) return;
    event.preventDefault();
    action();
    redraw();
  });
}

function step(by: number): void {
  if (state.hits.length === 0) return;
  state.hit = (state.hit + by + state.hits.length) % state.hits.length;
  const item = state.hits[state.hit]!;
  view.goTo(timeOf(state, item), Math.min(view.toUs - view.fromUs, diagram.endUs / 20));
  choose(item);
  byId('hits').textContent = `${state.hit + 1} of ${state.hits.length}`;
}

function runSearch(query: string): void {
  state.hits = search(state, query);
  state.hit = -1;
  byId('hits').textContent = query.trim() === '' ? '' : `${state.hits.length} found`;
  redraw();
}

function listenToSearch(): void {
  const query = byId<HTMLInputElement>('query');
  query.addEventListener('input', () => runSearch(query.value));
  query.addEventListener('keydown', (event) => {
    if (event.key !== 'Enter' || !event.shiftKey) return;
    event.preventDefault();
    step(-1);
  });
  byId('previous').addEventListener('click', () => step(-1));
  byId('search').addEventListener('submit', (event) => {
    event.preventDefault();
    step(1);
  });
}

function recolour(): void {
  colourCache.clear();
  redraw();
}

function listenToTheme(): void {
  const dark = matchMedia('(prefers-color-scheme: dark)');
  dark.addEventListener('change', recolour);
  byId('theme').addEventListener('click', () => {
    const root = document.documentElement;
    const isDark = (root.dataset['theme'] ?? (dark.matches ? 'dark' : 'light')) === 'dark';
    root.dataset['theme'] = isDark ? 'light' : 'dark';
    recolour();
  });
}

/** Applies the URL fragment: `#event=7`, `#t=12.5` (seconds), `#span=2`, `#q=crash`, `#dark`. */
function followAddress(): void {
  for (const [name, value] of new URLSearchParams(location.hash.slice(1))) {
    if (name === 'event') showEvent(Number(value));
    if (name === 't') view.goTo(Number(value) * 1_000_000, diagram.endUs / 100);
    if (name === 'span') view.goTo((view.fromUs + view.toUs) / 2, Number(value) * 1_000_000);
    if (name === 'dark' || name === 'light') document.documentElement.dataset['theme'] = name;
    if (name !== 'q') continue;
    byId<HTMLInputElement>('query').value = value;
    runSearch(value);
    step(1);
  }
  recolour();
}

byId('title').textContent = diagram.title;
byId('verdict').textContent = diagram.verdict === 'pass' ? 'passed' : 'failed';
byId('verdict').className = diagram.verdict === 'pass' ? '' : 'bad';
showViolations(state, host);
showLegend(state, host);
showRunDetails(state);
listenToPicture();
listenToOverview();
listenToKeys();
listenToSearch();
listenToTheme();
byId('zoom-in').addEventListener('click', () => zoomBy(0.6));
byId('zoom-out').addEventListener('click', () => zoomBy(1 / 0.6));
byId('fit').addEventListener('click', fit);
showViolation(0);
followAddress();
addEventListener('hashchange', followAddress);
new ResizeObserver(redraw).observe(picture);
redraw();
