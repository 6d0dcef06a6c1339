// The chart of the records that differ between nodes, on the time axis of the diagram above it.

import { drawGrid, drawPhases } from './draw.ts';
import type { Colours } from './shapes.ts';
import type { State } from './state.ts';
import { firstAt, GUTTER_PX, type Viewport } from './viewport.ts';

const CHART_MARGIN_PX = 10;

export function drawChart(
  pen: CanvasRenderingContext2D,
  size: { readonly width: number; readonly height: number },
  state: State,
  view: Viewport,
  colours: Colours,
): void {
  const { divergence, endUs } = state.diagram;
  const peak = divergence.count.reduce((a, b) => Math.max(a, b), 1);
  const bottom = size.height - CHART_MARGIN_PX;
  const y = (count: number): number => bottom - (count / peak) * (bottom - CHART_MARGIN_PX);
  const x = (atUs: number): number => Math.max(0, Math.min(view.x(atUs), size.width));
  pen.clearRect(0, 0, size.width, size.height);
  drawGrid(pen, size, view, colours);
  drawPhases(pen, size, state, view, colours);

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
  pen.font = '11px system-ui';
  pen.textAlign = 'right';
  for (const count of [0, peak]) pen.fillText(String(count), GUTTER_PX - 14, y(count) + 4);
}
