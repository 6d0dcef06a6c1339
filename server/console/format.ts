// How the console writes times, numbers, names and states. Invariant: all times are UTC.

import { DAY_MS } from '../../core/lib/time.ts';
import { formatMinute } from '../../io/printable.ts';
import { type Html, html } from './html.ts';

const HOUR_MS = 3_600_000;
const MAX_NAMES = 4;
const NUMBERS = new Intl.NumberFormat('en');

export function day(ms: number): Html {
  const text = new Date(ms).toISOString();
  return html`<time datetime="${text}" title="${text}">${text.slice(0, 10)}</time>`;
}

export function dateTime(ms: number): Html {
  const text = new Date(ms).toISOString();
  return html`<time datetime="${text}">${formatMinute(ms)} UTC</time>`;
}

/** Such as `in 3 days` or `5 hours ago`. */
export function relative(ms: number, nowMs: number): Html {
  const span = Math.abs(ms - nowMs);
  const hours = Math.floor(span / HOUR_MS);
  const days = Math.floor(span / DAY_MS);
  const short = hours === 0 ? 'under an hour' : pluralize(hours, 'hour');
  const long = days < 730 ? pluralize(days, 'day') : pluralize(Math.round(days / 365.25), 'year');
  const text = days === 0 ? short : long;
  return html`<span class="note">${ms > nowMs ? `in ${text}` : `${text} ago`}</span>`;
}

export function number(count: number): string {
  return NUMBERS.format(count);
}

export function pluralize(count: number, noun: string): string {
  return `${number(count)} ${noun}${count === 1 ? '' : 's'}`;
}

export function capitalized(text: string): string {
  // Names such as dns-persist-01 are not capitalized.
  return /^\w+-\w+-\d/.test(text) ? text : text.charAt(0).toUpperCase() + text.slice(1);
}

export function mono(text: string): Html {
  return html`<span class="mono">${text}</span>`;
}

export function namesText(names: readonly string[], max: number = MAX_NAMES): string {
  const more = names.length - max;
  return names.slice(0, max).join(', ') + (more > 0 ? ` and ${more} more` : '');
}

/** Restores PEM line breaks, since pages get their data with control characters replaced. */
export function pemText(pem: string): string {
  return pem.replaceAll('\uFFFD', '\n');
}

export function roleName(role: string): string {
  return role.replace('ca_ra', 'CA RA').replace('ca_', 'CA ');
}

/** The host and port of a node. */
export function hostOf(url: string): string {
  return URL.canParse(url) ? new URL(url).host : url;
}

export type Tone = 'good' | 'warn' | 'bad' | 'plain';

const TONES: ReadonlyMap<string, Tone> = new Map([
  ...['active', 'valid', 'ready', 'yes'].map((state) => [state, 'good'] as const),
  ...['revoked', 'untrusted', 'invalid', 'deactivated', 'disabled', 'no'].map(
    (state) => [state, 'bad'] as const,
  ),
]);

export function badge(text: string, tone: Tone = TONES.get(text) ?? 'plain'): Html {
  return html`<span class="state ${tone}">${text}</span>`;
}
