// Stacked bar charts with axes, as SVG that needs no script.
// Invariant: widths are percentages and heights are pixels, so text keeps its size on any screen.

import { type Html, html } from './html.ts';

/** From the bottom of a bar to its top. */
const SERIES = ['alarm', 'calm', 'later'] as const;
type Series = (typeof SERIES)[number];

export interface Bar {
  /** On the x axis. */
  readonly label: string;
  /** The tooltip, and what a screen reader says. */
  readonly words: string;
  readonly counts: { readonly [series in Series]?: number };
  readonly href?: string;
}

export interface Plot {
  readonly title: string;
  /** What the y axis counts. */
  readonly unit: string;
  readonly legend: { readonly [series in Series]?: string };
  readonly bars: readonly Bar[];
}

const BASE = 168;
const HEIGHT = 160;
/** As many as fit side by side on a phone. */
const MAX_LABELS = 5;
const MAX_STEPS = 4;
/** The part of its slot that a bar fills. */
const FILLED = 0.7;

export function barPlot({ title, unit, legend, bars }: Plot): Html {
  const ticks = ticksFor(Math.max(0, ...bars.map(totalOf)));
  const top = ticks.at(-1)!;
  const grid = ticks.map((tick) => {
    const y = Math.round(BASE - (HEIGHT * tick) / top);
    return html`<line class="${tick === 0 ? 'axis' : 'grid'}" x1="0" x2="100%" y1="${y}" y2="${y}"/><text class="y" x="-8" y="${y + 4}">${short(tick)}</text>`;
  });
  const width = 100 / bars.length;
  const every = Math.ceil(bars.length / MAX_LABELS);
  const labels = bars.flatMap(({ label }, at) => {
    if (at % every !== 0) return [];
    const x = percent(width * (at + 0.5));
    return html`<line class="axis" x1="${x}" x2="${x}" y1="${BASE}" y2="${BASE + 5}"/><text x="${x}" y="${BASE + 20}">${label}</text>`;
  });
  const keys = Object.entries(legend).map(([series, text]) => {
    return html`<span><i class="${series}"></i>${text}</span>`;
  });
  return html`<section class="card"><h2>${title}</h2>
<p class="note">${unit}</p>
<div class="chart"><svg class="plot" role="group" aria-label="${title}">
${grid}
${labels}
${bars.map((bar, at) => barOf(bar, width * at, width, top))}</svg></div>
<p class="legend">${keys}</p></section>`;
}

/** Whole, round numbers from 0 to at least `max`. */
export function ticksFor(max: number): readonly number[] {
  const rough = Math.max(1, max / MAX_STEPS);
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = power * ([1, 2, 5].find((factor) => factor * power >= rough) ?? 10);
  const steps = Math.max(1, Math.ceil(max / step));
  return Array.from({ length: steps + 1 }, (_, at) => at * step);
}

function barOf(bar: Bar, left: number, width: number, top: number): Html {
  const { words, counts, href } = bar;
  let y = BASE;
  const parts = SERIES.flatMap((series) => {
    const count = counts[series] ?? 0;
    if (count <= 0) return [];
    // A single failure among thousands stays visible.
    const height = Math.max(2, Math.round((HEIGHT * count) / top));
    y -= height;
    return html`<rect class="${series}" x="${percent(left + (width * (1 - FILLED)) / 2)}" y="${y}" width="${percent(width * FILLED)}" height="${height}"/>`;
  });
  const drawn = html`<title>${words}</title><rect class="reach" x="${percent(left)}" y="0" width="${percent(width)}" height="${BASE}"/>${parts}`;
  return href === undefined || parts.length === 0
    ? html`<g>${drawn}</g>`
    : html`<a href="${href}" aria-label="${words}">${drawn}</a>`;
}

function totalOf({ counts }: Bar): number {
  return SERIES.reduce((sum, series) => sum + (counts[series] ?? 0), 0);
}

function short(count: number): string {
  if (count < 1000) return String(count);
  return count < 1e6 ? `${count / 1000}k` : `${count / 1e6}M`;
}

function percent(value: number): string {
  return `${Math.round(value * 100) / 100}%`;
}
