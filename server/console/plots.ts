// Bars over time, as SVG that needs no script: each bar is a link to what it counts.
// Invariant: widths are shares and heights are pixels, so that texts keep their size on any screen.

import { type Html, html } from '../welcome/html.ts';

export interface Bar {
  /** Below the bar. */
  readonly label: string;
  /** The whole of it, in words, for those who do not see it. */
  readonly words: string;
  /** From the bottom: what is to be noticed, what is well, what is neither. */
  readonly alarm: number;
  readonly calm: number;
  readonly later?: number;
  readonly href?: string;
}

const BASE = 172;
const TALLEST = 138;
/** Labels that fit beside each other on a telephone. */
const MOST_LABELS = 7;
/** The part of its place that a bar fills. */
const FILLED = 0.72;

/** `title`: what is drawn, in words. */
export function barPlot(title: string, bars: readonly Bar[]): Html {
  const most = Math.max(1, ...bars.map(({ alarm, calm, later = 0 }) => alarm + calm + later));
  const width = 100 / bars.length;
  const step = Math.ceil(bars.length / MOST_LABELS);
  return html`<svg class="plot" role="group" aria-label="${title}">
<line class="base" x1="0" x2="100%" y1="${BASE}" y2="${BASE}"/>
${bars.map((bar, at) => barOf(bar, at, width, most, step))}</svg>`;
}

function barOf(bar: Bar, at: number, width: number, most: number, step: number): Html {
  const { label, words, alarm, calm, later = 0, href } = bar;
  const heightOf = (count: number): number => {
    return count === 0 ? 0 : Math.max(3, Math.round((TALLEST * count) / most));
  };
  const [low, high, top] = [heightOf(alarm), heightOf(calm), heightOf(later)];
  const left = share(width * (at + (1 - FILLED) / 2));
  const middle = share(width * (at + 0.5));
  const part = (look: string, height: number, bottom: number): Html | undefined => {
    if (height === 0) return undefined;
    return html`<rect class="${look}" x="${left}" y="${bottom - height}" width="${share(width * FILLED)}" height="${height}" rx="2"/>`;
  };
  const count = alarm + calm + later;
  // Of many narrow bars only some have room for a text.
  const seldom = at % step === 0 ? '' : 'seldom';
  const drawn = html`<title>${words}</title>
<rect class="reach" x="${share(width * at)}" y="0" width="${share(width)}" height="${BASE + 30}" rx="4"/>
${part('alarm', low, BASE)}${part('calm', high, BASE - low)}${part('later', top, BASE - low - high)}
${count > 0 && width > 5 ? html`<text class="count" x="${middle}" y="${BASE - low - high - top - 7}">${short(count)}</text>` : undefined}
${width > 5 || at % step === 0 ? html`<text class="${seldom}" x="${middle}" y="${BASE + 20}">${label}</text>` : undefined}`;
  return href === undefined || count === 0
    ? html`<g>${drawn}</g>
`
    : html`<a href="${href}" aria-label="${words}">${drawn}</a>
`;
}

/** As few characters as a bar has room for. */
function short(count: number): string {
  if (count < 10_000) return String(count);
  return count < 1_000_000 ? `${Math.round(count / 1000)}k` : `${(count / 1e6).toFixed(1)}M`;
}

function share(percent: number): string {
  return `${Math.round(percent * 100) / 100}%`;
}

/** What the looks of bars mean, in the order in which they stand. */
export function legend(meanings: { readonly [look in 'alarm' | 'calm' | 'later']?: string }): Html {
  const entries = Object.entries(meanings).map(([look, text]) => {
    return html`<span><i class="${look}"></i>${text}</span>`;
  });
  return html`<p class="legend">${entries}</p>`;
}
