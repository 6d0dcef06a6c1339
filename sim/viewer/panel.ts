// The panels: violations with their explanations, the selected item, its order or neighbors, the
// legend with its toggles, and the run's metadata. Text from the run is always inserted as text,
// never as markup.

import type { Diagnosis } from '../trace/diagnosis.ts';
import type { TracedOrder } from '../trace/orders.ts';
import type { TracedRequest } from '../trace/requests.ts';
import { near, ordersOf } from './find.ts';
import {
  BAND_COLOURS,
  describeItem,
  type Item,
  numberOf,
  QUIET,
  SHAPES,
  type State,
  timeOf,
} from './state.ts';
import { clockText } from './viewport.ts';

const AROUND = 14;

/** The panel's callbacks into the page. */
export interface PanelHost {
  choose(item: Item): void;
  /** Follows an order of the selected item, and brings all of it into view. */
  showOrder(order: TracedOrder): void;
  showNeighbors(): void;
  showViolation(index: number): void;
  showRequest(request: TracedRequest): void;
  redraw(): void;
}

export function element<K extends keyof HTMLElementTagNameMap>(
  tag: K,
  text = '',
  className = '',
): HTMLElementTagNameMap[K] {
  const node = document.createElement(tag);
  node.textContent = text;
  if (className !== '') node.className = className;
  return node;
}

export function byId<T extends HTMLElement>(id: string): T {
  return document.getElementById(id) as T;
}

export function showViolations({ diagram }: State, host: PanelHost): void {
  const section = byId('violations');
  const { violations, verdict } = diagram;
  if (violations.length === 0) {
    const text =
      verdict === 'pass' ? 'No invariant was violated.' : `The run ended in: ${verdict}.`;
    section.replaceChildren(element('p', text, verdict === 'pass' ? 'fine' : ''));
    return;
  }
  section.replaceChildren(element('h2', violations.length === 1 ? 'Failure' : 'Failures'));
  for (const [index, violation] of violations.entries()) {
    const { symptom, invariant, checker, request, cause, difference, history } = violation;
    const list = element('dl');
    const add = (name: string, content: string | HTMLElement): void => {
      const value = element('dd');
      value.append(content);
      list.append(element('dt', name), value);
    };
    add('Violated', `${invariant} (checker ${checker})`);
    if (request)
      add(
        'Request',
        jumpButton(request.summary, () => host.showRequest(request)),
      );
    add('Cause', cause);
    if (difference) add('Field', difference.field);
    for (const value of difference?.values ?? []) add('Value', value);
    add(
      'Found',
      jumpButton(whenText(violation), () => host.showViolation(index)),
    );
    const card = element('article', '', 'violation');
    card.append(element('b', symptom), list);
    if (history.length > 0) {
      const details = element('details');
      details.append(element('summary', 'History'), ...history.map((line) => element('p', line)));
      card.append(details);
    }
    section.append(card);
  }
}

function jumpButton(text: string, jump: () => void): HTMLButtonElement {
  const button = element('button', text);
  button.type = 'button';
  button.addEventListener('click', jump);
  return button;
}

function whenText({ deadline, isFinal, event, atUs }: Diagnosis): string {
  if (isFinal) return `by the final check, ${clockText(atUs, 1)}`;
  if (deadline === undefined) return `event ${event}, ${clockText(atUs, 1)}`;
  const { stuck } = deadline;
  const passed = `deadline at ${clockText(atUs, 1)}`;
  if (stuck === undefined) return passed;
  return `${passed}; ${stuck.what} at event ${stuck.event}, ${clockText(stuck.atUs, 1)}`;
}

export function showSelected(state: State, host: PanelHost): void {
  const { selected } = state;
  const section = byId('selected');
  const nearby = byId('nearby');
  if (selected === undefined) {
    section.replaceChildren();
    nearby.replaceChildren();
    return;
  }
  const { who, kind, what, details } = describeItem(state, selected);
  const list = element('dl');
  const rows: [string, string][] = [
    ['time', clockText(timeOf(state, selected), 1)],
    ['event', String(numberOf(state, selected))],
    ['who', who === '' ? 'the cluster' : who],
    ['kind', kind],
    ['what', what],
    ['details', details],
  ];
  if (selected.kind === 'message') {
    const { endUs, endNumber } = state.diagram.messages;
    const atUs = endUs[selected.row]!;
    const number = endNumber[selected.row]!;
    if (atUs >= 0) rows.splice(2, 0, ['until', `${clockText(atUs, 1)}, event ${number}`]);
  }
  for (const [name, value] of rows) {
    if (value !== '') list.append(element('dt', name), element('dd', value));
  }
  const hadFocus =
    section.contains(document.activeElement) || nearby.contains(document.activeElement);
  for (const order of ordersOf(state, selected)) {
    const value = element('dd');
    value.append(jumpButton(`Zoom to ${order.name || order.id}`, () => host.showOrder(order)));
    list.append(element('dt', 'order'), value);
  }
  section.replaceChildren(element('h2', 'Selected'), list);
  if (state.followed) section.append(jumpButton('Show all events nearby', host.showNeighbors));
  showList(state, host, selected, nearby);
  // A search can select an item that the legend hides, and so the order's list omits.
  const here = nearby.querySelector<HTMLElement>('.here') ?? nearby.querySelector('li');
  here?.setAttribute('tabindex', '0');
  const lines = nearby.querySelector('ol')!;
  if (here) lines.scrollTop = here.offsetTop - lines.clientHeight / 2;
  if (hadFocus) here?.focus({ preventScroll: true });
}

/** The list is one tab stop, and the arrow keys move within it. */
function showList(state: State, host: PanelHost, selected: Item, section: HTMLElement): void {
  const { followed } = state;
  const items = followed?.items ?? near(state, selected, AROUND);
  const lines = element('ol');
  for (const [at, item] of items.entries()) {
    const { who, kind, what, details } = describeItem(state, item);
    const isHere = item.kind === selected.kind && item.row === selected.row;
    const line = element('li', '', isHere ? 'here' : '');
    const offsetUs = timeOf(state, item) - timeOf(state, selected);
    const text = [kind === 'message' ? '' : kind, what, details].filter((part) => part !== '');
    line.append(
      element('span', isHere ? 'here' : offsetText(offsetUs)),
      element('span', kind === 'message' ? '↗' : who),
      element('span', text.join(' · ')),
    );
    line.title = text.join(' · ');
    line.tabIndex = -1;
    line.addEventListener('click', () => host.choose(item));
    line.addEventListener('keydown', (event) => {
      if (event.key !== 'ArrowUp' && event.key !== 'ArrowDown') return;
      event.preventDefault();
      event.stopPropagation();
      host.choose(items[at + (event.key === 'ArrowUp' ? -1 : 1)] ?? item);
    });
    lines.append(line);
  }
  const title = followed
    ? `Order for ${followed.order.name}: ${items.length} events`
    : 'Before and after';
  section.replaceChildren(element('h2', title), lines);
}

/** Formats a signed time offset to about three significant digits. */
function offsetText(us: number): string {
  const sign = us < 0 ? '−' : '+';
  const size = Math.abs(us);
  if (size < 1000) return `${sign}${size} µs`;
  if (size < 1_000_000) return `${sign}${(size / 1000).toFixed(size < 100_000 ? 1 : 0)} ms`;
  return `${sign}${(size / 1_000_000).toFixed(size < 100_000_000 ? 1 : 0)} s`;
}

export function showLegend({ diagram, hidden }: State, host: PanelHost): void {
  const section = byId('legend');
  const list = element('ul');
  const entries: (readonly [name: string, shape: string, colour: string])[] = [
    ['request', 'arrow', 'request'],
    ['gossip', 'arrow', 'gossip'],
    ['lost', 'lost', 'lost'],
    ...diagram.kinds.flatMap((kind) => {
      return kind === 'phase' ? [] : [[kind, kind, SHAPES[kind as keyof typeof SHAPES]] as const];
    }),
  ];
  const bands = new Set(diagram.bands.map(({ kind }) => kind).filter((kind) => kind !== 'client'));
  for (const kind of bands) entries.push([kind, 'band', BAND_COLOURS[kind] ?? 'muted']);
  const seen = new Set<string>();
  for (const [name, shape, colour] of entries) {
    if (seen.has(name)) continue;
    seen.add(name);
    const label = element('label');
    const box = element('input');
    box.type = 'checkbox';
    box.checked = !hidden.has(name);
    box.addEventListener('change', () => {
      if (box.checked) hidden.delete(name);
      else hidden.add(name);
      host.redraw();
    });
    const samples =
      name === 'partition'
        ? [sample(shape, colour), 'partition: side A', sample('stripes', colour), 'side B']
        : [sample(shape, colour), name];
    label.append(box, ...samples);
    const item = element('li');
    item.append(label);
    list.append(item);
  }
  const help = element('p');
  help.append(
    'Drag or ',
    element('kbd', '←'),
    ' ',
    element('kbd', '→'),
    ' to move, wheel to zoom, ',
  );
  help.append(
    element('kbd', 'Shift'),
    '+wheel to scroll, ',
    element('kbd', '0'),
    ' for everything, ',
  );
  help.append(element('kbd', 'N'), ' to the next violation.');
  section.replaceChildren(list, help);
}

export function showRunDetails({ diagram }: State): void {
  const list = element('dl');
  for (const [name, value] of diagram.facts) list.append(element('dt', name), element('dd', value));
  if (diagram.omitted > 0) {
    const [first, last] = diagram.window;
    const text = `${diagram.omitted} events; only ${first} to ${last} are complete`;
    list.append(element('dt', 'omitted'), element('dd', text));
  }
  byId('facts').replaceChildren(element('h2', 'Run'), list);
  const { count } = diagram.divergence;
  const peak = count.reduce((a, b) => Math.max(a, b));
  byId('differing').textContent = `${peak} at the peak, ${count.at(-1)} at the end`;
}

/** The kinds that are hidden initially. */
export function quietKinds(): Set<string> {
  return new Set(QUIET);
}

const PATHS: { readonly [shape: string]: string } = {
  arrow: 'M1 12 L20 4 M20 4 L13 3.5 M20 4 L16 9',
  lost: 'M1 12 L14 6 M13 2 L20 9 M20 2 L13 9',
  crash: 'M8 2 L18 12 M18 2 L8 12',
  stop: 'M8 2 L18 12 M18 2 L8 12',
  down: 'M11 0 H15 V14 H11 Z',
  start: 'M9 1 L20 7 L9 13 Z',
  disk: 'M13 1 L19 7 L13 13 L7 7 Z',
  mark: 'M13 2 L17 7 L13 12 L9 7 Z',
  fault: 'M8 3 L18 3 L13 11 Z',
  durable: 'M10 4 H16 V10 H10 Z',
  call: 'M11.5 2 H14.5 V12 H11.5 Z',
  reply: 'M11.5 2 H14.5 V12 H11.5 Z',
  band: 'M2 1 H24 V13 H2 Z',
  stripes: 'M2 1 H24 V3 H2 Z M2 6 H24 V8 H2 Z M2 11 H24 V13 H2 Z',
};
const LINES: ReadonlySet<string> = new Set(['arrow', 'lost', 'crash', 'stop']);

function sample(shape: string, colour: string): SVGSVGElement {
  const svg = document.createElementNS('http://www.w3.org/2000/svg', 'svg');
  svg.setAttribute('viewBox', '0 0 26 14');
  const path = document.createElementNS('http://www.w3.org/2000/svg', 'path');
  path.setAttribute('d', PATHS[shape] ?? 'M13 4 a3 3 0 1 0 .01 0 Z');
  const isLine = LINES.has(shape);
  path.style.fill = isLine ? 'none' : `var(--${colour})`;
  path.style.stroke = isLine ? `var(--${colour})` : 'none';
  path.style.strokeWidth = '1.8';
  if (shape === 'band') path.style.fillOpacity = '0.35';
  svg.append(path);
  return svg;
}
