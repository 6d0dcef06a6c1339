// The chart of the records that differ between nodes, on the time axis of the diagram above it.

import { drawGrid, drawPhases } from './draw.ts';
import type { Colours } from './shapes.ts';
import { BAND_COLOURS, type State } from './state.ts';
import { firstAt, GUTTER_PX, type Viewport } from './viewport.ts';

const CHART_TOP_PX = 20;
const CHART_BOTTOM_PX = 10;

export function drawChart(
  pen: CanvasRenderingContext2D,
  size: { readonly width: number; readonly height: number },
  state: State,
  view: Viewport,
  colours: Colours,
): void {
  const { divergence, endUs } = state.diagram;
  const peak = divergence.count.reduce((a, b) => Math.max(a, b), 1);
  const bottom = size.height - CHART_BOTTOM_PX;
  const y = (count: number): number => bottom - (count / peak) * (bottom - CHART_TOP_PX);
  const x = (atUs: number): number => Math.max(0, Math.min(view.x(atUs), size.width));
  pen.clearRect(0, 0, size.width, size.height);
  pen.font = '11px system-ui';
  drawGrid(pen, size, view, colours);
  drawPhases(pen, size, state, view, colours);
  drawCauses(pen, size.height, state, view, colours);

  const end = firstAt(divergence.atUs, view.toUs);
  pen.beginPath();
  for (let row = Math.max(0, firstAt(divergence.atUs, view.fromUs) - 1); row < end; row++) {
    pen.lineTo(x(divergence.atUs[row]!), y(divergence.count[row]!));
    pen.lineTo(x(divergence.atUs[row + 1] ?? endUs), y(divergence.count[row]!));
  }
  pen.strokeStyle = colours('accent');
  pen.lineWidth = 1.5;
  pen.lineJoin = 'round';
  pen.stroke();
  pen.lineTo(x(endUs), bottom);
  pen.lineTo(x(0), bottom);
  pen.fillStyle = colours('accent');
  pen.globalAlpha = 0.2;
  pen.fill();
  pen.globalAlpha = 1;

  pen.clearRect(0, 0, GUTTER_PX, size.height);
  pen.fillStyle = colours('muted');
  pen.textAlign = 'right';
  for (const count of [0, peak]) pen.fillText(String(count), GUTTER_PX - 14, y(count) + 4);
}

/** Marks partitions, joins and the recovery, and names them where there is room. */
function drawCauses(
  pen: CanvasRenderingContext2D,
  height: number,
  { diagram }: State,
  view: Viewport,
  colours: Colours,
): void {
  const causes = [
    ...diagram.bands.filter(({ kind }) => kind === 'partition' || kind === 'join'),
    ...diagram.phases
      .filter(({ name }) => name === 'liveness')
      .map(({ fromUs }) => ({ kind: 'recovery', fromUs, toUs: fromUs })),
  ];
  let freeX = 0;
  pen.textAlign = 'left';
  for (const { kind, fromUs, toUs } of causes) {
    const left = view.x(fromUs);
    pen.fillStyle = colours(BAND_COLOURS[kind] ?? 'good');
    pen.globalAlpha = 0.12;
    pen.fillRect(left, 0, view.x(toUs) - left, height);
    pen.globalAlpha = 1;
    if (left < freeX) continue;
    pen.fillRect(left, 0, 1, height);
    pen.fillText(kind, left + 4, 12);
    freeX = left + pen.measureText(kind).width + 8;
  }
}
