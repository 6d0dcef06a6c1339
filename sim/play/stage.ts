// Renders the cluster: a card for each node, and an SVG layer with links and messages in flight.
// Positions are percentages of the stage, so the picture scales without measuring anything.

import { sameVector } from '../../core/crdt/version-vector.ts';
import { CERTIFICATE } from '../../core/features/acme/records/kinds.ts';
import { pluralize } from '../../core/lib/time.ts';
import { vectorOfDisk } from '../check/explanation.ts';
import { readField } from '../check/read-field.ts';
import type { Machine } from '../world/machine.ts';
import { type Flight, offsetText } from './activity.ts';
import { isCut, skewUs, startedMachines } from './controls.ts';
import { chip, type View } from './markup.ts';
import type { Playground } from './playground.ts';

export type Point = readonly [x: number, y: number];
/** Positions by node index. */
export type Layout = ReadonlyMap<number, Point>;

/** Where the clients are. */
export const CENTER: Point = [50, 52];
/** How far a cut link stays from the center. */
const CLEARANCE = 15;
const MAX_CHIPS = 4;
const RADIUS = { gossip: 3, delta: 7, client: 6, lost: 4 } as const;

export function renderWires({ play }: View, layout: Layout): string {
  const members = startedMachines(play);
  const links = members.flatMap((a, at) => {
    return members.slice(at + 1).map((b) => {
      const from = layout.get(a.index)!;
      const to = layout.get(b.index)!;
      if (isCut(play, a.index, b.index)) return cutLink(from, to);
      return line(`link ${a.isUp && b.isUp ? 'open' : 'idle'}`, from, to);
    });
  });
  const flights = play.activity.flightsAt(play.nowUs);
  return links.join('') + flights.map((one) => renderFlight(one, play, layout)).join('');
}

export function renderNodes({ play, selected }: View, layout: Layout): string {
  const cards = startedMachines(play).map((machine) => {
    const { index } = machine;
    const [x, y] = layout.get(index)!;
    const [tone, status] = statusOf(play, machine);
    const held = certificatesOf(play, machine);
    const shown = held.slice(held.length > MAX_CHIPS ? 1 - MAX_CHIPS : 0);
    const more = held.length > shown.length ? `<small>+${held.length - shown.length}</small>` : '';
    const chips = shown.map(({ number, isRevoked }) => chip(number, isRevoked)).join('');
    const skew = skewUs(play, machine);
    const clock = skew === 0 ? '' : `clock ${offsetText(skew)}`;
    const name = [`Node n${index}`, status, pluralize(held.length, 'certificate'), clock].join(
      ', ',
    );
    return `<button type="button" class="node ${tone}" style="left:${percent(x)};top:${percent(y)}" data-do="select" data-with="${index}" aria-pressed="${index === selected}" aria-label="${name}"><b>n${index}</b><span class="status">${status}</span><span class="chips">${more}${chips}</span><span class="skew">${clock}</span></button>`;
  });
  return cards.join('');
}

/** The certificates on a node's disk, oldest first. */
export function certificatesOf({ activity }: Playground, { disk }: Machine) {
  return [...activity.certificates].flatMap(([serial, { name, number }]) => {
    const status = readField(CERTIFICATE, disk.get('certificate', serial), 'status');
    return status === undefined ? [] : [{ serial, name, number, isRevoked: status === 'revoked' }];
  });
}

/** For each origin, the last write that any node has seen. */
export function newestVector(play: Playground): ReadonlyMap<string, number> {
  const newest = new Map<string, number>();
  for (const { disk } of startedMachines(play)) {
    for (const [origin, seq] of vectorOfDisk(disk)) {
      newest.set(origin, Math.max(seq, newest.get(origin) ?? 0));
    }
  }
  return newest;
}

export function statusOf(play: Playground, machine: Machine): readonly [tone: string, string] {
  if (play.faultyNodes.includes(machine.index)) return ['faulty', '✕ at fault'];
  if (!machine.isUp) return ['bad', 'down'];
  if (play.activity.crashes.has(machine.index)) return ['bad', 'crashing'];
  if (machine.isPaused) return ['warn', 'paused'];
  if (machine.node?.ready !== true) return ['warn', 'starting'];
  const isCurrent = sameVector(vectorOfDisk(machine.disk), newestVector(play));
  return isCurrent ? ['good', 'up to date'] : ['warn', 'behind'];
}

function renderFlight(flight: Flight, play: Playground, layout: Layout): string {
  const { message, kind, sentUs, arrivalUs } = flight;
  const [from = CENTER, to = CENTER] = [layout.get(message.from), layout.get(message.to)];
  const progress = (play.nowUs - sentUs) / Math.max(1, arrivalUs - sentUs);
  const part = kind === 'lost' ? Math.min(progress, 0.45) : progress;
  // A message on a cut link follows its curve, which starts at the lower-numbered node.
  const isCurved =
    layout.has(message.from) && layout.has(message.to) && isCut(play, message.from, message.to);
  const control = message.from < message.to ? controlPoint(from, to) : controlPoint(to, from);
  const along = (share: number): Point => {
    if (!isCurved) return between(from, to, share);
    return between(between(from, control, share), between(control, to, share), share);
  };
  const [x, y] = along(part);
  const opacity = kind === 'lost' ? Math.min(1, 2 - 2 * progress) : 1;
  const trail = line('trail', along(Math.max(0, part - 0.12)), [x, y]);
  return `<g class="flight ${kind}" opacity="${opacity.toFixed(2)}">${trail}<circle cx="${percent(x)}" cy="${percent(y)}" r="${RADIUS[kind]}"/></g>`;
}

/** Curves around the clients, who would otherwise appear to be cut off too. */
function cutLink(from: Point, to: Point): string {
  const points = [from, controlPoint(from, to), to];
  const [start, control, end] = points.map(([x, y]) => `${x.toFixed(2)} ${y.toFixed(2)}`);
  // A path cannot use percentages, so it gets a viewport of its own.
  return `<svg viewBox="0 0 100 100" preserveAspectRatio="none"><path class="link cut" d="M${start} Q${control} ${end}"/></svg>`;
}

/** The control point of a quadratic curve that keeps clear of the center. */
export function controlPoint([x1, y1]: Point, [x2, y2]: Point): Point {
  const x = (x1 + x2) / 2;
  const y = (y1 + y2) / 2;
  const length = Math.hypot(x2 - x1, y2 - y1) || 1;
  const normalX = (y1 - y2) / length;
  const normalY = (x2 - x1) / length;
  const distance = (x - CENTER[0]) * normalX + (y - CENTER[1]) * normalY;
  // The curve moves half as far as its control point. The margin keeps a diameter from flickering.
  const side = distance < -1 ? -1 : 1;
  const shift = 2 * side * Math.max(0, CLEARANCE - side * distance);
  return [x + shift * normalX, y + shift * normalY];
}

function between([x1, y1]: Point, [x2, y2]: Point, share: number): Point {
  return [x1 + (x2 - x1) * share, y1 + (y2 - y1) * share];
}

function line(style: string, [x1, y1]: Point, [x2, y2]: Point): string {
  return `<line class="${style}" x1="${percent(x1)}" y1="${percent(y1)}" x2="${percent(x2)}" y2="${percent(y2)}"/>`;
}

function percent(value: number): string {
  return `${value.toFixed(2)}%`;
}
